package audit

import (
	"fmt"

	"locksim/internal/base/escape"
	"locksim/internal/logs/anomaly"
	"locksim/internal/logs/interpret"
	"locksim/internal/logs/oplog"
	"locksim/internal/logs/read"
)

// auditCutOffLines reports the lines that may have been written while a lock was held.
func (a *auditor) auditCutOffLines() {
	if len(a.CutOff) == 0 {
		return
	}
	last := oplog.None
	for i := range a.Operations {
		if a.OpensGrant(int32(i)) && (last == oplog.None || a.EndOf(int32(i)) > a.EndOf(last)) {
			last = int32(i)
		}
	}
	for _, line := range a.CutOff {
		if last != oplog.None && a.EndOf(last) > line.After {
			a.found.Add(anomaly.CutOffRecord, func() string {
				return line.Position + " mentions an acquire, and " + a.describeGrant(last) + "."
			})
		}
	}
}

// auditSkippedWaits reports a process that holds one lock when the log ends, and whose last acquire is
// older than its wait for a lock that another process holds.
func (a *auditor) auditSkippedWaits() {
	if len(a.SkippedWaits) == 0 {
		return
	}
	lastAcquire, holds := a.IndexByName(), make([]bool, len(a.Names))
	for i := range a.Operations {
		if o := &a.Operations[i]; o.Verb == oplog.Acquire {
			lastAcquire[o.Process] = int32(i)
			holds[o.Process] = holds[o.Process] || a.OpensGrant(int32(i)) && a.EndOf(int32(i)) == interpret.StillHeld
		}
	}
	for _, w := range a.SkippedWaits {
		if !holds[w.Process] {
			continue
		}
		last := &a.Operations[lastAcquire[w.Process]]
		isAnswered := last.To > w.At || last.Lock == w.Lock && (last.Outcome == oplog.Invoked || last.To >= w.At-read.EchoWindow)
		if rival := a.rivalInAnyMode(w.Process, w.Lock, interpret.StillHeld-1, interpret.StillHeld-1); !isAnswered && rival != oplog.None {
			a.found.Add(anomaly.UnknownWait, func() string {
				return fmt.Sprintf("%s: line %d: %.120q was skipped. %s holds a lock and may wait for %s, and %s.",
					escape.Line(w.File), w.Line, w.Text, a.Names[w.Process], a.Names[w.Lock], a.describeGrant(rival))
			})
		}
	}
}
