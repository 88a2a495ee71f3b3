package rules

import (
	"fmt"
	"slices"
	"time"

	"locksim/history"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/outcome"
)

// Baseline is what a program does when it runs alone and without faults.
type Baseline struct {
	// LockKeys matches the keys that serve as locks.
	LockKeys evidence.Patterns
	// Voters is the number of independent servers that vote on a grant, or 0 for a single one.
	Voters int
	// Lease is how long the lock outlives its holder, or 0 if it does for ever.
	Lease time.Duration
	// Work is the length of its longest hold, or 0 if it never releases one.
	Work time.Duration
	// Endless means that it holds some lock for much longer than Work, as a leader does.
	Endless bool
	// Protected says for the signature of each write whether the lock protects
	// it. It also holds the [Writer] of each protected write.
	Protected map[string]bool
	// Reference is what the outcome of a run is compared with.
	outcome.Reference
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
func (b *Baseline) IsLockRequest(r *evidence.Request) bool {
	return slices.ContainsFunc(r.Keys, b.LockKeys.Match) ||
		slices.ContainsFunc(r.Effects, func(e evidence.Effect) bool { return b.LockKeys.Match(e.Key) })
}

// Run is a recorded run.
type Run struct {
	*evidence.Log
	*Baseline
	// Faults holds the history's Fault and Heal events.
	Faults []history.Event
	// End is when the run ended.
	End time.Duration
	// Damage holds the protected writes that the checker has found stale, or to lose an update.
	Damage []*evidence.Request
	// Staggered means that a client was held back on purpose until a key had expired.
	Staggered bool

	// lockTaken caches the answer of LockTaken.
	lockTaken *bool
}

// LockTaken reports whether a fault has itself taken a lock away; see [outcome.LockTaken].
func (run *Run) LockTaken() bool {
	if run.lockTaken == nil {
		run.lockTaken = new(outcome.LockTaken(run.Log, run.Faults, run.End))
	}
	return *run.lockTaken
}

// undisturbed reports whether a run has no fault, apart from pauses that are too short to count as one.
func (run *Run) undisturbed() bool {
	isFault := func(e history.Event) bool { return !isPause(e) || fault.Recorded(e.Value).Duration > outcome.Jitter }
	return !run.Staggered && !slices.ContainsFunc(run.Faults, isFault) && !run.LockTaken()
}

// NewRun returns a run that does not refer to the history.
func NewRun(log *evidence.Log, h *history.History, baseline *Baseline) *Run {
	run := &Run{Log: log, Baseline: baseline, End: h.End}
	for i := range h.Events {
		if e := &h.Events[i]; e.Kind == history.Fault || e.Kind == history.Heal {
			run.Faults = append(run.Faults, *e)
		}
	}
	return run
}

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
	if h.Refusal != nil {
		until = min(until, h.Refusal.Received.At)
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

// Overlap is a hold that began while an earlier one should have excluded it.
type Overlap struct{ Earlier, Later *evidence.Hold }

// MayBeShared reports whether the server had both holders in one key, as it has
// with a read-write lock or a semaphore.
func (o Overlap) MayBeShared() bool {
	joined := func(h *evidence.Hold) bool { return len(h.Claims) > 0 && h.Claims[0].Joined }
	// A paused client learns of its grant only after one that the server has granted later.
	return joined(o.Later) || joined(o.Earlier) && len(o.Later.Claims) > 0 &&
		o.Later.Claims[0].Request.Executed.Before(o.Earlier.Claims[0].Request.Executed)
}

// Overlaps returns the violations of mutual exclusion.
func (run *Run) Overlaps() []Overlap {
	var overlaps []Overlap
	until := make([]time.Duration, len(run.Holds))
	for i, later := range run.Holds {
		if until[i] = run.HeldUntil(later); until[i] == later.From.At {
			continue
		}
		var rivals []*evidence.Hold
		for j, earlier := range run.Holds[:i] {
			if earlier.Lock == later.Lock && until[j] > later.From.At && !later.NestedIn(earlier) && !(earlier.Shared && later.Shared) {
				rivals = append(rivals, earlier)
			}
		}
		if len(rivals) >= max(later.Permits, 1) {
			overlaps = append(overlaps, Overlap{rivals[0], later})
		}
	}
	return overlaps
}

// atAcquire returns a violation that blames the request that acquired a hold.
func (run *Run) atAcquire(h *evidence.Hold, detail string) Violation {
	v := Violation{Detail: detail, Marker: h.Acquired, Until: h.From}
	if len(h.Claims) > 0 {
		v.Request = h.Claims[0].Request
		return v
	}
	for _, r := range run.Requests {
		during := r.Client == h.Client && h.Attempted.Before(r.Sent) && r.Sent.Before(h.From)
		if during && (v.Request == nil || run.IsLockRequest(r)) {
			v.Request = r
		}
	}
	return v
}

// Duration formats a duration with a unit that suits it.
func Duration(d time.Duration) string {
	switch {
	case d >= 2*time.Hour:
		return fmt.Sprintf("%g h", d.Round(6*time.Minute).Hours())
	case d >= 3*time.Minute:
		return fmt.Sprintf("%.0f min", d.Minutes())
	case d >= time.Second:
		return fmt.Sprintf("%.3g s", d.Seconds())
	}
	return fmt.Sprintf("%d ms", d.Round(time.Millisecond).Milliseconds())
}
