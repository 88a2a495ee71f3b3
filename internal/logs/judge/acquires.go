package judge

import (
	"cmp"
	"slices"

	"locksim/history"
)

// acquireIndex finds the acquire of a grant in a history.
type acquireIndex struct {
	h history.Source
	// calls is sorted by grant.
	calls []acquireCall
}

type acquireCall struct{ grant, position int32 }

func compareGrants(a, b acquireCall) int { return cmp.Compare(a.grant, b.grant) }

func indexAcquires(h history.Source) acquireIndex {
	var calls []acquireCall
	for i, e := range history.Select(h, history.Call) {
		if e.Verb == history.Acquire && e.Grant > 0 {
			calls = append(calls, acquireCall{e.Grant, int32(i)})
		}
	}
	slices.SortFunc(calls, compareGrants)
	return acquireIndex{h, calls}
}

// call returns the Call with which a grant was requested, if the history has it.
func (x acquireIndex) call(grant int32) (history.Event, bool) {
	if i, ok := slices.BinarySearchFunc(x.calls, acquireCall{grant: grant}, compareGrants); ok {
		return x.h.Event(int(x.calls[i].position)), true
	}
	return history.Event{}, false
}
