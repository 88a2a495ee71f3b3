package discover

import (
	"maps"
	"slices"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/outcome"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
)

// A service or a worker has more locks than that of its work: one for its start-up, and those of its libraries' timers.
// The test is about the lock that a request or a job takes.

// backgroundWatch is the longest that a service is watched without a request.
const backgroundWatch = 2 * time.Minute

// learnBackground finds out what a service does even if it gets no request, and whether its requests do anything else.
func (d *discovery) learnBackground(solo *runner.Run) {
	if solo.Err != nil || len(solo.Exchanges) == 0 {
		return
	}
	first, scope := solo.Exchanges[0].Sent, &d.Baseline.Spec.Scope
	scope.Background, d.writesUnasked = map[string]bool{}, map[string]bool{}
	unasked := func(q *evidence.Request) bool { return len(q.Effects) > 0 && solo.ExchangeAt(q.Client, q.Sent) == nil }
	if slices.ContainsFunc(solo.Requests, unasked) {
		d.watchUnasked(solo, 1)
	}
	if len(scope.Background) > 0 { // A copy that finds another there may start its timers from other lines.
		d.watchUnasked(solo, 2)
	}
	d.learnEarlySweep(solo)
	scope.Serves = slices.ContainsFunc(solo.Requests, func(q *evidence.Request) bool {
		return first.Before(q.Sent) && q.Has(evidence.Write, evidence.Grant) && !scope.InBackground(q)
	}) || d.raced
	d.watchesTimers = !scope.Serves
}

// watchUnasked adds to the background what some copies do without a request, once they are as old as a solo run's was at its first.
func (d *discovery) watchUnasked(solo *runner.Run, copies int) {
	c, ready := solo.Case, solo.Exchanges[0].Sent.At
	c.Starts, c.Turns, c.Horizon = nil, nil, min(solo.End+runner.Hop, ready+backgroundWatch)+runner.UsualBoot(copies-1)
	for i := range copies {
		c.Starts = append(c.Starts, solo.Case.Starts[0]+runner.UsualBoot(i))
		c.Turns = append(c.Turns, runner.Turn{Client: i, Turn: process.Turn{Position: d.Program.Prelude, Delay: runner.Never}})
	}
	for _, q := range d.Simulate(&d.Target, c, runner.MaxEvents/10).Requests {
		if len(q.Effects) > 0 && q.Sent.At >= ready+runner.UsualBoot(max(0, runner.ClientIndex(q.Client))) {
			step := outcome.Step(q)
			d.Baseline.Spec.Background[step], d.writesUnasked[step] = true, d.writesUnasked[step] || q.Has(evidence.Write)
		}
	}
}

// learnEarlySweep adds to the background what a timer does in a solo run for data that it has passed over until that expired.
// It is no work of the request, and gets the races of aged data.
func (d *discovery) learnEarlySweep(solo *runner.Run) {
	scope, answered := &d.Baseline.Spec.Scope, solo.Exchanges[len(solo.Exchanges)-1].Answered
	if d.ofSweeps == nil {
		d.ofSweeps, scope.Sweeping = map[string]bool{}, map[string]bool{}
	}
	isAged := func(write *evidence.Request) bool {
		opener := scope.OpenerOf(solo.Log, write)
		return opener != nil && slices.ContainsFunc(solo.Requests, func(q *evidence.Request) bool {
			return q.Signature() == opener.Signature() && q.Sent.At > answered.At+runner.LullMargin && q.Sent.At < opener.Sent.At-judge.Jitter
		})
	}
	i := slices.IndexFunc(solo.Requests, func(q *evidence.Request) bool { return answered.Before(q.Sent) && d.isWriteOnDemand(q) })
	if i >= 0 && isAged(solo.Requests[i]) {
		opener, ofHandlers := scope.OpenerOf(solo.Log, solo.Requests[i]), stepsOfHandlers(solo.Log)
		for _, q := range solo.Requests[slices.Index(solo.Requests, opener):] {
			d.learnSweepStep(q, ofHandlers)
		}
	}
	maps.Copy(scope.Background, d.ofSweeps) // An earlier and longer run may have shown them.
}

// onlyTimersGoOn reports whether a service has answered its requests, and in the last minute of a run has changed nothing
// that it does not change unasked. Until that is known, it assumes so.
func (d *discovery) onlyTimersGoOn(r *runner.Run) bool {
	from, scope := r.End-max(time.Minute, d.Program.Idle), &d.Baseline.Spec.Scope
	isOpen := func(x *evidence.Exchange) bool { return !x.Answered.Happened() || x.Answered.At >= from }
	if len(r.Exchanges) == 0 || slices.ContainsFunc(r.Exchanges, isOpen) {
		return false
	}
	return scope.Background == nil || !slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool {
		return q.Sent.At >= from && q.Has(evidence.Write, evidence.Grant, evidence.Renew, evidence.Remove) && !scope.InBackground(q) &&
			!scope.IsSwept(q)
	})
}

// outwaitTimers returns a first solo run that lasts long enough. One that was still going has shown either a timer or long work.
func (d *discovery) outwaitTimers(solo *runner.Run) *runner.Run {
	if solo.Quiet || solo.Err != nil || len(solo.Exchanges) == 0 || solo.End >= firstLook || solo.Processes[0].Ended.Happened() {
		return solo
	}
	if d.learnBackground(solo); d.watchesTimers || !d.onlyTimersGoOn(solo) {
		return d.observe(0, 0)
	}
	return solo
}

// workBegins returns when a solo run gets its first request or job, or the zero Moment.
func (d *discovery) workBegins(solo *runner.Run) evidence.Moment {
	if len(solo.Exchanges) > 0 {
		return solo.Exchanges[0].Sent
	}
	for _, q := range solo.Requests {
		if slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool { return e.Takes && d.Program.Jobs.Match(e.Key) }) {
			return q.Executed
		}
	}
	return evidence.Moment{}
}

// ofOperations returns the candidates that a request or a job takes, and lists the others. If that takes none, a timer's
// lock is tested, unless only a library uses it or the user has asked for a race. So is the start-up's, if the
// requests do nothing and it is kept.
func (d *discovery) ofOperations(all []*candidate, report *findings.Report) []*candidate {
	scope := &d.Baseline.Spec.Scope
	isTaken := func(c *candidate, matches func(*evidence.Request) bool) bool {
		begins := d.workBegins(c.scene)
		grants := func(e evidence.Effect) bool { return e.Kind == evidence.Grant && evidence.Family(e.Key) == c.family() }
		return !begins.Happened() || slices.ContainsFunc(c.scene.Requests, func(q *evidence.Request) bool {
			return begins.Before(q.Sent) && slices.ContainsFunc(q.Effects, grants) && matches(q)
		})
	}
	byOperation := func(c *candidate) bool {
		return isTaken(c, func(q *evidence.Request) bool { return !scope.InBackground(q) })
	}
	hasOwn := slices.ContainsFunc(all, func(c *candidate) bool { return byOperation(c) && (c.actsAsLock() || c.isPrimitive()) })
	return slices.DeleteFunc(all, func(c *candidate) bool {
		who := "only at start-up"
		switch byTimer := isTaken(c, func(*evidence.Request) bool { return true }); {
		case byOperation(c):
			return false
		case byTimer && !hasOwn && (!scope.Serves || !d.Raced && guardsOwnCode(c)):
			return false
		case byTimer:
			who = "by a timer, and not by a request"
		case !hasOwn && !scope.Serves && (!c.claim.Surrendered() || !c.claim.Ended.Before(d.workBegins(c.scene))):
			return false
		}
		report.AddGap(runner.Gap{What: "the key " + c.claim.Key, Reason: "it is taken " + who + "; to test it, name it with --lock"})
		return true
	})
}

// guardsOwnCode reports whether a line of the program takes a key, or sends anything for the actor that has it.
func guardsOwnCode(c *candidate) bool {
	return slices.ContainsFunc(c.scene.Requests, func(q *evidence.Request) bool {
		during := !q.Sent.Before(c.claim.Request.Sent) && c.claim.LiveAt(q.Sent)
		return during && len(q.Caller.Stack) > 0 && c.scene.Continues(q, c.claim.Request)
	})
}

// isForRequest reports whether a solo run has a hold only because it has got a request.
func isForRequest(solo *runner.Run, h *evidence.Hold) bool {
	byTimer := len(h.Claims) > 0 && solo.Spec.InBackground(h.Claims[0].Request)
	return len(solo.Exchanges) > 0 && solo.Exchanges[0].Sent.Before(h.From) && !byTimer
}

// learnRequestsApart adds a role in which the requests are raced as if no timer had a lock. In the profile for that lock, a copy
// is one endless operation, so their outcome is never compared.
func (d *discovery) learnRequestsApart(given runner.Target) error {
	gap := runner.Gap{What: "races between the requests", Faults: evidence.Races, Assumption: "the requests need no lock",
		Reason: "the tested lock is a timer's; to test the requests instead, name them with --race, and leave out --lock"}
	defer func() { d.report.AddGap(gap) }()
	if len(given.Program.Lock) > 0 || !d.Program.Unmarked {
		return nil
	}
	given.Role, given.Raced = 1, true
	apart := newDiscovery(d.ctx, given, Options{Clients: d.Clients}, &findings.Report{})
	defer apart.Close()
	apart.repeatable, apart.found.Profile, apart.found.Finished = true, apart.Profile, true
	testable, err := apart.learn()
	if spec := &apart.Baseline.Spec; err != nil || !testable || !spec.Serves || !spec.Finite() {
		return err
	}
	apart.Share, d.found.Aged, d.found.FirstUses = NoFaults, apart.studyAges(), apart.studyFirstUses()
	d.found.Roles, d.report.Roles = []*Profile{apart.Profile}, []string{apart.Program.Name()}
	d.Spent.Add(apart.Spent)
	for _, g := range apart.report.Gaps {
		if g.Blocking { // The timer's lock is tested all the same.
			g.Blocking, g.Faults, g.Assumption = false, gap.Faults, gap.Assumption
		}
		if g.Assumption != "" {
			d.report.AddGap(g)
		}
	}
	gap.What, gap.Faults, gap.Assumption = "faults during a request", disruptions, "no fault hits a request"
	return nil
}
