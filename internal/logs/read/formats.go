package read

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"locksim/internal/logs/logtime"
	"locksim/internal/logs/oplog"
)

// format holds the fixed messages of one library, as patterns with their meanings.
type format struct {
	// name has the versions whose source the messages were taken from.
	name     string
	messages [][2]string
}

// keptUntil comes before the time up to which ShedLock keeps a lock after its task, for lockAtLeastFor.
const keptUntil = "will be released at"

// formats are read in a log that has no other grants. An elector that steps down does so by its
// own deadline, which says nothing about the lease.
var formats = []format{
	{"client-go 0.34", [][2]string{ // tools/leaderelection/leaderelection.go
		{"successfully acquired lease {lock}", "acquired"},
		{"successfully renewed lease {lock}", "renewed"},
		{"failed to renew lease {lock}:", "stepped_down"},
	}},
	{"client-go 0.36", [][2]string{ // The lock is a field.
		{"Successfully acquired lease", "acquired"},
		{"Successfully renewed lease", "renewed"},
		{"Failed to renew lease", "stepped_down"},
	}},
	{"ShedLock 7.9", [][2]string{ // DefaultLockingTaskExecutor.java, at the level DEBUG
		{"Locked '{lock}', lock will be held at most until", "acquired"},
		{"Task finished, lock '{lock}' released", "released"},
		{"Task finished, lock '{lock}' " + keptUntil, "released"},
	}},
	{"Patroni 4.1", [][2]string{ // patroni/ha.py
		{"promoted self to *leader by acquiring session lock", "acquired"},
		{"acquired session lock as a leader", "acquired"},
		{"initialized a new cluster", "acquired"},
		{"no action. I am (*), the *leader with the lock", "renewed"},
		{"promoted self to *leader because * had the session lock", "renewed"},
		{"Leader key released", "released"},
		{"removed leader lock because postgres is not running", "released"},
		{"demoted self because", "stepped_down"},
		{"demoting self because I do not have the lock", "stepped_down"},
		{"not promoting because failed to update leader lock in DCS", "stepped_down"},
		{"lost leader lock during", "stepped_down"},
		{"lost leader before promote", "stepped_down"},
		{"stopped PostgreSQL while starting up because leader key was lost", "stepped_down"},
	}},
	{"Patroni 2.0", [][2]string{ // Its other messages are those of 4.1.
		{"no action.  i am the *leader with the lock", "renewed"},
		{"demoting self because i do not have the lock", "stepped_down"},
	}},
}

type fixedMessage struct {
	messagePattern
	format, meaning string
}

// formatReader collects the fixed messages among the lines that the main reader skips.
type formatReader struct {
	*reader
	messages []fixedMessage
	// found holds the names of the formats that occur, and err the first unreadable message.
	found []string
	err   error
	// kept holds the releases that take effect later, each with that time.
	kept []keptLock
}

type keptLock struct {
	entry
	until time.Time
}

func newFormatReader(options Options, sources []Source) (*formatReader, error) {
	options.Events = nil
	r, err := newReader(options, sources)
	if err != nil {
		return nil, err
	}
	r.log.FromLibrary = true
	f := &formatReader{reader: r}
	for _, format := range formats {
		for _, message := range format.messages {
			pattern, err := parsePattern(message[0])
			if err != nil {
				return nil, err
			}
			// Every skipped line comes here, so a whole phrase has to rule it out.
			pattern.literal = slices.MaxFunc(placeholder.Split(message[0], -1), func(a, b string) int { return len(a) - len(b) })
			f.messages = append(f.messages, fixedMessage{pattern, format.name, message[1]})
		}
	}
	return f, nil
}

// offer adds a skipped record of a source if it is a fixed message.
func (f *formatReader) offer(skipped view, source int) {
	text := cmp.Or(skipped.get(messageField), skipped.Prefix, skipped.Text)
	text = strings.ReplaceAll(text, "\u00a0", " ") // A log that was copied from a web page has no-break spaces.
	for i := range f.messages {
		m := &f.messages[i]
		if !strings.Contains(text, m.literal) || len(f.entries) == oplog.MaxRecords {
			continue
		}
		v, ok := m.match(f.schema.view(skipped.Record), text)
		if !ok {
			continue
		}
		f.source = source
		addOnce(&f.found, m.format)
		if err := f.addEvent(v, m.meaning, fromDefinedMessage); err != nil && f.err == nil {
			f.err = &Error{source, v.Line, err}
		} else if err == nil {
			f.noteKept(text)
		}
		return
	}
}

// noteKept remembers the last entry if its message names a later time of release. A line without a zone
// that seems to do so by an hour or more may just be in another zone.
func (f *formatReader) noteKept(message string) {
	_, rest, _ := strings.Cut(message, keptUntil+" ")
	instant, _, _ := strings.Cut(rest, "Z")
	until, err := time.Parse(time.RFC3339Nano, instant+"Z")
	if err != nil || len(f.entries) == 0 {
		return
	}
	if e := f.entries[len(f.entries)-1]; e.kind == logtime.ZonedDate || until.Sub(time.Unix(0, e.at)) < time.Hour {
		f.kept = append(f.kept, keptLock{e, until})
	}
}

// checkKept rules out a pass if a lock is granted while another process still keeps it.
func (f *formatReader) checkKept() {
	grants := slices.DeleteFunc(slices.Clone(f.entries), func(e entry) bool { return !e.Acquired() })
	slices.SortFunc(grants, func(a, b entry) int { return cmp.Or(cmp.Compare(a.Lock, b.Lock), cmp.Compare(a.at, b.at)) })
	for _, k := range f.kept {
		i, _ := slices.BinarySearchFunc(grants, k, func(e entry, k keptLock) int {
			return cmp.Or(cmp.Compare(e.Lock, k.Lock), cmp.Compare(e.at, k.at))
		})
		if i < len(grants) && grants[i].Lock == k.Lock && grants[i].Process != k.Process && grants[i].at < k.until.UnixNano() {
			f.log.Unreliable = true
			f.warn("A lock that was to be kept until %s was granted to another process before then, so the task ran twice, "+
				"unless the clocks differ by %v.", k.until.Format(time.RFC3339Nano), k.until.Sub(time.Unix(0, grants[i].at)))
			return
		}
	}
}

// chooseReader returns the reader whose entries make the log.
func (r *reader) chooseReader() (*reader, error) {
	f := r.fixed
	names := strings.Join(f.found, " and ")
	switch {
	case len(f.found) == 0:
		return r, nil
	case r.schema.definesSomeRecord || slices.ContainsFunc(r.entries, func(e entry) bool { return e.Grants() }):
		if slices.ContainsFunc(f.entries, func(e entry) bool { return e.Acquired() }) {
			r.warn("Grants in the format of %s were skipped, because the log has other lock records. Check those lines on their own.", names)
		}
		return r, nil
	case f.err != nil:
		return nil, f.err
	case len(f.entries) == oplog.MaxRecords:
		return nil, errTooManyRecords
	}
	f.describe("messages of " + names)
	f.log.Skipped = r.log.Skipped + len(r.entries) - len(f.entries)
	f.log.Unreliable, f.log.Warnings = r.log.Unreliable, r.log.Warnings
	f.checkKept()
	f.schema.captures, f.schema.unusedEvents = r.schema.captures, r.schema.unusedEvents
	return f.reader, nil
}

// noteSilentExits looks at the holders that a second grant overtakes. These libraries log nothing
// when their process is shut down, so only a later record shows that such a holder was still there.
func (r *reader) noteSilentExits() {
	overtaken := map[oplog.NameID]map[oplog.NameID]bool{} // by lock and holder
	anyOvertaken := false
	for i := range r.entries {
		e := &r.entries[i]
		holders := overtaken[e.Lock]
		if holders == nil {
			holders = map[oplog.NameID]bool{}
			overtaken[e.Lock] = holders
		}
		wasOvertaken, holds := holders[e.Process]
		switch {
		case wasOvertaken && !e.Acquired(): // A new grant may be that of a restarted process.
			return
		case !e.Grants():
			delete(holders, e.Process)
		case e.Acquired() || !holds:
			for other := range holders {
				holders[other], anyOvertaken = true, anyOvertaken || other != e.Process
			}
			holders[e.Process] = false
		}
	}
	r.log.SilentExits = anyOvertaken
}
