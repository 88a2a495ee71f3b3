package read

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"locksim/internal/logs/anomaly"
	"locksim/internal/logs/logtime"
	"locksim/internal/logs/oplog"
)

// claim is a skipped line, such as "took over stale lock invoices", that reports a grant. It matters
// if the log has that lock, and no record reports the grant too.
type claim struct {
	place
	// at is the time of the line, unless kind is logtime.Missing.
	at   int64
	kind logtime.Kind
	// isWeak marks a claim that matters only if the log reports its grants in messages.
	isWeak bool
	line   int32
	// next is the index of the entry that follows the line.
	next int32
}

// place selects the records that can support a claim: those of its process, or else of its file.
type place struct {
	// lock is zero for any lock.
	lock, process oplog.NameID
	source        int32
}

const (
	// EchoWindow is how far apart a record and a message about the same operation may be.
	EchoWindow = int64(time.Second)
	// anyLock is the name in a claim that gives none.
	anyLock = ""
)

// beforeLockName lists the words after which a sentence names a lock.
var beforeLockName = []string{"lock", "locked", "acquired", "obtained", "on", "for", "key"}

// lockNamesIn returns the words of a text that are, or may turn out to be, the name of a lock.
func (r *reader) lockNamesIn(text string) (names []string) {
	const most = 8
	previous := ""
	for word := range strings.FieldsFuncSeq(text, separatesWords) {
		name := trimPunctuation(word)
		isIntroduced := slices.ContainsFunc(beforeLockName, func(before string) bool { return strings.HasSuffix(previous, before) })
		if name != "" && len(names) < most && (isIntroduced || r.isLock(name)) {
			names = append(names, name)
		}
		previous = strings.TrimRight(strings.ToLower(word), ":]")
	}
	return names
}

func separatesWords(c rune) bool {
	return c <= ' ' || c == ',' || c == ';' || c == '|' || c == '=' || c == '(' || c == ')'
}

// isLock reports whether one of the latest entries names this lock.
func (r *reader) isLock(name string) bool {
	const recent = 16
	return slices.ContainsFunc(r.entries[max(0, len(r.entries)-recent):], func(e entry) bool { return r.names.Names()[e.Lock] == name })
}

func trimPunctuation(word string) string { return strings.Trim(word, `"'()[].,:;!`) }

// addClaims adds the claim that v reports a grant of each of these locks.
func (r *reader) addClaims(v view, isWeak bool, locks ...string) {
	if len(locks) == 0 || len(r.claims) >= oplog.MaxRecords {
		return
	}
	c := claim{kind: logtime.Missing, isWeak: isWeak, line: int32(v.Line), next: int32(len(r.entries))}
	if stamp, err := r.timeOf(v, v.Text); err == nil {
		c.at, c.kind = stamp.At, stamp.Kind
	}
	c.source, c.process = int32(r.source), r.names.intern(cmp.Or(v.get(processField), v.Origin()))
	for _, lock := range locks {
		c.lock = r.names.intern(lock)
		r.claims = append(r.claims, c)
	}
}

// checkClaims makes an anomaly of each claim that no record supports.
func (r *reader) checkClaims() {
	if len(r.claims) == 0 {
		return
	}
	isLock, isProcess := make([]bool, len(r.names.Names())), make([]bool, len(r.names.Names()))
	for i := range r.entries {
		isLock[r.entries[i].Lock], isProcess[r.entries[i].Process] = true, true
	}
	claims := slices.DeleteFunc(r.claims, func(c claim) bool { return c.lock != 0 && !isLock[c.lock] })
	records := map[place][]int32{}
	for i := range claims {
		if !isProcess[claims[i].process] {
			claims[i].process = 0 // Its records may name it differently.
		}
		records[claims[i].key()] = nil
	}
	r.collectRecords(records)
	var reported claim
	for _, c := range claims {
		if c.source == reported.source && c.line == reported.line || r.supports(records[c.key()], c) {
			continue
		}
		if reported = c; c.isWeak {
			r.addUnsupportedClaim(&r.messages.unknown, c.source, c.line)
		} else {
			r.addUnsupportedClaim(&r.log.Anomalies, c.source, c.line)
		}
	}
	r.claims = nil
}

// key ignores the file where the process is known.
func (p place) key() place {
	if p.process != 0 {
		p.source = 0
	}
	return p
}

// collectRecords lists, in order of time, the grants at each place and, for a process, its releases.
func (r *reader) collectRecords(records map[place][]int32) {
	for i := range r.entries {
		e := &r.entries[i]
		if !e.Acquired() && e.Verb != oplog.Release {
			continue
		}
		for _, p := range [...]place{{e.Lock, e.Process, 0}, {0, e.Process, 0}, {e.Lock, 0, e.source}, {0, 0, e.source}} {
			if list, claimed := records[p]; claimed && (p.process != 0 || e.Verb == oplog.Acquire) {
				records[p] = append(list, int32(i))
			}
		}
	}
	for _, list := range records {
		slices.SortStableFunc(list, func(a, b int32) int { return byTime(r.entries[a], r.entries[b]) })
	}
}

// supports reports whether one of the records is close to a claim, or its process holds the lock then.
func (r *reader) supports(records []int32, c claim) bool {
	if c.kind == logtime.Missing {
		const nearby = 2
		return slices.ContainsFunc(r.entries[max(0, c.next-nearby):min(len(r.entries), int(c.next)+nearby)], func(e entry) bool {
			return e.Acquired() && e.source == c.source && !oplog.Differ(e.Lock, c.lock) && !oplog.Differ(e.Process, c.process)
		})
	}
	c.at = r.onLogScale(logtime.Stamp{At: c.at, Kind: c.kind})
	n, _ := slices.BinarySearchFunc(records, c.at-EchoWindow, func(i int32, at int64) int { return cmp.Compare(r.entries[i].at, at) })
	isClose := n < len(records) && r.entries[records[n]].at <= c.at+EchoWindow
	isHeld := c.process != 0 && n > 0 && r.entries[records[n-1]].Verb == oplog.Acquire
	return isClose || isHeld
}

func (r *reader) addUnsupportedClaim(to *anomaly.Set, source, line int32) {
	to.Add(anomaly.UnknownEvent, func() string {
		return r.position(int(source), int(line)) + " was skipped: it reports a grant, but no lock record of its process does."
	})
}
