package judge

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"locksim/check"
	"locksim/history"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/outcome"
)

// Baseline is what a program does when it runs alone and without faults.
type Baseline struct {
	// LockKeys matches the keys that serve as locks.
	LockKeys evidence.Patterns
	// Measured is the family of the lock from which an experiment has found Lease within a factor of two, or "" if a TTL gives it.
	Measured string
	// Voters is the number of independent servers that vote on a grant, or 0 for a single one.
	Voters int
	// Lease is how long the lock outlives its holder, or 0 if it does for ever.
	Lease time.Duration
	// Grace is the part of that for which rivals respect a lease that has expired.
	Grace time.Duration
	// Unswept means that rivals stop counting a claim after the Lease, and leave it in its key.
	Unswept bool
	// TakenEarly holds the families of the locks whose live lease a rival ends even without a fault. No clock is to blame for that.
	TakenEarly map[string]bool
	// Work is the length of its longest hold, or 0 if it never releases one.
	Work time.Duration
	// Standoff is how long each holder waits between its grant and its work; see [Baseline.LearnStandoff].
	Standoff time.Duration
	// Durable names the servers that keep their data through a crash.
	Durable []string
	// Protected says for the signature of each write whether only a holder makes
	// it. It also holds the [Writer] of each such write.
	Protected map[string]bool
	// works holds the writers of each kind of hold; see [Baseline.LearnWork].
	works [][]string
	// ReadLocks matches the keys that only another operation acquires as a writer, so that no copy of this one is ever kept out.
	ReadLocks evidence.Patterns
	// Records matches the keys that make a rival skip its work, and that neither expire nor are released.
	Records evidence.Patterns
	// Reference is what the outcome of a run is compared with.
	Reference
}

// Writer identifies a write by its target and the one line that sends it,
// whoever calls that line.
func Writer(r *evidence.Request, write evidence.Effect) string {
	return fmt.Sprint(evidence.Family(write.Key+" "+write.Field), r.Caller.Stack[:min(1, len(r.Caller.Stack))])
}

// Protects reports whether a request is an attempt to write protected data. A
// fault may lead the program to the same write by a path of its own.
func (b *Baseline) Protects(r *evidence.Request) bool {
	if protected, seen := b.Protected[r.Signature()]; seen {
		return protected
	}
	return slices.ContainsFunc(r.Effects, func(e evidence.Effect) bool {
		return e.Kind == evidence.Write && (e.Declared || b.Protected[Writer(r, e)])
	})
}

// IsLockRequest reports whether a request names or touches a lock key.
func (b *Baseline) IsLockRequest(r *evidence.Request) bool { return r.UsesLock(b.LockKeys.Match) }

// Run is a recorded run.
type Run struct {
	*evidence.Log
	*Baseline
	// Faults holds the history's Fault and Heal events.
	Faults []history.Event
	// End is when the run ended.
	End time.Duration
	// Quiet means that it ended because nothing was left to happen.
	Quiet bool
	// Damage holds the protected writes that package check has found stale, or to lose an update.
	Damage []DamagingWrite
	// Comparison is how its outcome compares with the serial ones; see [Run.Compare].
	Comparison outcome.Comparison
	// Staggered means that a client was held back on purpose until a key had expired.
	Staggered bool

	// Watch is set if the run goes on until long after its faults, and Tally if its writes are counted for some time.
	Watch *Watch
	Tally *Window
	// Control is the same run without what may have done harm there, and Alone that with one copy. Each may be nil.
	Control, Alone *Run
	// Assented is the same run in which its first [Stray] seems to succeed, or nil.
	Assented *Run

	// whole is nil unless the run is a view of that for some clients, the parties, until some time.
	whole   *Run
	parties []string
	until   time.Duration
	// taken caches the answers of takenFrom, and trace that of Trace.
	taken map[*evidence.Hold]bool
	trace *outcome.Trace
}

// NewRun returns a run that does not refer to the history. Damage is the verdict of package check on that.
func NewRun(log *evidence.Log, h *history.History, damage check.Damage, baseline *Baseline) *Run {
	run := &Run{Log: log, Baseline: baseline, End: h.End, Quiet: h.Stopped == history.Quiet}
	for i := range h.Events {
		if e := &h.Events[i]; e.Kind == history.Fault || e.Kind == history.Heal {
			run.Faults = append(run.Faults, *e)
		}
	}
	run.Damage = damagingWrites(run, damage.Events)
	run.noteHarmfulHoldBacks()
	return run
}

// Own returns a copy with empty caches.
func (run *Run) Own() *Run {
	own := *run
	own.taken, own.trace = nil, nil
	return &own
}

// noteHarmfulHoldBacks counts a reply that is held back as a fault, if its client has given up on it or has lost a lease meanwhile.
func (run *Run) noteHarmfulHoldBacks() {
	total := map[string]time.Duration{}
	for _, q := range run.Requests {
		total[q.Client] += q.HeldBack
	}
	for _, q := range run.Requests {
		lapses := func(h *evidence.Hold) bool {
			return h.Client == q.Client && slices.ContainsFunc(h.Claims, func(c *evidence.Claim) bool {
				return q.Sent.At < c.Expires && c.Expires <= max(q.Received.At, h.To.At) && !(c.Surrendered() && c.Ended.At < c.Expires)
			})
		}
		if q.HeldBack > 0 && total[q.Client] > Jitter && (q.Abandoned.Happened() || slices.ContainsFunc(run.Holds, lapses)) {
			delay := fault.Delay(q.Server, q.Client, q.HeldBack).String()
			run.Faults = append(run.Faults, history.Event{At: q.Sent.At, Kind: history.Fault, Who: q.Server, Peer: q.Client, Value: delay})
		}
	}
	slices.SortStableFunc(run.Faults, func(a, b history.Event) int { return cmp.Compare(a.At, b.At) })
}

// endOfRun is a moment after all others.
func (run *Run) endOfRun() evidence.Moment { return evidence.Moment{At: run.End, Seq: math.MaxInt} }

// Writes returns the accepted writes to protected data that were sent under a
// hold, or under none for nil.
func (run *Run) Writes(h *evidence.Hold) []*evidence.Request {
	var writes []*evidence.Request
	for _, r := range run.Requests {
		if run.sentUnder(r, h) && r.Has(evidence.Write) && run.Protects(r) {
			writes = append(writes, r)
		}
	}
	return writes
}

// sentUnder reports whether a request was sent under a hold, or under another lock inside that hold.
func (run *Run) sentUnder(r *evidence.Request, h *evidence.Hold) bool {
	inner := r.Hold
	if inner == h || inner == nil || h == nil {
		return inner == h
	}
	encloses := h.Client == r.Client && h.From.Before(inner.From) && r.Sent.Before(h.To) && r.Sent.Before(h.Done)
	return encloses && h.Lock != inner.Lock && h.To.Happened() && len(h.Claims) > 0 && run.Continues(r, h.Claims[0].Request)
}

// HeldUntil returns when a program stopped acting as the holder. One that never
// releases is taken to hold until its lease ends, or for as long as it writes.
func (run *Run) HeldUntil(h *evidence.Hold) time.Duration {
	if h.To.Happened() {
		return h.To.At
	}
	until := run.End
	for _, c := range h.Claims {
		until = min(until, c.Expires)
	}
	if len(h.Refusals) > 0 {
		until = min(until, h.Refusals[0].Received.At)
	}
	if exit := run.Exited(h.Client); exit.Happened() {
		until = min(until, exit.At)
	}
	until = max(until, h.LastActive.At)
	for _, r := range run.Requests {
		if run.sentUnder(r, h) && run.Protects(r) { // A write that the store refuses shows the belief too.
			until = max(until, r.Sent.At)
		}
	}
	return until
}

// protectsData reports whether the program writes anything that its lock protects.
func (b *Baseline) protectsData() bool {
	return slices.Contains(slices.Collect(maps.Values(b.Protected)), true)
}
