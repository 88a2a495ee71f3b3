package judge

import (
	"cmp"
	"slices"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/outcome"
)

// This file finds the clients that act as the holder without the lock, and could have known.

// Ungranted is a hold that the program has logged, and that no majority of the servers has granted.
type Ungranted struct{ Hold *evidence.Hold }

// UnlockedWrite is part of a holder's work, done by a client that holds no lock.
type UnlockedWrite struct{ Request *evidence.Request }

// StaleHolder is a client that goes on as the holder after a sign that its lock is gone.
type StaleHolder struct {
	Hold *evidence.Hold
	// Write is what it goes on to do. It is nil if only its markers show its work.
	Write *evidence.Request
	Sign  Sign
	// Signal is the request that gave the sign, or nil.
	Signal *evidence.Request
	// Since is how long ago its lease was last confirmed or released, for the signs about that.
	Since time.Duration
	// Successor is the hold that has taken over by then, for the same signs. It may be nil.
	Successor *evidence.Hold
	// Key is the data that it overwrites after a Regranted.
	Key string
}

// Sign is how a holder could have known that its lock is gone.
type Sign uint8

// The signs.
const (
	// Refused means that the server has told it.
	Refused Sign = iota
	// RenewalFailed means that it has not renewed again after an error.
	RenewalFailed
	// Regranted means that a renewal had to set the key again.
	Regranted
	// Reconnected means that it has replaced the connection that held the lock.
	Reconnected
	// Unconfirmed means that it has run for a whole TTL without a renewal, which its library reports.
	Unconfirmed
	// Released means that its library has released the lease.
	Released
)

// Verdict implements [Fact].
func (Ungranted) Verdict() Verdict { return Belief }

// Verdict implements [Fact].
func (UnlockedWrite) Verdict() Verdict { return Belief }

// Verdict implements [Fact].
func (StaleHolder) Verdict() Verdict { return Belief }

func (c *assessment) judgeWorkWithoutLock() {
	// Without any known lock key, the lock may be of a kind that is not understood.
	if len(c.LockKeys) == 0 {
		return
	}
	for _, h := range c.Holds {
		if !h.Granted && !c.inheritsLock(h.Client, h.From) {
			c.add(Ungranted{h}, Bug, h.From)
		}
	}
	for _, r := range c.Writes(nil) {
		if !c.LacksLock(r) || c.Spec.IsSwept(r) && c.Spec.InBackground(r) { // A sweeper may share a line with the holders.
			continue
		}
		if x, robbed := c.removalByLoser(r); robbed {
			c.add(x, Bug, x.Request.Executed)
		} else if c.doesWholeWork(r) && !c.harms.has(is[Ungranted]) && !c.mayHoldAnotherLock(r) {
			blame := Unknown // Only the outcome can tell whether it matters.
			if c.intrudes(r) || slices.Contains(c.Damage, DamagingWrite{r, true}) && c.continuesHold(r) {
				blame = Bug
			}
			c.add(UnlockedWrite{r}, blame, r.Executed)
		}
	}
}

// mayHoldAnotherLock reports whether a writer may have been granted a lock of its own, for data that no other client uses.
func (run *Run) mayHoldAnotherLock(write *evidence.Request) bool {
	mayGrant := func(q *evidence.Request) bool {
		return q.MayGrant && q.Client == write.Client && q.Sent.Before(write.Sent)
	}
	isWritten := func(e evidence.Effect) bool {
		return slices.ContainsFunc(write.Effects, func(own evidence.Effect) bool { return own.Key == e.Key })
	}
	shares := func(q *evidence.Request) bool {
		return q.Client != write.Client && slices.ContainsFunc(q.Effects, isWritten)
	}
	return slices.ContainsFunc(run.Requests, mayGrant) && !slices.ContainsFunc(run.Requests, shares)
}

// intrudes reports whether a client has failed to acquire or has released, and has done a holder's work all the same while
// another had the lock. That breaks exclusion if it has relied on a minority, or if the write's outcome cannot be seen.
func (run *Run) intrudes(write *evidence.Request) bool {
	var attempt *evidence.Request
	for _, q := range run.Requests {
		if q.Client == write.Client && q.Sent.Before(write.Sent) && run.IsLockRequest(q) {
			attempt = q
		}
	}
	if attempt == nil || attempt.Hold != nil && !attempt.Has(evidence.Remove) || !run.Protected[write.Signature()] {
		return false
	}
	isOpaque := func(e evidence.Effect) bool {
		return e.Kind == evidence.Write && (e.IsExternal() || e.Declared || run.Spec.Varies(outcome.Write{Effect: e, Request: write}))
	}
	meanwhile := func(h *evidence.Hold) bool {
		return h.Client != write.Client && h.Granted && !h.Shared && h.From.Before(write.Sent) && attempt.Sent.Before(h.To)
	}
	hasVote := func(c *evidence.Claim) bool { return c.Client() == write.Client && c.LiveAt(write.Sent) }
	return slices.ContainsFunc(run.Holds, meanwhile) &&
		(slices.ContainsFunc(write.Effects, isOpaque) || run.Voters > 0 && slices.ContainsFunc(run.claims(run.Log), hasVote))
}

// LacksLock reports whether a write needs a hold, has none, and was not already under way at a release.
func (run *Run) LacksLock(write *evidence.Request) bool {
	underWay := func(h *evidence.Hold) bool {
		return h.Client == write.Client && h.To.Before(write.Sent) && !run.FollowsRelease(run.callOf(write), h)
	}
	onlyAcquires := !write.WritesData() && run.AffectsLock(write, evidence.Grant)
	needsLock := write.Hold == nil && !onlyAcquires && len(run.LockKeys) > 0 && run.Protects(write)
	return needsLock && !slices.ContainsFunc(run.Holds, underWay) && !run.inheritsLock(write.Client, write.Sent)
}

// LearnWork notes what the holds of a solo run write. It needs Protected.
func (b *Baseline) LearnWork(solo *evidence.Log) {
	b.works = nil
	for _, h := range solo.Holds {
		work := writersOf(solo, func(q *evidence.Request) bool { return q.Hold == h && b.Protects(q) })
		if len(work) > 0 && !slices.ContainsFunc(b.works, func(known []string) bool { return slices.Equal(known, work) }) {
			b.works = append(b.works, work)
		}
	}
}

// writersOf returns the [Writer]s of the requests that match, sorted.
func writersOf(log *evidence.Log, matches func(*evidence.Request) bool) (writers []string) {
	for _, q := range log.Requests {
		for _, e := range q.Effects {
			if (e.Data || e.Kind == evidence.Write && q.Hold == nil) && matches(q) { // After a refusal, no write counts as data.
				writers = append(writers, Writer(q, e))
			}
		}
	}
	slices.Sort(writers)
	return slices.Compact(writers)
}

// doesWholeWork reports whether the sender of a write comes by a holder's own path, or makes all the writes of some hold
// without the lock. A client that is refused may well record that with the same helper as a holder records its success.
func (run *Run) doesWholeWork(write *evidence.Request) bool {
	if run.Protected[write.Signature()] || len(run.works) == 0 {
		return true
	}
	made := writersOf(run.Log, func(q *evidence.Request) bool { return q.Client == write.Client && q.Hold == nil })
	return slices.ContainsFunc(run.works, func(work []string) bool {
		return !slices.ContainsFunc(work, func(writer string) bool { return !slices.Contains(made, writer) })
	})
}

// inheritsLock reports whether a restarted client still has a claim of its former life at some moment.
func (run *Run) inheritsLock(client string, m evidence.Moment) bool {
	return slices.ContainsFunc(run.Processes, func(p *evidence.Process) bool {
		return p.Name == client && p.Replaces != "" &&
			slices.ContainsFunc(run.claims(run.Log), func(c *evidence.Claim) bool { return c.Client() == p.Replaces && c.LiveAt(m) })
	})
}

// InheritedWrite returns a write that a restarted client makes under a claim of its former life, which it has not renewed, or nil.
func (run *Run) InheritedWrite() *evidence.Request {
	if !slices.ContainsFunc(run.Processes, func(p *evidence.Process) bool { return p.Replaces != "" }) {
		return nil
	}
	renewed := map[string]bool{}
	for _, q := range run.Requests {
		renewed[q.Client] = renewed[q.Client] || run.AffectsLock(q, evidence.Grant, evidence.Renew)
		if q.Hold == nil && !renewed[q.Client] && q.Has(evidence.Write) && run.Protects(q) && run.inheritsLock(q.Client, q.Sent) {
			return q
		}
	}
	return nil
}

func (c *assessment) judgeStaleHolders() {
	for _, h := range c.Holds {
		c.judgeWritesAfterSign(h)
		// A group that keeps a lease for longer than it has promised hides an overrun from every rival.
		lingers := h.Granted && h.Claims[0].Lingers > 0 && h.Traits().Quorum == evidence.Consensus &&
			c.concerning(c.HeldUntil(h), h.Client).undisturbed()
		if h.TTL > 0 && (h.Traits().LibraryRenews || lingers) {
			c.judgeLibraryLease(h)
		}
	}
	if !slices.ContainsFunc(c.Holds, c.hasRegrant) || !c.lockTaken() {
		return
	}
	for _, u := range c.Trace().LostUpdates() {
		known := func(h Harm) bool { return is[StaleHolder](h) && h.Fact.(StaleHolder).Hold.Client == u.Request.Client }
		if again := c.silentRegrant(u); again != nil && !c.harms.hasBug(known) {
			c.add(StaleHolder{Hold: u.Request.Hold, Write: u.Request, Sign: Regranted, Signal: again, Key: u.Key}, Bug, u.Request.Executed)
		}
	}
}

// judgeWritesAfterSign finds the first write of a hold after each reply that should have stopped it.
func (c *assessment) judgeWritesAfterSign(h *evidence.Hold) {
	writes := c.Writes(h)
	addFirst := func(sign Sign, signal *evidence.Request, comesAfter func(write *evidence.Request) bool) bool {
		i := slices.IndexFunc(writes, comesAfter)
		if i < 0 {
			return false
		}
		blame := Bug
		if sign == Refused {
			later := slices.IndexFunc(writes[i:], func(w *evidence.Request) bool { return !c.finishesStep(w, signal) })
			if i += max(0, later); later < 0 {
				blame = Unknown
			}
		}
		c.add(StaleHolder{Hold: h, Write: writes[i], Sign: sign, Signal: signal}, blame, writes[i].Executed)
		return true
	}
	if h.Granted && h.Traits().Expiry == evidence.SessionEnd {
		addFirst(Reconnected, nil, func(w *evidence.Request) bool {
			return !h.LiveAt(w.Executed) && c.reconnectedBy(w, h.Claims[0]) && !c.precedesSuccessor(w, h.Claims[0])
		})
	}
	if h.Traits().RetriesRefusal {
		return
	}
	refusal := c.tellingRefusal(h)
	afterRefusal := func(w *evidence.Request) bool { return c.followsReply(w, refusal) }
	if refusal != nil && !c.IsRelease(refusal) && addFirst(Refused, refusal, afterRefusal) {
		return
	}
	if failed := c.concerning(c.HeldUntil(h), h.Client).abandonedRenewal(h); failed != nil {
		addFirst(RenewalFailed, failed, func(w *evidence.Request) bool {
			return failed.Received.Before(w.Sent) && w.Sent.At > h.Claims[0].Expires+Grace
		})
	}
}

// finishesStep reports whether a write comes soon after a refusal that its own thread has not seen.
func (run *Run) finishesStep(write, refusal *evidence.Request) bool {
	allowed := write.Hold.Traits().ReactionTime
	soon := allowed > 0 && run.RunningTime(write.Client, refusal.Received, write.Sent) <= allowed
	return soon && refusal.Caller.Thread != write.Caller.Thread
}

// judgeLibraryLease finds an overdue act of a holder whose library reports the end of its lease. It
// prefers the first after a rival has taken over, which shows the bug best.
func (c *assessment) judgeLibraryLease(h *evidence.Hold) {
	var found *Harm
	for _, act := range c.actsOf(h) {
		stale, isOverdue := c.overdue(h, act.begun)
		if !isOverdue {
			continue
		}
		for _, other := range slices.Backward(c.Holds) {
			if other.Client != h.Client && other.Lock == h.Lock && h.From.Before(other.From) && other.From.Before(act.begun) {
				stale.Successor = other
			}
		}
		stale.Write = act.write
		if found == nil || stale.Successor != nil {
			found = &Harm{Fact: stale, Blame: Bug, At: act.done}
		}
		if stale.Successor != nil {
			break
		}
	}
	if found != nil {
		c.harms = append(c.harms, *found)
	}
}

// act is a place at which a program acts as the holder.
type act struct {
	// write is nil for the end of a hold by its markers, or of a lapse.
	write       *evidence.Request
	begun, done evidence.Moment
}

// actsOf returns the accepted writes of a hold, or for a program without data the end of the hold by its markers and of each
// lapse of its lease.
func (run *Run) actsOf(h *evidence.Hold) (acts []act) {
	for _, write := range run.Writes(h) {
		acts = append(acts, act{write, write.Sent, write.Executed})
	}
	if run.protectsData() || h.Acquired == nil {
		return acts
	}
	for _, r := range run.Requests {
		revives := func(e evidence.Effect) bool { return e.Kind == evidence.Renew && e.Expires < r.Sent.At }
		if r.Hold == h && r.Sent.Before(h.To) && slices.ContainsFunc(r.Effects, revives) {
			acts = append(acts, act{begun: r.Sent, done: cmp.Or(r.Received, r.Executed)})
		}
	}
	end := cmp.Or(h.To, run.Exited(h.Client), run.endOfRun())
	return append(acts, act{begun: end, done: end})
}

// overdue reports whether a client must know at a moment that its lease is over. Time in which it was paused does not count.
func (run *Run) overdue(h *evidence.Hold, now evidence.Moment) (StaleHolder, bool) {
	confirmed, released := h.From, evidence.Moment{}
	for _, r := range run.Requests {
		switch {
		case r.Client != h.Client || !r.Received.Before(now) || r.Received.Before(confirmed):
		case h.Affected(r, evidence.Renew) || h.Affected(r, evidence.Grant):
			confirmed, released = r.Received, evidence.Moment{}
		case h.Affected(r, evidence.Remove) && !run.sharesSession(h):
			released = r.Received
		}
	}
	if released.Happened() && run.RunningTime(h.Client, released, now) > Grace {
		return StaleHolder{Hold: h, Sign: Released, Since: now.At - released.At}, true
	}
	isOverdue := run.RunningTime(h.Client, confirmed, now) > h.TTL+h.Traits().NoticeDelay+Grace
	return StaleHolder{Hold: h, Sign: Unconfirmed, Since: now.At - confirmed.At}, isOverdue
}

// hasRegrant reports whether something other than an acquire has set a key of a hold.
func (run *Run) hasRegrant(h *evidence.Hold) bool {
	return slices.ContainsFunc(h.Claims, func(c *evidence.Claim) bool { return !run.IsAcquire(c.Request) })
}

// silentRegrant returns the renewal that got the lock back between a rival's update and the write
// that has lost it, if the read behind that write was made under the old lease. Otherwise it is nil.
func (run *Run) silentRegrant(u outcome.LostUpdate) *evidence.Request {
	old, h := u.Read.Hold, u.Request.Hold
	if !u.Computed || u.Missed == nil || old == nil || h == nil || old.Lock != h.Lock || !h.LiveAt(u.Request.Executed) {
		return nil
	}
	for _, c := range h.Claims {
		if again := c.Request; !run.IsAcquire(again) && u.Missed.Executed.Before(again.Executed) && run.followsReply(u.Request, again) {
			return again
		}
	}
	return nil
}

// followsReply reports whether a write was begun in the knowledge of the reply to a request.
func (run *Run) followsReply(write, to *evidence.Request) bool {
	return run.follows(run.callOf(write), to.Caller.Thread, to.Received) || run.reactsTo(write, to)
}

// abandonedRenewal returns the last request of a hold to its only server, if
// that was answered with an error although no other fault hindered the client.
func (run *Run) abandonedRenewal(h *evidence.Hold) *evidence.Request {
	if len(h.Claims) != 1 || len(run.Faults) != 1 || h.Claims[0].TTL == 0 || h.Traits().LibraryRenews {
		return nil
	}
	var failed *evidence.Request
	for _, r := range run.Requests {
		if r.Hold != h || !h.Concerns(r) || r.Sent.At > h.Claims[0].Expires+h.Claims[0].TTL {
			continue
		}
		if failed != nil {
			return nil
		}
		if r.Failed && r.Received.Happened() && r.Sent.At >= run.Faults[0].At {
			failed = r
		}
	}
	return failed
}
