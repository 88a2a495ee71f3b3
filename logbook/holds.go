package logbook

import (
	"cmp"
	"slices"
)

// hold is an entry in an index of all grants, sorted by compareHolds.
type hold struct {
	from int64
	lock nameID
	// mode is shared for a reader and for a permit of a semaphore.
	mode lockMode
	// longest is the grant that ends last, of those of this lock and mode up to here. runnerUp is
	// the same among the grants of all other processes, or none.
	longest, runnerUp int32
}

func compareHolds(a, b hold) int {
	return cmp.Or(cmp.Compare(a.lock, b.lock), cmp.Compare(a.mode, b.mode), cmp.Compare(a.from, b.from))
}

// rival returns another process's grant of a lock, in the given mode, that ended after from and began
// before to. It returns none if there is no such grant.
func (a *auditor) rival(process, lock nameID, mode lockMode, from, to int64) int32 {
	if a.holds == nil {
		a.indexHolds()
	}
	n, _ := slices.BinarySearchFunc(a.holds, hold{from: to + a.skew, lock: lock, mode: mode}, compareHolds)
	if n == 0 || a.holds[n-1].lock != lock || a.holds[n-1].mode != mode {
		return none
	}
	grant := a.holds[n-1].longest
	if a.operations[grant].process == process {
		grant = a.holds[n-1].runnerUp
	}
	if grant == none || a.endOf(grant) <= from-a.skew {
		return none
	}
	return grant
}

// rivalInAnyMode is rival for an operation that conflicts with shared holders too.
func (a *auditor) rivalInAnyMode(process, lock nameID, from, to int64) int32 {
	return max(a.rival(process, lock, exclusive, from, to), a.rival(process, lock, shared, from, to))
}

func (a *auditor) indexHolds() {
	a.holds = []hold{}
	for i := range a.operations {
		if o := &a.operations[i]; a.opensGrant(int32(i)) {
			h := hold{from: o.to, lock: o.lock, mode: shared, longest: int32(i), runnerUp: none}
			if o.isMutex() {
				h.mode = exclusive
			}
			a.holds = append(a.holds, h)
		}
	}
	slices.SortFunc(a.holds, compareHolds)
	for i := 1; i < len(a.holds); i++ {
		h, previous := &a.holds[i], &a.holds[i-1]
		if h.lock != previous.lock || h.mode != previous.mode {
			continue
		}
		other := previous.longest
		if a.endOf(other) > a.endOf(h.longest) {
			h.longest, other = other, h.longest
		}
		for _, grant := range [...]int32{other, previous.runnerUp} {
			if grant != none && a.operations[grant].process != a.operations[h.longest].process &&
				(h.runnerUp == none || a.endOf(grant) > a.endOf(h.runnerUp)) {
				h.runnerUp = grant
			}
		}
	}
}

// describeGrant completes a sentence about a rival.
func (a *auditor) describeGrant(grant int32) string {
	o := &a.operations[grant]
	return a.names[o.process] + " held it from " + seconds(o.to)
}
