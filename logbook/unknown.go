package logbook

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"locksim/internal/logfile"
)

// unknownEvents collects the skipped records that seem to be about a lock.
type unknownEvents struct {
	// names are the event names, for display.
	names []string
	// strangers holds the first record of each process that may do something with a lock. It matters
	// only if no record of that process is recognized.
	strangers []stranger
	seen      map[nameID]bool
}

type stranger struct {
	process nameID
	example string
}

// noteUnknownEvent examines a record that was skipped.
func (r *reader) noteUnknownEvent(v view, message string) {
	name, hasLock := v.get(verbField), v.get(lockField) != ""
	if name == "" {
		r.noteUnknownMessage(v, message)
		return
	}
	event, _ := r.schema.parseEvent(name)
	lower := strings.ToLower(name)
	isAcquire := event.verb == acquire && (v.get(processField) != "" || lockTopics.occurIn(lower))
	if !hasLock && !mentionsLock(lower) && !isAcquire && !v.mayBeWrite(lower) {
		return
	}
	addOnce(&r.unknown.names, strings.Clone(name))
	switch s := classify(lower); {
	case s == likelyGrant, s == likelyWrite, reportsGrant(strings.ToLower(v.get(typeField))), keyword(booleans, v.Get("acquired")) == succeeded:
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
	if v.get(messageField) == "" && (v.Format == logfile.Text || v.Format == logfile.Logfmt) {
		message = v.Text
	}
	lower := strings.ToLower(message)
	isGrant := (v.get(lockField) != "" || mentionsLock(lower)) && reportsGrant(lower)
	isExplicit := isGrant && (mentionsLock(strings.ReplaceAll(lower, "lock=", "")) || successStems.occurIn(lower))
	if isExplicit || v.mayBeWrite(lower) {
		r.messages.unknown.add(unknownEvent, func() string { return r.describeSkipped(v, message) })
	}
	if isExplicit {
		r.addClaims(v, message)
	}
	if isGrant {
		r.addStranger(v, message)
	}
}

func (v view) mayBeWrite(lowerName string) bool {
	return (v.get(resourceField) != "" || isDigits(v.get(tokenField))) && writeStems.occurIn(lowerName) && classify(lowerName) != harmless
}

func (r *reader) describeSkipped(v view, name string) string {
	return fmt.Sprintf("%s: %.120q was skipped.", r.position(r.source, v.Line), name)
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
