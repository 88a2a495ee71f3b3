package logbook

import (
	"cmp"
	"fmt"
	"strings"

	"locksim/internal/base/escape"
)

// skippedWait is an unrecognized event such as "lock_wait". It may start an acquire, or report how
// long one took, so it cannot be read as either.
type skippedWait struct {
	timestamp
	process, lock nameID
	file          string
	line          int
	text          string
}

// noteWait keeps the latest line of each process that sounds like a wait for a named lock.
func (r *reader) noteWait(v view, lower, text string) {
	if v.get(lockField) == "" || !waitStems.occurIn(lower) {
		return
	}
	stamp, err := r.timeOf(v, v.Text)
	if err != nil {
		return // Without a time, it cannot be the last word of its process.
	}
	process := r.names.intern(cmp.Or(r.inherited(v, processField), v.Origin(), v.get(workerField), v.get(hostField), r.labels[r.source]))
	r.addWait(skippedWait{stamp, process, r.names.intern(v.get(lockField)), r.sources[r.source].Name, v.Line, strings.Clone(text)})
}

func (r *reader) addWait(wait skippedWait) {
	if i, known := r.unknown.waitOf[wait.process]; !known {
		r.unknown.waitOf[wait.process], r.log.skippedWaits = len(r.log.skippedWaits), append(r.log.skippedWaits, wait)
	} else if r.onLogScale(r.log.skippedWaits[i].timestamp) <= r.onLogScale(wait.timestamp) {
		r.log.skippedWaits[i] = wait
	}
}

// auditSkippedWaits reports a process that holds one lock when the log ends, and whose last acquire is
// older than its wait for a lock that another process holds.
func (a *auditor) auditSkippedWaits() {
	if len(a.skippedWaits) == 0 {
		return
	}
	lastAcquire, holds := a.indexByName(), make([]bool, len(a.names))
	for i := range a.operations {
		if o := &a.operations[i]; o.verb == acquire {
			lastAcquire[o.process] = int32(i)
			holds[o.process] = holds[o.process] || a.opensGrant(int32(i)) && a.endOf(int32(i)) == stillHeld
		}
	}
	for _, w := range a.skippedWaits {
		if !holds[w.process] {
			continue
		}
		last := &a.operations[lastAcquire[w.process]]
		isAnswered := last.to > w.at || last.lock == w.lock && (last.outcome == invoked || last.to >= w.at-echoWindow)
		if rival := a.rivalInAnyMode(w.process, w.lock, stillHeld-1, stillHeld-1); !isAnswered && rival != none {
			a.found.add(unknownWait, func() string {
				return fmt.Sprintf("%s: line %d: %.120q was skipped. %s holds a lock and may wait for %s, and %s.",
					escape.Line(w.file), w.line, w.text, a.names[w.process], a.names[w.lock], a.describeGrant(rival))
			})
		}
	}
}
