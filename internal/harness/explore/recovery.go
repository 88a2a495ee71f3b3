package explore

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/process"
)

// This file chooses the runs that show whether the work comes back, as in TigerBeetle's liveness mode. Each
// way in which a copy has reacted to a fault gets a sequel. One that does less than usual is run again with
// patience and a control of its own, and only that run can give a finding.

const (
	// patience outlasts the back-off of most programs, and longPatience that of one which is silent meanwhile.
	patience, longPatience = 10 * time.Minute, time.Hour
	// gracePeriod is Kubernetes' default time from SIGTERM to SIGKILL.
	gracePeriod = 30 * time.Second
	// Sequels may add a third to the cost of a test, or as much as minSequels without a fault would.
	minSequels = 12
	// maxConfirmations is the number of sequels with one symptom that are run again.
	maxConfirmations = 2
	// sequelEvents bounds a sequel without patience.
	sequelEvents = maxEvents / 5
)

// sequel is a case with an aftermath.
type sequel struct {
	Case
	class *experiment.Class
	// contended and events are those of the run which it continues.
	contended bool
	events    int
}

// suspicion is a sequel that has done less than usual.
type suspicion struct {
	sequel
	// symptom is the same for those that are likely to have one cause.
	symptom string
	silent  bool
}

// exploreRecovery runs the experiments that compare runs, given the results of the single faults.
func (e *explorer) exploreRecovery(first []result, report *Report) {
	runAll := func(jobs []job) []result {
		results := e.runAll(jobs, 1)
		for i := range results {
			report.Merge(&results[i].Report)
		}
		return results
	}
	if e.lease > judge.Eternity {
		report.addGap(Gap{What: "recovery", Reason: "the lease lasts for more than a day"})
		return
	}
	var usual *run
	calm := job{run: func(w *worker) {
		usual = w.simulate(&w.Target, w.continued(w.solo.source, 0, w.solo.Holds[0].From.At), sequelEvents)
	}}
	results := runAll(slices.Concat([]job{calm}, e.keptLockJobs(), e.rateJobs(report)))
	if usual == nil || e.isOver(report) {
		return
	}
	if !usual.isWhole() {
		report.addGap(Gap{What: "recovery", Reason: reasons[experiment.Unfinished]})
		return
	}
	if gap, found := e.lastingFaults(first); found {
		report.addGap(gap)
	}
	var jobs []job
	for _, s := range e.affordable(slices.Concat(e.restarts(), e.standby(), e.sequels(first, usual)), results[0].cost, report) {
		jobs = append(jobs, s.job(func(w *worker) { w.watchSequel(s, usual) }))
	}
	results, jobs = runAll(jobs), nil
	confirmations := map[string]int{}
	for _, result := range results {
		if s := result.suspicion; s != nil && confirmations[s.symptom] < maxConfirmations && !e.isOver(report) {
			confirmations[s.symptom]++
			jobs = append(jobs, s.job(func(w *worker) { w.confirmSuspicion(s) }))
		}
	}
	runAll(jobs)
}

// job returns an experiment for the sequel. Its fault has been counted before, so it adds only what it finds.
func (s sequel) job(steps func(*worker)) job {
	if s.Restart {
		return job{fault: s.class, run: steps}
	}
	late := func(h judge.Harm) bool { return h.IsFinding() && h.At.At > s.Aftermath.Healed }
	return job{fault: s.class, run: steps, counts: func(r *run) bool { return slices.ContainsFunc(r.harms, late) }}
}

// affordable returns the sequels that the test can pay for. Each costs as much as its beginning has, or as a calm one.
func (e *explorer) affordable(all []sequel, calm cost, report *Report) (chosen []sequel) {
	events, runs := max(minSequels*calm.events, e.spent.events/3), len(all)
	if e.Budget > 0 { // A sequel may take a few runs, and has to leave some of the budget.
		events, runs = min(events, (e.Budget*eventsPerRun-e.spent.events)/4), (e.Budget-e.spent.runs)/4
	}
	for _, s := range all {
		if price := max(calm.events, s.events); price <= events && len(chosen) < runs {
			events, chosen = events-price, append(chosen, s)
		}
	}
	if len(chosen) < len(all) {
		report.addGap(Gap{What: fmt.Sprintf("recovery in long runs (after %d of %d reactions to a fault)", len(all)-len(chosen), len(all)),
			Reason: "those runs are long"})
	}
	return chosen
}

// continued returns a case with an aftermath.
func (s *subject) continued(c Case, survivor int, healed time.Duration) Case {
	solo := s.solo
	start := solo.source.Starts[0]
	end, finishes := solo.finish()
	a := &Aftermath{Survivor: survivor, Newcomer: len(c.Starts), Copies: len(c.Starts), Healed: healed,
		Lead: s.Program.After + s.headway, Endless: !finishes}
	// The copies that wait for the lock get it after a lease, and then do their work. Polling slows them down a little.
	a.From = healed + s.lease + 2*time.Second
	if finishes {
		a.From += end - start - a.Lead
	}
	a.From += (a.From - start) / 10
	a.Shared = 2*solo.longestPause(start+a.Lead) + s.tail
	a.Alone = a.Shared
	if a.Endless { // This keeps the newcomer out of step with a periodic survivor.
		a.Alone += a.Shared / 7
	}
	if finishes && len(solo.Exchanges) > 0 && solo.Exchanges[0].Sent.Before(solo.firstWork()) && !solo.Processes[0].Ended.Happened() {
		a.Revisits, a.Lead = true, solo.Exchanges[0].Sent.At-start
		if len(c.Starts) > 1 && c.Starts[1-min(survivor, 1)] != absent { // Any other copy will do, and has booted.
			a.Newcomer = 1 - min(survivor, 1)
		}
	}
	c.Aftermath, c.Extra = a, true
	return c
}

// longestPause returns the longest that a solo run goes without work, from some time on.
func (r *run) longestPause(last time.Duration) time.Duration {
	longest, writes := r.Holds[0].From.At-last, slices.ContainsFunc(r.Requests, r.IsWork)
	for _, q := range r.Requests {
		if r.IsWork(q) || !writes && r.AffectsLock(q, evidence.Grant, evidence.Renew) {
			longest, last = max(longest, q.Sent.At-last), q.Sent.At
		}
	}
	return longest
}

// restarts returns the sequels in which c1 is killed with the lock, and comes back under its own name.
func (t *testbed) restarts() (all []sequel) {
	if !t.allows(experiment.ClientRestart) {
		return nil
	}
	hold := t.solo.Holds[0]
	add := func(kill fault.Fault, at time.Duration) {
		c := t.withRivals(t.solo.source.with(kill), hold.Lock, at+2*hop+t.arrivalOffset())
		c.Restart = true
		lead := hold.From.At - t.solo.source.Starts[0]
		all = append(all, sequel{Case: t.continued(c, 0, at+process.RestartDelay+lead+t.tail), class: experiment.ClientRestart})
	}
	add(firstGrant.Do(fault.Kill(hold.Client)), hold.From.At)
	// Each restart of a service is another boot.
	if writes := t.solo.Writes(hold); len(writes) > 0 && writes[0].Received.Happened() && !t.sharesBoots() {
		after := around(t.solo, writes[0])[1]
		add(after.anchor.Do(fault.Kill(hold.Client)), after.moment.At)
	}
	return all
}

// standby returns the sequel in which c2 is refused for minutes before c1 is killed, if c1 can keep its lock for so long. A
// program that never finishes has to take over however often it has asked: its retries and its pool must not run out.
func (t *testbed) standby() []sequel {
	hold, c := t.solo.Holds[0], t.solo.source
	death := hold.From.At + longOutage
	if _, finishes := t.solo.finish(); finishes || !t.allows(experiment.Kill) || hold.Shared || hold.Permits > 1 {
		return nil
	}
	switch leads := len(t.solo.Holds) == 1 && !hold.To.Happened(); {
	case leads && hold.LiveAt(evidence.Moment{At: min(death, t.solo.End)}):
	case t.sessionLock && t.allows(experiment.Pause):
		c = c.with(firstGrant.Do(fault.Pause(hold.Client, fault.GC, longOutage+shortPause)))
	default:
		return nil
	}
	c = t.withRivals(c.at(death, fault.Kill(hold.Client)), hold.Lock, hold.From.At+2*hop+t.arrivalOffset())
	c = t.continued(c, 1, death+hop).withAftermath(func(a *Aftermath) { a.Standby = true })
	events := int(float64(t.solo.events) * min(1, longOutage.Seconds()/t.solo.End.Seconds()))
	return []sequel{{Case: c, class: experiment.Kill, contended: true, events: events}}
}

// watchSequel runs a sequel, and notes whether it has done less than the usual run.
func (w *worker) watchSequel(s sequel, usual *run) {
	r := w.trySequel(s, s.Case, sequelEvents)
	if !r.isWhole() {
		return
	}
	if n, blame := r.Shortfall(usual.Run); blame != judge.Limit {
		signature := func(q *evidence.Request) string { return cmp.Or(q, &evidence.Request{}).Signature() }
		speaks := func(q *evidence.Request) bool { return q.Client == n.Idle && q.Sent.At >= n.From }
		w.result.suspicion = &suspicion{s, fmt.Sprint(blame, n.Blocker != nil, n.Asks, n.Obtains, signature(n.Renewal), signature(n.Attempt)),
			n.Idle == r.Watch.Survivor && !slices.ContainsFunc(r.Requests, speaks)}
	}
	w.challengeLaterHold(s, r)
}

func (w *worker) trySequel(s sequel, c Case, bound int) *run {
	r := w.tryWithin(c, min(bound, w.eventLimit()))
	asksAgain := func(q *evidence.Request) bool { return q.Client == restarted && r.IsLockRequest(q) }
	r.contended = s.contended || slices.ContainsFunc(r.Requests, asksAgain)
	return r
}

// challengeLaterHold sends rivals to a hold that begins after the recovery and outlasts its lease.
func (w *worker) challengeLaterHold(s sequel, r *run) {
	for _, faultless := range []*run{w.solo, w.contended, cmp.Or(w.series, w.solo)} {
		if h, _ := faultless.firstExposure(func(*evidence.Hold) bool { return true }); h != nil { // That needs no fault.
			return
		}
	}
	h, from := r.firstExposure(func(h *evidence.Hold) bool { return r.BeginsAfterRecovery(h) && h.Client != r.Watch.Newcomer })
	if h == nil {
		return
	}
	c := w.withRivals(s.withAftermath(func(a *Aftermath) { a.Newcomer = absent }), h.Lock, from+2*hop)
	c.Horizon = max(c.Horizon, r.HeldUntil(h)+time.Second)
	w.trySequel(s, c, sequelEvents)
}

// confirmSuspicion runs a sequel with patience and a control.
func (w *worker) confirmSuspicion(s *suspicion) {
	patient := func(extra time.Duration) Case {
		return s.withAftermath(func(a *Aftermath) {
			a.Alone, a.Controlled = a.Alone+extra, true
			a.Newcomer = a.Copies // An older copy may have a broken connection of its own.
		})
	}
	if s.silent && !s.Aftermath.Revisits {
		r := w.simulate(&w.Target, patient(longPatience), sequelEvents)
		resumes := func(q *evidence.Request) bool {
			return q.Client == r.Watch.Survivor && q.Sent.At >= r.Watch.Alone.From+patience && r.IsLockRequest(q)
		}
		if slices.ContainsFunc(r.Requests, resumes) {
			return
		}
	}
	if r := w.trySequel(s.sequel, patient(patience), maxEvents); r.unfinished && !r.resumesAt(r.Watch.Alone.From) {
		w.result.addGap(Gap{What: "whether the work resumes after a fault", Blocking: true,
			Reason: "it seemed not to, and " + reasons[experiment.Unfinished]})
	}
}

// resumesAt reports whether a run works or acquires its lock from some time on.
func (r *run) resumesAt(from time.Duration) bool {
	return slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool {
		return q.Sent.At >= from && (r.IsWork(q) || r.AffectsLock(q, evidence.Grant))
	})
}

// keptLockJobs sends a fresh copy to a lock that c1 keeps although it has fallen silent, without any fault.
func (s *subject) keptLockJobs() []job {
	var silent time.Duration
	for _, q := range s.solo.Requests {
		if s.solo.IsWork(q) || s.solo.IsLockRequest(q) && !q.Farewell {
			silent = max(q.Sent.At, q.Received.At) + hop
		}
	}
	c := s.continued(s.solo.source, 0, silent).withAftermath(func(a *Aftermath) {
		a.From, a.Alone, a.Controlled = max(silent, a.Lead), 0, true
		a.Shared = 2*(silent-s.solo.source.Starts[0]-a.Lead) + defaultLease
	})
	if s.solo.KeptLock(c.watch().Shared) == nil {
		return nil
	}
	return []job{{run: func(w *worker) { w.tryWithin(c, sequelEvents) }}}
}
