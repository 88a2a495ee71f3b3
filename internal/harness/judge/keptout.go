package judge

import (
	"cmp"
	"slices"
	"strings"

	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/outcome"
)

// KeptOut is an operation that does no work a day after another has died, and does it in the same run without that death.
type KeptOut struct {
	*outcome.Operation
	// Remains is the dead client's change of a Key that the operation looks at, and that it would have changed again.
	Remains *evidence.Request
	Key     string
	// Temporary means that it would have taken that change back, as one does with a lock.
	Temporary bool
	// Repeated means that the dead client's operation has been done again in between.
	Repeated bool
}

// Verdict implements [Fact].
func (KeptOut) Verdict() Verdict { return Progress }

// KeepOut reports whether what a dead client has left keeps out another operation.
func (harms Harms) KeepOut() bool { return harms.has(is[KeptOut]) }

// KeepsOutEquals reports whether a key is a lock between copies of one operation.
func (b *Baseline) KeepsOutEquals(key string) bool {
	return b.LockKeys.Match(key) && !b.ReadLocks.Match(key)
}

// LooksAt reports whether some requests read a key, or the table or folder that it is in.
func LooksAt(requests []*evidence.Request, key string) bool {
	covers := func(read string) bool {
		return read == key || strings.HasPrefix(key, strings.TrimSuffix(read, "/")+"/")
	}
	return slices.ContainsFunc(requests, func(q *evidence.Request) bool {
		return q.HasOn(covers, evidence.Read) || slices.ContainsFunc(q.Scans, covers)
	})
}

func (c *assessment) judgeKeptOut() {
	isKill := func(a fault.Action) bool { return a.Kind == fault.KindKill }
	if c.Control == nil || c.Watch != nil || len(c.Faults) != 1 || !c.HasFault(isKill) {
		return
	}
	kill, all, usual := c.Faults[0], c.Trace().Operations, c.Control.Trace().Operations
	if len(all) < 2 || len(usual) < 2 {
		return
	}
	last, control := all[len(all)-1], usual[len(usual)-1]
	isSame := last.Client() == control.Client() && last.Name() == control.Name()
	if !isSame || c.Trace().HasEffect(last) || !c.Control.Trace().HasEffect(control) {
		return
	}
	k := c.remainsBefore(last, kill.Who)
	if k.Remains == nil {
		return
	}
	dead := c.Trace().OperationOf(k.Remains)
	k.Repeated = slices.ContainsFunc(all, func(o *outcome.Operation) bool {
		return o.Client() != kill.Who && o.Name() == dead.Name() && o.Ended().Before(last.Requests[0].Sent) && len(o.Requests) > 0
	})
	blame := Unknown // Half-done work may wait for its retry, or for someone to look at it.
	consumes := func(q *evidence.Request) bool {
		return q.HasOn(func(key string) bool { return key == k.Key }, evidence.Write)
	}
	isLock := k.Temporary && (c.ReadLocks.Match(k.Key) || !slices.ContainsFunc(control.Requests, consumes))
	if isLock && k.Repeated {
		blame = Bug
	}
	c.addUnlessCaused(k, blame, cmp.Or(last.Ended(), c.endOfRun()), is[Leftover])
}

// remainsBefore looks for the change of a dead client that keeps an operation out. That is the one which it looks at last.
func (run *Run) remainsBefore(o *outcome.Operation, dead string) KeptOut {
	for _, look := range slices.Backward(o.Requests) {
		for _, q := range slices.Backward(run.Requests) {
			for _, x := range run.Trace().RecordsOf(q) {
				if q.Client != dead || run.Trace().OperationOf(q) == nil || run.KeepsOutEquals(x.Key) || !LooksAt([]*evidence.Request{look}, x.Key) {
					continue
				}
				if changes, restores := run.Control.changesAgain(q, x); changes {
					return KeptOut{Operation: o, Remains: q, Key: x.Key, Temporary: restores}
				}
			}
		}
	}
	return KeptOut{}
}

// changesAgain reports whether the sender of a request of another run goes on to change the same key here, and to take its change back.
func (run *Run) changesAgain(first *evidence.Request, x evidence.Change) (changes, restores bool) {
	orZero := func(value *string) string { return *cmp.Or(value, new("0")) } // A counter or a flag need not exist before.
	for _, q := range run.Requests {
		for _, y := range run.Trace().RecordsOf(q) {
			if q.Client == first.Client && q.Number > first.Number && y.Key == x.Key && y.Member == x.Member {
				changes, restores = true, orZero(y.New) == orZero(x.Old)
			}
		}
	}
	return changes, restores
}
