package rules

import (
	"fmt"
	"slices"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
)

var overlapWithoutFault = Rule{
	Name:    OverlapWithoutFault,
	Level:   Error,
	Summary: "two clients hold the lock without any fault",
	Doc: `Two clients hold the lock in a run without faults, or jitter makes a holder write after its lease.

Readers may hold it together, and so may as many clients as a semaphore has permits. Markers say so with
mode=read or permits=N, and without any, experiments decide.`,
	Causes:  []string{"a TTL shorter than the work", "GET then SET"},
	Fix:     "acquire in one atomic step, and make the TTL outlast the work or renew it. Check the TTL's unit.",
	explain: naming(explainOverlapWithoutFault).or(naming(explainIntrusion)),
}

func explainOverlapWithoutFault(run *judge.Run, o judge.Overlap) *Violation {
	first, second := o.Earlier, o.Later
	outlasted := !run.Faultless() && run.OnlyJitters() && o.Lapsed() != nil
	if !run.Faultless() && !outlasted {
		return nil
	}
	v := atAcquire(run, second, describeOverlap(o))
	v.Mechanism = mechanism(o)
	switch {
	case len(first.Claims) == 0 || len(second.Claims) == 0:
		v.Detail += " No server has granted it."
	case first.Traits().Pooled && first.Claims[0].Value == second.Claims[0].Value:
		v.Detail += " The pooler has handed it the server connection that holds the lock, and a session may take its own lock again."
		v.Fix = first.Traits().Fixes[OverlapWithoutFault]
	case isReaped(first.Claims[0]):
		c := first.Claims[0]
		v.Request, v.Fix = c.Refresh, "let the timeout outlast the longest job, or renew the job's time while it runs."
		v.Detail += fmt.Sprintf(" A reaper takes the job back after %s, while %s is still at work.",
			Duration(c.Ended.At-c.Refresh.Executed.At), first.Client)
	case inheritsExpiry(run, o):
		explainInheritedExpiry(v, o)
	case expired(o) && countsFromWait(run, first.Claims[0], first.Claims[0].TTL):
		explainStaleExpiry(run, v, first.Claims[0])
	case outlasted:
		v.Request, v.Fix = o.Lapsed().Refresh, "check the TTL's unit, and make it outlast the work and each wait by seconds."
		v.Detail += fmt.Sprintf(" The holder outlasts its TTL of %s after a delay of %s, as any scheduler or garbage collector causes.",
			Duration(o.Lapsed().TTL), Duration(run.Faults[len(run.Faults)-1].At-run.Faults[0].At))
	case expired(o):
		v.Request = first.Claims[0].Refresh
		v.Detail += fmt.Sprintf(" The TTL is %s, and %s works for %s.",
			Duration(first.Claims[0].TTL), first.Client, Duration(ownWork(run, first)))
	case releasedEarly(o):
		v.Request = first.Claims[0].EndedBy
		v.Detail += fmt.Sprintf(" %s has deleted its own key too early.", first.Client)
	case first.Claims[0].Key != second.Claims[0].Key:
		v.Detail += fmt.Sprintf(" They use different keys: %s and %s.", first.Claims[0].Key, second.Claims[0].Key)
		v.Fix = fixKeys
	case second.Permits > 1 || second.Claims[0].Borrowed:
		explainExtraHolder(run, v, second.From)
	case o.MayBeShared() && !first.Shared && !second.Shared:
		v.Detail += " If the lock is meant to be shared, add mode=read or permits=N to the markers."
	}
	return v
}

// ownWork returns the length of a hold, without the time for which an interleaving has held up its client.
func ownWork(run *judge.Run, h *evidence.Hold) time.Duration {
	until := run.HeldUntil(h)
	work := until - h.From.At
	for _, q := range run.Requests {
		if q.Hold == h && q.Received.Happened() && q.Received.At <= until {
			work -= q.HeldBack + q.SentLate
		}
	}
	return work
}

// isReaped reports whether a claim without a TTL has been removed for its age.
func isReaped(c *evidence.Claim) bool {
	byAge := func(e evidence.Effect) bool { return e.Claim == c && e.ByAge }
	return c.TTL == 0 && (c.Expires == c.Ended.At || c.EndedBy != nil && slices.ContainsFunc(c.EndedBy.Effects, byAge))
}

func describeOverlap(o judge.Overlap) string {
	switch first, second := o.Earlier, o.Later; {
	case second.Permits > 1:
		return fmt.Sprintf("%s acquires %s while all its %d permits are held.", second.Client, second.Lock, second.Permits)
	case first.Client == second.Client:
		return fmt.Sprintf("%s acquires %s while another of its tasks holds it.", second.Client, second.Lock)
	default:
		return fmt.Sprintf("%s acquires %s while %s holds it.", second.Client, second.Lock, first.Client)
	}
}

const fixReadLock = "let readers and writers exclude each other: each has to check for the other and enter in one atomic step."

func explainIntrusion(run *judge.Run, x judge.Intrusion) *Violation {
	later := x.Writer
	if later.Claims[0].Request.Executed.Before(x.Reader.Claims[0].Request.Executed) {
		later = x.Reader
	}
	v := atAcquire(run, later, fmt.Sprintf("%s writes under %s while %s reads under %s.",
		x.Writer.Client, x.Writer.Lock, x.Reader.Client, x.Reader.Lock))
	v.Fix = fixReadLock
	return v
}
