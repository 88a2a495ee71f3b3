package judge

import (
	"cmp"
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/outcome"
)

// The outcome property: protected data, external effects and the kinds of response equal those of some serial order.

// NotSerializable is an outcome that no serial order of the operations has.
type NotSerializable struct {
	*outcome.Comparison
	// Update is a lost update that is part of it, or nil.
	Update *outcome.LostUpdate
}

// LostUpdate is one that no comparison with a serial run accounts for.
type LostUpdate struct{ outcome.LostUpdate }

// Failure is an operation that fails only because another runs beside it.
type Failure struct{ outcome.Failure }

// Verdict implements [Fact].
func (NotSerializable) Verdict() Verdict { return Damage }

// Verdict implements [Fact].
func (LostUpdate) Verdict() Verdict { return Damage }

// Verdict implements [Fact].
func (Failure) Verdict() Verdict { return Progress }

// Trace returns the operations of the run.
func (run *Run) Trace() *outcome.Trace {
	if run.trace == nil {
		run.trace = run.Spec.Trace(run.Log)
	}
	return run.trace
}

// Compare sets Comparison, with the serial runs that it takes.
func (run *Run) Compare(serial outcome.Serial) {
	run.Comparison = run.Trace().Compare(serial, run.disturbs)
}

// OverlapsByDesign reports whether a run has two holders because a fault has taken the lock from the first.
func (run *Run) OverlapsByDesign() bool {
	return slices.ContainsFunc(run.Overlaps(), func(o Overlap) bool { return run.takenFrom(o.Earlier) })
}

// disturbs reports whether a fault may have changed what an operation does.
func (run *Run) disturbs(o *outcome.Operation) bool {
	until := cmp.Or(o.Ended().At, run.End)
	if n := len(o.Requests); n > 0 {
		until = max(until, o.Requests[n-1].Sent.At, o.Requests[n-1].Received.At, o.Requests[n-1].Abandoned.At)
	}
	return !run.concerning(until, o.Client()).undisturbed()
}

// LosesLaterWork reports whether a run differs without a race, and a fault has ended a copy of a service. Its timeouts end with it.
func (run *Run) LosesLaterWork() bool {
	return run.Comparison.Doubt == outcome.Unexplained && !run.Faultless() &&
		slices.ContainsFunc(run.Trace().Operations, func(o *outcome.Operation) bool { return o.Exchange != nil && o.Process.Ended.Happened() })
}

func (c *assessment) judgeOutcome() {
	updates := c.Trace().LostUpdates()
	compared := &c.Comparison
	n := NotSerializable{compared, updateBehind(compared, updates)}
	if n.Update != nil && n.Surplus != nil && c.Spec.IsRelayed(n.Surplus) && c.Spec.IsOutbox(c.Spec.PlaceOf(n.Update.Request, n.Update.Key)) {
		n.Update = nil // Both have marked the job, but the harm is that both have done it.
	}
	switch {
	case compared.Result == outcome.Different:
		clients, at := partiesOf(compared)
		c.addDamage(n, at, damagedBy(compared), clients...)
	case compared.Result != outcome.Doubtful || slices.ContainsFunc(c.Trace().Operations, c.disturbs):
	case c.LosesLaterWork():
	// A process may take its lock any number of times, but that is no reason to do more work.
	case compared.Doubt == outcome.Sections && (compared.Shared || len(c.Spec.Whole) == 0 && !c.Spec.Serves) && compared.Surplus == nil:
	case n.Update == nil || !n.Update.Protected || !n.Update.Computed:
		if !c.harms.hasBug(misleadsHolder) {
			c.add(n, Unknown, c.endOfRun())
		}
	}
	for _, u := range compared.Hidden {
		c.judgeLostUpdate(u)
	}
	for _, u := range updates {
		if !slices.ContainsFunc(compared.Hidden, func(hidden outcome.LostUpdate) bool { return hidden.Request == u.Request }) {
			c.judgeLostUpdate(u)
		}
	}
}

// judgeLostUpdate lets the serial runs decide where they can. If they see no harm in it, other data might show some.
func (c *assessment) judgeLostUpdate(u outcome.LostUpdate) {
	at, clients := u.Request.Executed, []string{u.Request.Client}
	writer, rival := c.Trace().OperationOf(u.Request), c.Trace().OperationOf(u.Missed)
	if u.Missed != nil {
		clients = append(clients, u.Missed.Client)
	}
	betweenOperations := writer != nil && (u.Missed == nil || rival != nil && rival != writer)
	// The comparison leaves out a client that has not got its lock, and cannot know that it has done a holder's work all the same.
	missesWork := c.harms.has(func(h Harm) bool { return is[UnlockedWrite](h) && h.Fact.(UnlockedWrite).Request == u.Missed })
	leftOut := c.Comparison.Doubt == outcome.Attempt || missesWork && c.Comparison.Result == outcome.Same
	compared := betweenOperations && c.Comparison.Result != outcome.Undecided && c.Comparison.Doubt != outcome.Sections && !leftOut
	switch {
	case u.Computed && u.Protected && (!compared || u.Unmasked != nil):
		c.addDamage(LostUpdate{u}, at, []string{u.Key}, clients...)
	case !u.Computed && !ReadsEarly(u.Read, u.Request): // The last writer may rightly win.
	case u.Constant && compared && c.Comparison.Result == outcome.Same && !ReadsEarly(u.Read, u.Request):
	case betweenOperations && c.Comparison.Result != outcome.Same && c.Comparison.Result != outcome.Undecided &&
		c.harms.has(is[NotSerializable]):
	case c.concerning(at.At, clients...).undisturbed() && !c.harms.hasBug(misleadsHolder):
		c.add(LostUpdate{u}, Unknown, at)
	}
}

// ReadsEarly reports whether a write is made under a lock, and the read behind it before that.
func ReadsEarly(read, write *evidence.Request) bool {
	return write.Hold != nil && read.Hold == nil && read.Sent.Before(write.Hold.From)
}

// updateBehind returns the lost update that best explains a difference, or nil.
func updateBehind(compared *outcome.Comparison, updates []outcome.LostUpdate) *outcome.LostUpdate {
	x := compared.Conflict
	for _, u := range updates {
		involved := x != nil && (slices.Contains(x.Act.Operation.Requests, u.Request) || slices.Contains(x.Change.Operation.Requests, u.Request))
		if involved && (u.Computed || u.Running) && u.Protected == (compared.Doubt != outcome.Unprotected) {
			return &u
		}
	}
	return nil
}

// damagedBy returns the places in which a run differs. If that shows only in the responses, it is the one that two have written.
func damagedBy(compared *outcome.Comparison) []string {
	switch x := compared.Conflict; {
	case x == nil || !x.Act.Writes || x.Act.Place != x.Change.Place:
	case len(compared.Places) == 0 && !x.Check.Writes:
		return []string{x.Act.Place}
	case x.Change.Operation.IsRound: // It may end as in series just because the timer's change is lost.
		return append(slices.Clip(compared.Places), x.Act.Place)
	}
	return compared.Places
}

// partiesOf returns the clients whose operations make a run differ, and when they have.
func partiesOf(compared *outcome.Comparison) (clients []string, at evidence.Moment) {
	var operations []*outcome.Operation
	if x := compared.Conflict; x != nil {
		operations = append(operations, x.Act.Operation, x.Change.Operation, x.Other.Operation)
	}
	if o := compared.Misreported; o != nil {
		operations = append(operations, o)
	}
	for _, o := range operations {
		clients = append(clients, o.Client())
		for _, q := range o.Requests {
			if q.Has(evidence.Write) && at.Seq < q.Visible().Seq {
				at = q.Visible()
			}
		}
		if o.Exchange != nil && at.Seq < o.Ended().Seq {
			at = o.Ended()
		}
	}
	return clients, cmp.Or(at, operations[0].Ended())
}

// addDamage adds wrong data in some places. It is a limit of the design if a fault has taken a lock from one
// of the clients that have caused it.
func (c *assessment) addDamage(fact Fact, at evidence.Moment, places []string, clients ...string) {
	view := c.concerning(at.At, clients...)
	_, isFinal := fact.(NotSerializable) // A loss changes the final state however late it comes, and whoever meets it.
	switch {
	case c.harms.has(func(h Harm) bool { return h.Blame == Limit && is[Overlap](h) }) && view.lockTaken():
		c.add(fact, Limit, at)
	case view.lockTaken() || view.losesOtherLease(places) || view.mayLoseData(places) || isFinal && c.mayLoseData(places):
		c.addUnlessCaused(fact, Limit, at, misleadsHolder)
	default:
		c.addUnlessCaused(fact, Bug, at, misleadsHolder)
	}
}

// misleadsHolder reports whether a harm lets a client act as the holder without the lock.
func misleadsHolder(h Harm) bool {
	return h.Verdict() == Belief || is[Interference](h) || is[EarlyTakeover](h)
}

func (c *assessment) judgeFailures() {
	if !c.Spec.Finite() || len(c.Trace().Operations) < 2 || slices.ContainsFunc(c.Trace().Operations, c.disturbs) || c.harms.hasBug(anyHarm) {
		return
	}
	if _, found := c.FirstStray(); found { // Another run tells whether that is the cause.
		return
	}
	for _, f := range c.Trace().Failures() {
		blame := Unknown // It may be how the program says that it is busy.
		if f.Rejected != nil && !f.Refusable {
			blame = Bug
		}
		c.add(Failure{f}, blame, f.Operation.Ended())
	}
}

// LockDifferentKeys reports whether two holds were granted at the same time for different keys, and
// their clients had no other lock in common then.
func (run *Run) LockDifferentKeys(a, b *evidence.Hold) bool {
	concurrent := func(x, y *evidence.Hold) bool { return x.From.Before(y.To) && y.From.Before(x.To) }
	if !a.Granted || !b.Granted || !concurrent(a, b) {
		return false
	}
	for _, own := range run.Holds {
		for _, other := range run.Holds {
			inCommon := own.Client == a.Client && other.Client == b.Client && len(other.Claims) > 0 && own.Covers(other.Claims[0].Key)
			if inCommon && concurrent(own, a) && concurrent(other, b) {
				return false
			}
		}
	}
	return true
}

// DamagedKeys returns the keys or places that some harms of a run leave wrong, and "" for a harm that names none.
func (run *Run) DamagedKeys(harms Harms) (keys []string) {
	for _, h := range harms {
		if !h.damagesData() {
			continue
		}
		switch fact := h.Fact.(type) {
		case NotSerializable:
			keys = append(keys, damagedBy(fact.Comparison)...)
		case LostUpdate:
			keys = append(keys, fact.Key)
		case StaleWrite: // It stands for all that its client has written in that instant.
			for _, w := range run.Spec.Writes(run.Log) {
				if w.Request.Client == fact.Request.Client && w.Request.Visible().At == fact.Request.Visible().At {
					keys = append(keys, w.Key)
				}
			}
		default:
			keys = append(keys, "")
		}
	}
	return keys
}
