package rules

import (
	"fmt"
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
)

var notSerializable = Rule{
	Name:    "not-serializable",
	Level:   Error,
	Summary: "no serial order of the operations has this outcome",
	Doc: `Operations that run at once leave protected data, have external effects or give kinds of response that they do in no
order one at a time, and no other rule has a better name for that. It includes a request that is answered like a success and has
no effect, one that is refused and leaves a part of its work behind, and one that sees half-done work under a read lock.

It is a warning if the data is not protected, if a refused operation has only added something without a lock, if
each of several critical sections of a request is atomic by itself, or if no conflicting requests explain the difference.`,
	Causes: []string{"write skew under locks that are too narrow", "a cache that is filled without the lock",
		"a busy lock that is taken for a success"},
	Fix:     "hold one lock, the same in every operation, from the first read to the last write." + ifTolerable,
	explain: naming(explainSecondRefund).or(naming(explainNotSerializable)).or(naming(explainUnmasked)),
}

const isDropped = " is answered like a success, and has no effect."

func explainNotSerializable(run *judge.Run, n judge.NotSerializable) *Violation {
	if n.Torn {
		return explainTornRead(run, n)
	}
	what := "The responses differ from those of every serial order."
	if len(n.Places) > 0 {
		what = fmt.Sprintf("No serial order leaves %s as this run does.", strings.Join(n.Places, ", "))
	}
	o := n.Misreported
	if o == nil || n.Conflict != nil {
		if n.Dropped {
			what = names(n.Comparison)(o) + isDropped + " " + what
		}
		v := explainRace(run, n, what)
		if v.Request == nil {
			v.Request = lastWriteTo(run, n.Places)
		}
		return v
	}
	name := names(n.Comparison)(o)
	write := slices.IndexFunc(o.Requests, (*evidence.Request).WritesData)
	if n.Dropped {
		v := explainRace(run, n, name+isDropped)
		for _, q := range o.Requests {
			if v.Request == nil || run.IsLockRequest(q) {
				v.Request = q
			}
		}
		v.Fix = "tell the caller if the work was not done, or wait for the lock." + ifTolerable
		return v
	}
	v := explainRace(run, n, name+" gives up, and leaves a part of its work behind. "+what)
	v.Request, v.Fix = o.Requests[max(0, write)], "make the first write only once the lock is held, or undo it when giving up."+ifTolerable
	return v
}

func explainTornRead(run *judge.Run, n judge.NotSerializable) *Violation {
	x, name := n.Conflict, names(n.Comparison)
	v := explainRace(run, n, "")
	v.Detail = fmt.Sprintf("%s reads %s after %s has written it, and %s before. No serial order gives its response.",
		name(x.Act.Operation), x.Act.Key, name(x.Change.Operation), x.Check.Key)
	if n.Doubt != 0 {
		v.Detail += " Its lock may not be meant for that writer."
	}
	v.Request, v.Related, v.Relation = x.Check.Request, x.Change.Request, "the write"
	v.Fix = fixReadLock + ifTolerable
	return v
}

// lastWriteTo returns the last request of a run that has written to one of some places, or nil.
func lastWriteTo(run *judge.Run, places []string) *evidence.Request {
	for _, w := range slices.Backward(run.Spec.Writes(run.Log)) {
		if slices.Contains(places, run.Spec.PlaceOf(w.Request, w.Key)) {
			return w.Request
		}
	}
	return nil
}

func explainSecondRefund(run *judge.Run, n judge.NotSerializable) *Violation {
	if !n.Refunds {
		return nil
	}
	x, name, v := n.Conflict, names(n.Comparison), explainRace(run, n, "")
	v.Request, v.Related, v.Relation = x.Act.Request, n.Failed, "the request that failed"
	v.Detail = fmt.Sprintf("After an error, %s takes back its change of %s, although %s has already done so.",
		name(x.Act.Operation), x.Act.Key, name(x.Change.Operation))
	v.Fix = "let a conditional change of the state decide who gives the amount back."
	return v
}
