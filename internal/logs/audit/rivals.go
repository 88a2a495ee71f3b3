package audit

import (
	"cmp"
	"slices"

	"locksim/internal/logs/oplog"
)

// hold is an entry in an index of all grants, sorted by compareHolds.
type hold struct {
	from int64
	lock oplog.NameID
	// mode is shared for a reader and for a permit of a semaphore.
	mode oplog.Mode
	// longest is the grant that ends last, of those of this lock and mode up to here. runnerUp is
	// the same among the grants of all other processes, or none.
	longest, runnerUp int32
}

func compareHolds(a, b hold) int {
	return cmp.Or(cmp.Compare(a.lock, b.lock), cmp.Compare(a.mode, b.mode), cmp.Compare(a.from, b.from))
}

// rival returns another process's grant of a lock, in the given mode, that ended after from and began
// before to. It returns none if there is no such grant.
func (a *auditor) rival(process, lock oplog.NameID, mode oplog.Mode, from, to int64) int32 {
	if a.index == nil {
		a.indexHolds()
	}
	n, _ := slices.BinarySearchFunc(a.index, hold{from: to + a.skew, lock: lock, mode: mode}, compareHolds)
	if n == 0 || a.index[n-1].lock != lock || a.index[n-1].mode != mode {
		return oplog.None
	}
	grant := a.index[n-1].longest
	if a.Operations[grant].Process == process {
		grant = a.index[n-1].runnerUp
	}
	if grant == oplog.None || a.EndOf(grant) <= from-a.skew {
		return oplog.None
	}
	return grant
}

// rivalInAnyMode is rival for an operation that conflicts with shared holders too.
func (a *auditor) rivalInAnyMode(process, lock oplog.NameID, from, to int64) int32 {
	return max(a.rival(process, lock, oplog.Exclusive, from, to), a.rival(process, lock, oplog.Shared, from, to))
}

func (a *auditor) indexHolds() {
	a.index = []hold{}
	for i := range a.Operations {
		if o := &a.Operations[i]; a.OpensGrant(int32(i)) {
			h := hold{from: o.To, lock: o.Lock, mode: oplog.Shared, longest: int32(i), runnerUp: oplog.None}
			if o.IsMutex() {
				h.mode = oplog.Exclusive
			}
			a.index = append(a.index, h)
		}
	}
	slices.SortFunc(a.index, compareHolds)
	for i := 1; i < len(a.index); i++ {
		h, previous := &a.index[i], &a.index[i-1]
		if h.lock != previous.lock || h.mode != previous.mode {
			continue
		}
		other := previous.longest
		if a.EndOf(other) > a.EndOf(h.longest) {
			h.longest, other = other, h.longest
		}
		for _, grant := range [...]int32{other, previous.runnerUp} {
			if grant != oplog.None && a.Operations[grant].Process != a.Operations[h.longest].Process &&
				(h.runnerUp == oplog.None || a.EndOf(grant) > a.EndOf(h.runnerUp)) {
				h.runnerUp = grant
			}
		}
	}
}

// describeGrant completes a sentence about a rival.
func (a *auditor) describeGrant(grant int32) string {
	o := &a.Operations[grant]
	return a.Names[o.Process] + " held it from " + seconds(o.To)
}
