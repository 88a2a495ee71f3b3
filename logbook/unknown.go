package logbook

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"locksim/internal/logfile"
)

var (
	// grantWord and lockTopic match the names of events that may be grants, unless notAGrant does.
	grantWord = regexp.MustCompile(`(?i)acquir|grant|obtain|take|took|got|(^|[^nb])locked|st(ole|eal)|claim|grab|seiz|won|elect|promot`)
	lockTopic = regexp.MustCompile(`(?i)(^|[^bc])lock|(^|[^ep])lease|lead(er|ing)|mutex|master|primary|owner|critical|hold`)
	notAGrant = regexp.MustCompile(`(?i)wait|retry|retrie|backoff|poll|conten[dt]|conflict|busy|skip|reject|deadlock|fail|error|timeout|expir|` +
		`request|attempt|queue|stat(s|us)|metric|config|connect|standby|follower|unlock|releas|acquiring|(\b|_)not(\b|_)`)
	// successWord overrules notAGrant, as in "lock_acquired_after_retry".
	successWord   = regexp.MustCompile(`(?i)acquired|granted|obtained|succe|ok$`)
	writeWord     = regexp.MustCompile(`(?i)writ|wrote`)
	mentionsLease = regexp.MustCompile(`(?i)lease|lead`)
)

// unknownEvents collects the skipped records that seem to be about a lock.
type unknownEvents struct {
	// names are the event names, for display.
	names []string
	// suspicions caches classify for the first maxCachedNames names.
	suspicions map[string]suspicion
	// strangers holds the first record of each process that may do something with a lock. It matters
	// only if no record of that process is recognized.
	strangers []stranger
	seen      map[nameID]bool
}

const maxCachedNames = 1024

type stranger struct {
	process nameID
	example string
}

// suspicion is what an unknown event name sounds like.
type suspicion uint8

const (
	harmless suspicion = iota
	unclear
	likelyGrant
	likelyWrite
)

func (u *unknownEvents) classify(name string) suspicion {
	s, known := u.suspicions[name]
	switch {
	case known:
		return s
	case notAGrant.MatchString(name) && !successWord.MatchString(name):
	case grantWord.MatchString(name) || lockTopic.MatchString(name):
		s = likelyGrant
	case writeWord.MatchString(name):
		s = likelyWrite
	default:
		s = unclear
	}
	if len(u.suspicions) < maxCachedNames {
		u.suspicions[strings.Clone(name)] = s
	}
	return s
}

// noteUnknownEvent examines a record that was skipped.
func (r *reader) noteUnknownEvent(v view, message string) {
	name, hasLock := v.get(verbField), v.get(lockField) != ""
	if name == "" {
		r.noteUnknownMessage(v, message)
		return
	}
	event, _ := r.schema.parseEvent(name)
	isAcquire := event.verb == acquire && (v.get(processField) != "" || mentionsLease.MatchString(name))
	if !hasLock && !mentionsLock(name) && !isAcquire && !r.mayBeWrite(v, name) {
		return
	}
	addOnce(&r.unknown.names, strings.Clone(name))
	switch s := r.unknown.classify(name); {
	case s == likelyGrant, s == likelyWrite:
		r.log.anomalies.add(unknownEvent, func() string { return r.describeSkipped(v, name) })
	case s == unclear:
		r.addStranger(v, name)
	}
}

// noteUnknownMessage examines a skipped record without an event name. Its message usually comments
// on a lock record, but it may be all that its process logs.
func (r *reader) noteUnknownMessage(v view, message string) {
	if strings.Contains(message, `{"`) || strings.Contains(message, "=") && v.get(lockField)+v.get(processField) == "" {
		return // It wraps another record, which has been examined.
	}
	if v.Format == logfile.Text && message == "" {
		message = v.Text
	}
	isGrant := (v.get(lockField) != "" || mentionsLock(message)) && r.unknown.classify(message) == likelyGrant && grantWord.MatchString(message)
	if isGrant && (lockTopic.MatchString(message) || successWord.MatchString(message)) || r.mayBeWrite(v, message) {
		r.messages.unknown.add(unknownEvent, func() string { return r.describeSkipped(v, message) })
	}
	if isGrant {
		r.addStranger(v, message)
	}
}

func (r *reader) mayBeWrite(v view, name string) bool {
	return (v.get(resourceField) != "" || isDigits(v.get(tokenField))) && r.unknown.classify(name) == likelyWrite
}

func (r *reader) describeSkipped(v view, name string) string {
	return fmt.Sprintf("%s: %.120q was skipped.", r.position(r.source, v.Line), name)
}

// mentionsLock reports whether an event name has the word "lock", unlike "block" and "account_locked".
func mentionsLock(name string) bool {
	for rest := strings.ToLower(name); ; {
		before, after, found := strings.Cut(rest, "lock")
		if !found || before == "" {
			return found
		}
		if !strings.HasSuffix(before, "b") && !strings.HasSuffix(before, "c") && !strings.HasPrefix(after, "ed") && !strings.HasPrefix(after, "out") {
			return true
		}
		rest = after
	}
}

func (r *reader) addStranger(v view, name string) {
	if process := r.names.intern(cmp.Or(v.get(processField), v.Origin())); process != 0 && !r.unknown.seen[process] {
		r.unknown.seen[process] = true
		r.unknown.strangers = append(r.unknown.strangers, stranger{process, r.describeSkipped(v, name)})
	}
}

// reportUnknownEvents lists the skipped events, and the processes that logged nothing else. It needs
// the names of the processes as the log spells them.
func (r *reader) reportUnknownEvents() {
	u := &r.unknown
	if len(u.names) > 0 {
		r.warn("These events are not recognized and were skipped: %.200s.", strings.Join(u.names, ", "))
	}
	for i := 0; i < len(r.entries) && len(u.seen) > 0; i++ {
		delete(u.seen, r.entries[i].process)
		if pod, _, hasPID := strings.Cut(r.names.Names()[r.entries[i].process], "/"); hasPID {
			delete(u.seen, r.names.intern(pod))
		}
	}
	for _, s := range slices.DeleteFunc(u.strangers, func(s stranger) bool { return !u.seen[s.process] }) {
		r.log.anomalies.add(unknownEvent, func() string { return s.example + " No record of its process was recognized." })
	}
}
