package judge

import (
	"slices"
	"time"

	"locksim/history"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
)

// Overlap is a hold that began while an earlier one should have excluded it.
type Overlap struct{ Earlier, Later *evidence.Hold }

// MayBeShared reports whether the server had both holders in one key, as it has
// with a read-write lock or a semaphore, and the key's capacity is not known.
func (o Overlap) MayBeShared() bool {
	if o.Later.Permits > 0 {
		return false
	}
	joined := func(h *evidence.Hold) bool { return len(h.Claims) > 0 && h.Claims[0].Joined }
	// A paused client learns of its grant only after one that the server has granted later.
	return joined(o.Later) || joined(o.Earlier) && len(o.Later.Claims) > 0 &&
		o.Later.Claims[0].Request.Executed.Before(o.Earlier.Claims[0].Request.Executed)
}

// Lapsed returns the lease of either holder that had expired when the later one acquired, or nil.
// That is the later one's own if it has learned of its grant too late.
func (o Overlap) Lapsed() *evidence.Claim {
	for _, h := range []*evidence.Hold{o.Earlier, o.Later} {
		if len(h.Claims) > 0 && h.Claims[0].Expires < o.Later.From.At {
			return h.Claims[0]
		}
	}
	return nil
}

// Overlaps returns the violations of mutual exclusion.
func (run *Run) Overlaps() []Overlap {
	var overlaps []Overlap
	until := make([]time.Duration, len(run.Holds))
	for i, later := range run.Holds {
		if until[i] = run.HeldUntil(later); run.isUnconfirmed(later) {
			until[i] = later.From.At
		}
		if until[i] == later.From.At {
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

// isUnconfirmed reports whether a hold that is only inferred from a grant has been a part of the acquire: its client has waited in vain
// for replicas, and has then let the lock go without the work by which it would show that it holds it.
func (run *Run) isUnconfirmed(h *evidence.Hold) bool {
	if h.Acquired != nil || !h.To.Happened() || len(h.Claims) == 0 || run.Faultless() || !run.protectsData() {
		return false
	}
	waits := false
	for _, q := range run.Requests {
		if q.Client != h.Client || q.Sent.Before(h.Claims[0].Request.Sent) || !q.Sent.Before(h.To) {
			continue
		}
		if run.Protects(q) || len(q.Effects)+len(q.Keys) > 0 && !run.IsLockRequest(q) { // A write may check the lock.
			return false
		}
		waits = waits || q.Unconfirmed
	}
	return waits
}

// Verdict implements [Fact].
func (Overlap) Verdict() Verdict { return Belief }

// LateWrite returns the first write of the earlier holder after the later one has acquired, or nil.
func (run *Run) LateWrite(o Overlap) *evidence.Request {
	for _, w := range run.Writes(o.Earlier) {
		if o.Later.From.Before(w.Sent) {
			return w
		}
	}
	return nil
}

func (c *assessment) judgeOverlaps() {
	for _, o := range c.Overlaps() {
		at, blame, causes := o.Later.From, Bug, o.isCausedBy
		view, lateWrite := c.viewOf(o), c.LateWrite(o)
		switch taken := view.takesPartIn(o); {
		case o.MayBeShared() && o.Later.Acquired == nil && (!taken || view.Faultless()):
			blame = Unknown
		case view.Faultless() && !taken:
			causes = func(h Harm) bool {
				misleads := is[Ungranted](h) && h.Fact == Ungranted{o.Later} || is[SharedSession](h) && c.inOneSession(o) || o.endsDeadlock(h)
				return misleads || !c.Faultless() && o.isCausedBy(h)
			}
		case c.followsRecovery(o):
		case taken && view.OnlyJitters() && !view.Faultless() && o.Lapsed() != nil && lateWrite != nil: // No TTL should be so short.
			at = lateWrite.Executed
		case taken:
			blame, causes = Limit, func(h Harm) bool { return !o.Later.From.Before(h.At) }
		case lateWrite != nil:
			at = lateWrite.Executed
		case o.Earlier.Acquired == nil: // Without markers, only a write shows that a client still acts as the holder.
			blame = Unknown
		}
		c.addUnlessCaused(o, blame, at, causes)
	}
}

// viewOf returns the run as it concerns the holders of an overlap's lock. A semaphore has more than two.
func (run *Run) viewOf(o Overlap) *Run {
	clients := []string{o.Earlier.Client, o.Later.Client}
	for _, h := range run.Holds {
		if h.Lock == o.Later.Lock && h.From.Before(o.Later.From) && run.HeldUntil(h) > o.Later.From.At {
			clients = append(clients, h.Client)
		}
	}
	until := o.Later.From.At
	if write := run.LateWrite(o); write != nil {
		until = max(until, write.Sent.At)
	}
	return run.concerning(until, clients...)
}

// takesPartIn reports whether a fault has taken one of the holds of an overlap, or another that their clients have relied on meanwhile.
// A clock that jumps also takes a lock whose key is made from the date.
func (run *Run) takesPartIn(o Overlap) bool {
	if o.Earlier.Granted && o.Later.Granted && !o.Earlier.Covers(o.Later.Claims[0].Key) && run.HasFault(ChangesClock) {
		return true
	}
	return slices.ContainsFunc(run.Holds, func(h *evidence.Hold) bool {
		meanwhile := h.Attempted.At <= o.Later.From.At && run.HeldUntil(h) >= o.Earlier.Attempted.At
		return meanwhile && slices.Contains(run.parties, h.Client) && run.takenFrom(h)
	})
}

// followsRecovery reports whether both holders have acquired after the faults had healed, and those have left their locks alone.
func (run *Run) followsRecovery(o Overlap) bool {
	return !slices.ContainsFunc([]*evidence.Hold{o.Earlier, o.Later}, func(h *evidence.Hold) bool {
		return !run.BeginsAfterRecovery(h) || run.takenFrom(h)
	})
}

// BeginsAfterRecovery reports whether a hold was asked for after the faults of a watched run had healed.
func (run *Run) BeginsAfterRecovery(h *evidence.Hold) bool {
	if run.Watch == nil || len(h.Claims) == 0 {
		return false
	}
	asked := h.Claims[0].Request.Sent.At
	if h.Traits().Expiry == evidence.StoredTimestamp { // Its expiry may be as old as the requests that have led up to it without a break.
		for _, q := range slices.Backward(run.Requests) {
			if q.Client == h.Client && q.Sent.At < asked && q.Received.At >= asked-Grace {
				asked = q.Sent.At
			}
		}
	}
	return asked > run.Watch.Healed
}

func (run *Run) inOneSession(o Overlap) bool {
	return o.Earlier.Client == o.Later.Client && run.sharesSession(o.Earlier)
}

// isCausedBy reports whether a harm has made one of the two holders wrong about its lock.
func (o Overlap) isCausedBy(h Harm) bool {
	involves := func(hold *evidence.Hold) bool { return hold == o.Earlier || hold == o.Later }
	switch fact := h.Fact.(type) {
	case Interference:
		return involves(fact.Victim) && h.At.Before(o.Later.From)
	case Ungranted:
		return involves(fact.Hold)
	case StaleHolder:
		return involves(fact.Hold)
	}
	return o.endsDeadlock(h)
}

// endsDeadlock reports whether a harm is a deadlock in which the earlier holder has waited until its lease ran out.
func (o Overlap) endsDeadlock(h Harm) bool {
	return is[Deadlock](h) && o.Earlier.From.Before(h.At) && h.At.Before(o.Later.From) && o.Lapsed() != nil
}

// EarlyTakeover is a lease that a rival has taken for expired, because the clock of a client is wrong.
type EarlyTakeover struct{ Overlap }

// Verdict implements [Fact].
func (EarlyTakeover) Verdict() Verdict { return Promise }

func (c *assessment) judgeEarlyTakeovers() {
	// A brief holder is paused so that a rival can meet it, which cannot explain a takeover within a known TTL.
	isClientClock := func(e history.Event, a fault.Action) bool {
		return a.Kind == fault.KindPause || a.Kind.AffectsClock() && c.isClient(e.Who)
	}
	if !c.HasFault(ChangesClock) {
		return
	}
	for _, o := range c.Overlaps() {
		if view := c.viewOf(o); !c.takesEarly(o) || !view.onlyFaults(isClientClock) || !view.HasFault(ChangesClock) {
			continue
		}
		switch lease := o.Earlier.Claims[0]; {
		case c.TakenEarly[evidence.Family(o.Later.Lock)]:
		case lease.Traits.Expiry == evidence.StoredTimestamp: // Its server has a clock that all clients could use.
			c.add(EarlyTakeover{o}, Bug, o.Later.From)
		case c.judgedBeforeTakeover(lease):
			c.add(EarlyTakeover{o}, Unknown, o.Later.From)
		}
	}
}

// LearnTakeovers sets TakenEarly from a run without faults. It leaves out what may be sharing, since only the rest is a bug there.
func (b *Baseline) LearnTakeovers(contended *Run) {
	b.TakenEarly = map[string]bool{}
	for _, o := range contended.Overlaps() {
		if contended.takesEarly(o) && !o.MayBeShared() {
			b.TakenEarly[evidence.Family(o.Later.Lock)] = true
		}
	}
}

// takesEarly reports whether the later holder has ended the lease of the earlier one before its time.
func (run *Run) takesEarly(o Overlap) bool {
	if !o.Earlier.Granted || !o.Later.Granted {
		return false
	}
	lease := o.Earlier.Claims[0]
	expires := lease.Expires
	if lease.TTL == 0 { // The baseline's lease is right within a factor of two.
		expires = lease.Refresh.Executed.At + run.Lease/2
	}
	return !lease.Surrendered() && o.Later.From.At < expires && takenAsExpired(lease, o.Later)
}

// takenAsExpired reports whether a lease ended during the acquire of another hold.
func takenAsExpired(lease *evidence.Claim, by *evidence.Hold) bool {
	end := lease.EndedBy
	return lease.Ended.Before(by.From) && (end == nil || end.Client == by.Client && end.Phase != evidence.Releasing)
}

// judgedBeforeTakeover reports whether the client that has ended a lease had looked at it, rather than overwritten it blindly.
func (run *Run) judgedBeforeTakeover(lease *evidence.Claim) bool {
	end := lease.EndedBy
	reads := func(e evidence.Effect) bool { return e.Kind == evidence.Read && e.Key == lease.Key }
	return end != nil && slices.ContainsFunc(run.Requests, func(q *evidence.Request) bool {
		meanwhile := lease.Request.Executed.Before(q.Executed) && !end.Executed.Before(q.Executed)
		return q.Client == end.Client && meanwhile && slices.ContainsFunc(q.Effects, reads)
	})
}
