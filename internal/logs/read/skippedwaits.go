package read

import (
	"cmp"
	"strings"

	"locksim/internal/logs/logtime"
	"locksim/internal/logs/oplog"
)

// SkippedWait is an unrecognized event such as "lock_wait". It may start an acquire, or report how
// long one took, so it cannot be read as either.
type SkippedWait struct {
	// At is on the scale of the operations. pairEntries derives it from stamp.
	At            int64
	stamp         logtime.Stamp
	Process, Lock oplog.NameID
	File          string
	Line          int
	Text          string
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
	r.addWait(SkippedWait{
		stamp: stamp, Process: process, Lock: r.names.intern(v.get(lockField)),
		File: r.sources[r.source].Name, Line: v.Line, Text: strings.Clone(text),
	})
}

func (r *reader) addWait(wait SkippedWait) {
	if i, known := r.unknown.waitOf[wait.Process]; !known {
		r.unknown.waitOf[wait.Process], r.log.SkippedWaits = len(r.log.SkippedWaits), append(r.log.SkippedWaits, wait)
	} else if r.onLogScale(r.log.SkippedWaits[i].stamp) <= r.onLogScale(wait.stamp) {
		r.log.SkippedWaits[i] = wait
	}
}
