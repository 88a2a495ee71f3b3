package explore

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"locksim/faults"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
	"locksim/trial"
)

// defaultLease sizes the faults for a lock that never expires.
const defaultLease = 10 * time.Second

// discovery learns what a program does. It revises its worker's subject as it goes.
type discovery struct {
	*worker
	// report gets what cannot be tested, and what the runs without faults show.
	report *Report
	// scouted is what [discovery.scout] has found.
	scouted Report
}

func newDiscovery(s *session, target Target, report *Report) *discovery {
	return &discovery{worker: (&testbed{s, &subject{Target: target}}).newWorker(), report: report}
}

// discovered is the result of a discovery.
type discovered struct {
	subject
	// finished means that it was not ended early, and testable that there is something to test.
	finished, testable bool
	scouted            Report
	// eventsPerRun is the average cost of its runs.
	eventsPerRun int
}

// discover watches a program run alone and in series. It adds to the report what it cannot test.
func discover(s *session, target Target, report *Report) (found discovered, err error) {
	d := newDiscovery(s, target, report)
	defer d.runner.Close()
	found.finished = untilLeft(func() { found.testable, err = d.learn() })
	report.Merge(&d.result.Report)
	if found.testable {
		d.learnAbilities()
		found.eventsPerRun = d.result.cost.events / d.result.cost.runs
	}
	found.subject, found.scouted = *d.subject, d.scouted
	return found, err
}

// learnAbilities asks the machines of the last run which faults they can have.
func (d *discovery) learnAbilities() {
	d.abilities = map[string]faults.Can{}
	for _, m := range d.runner.World().Machines() {
		d.abilities[m.Name()] = faults.Of(m)
	}
}

// learn fills in the profile, and reports whether there is a lock to test.
func (d *discovery) learn() (bool, error) {
	if len(d.Program.Requests) > 0 {
		d.Program.Idle = firstIdle
	}
	for _, resource := range d.Resources {
		d.baseline.Durable = append(d.baseline.Durable, resource.Name())
	}
	d.enter(Starting)
	d.assumeRequestTrigger()
	var r *run
	d.whileRivalBoots(func() { r = d.observe(0, 0) })
	if errors.Is(r.err, trial.ErrSpec) {
		return false, r.err
	}
	if d.Reconsider != nil && d.Reconsider(len(r.Processes) > 0 && r.Processes[0].Listened.Happened()) {
		return false, ErrReconsidered
	}
	d.enter(Learning)
	r = d.checkProbe(d.chooseListener(r))
	d.report.WantedServer = r.WantedServer
	if i := slices.IndexFunc(r.Requests, (*evidence.Request).ToConsensusGroup); i >= 0 {
		d.baseline.Durable = append(d.baseline.Durable, r.Requests[i].Group...)
	}
	if len(r.WantedOptions) > 0 && !slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool { return q.Has(evidence.Grant) }) {
		d.Program.Protocol = slices.Concat(d.Program.Protocol, r.WantedOptions)
		r = d.observe(0, 0)
	}
	if len(r.LearnedOptions) > 0 {
		d.Program.Protocol = slices.Concat(d.Program.Protocol, r.LearnedOptions)
		r = d.observe(0, 0)
	}
	if d.cannotWork(r) {
		return false, nil
	}
	if r.err == nil && (d.learnQueue(r) || len(r.Exchanges) > 0) {
		d.learnIdle(r)
		r = d.observe(0, 0)
	}
	r = d.chooseTrigger(r, d.likelyWork)
	r = d.preload(r)
	d.checkFirstPhrase(r)
	testable := d.discoverLock(r)
	d.baseline.RepeatsUnaided = slices.ContainsFunc(d.result.runs, func(r *run) bool { return r.harms.Repeated() })
	if !testable && d.solo != nil { // It shows that the requests have got as far as the lock.
		r = d.solo
	}
	d.describeRequests(r, testable)
	return d.describeHiddenNeeds(cmp.Or(d.solo, r)) && testable, nil
}

// discoverLock is the rest of learn, given a solo run.
func (d *discovery) discoverLock(r *run) bool {
	reason := "the program never acquired a lock when it ran alone"
	if r.err == nil && !r.logsAcquired() {
		if d.Program.Unmarked = true; len(d.Program.Lock) == 0 {
			d.contenders[0] = d.observe(1, 0)
			d.Program.Lock = d.inferLocks(r, d.contenders[0])
		}
		switch {
		case len(d.Program.Lock) > 0:
			r, reason = d.observe(0, 0), "the program set no key that matches --lock "+strings.Join(d.Program.Lock, ", ")
		case len(r.Markers) == 0 && slices.ContainsFunc(r.Requests, (*evidence.Request).WritesData):
			d.Program.Unmarked = false
			return d.discoverLockFree(d.reviseTrigger(r))
		default:
			reason = `the program took no lock, wrote no data and logged no "lock: acquired" when it ran alone`
		}
	}
	if r = d.reviseTrigger(r); r.err != nil || len(r.Holds) == 0 {
		if d.assess(r); r.err == nil {
			d.result.Crash = nil // The gap has the same output.
			d.report.addGap(Gap{What: "the lock", Reason: reason + exitNote(r.Processes[0]), Output: r.Processes[0].Output, Blocking: true})
		}
		return false
	}
	d.classifyKeys(r)

	start := time.Duration(0)
	for i := range d.contenders {
		if i > 0 && d.sharesBoots() && d.Clients <= 2 && r.Holds[0].Permits <= 1 { // Few runs have c3, which would need a boot.
			d.contenders[i] = d.contenders[0]
			break
		}
		d.contenders[i] = d.observe(i+1, 0)
		start = max(start, d.contenders[i].lead("")-d.headway)
		for _, h := range d.contenders[i].Holds { // Its locks may have other names.
			for _, c := range h.Claims {
				d.addLockKey(c)
			}
		}
	}
	d.solo = d.observe(0, start.Truncate(time.Second)+time.Second+100*time.Millisecond)
	if len(d.solo.Holds) == 0 { // It acquires only when started at the very beginning.
		d.solo = d.observe(0, 0)
	}
	d.report.Fingerprint = d.solo.fingerprint()
	if len(d.solo.Holds) == 0 {
		d.assess(d.solo)
		d.report.addGap(nondeterminism(r, d.solo))
		return false
	}
	if !d.sharesBoots() && !d.repeats(d.solo, d.report) {
		d.assess(d.solo)
		return false
	}
	if shift := d.solo.lead("") - d.solo.source.Starts[0] - r.lead(""); shift.Abs() > 50*hop {
		d.tick = d.solo.wokeFor(d.solo.lead(""))
	}
	unthrottled := d.solo
	d.passThrottle()
	d.measure()
	d.describeLock()
	s := d.beginStudy(unthrottled, d.contenders[0])
	d.measureHeadStart()
	if d.observeContention(); d.describeSharedReservation() {
		return false
	}
	d.scout(unthrottled)
	if !d.finishStudy(s) {
		return false
	}
	d.assess(unthrottled)
	d.raceOutsideLocks(unthrottled)
	d.describeData(unthrottled)
	return d.solo.err == nil
}

// measure derives the time scales of the experiments.
func (d *discovery) measure() {
	d.rivals, d.lease = max(1, d.Clients-1), defaultLease
	work := time.Duration(0)
	for _, h := range d.solo.Holds {
		d.rivals, d.baseline.Lease = max(d.rivals, min(h.Permits, MaxClients)), max(d.baseline.Lease, h.Outlives())
		if h.To.Happened() {
			d.baseline.Work = max(d.baseline.Work, h.To.At-h.From.At, hop)
		}
		if h.To.Happened() || d.solo.Exited(h.Client).Happened() {
			work = max(work, d.solo.HeldUntil(h)-h.From.At)
		}
	}
	d.sessionLock = d.solo.firstHold(func(h *evidence.Hold) bool { return h.Traits().Expiry != evidence.SessionEnd }) == nil
	if d.baseline.Lease == 0 && !d.sessionLock {
		d.baseline.Lease = d.measureLease(d.solo.Holds[0])
	}
	if d.baseline.Lease > 0 {
		d.lease = d.baseline.Lease
	}
	if work == 0 { // It holds for ever, or leaves its key to expire.
		work = min(d.lease, time.Minute)
	}
	// Work that renews its lease many times repeats itself.
	if len(d.solo.Requests) > 30*len(d.solo.Holds) {
		work = min(work, 3*d.lease)
	}
	d.tail = work + min(d.lease, time.Minute) + time.Second
	if d.solo.Holds[0].Traits().Expiry == evidence.ObservedTTL { // A rival first watches the lease for a TTL.
		d.tail = max(d.tail, 2*d.lease)
	}
}

// measureLease finds how long a lock without a TTL outlives its holder, within a
// factor of two. Its expiry may be in its value, or tied to a session. The
// result is 0 if it never expires.
func (d *discovery) measureLease(h *evidence.Hold) time.Duration {
	takenOverAfter := func(wait time.Duration) bool {
		c := d.withRivals(d.solo.source.with(firstGrant.Do(fault.Kill("c1"))), h.Lock, h.From.At+wait)
		c.Horizon = h.From.At + wait + d.contenders[0].lead(h.Lock) - d.headway + time.Second/4
		return len(d.simulate(&d.Target, c, maxEvents).Holds) >= 1+max(1, h.Permits)
	}
	for wait := time.Second; wait < judge.Eternity; wait *= 2 {
		if takenOverAfter(wait) {
			return wait
		}
	}
	return 0
}
