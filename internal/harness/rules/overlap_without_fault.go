package rules

import "fmt"

var overlapWithoutFault = Rule{
	Name:    OverlapWithoutFault,
	Level:   Error,
	Summary: "two clients hold the lock without any fault",
	Doc: `Two clients hold the lock in a run without faults.

Readers may hold it together, and so may as many clients as a semaphore has permits, if the
markers say so with mode=read or permits=N.`,
	Causes: []string{"a TTL shorter than the work", "GET then SET"},
	Fix: "acquire in one atomic step (SET NX PX, or a conditional UPDATE), and make the TTL outlast " +
		"the work or renew it. Check the TTL's unit.",
	check: checkOverlapWithoutFault,
}

func checkOverlapWithoutFault(run *Run) (found []Violation) {
	if len(run.Faults) > 0 {
		return nil
	}
	for _, o := range run.Overlaps() {
		first, second := o.Earlier, o.Later
		if !second.Granted && len(run.LockKeys) > 0 || o.MayBeShared() && second.Acquired == nil {
			continue // It is works-without-lock, or it takes markers to tell.
		}
		if first.Client == second.Client && run.sharesSession(first) {
			continue // It is shared-session.
		}
		v := run.atAcquire(second, fmt.Sprintf("%s acquires %s while %s holds it.", second.Client, second.Lock, first.Client))
		switch {
		case len(first.Claims) == 0 || len(second.Claims) == 0:
			v.Detail += " No server has granted it."
		case first.Claims[0].Expires < second.From.At:
			v.Request = first.Claims[0].Refresh
			v.Detail += fmt.Sprintf(" The TTL is %s, and %s works for %s.",
				Duration(first.Claims[0].TTL), first.Client, Duration(run.HeldUntil(first)-first.From.At))
		case first.Claims[0].Surrendered() && first.Claims[0].Ended.Before(second.From):
			v.Request = first.Claims[0].EndedBy
			v.Detail += fmt.Sprintf(" %s has deleted its own key too early.", first.Client)
		case first.Claims[0].Key != second.Claims[0].Key:
			v.Detail += fmt.Sprintf(" They use different keys: %s and %s.", first.Claims[0].Key, second.Claims[0].Key)
			v.Fix = fixKeys
		case o.MayBeShared() && !first.Shared && !second.Shared && second.Permits == 0:
			v.Detail += " If the lock is meant to be shared, add mode=read or permits=N to the markers."
		}
		found = append(found, v)
	}
	return found
}
