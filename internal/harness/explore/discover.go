package explore

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/rules"
	"locksim/trial"
)

const (
	// firstLook is enough for most programs to end or to repeat themselves.
	firstLook = 10 * time.Minute
	// observationHorizon lets a daily job start and finish.
	observationHorizon = 50 * time.Hour
	// defaultLease sizes the faults for a lock that never expires.
	defaultLease = 10 * time.Second
)

var nondeterminism = Gap{What: "the faults", Reason: "two runs of the program with the same inputs differ", Blocking: true}

// profile is what the explorer has learned from watching the program run alone.
type profile struct {
	baseline judge.Baseline
	// headway is that of every [Case].
	headway time.Duration
	// solo is a run of c1 alone, late enough for others to arrive before it.
	solo *run
	// contenders holds the same for c2 and c3, started at time 0. Their timing
	// differs if the program draws random delays.
	contenders [2]*run
	// contended is the solo run with rivals that find the lock taken.
	contended *run
	// series is a run in which c2 works after c1 has finished, or nil.
	series *run
	// lease is the baseline's lease, or defaultLease.
	lease time.Duration
	// tail is how long a run goes on after its fault and its last arrival.
	tail time.Duration
	// tick is when the timer of a program that follows the wall clock, such as a
	// cron job, fires in the solo run. It is 0 for any other program.
	tick time.Duration
	// headStart is how much sooner than alone a rival reaches the lock if c1 has run before it.
	headStart time.Duration
	// rivals is the number of clients that contend with a holder.
	rivals int
	// lockServers are the machines that have granted the lock.
	lockServers []string
	// consensus means that lockServers is a whole consensus group, its first leader first.
	consensus bool
	// backgrounds holds the signatures of the writes that do not wait for the lock.
	backgrounds map[string]bool
	// sessionLock means that each of the program's locks ends with its connection.
	sessionLock bool
}

// observe runs one client alone: to its end, or else for long enough to see it
// use its lock.
func (w *worker) observe(client int, start time.Duration) *run {
	return w.observeCase(Case{Starts: append(slices.Repeat([]time.Duration{absent}, client), start)}, client)
}

// observeCase is observe for a case in which only one client takes part.
func (w *worker) observeCase(c Case, client int) *run {
	start := c.Starts[client] + w.headway
	for _, late := range c.Lateness {
		start += late.For
	}
	c.Horizon = start + firstLook
	for bound := maxEvents / 100; ; bound *= 10 {
		r := w.simulate(&w.Target, c, bound)
		if r.End == start+firstLook && len(r.Holds) <= 2 && !r.Exited(clientName(client)).Happened() {
			c.Horizon = start + observationHorizon
			r = w.simulate(&w.Target, c, bound)
		}
		seenEnough := len(r.Holds) > 2 || len(r.Requests) > 100 && r.End-start > 2*time.Minute ||
			len(r.Holds) > 0 && r.End > r.Holds[0].From.At+max(2*time.Minute, 3*min(r.Holds[0].TTL, time.Minute))
		r.workUnseen = r.unfinished && r.mayOutliveLease()
		if !r.unfinished || seenEnough && !r.workUnseen || bound == maxEvents {
			r.unfinished, r.source.Horizon = false, r.End+hop
			return r
		}
		c.Horizon = min(c.Horizon, r.sufficientHorizon())
	}
}

// mayOutliveLease reports whether a run ends with its client still running, after the only lock
// that it took has expired unreleased. A later release would show that it was still at work, unless a write has.
func (r *run) mayOutliveLease() bool {
	if len(r.Holds) != 1 {
		return false
	}
	h := r.Holds[0]
	expired := slices.ContainsFunc(h.Claims, func(c *evidence.Claim) bool { return c.Expires < r.End })
	writesLate := func(q *evidence.Request) bool { return q.Hold == h && q.WritesData() && !h.LiveAt(q.Sent) }
	showsItsWork := slices.ContainsFunc(r.Requests, writesLate)
	return expired && !showsItsWork && !h.To.Happened() && !r.Exited(h.Client).Happened()
}

// discover fills in the profile, and reports whether there is a lock to test.
func (e *explorer) discover(w *worker, report *Report) (bool, error) {
	defer func() { report.Merge(&w.result.Report) }()
	if len(e.Program.Requests) > 0 {
		e.Program.Idle = firstIdle
	}
	for _, resource := range e.Resources {
		e.baseline.Durable = append(e.baseline.Durable, resource.Name())
	}
	e.enter(Starting)
	e.assumeRequestTrigger()
	var r *run
	e.whileRivalBoots(func() { r = w.observe(0, 0) })
	if errors.Is(r.err, trial.ErrSpec) {
		return false, r.err
	}
	if e.Reconsider != nil && e.Reconsider(len(r.Processes) > 0 && r.Processes[0].Listened.Happened()) {
		return false, ErrReconsidered
	}
	e.enter(Learning)
	r = e.checkProbe(w, e.chooseListener(w, r))
	report.WantedServer = r.WantedServer
	if len(r.WantedOptions) > 0 && !slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool { return q.Has(evidence.Grant) }) {
		e.Program.Protocol = slices.Concat(e.Program.Protocol, r.WantedOptions)
		r = w.observe(0, 0)
	}
	if len(r.LearnedOptions) > 0 {
		e.Program.Protocol = slices.Concat(e.Program.Protocol, r.LearnedOptions)
		r = w.observe(0, 0)
	}
	if e.cannotWork(w, r, report) {
		return false, nil
	}
	if r.err == nil && (e.learnQueue(r, report) || len(r.Exchanges) > 0) {
		e.learnIdle(r)
		r = w.observe(0, 0)
	}
	r = e.chooseTrigger(w, r, e.likelyWork)
	e.preload(w, r)
	e.checkFirstPhrase(r, report)
	testable := e.discoverLock(w, r, report)
	e.baseline.RepeatsUnaided = slices.ContainsFunc(w.result.runs, func(r *run) bool { return r.harms.Repeated() })
	e.describeRequests(r, testable, report)
	return e.describeHiddenNeeds(w, cmp.Or(e.solo, r), report) && testable, nil
}

// discoverLock is the rest of discover, given a solo run.
func (e *explorer) discoverLock(w *worker, r *run, report *Report) bool {
	reason := "the program never acquired a lock when it ran alone"
	if r.err == nil && !r.logsAcquired() {
		if e.Program.Unmarked = true; len(e.Program.Lock) == 0 {
			e.contenders[0] = w.observe(1, 0)
			e.Program.Lock = w.inferLocks(r, e.contenders[0], report)
		}
		switch {
		case len(e.Program.Lock) > 0:
			r, reason = w.observe(0, 0), "the program set no key that matches --lock "+strings.Join(e.Program.Lock, ", ")
		case len(r.Markers) == 0 && slices.ContainsFunc(r.Requests, (*evidence.Request).WritesData):
			e.Program.Unmarked = false
			return e.discoverLockFree(w, e.reviseTrigger(w, r), report)
		default:
			reason = `the program took no lock, wrote no data and logged no "lock: acquired" when it ran alone`
		}
	}
	if r = e.reviseTrigger(w, r); r.err != nil || len(r.Holds) == 0 {
		if w.assess(r); r.err == nil {
			w.result.Crash = nil // The gap has the same output.
			report.addGap(Gap{What: "the lock", Reason: reason + exitNote(r.Processes[0]), Output: r.Processes[0].Output, Blocking: true})
		}
		return false
	}
	e.classifyKeys(w, r, report)

	start := time.Duration(0)
	for i := range e.contenders {
		if i > 0 && e.sharesBoots() && e.Clients <= 2 && r.Holds[0].Permits <= 1 { // Few runs have c3, which would need a boot.
			e.contenders[i] = e.contenders[0]
			break
		}
		e.contenders[i] = w.observe(i+1, 0)
		start = max(start, e.contenders[i].lead("")-e.headway)
		for _, h := range e.contenders[i].Holds { // Its locks may have other names.
			for _, c := range h.Claims {
				e.addLockKey(c)
			}
		}
	}
	e.solo = w.observe(0, start.Truncate(time.Second)+time.Second+100*time.Millisecond)
	if len(e.solo.Holds) == 0 { // It acquires only when started at the very beginning.
		e.solo = w.observe(0, 0)
	}
	report.Fingerprint = e.solo.fingerprint()
	if len(e.solo.Holds) == 0 || !e.sharesBoots() && !w.repeats(e.solo, report) {
		w.assess(e.solo)
		report.addGap(nondeterminism)
		return false
	}
	if shift := e.solo.lead("") - e.solo.source.Starts[0] - r.lead(""); shift.Abs() > 50*hop {
		e.tick = e.solo.wokeFor(e.solo.lead(""))
	}
	unthrottled := e.solo
	e.passThrottle(w, report)
	e.measure(w)
	e.describeLock(report)
	s := e.beginStudy(w, unthrottled, e.contenders[0])
	e.measureHeadStart(w)
	e.observeContention(w)
	e.scout(w, unthrottled)
	if !e.finishStudy(w, s, report) {
		return false
	}
	w.assess(unthrottled)
	e.raceOutsideLocks(w, unthrottled)
	e.describeData(unthrottled, report)
	return e.solo.err == nil
}

// repeats reports whether a solo run of c1 gives the same requests again. If the repetition is stopped, it reports why.
func (w *worker) repeats(solo *run, report *Report) bool {
	w.Program.Afresh = w.sharesBoots() // Otherwise the runtime sees to that.
	again := w.observe(0, solo.source.Starts[0])
	w.Program.Afresh = false
	if again.err != nil && solo.err == nil {
		report.addGap(failureGap(again))
	}
	return again.fingerprint() == solo.fingerprint()
}

// fingerprint is a hash of the times, kinds and call sites of a run's requests.
func (r *run) fingerprint() string {
	sum := sha256.New()
	for _, q := range r.Requests {
		fmt.Fprintln(sum, q.Sent.At, q.Signature())
	}
	return fmt.Sprintf("%.8x", sum.Sum(nil))
}

func exitNote(p *evidence.Process) string {
	if p.Exit.Code == 0 {
		return ""
	}
	return fmt.Sprintf("; it exited with status %d", p.Exit.Code)
}

// holdOf returns the first hold of a lock, or else the first of all, or nil.
func (r *run) holdOf(lock string) *evidence.Hold {
	if h := r.firstHold(func(h *evidence.Hold) bool { return h.Lock == lock }); h != nil || len(r.Holds) == 0 {
		return h
	}
	return r.Holds[0]
}

// lead returns when a run sent its first request for a lock.
func (r *run) lead(lock string) time.Duration { return r.requestedAt(r.holdOf(lock)) }

// requestedAt returns when the first request for a hold was sent, or 0 for nil.
func (r *run) requestedAt(h *evidence.Hold) time.Duration {
	if h == nil {
		return 0
	}
	for _, q := range r.Requests {
		if !q.Sent.Before(h.Attempted) && h.Concerns(q) {
			return q.Sent.At
		}
	}
	return h.Attempted.At
}

// wokeFor returns the start of the unbroken chain of requests that leads up to a time.
func (r *run) wokeFor(at time.Duration) time.Duration {
	for _, q := range slices.Backward(r.Requests) {
		if q.Sent.At < at && q.Received.At >= at {
			at = q.Sent.At
		}
	}
	return at
}

// measure derives the time scales of the experiments.
func (e *explorer) measure(w *worker) {
	e.rivals, e.lease = max(1, e.Clients-1), defaultLease
	work := time.Duration(0)
	for _, h := range e.solo.Holds {
		e.rivals, e.baseline.Lease = max(e.rivals, min(h.Permits, MaxClients)), max(e.baseline.Lease, h.TTL)
		if h.To.Happened() {
			e.baseline.Work = max(e.baseline.Work, h.To.At-h.From.At, hop)
		}
		if h.To.Happened() || e.solo.Exited(h.Client).Happened() {
			work = max(work, e.solo.HeldUntil(h)-h.From.At)
		}
	}
	e.sessionLock = e.solo.firstHold(func(h *evidence.Hold) bool { return h.Traits().Expiry != evidence.SessionEnd }) == nil
	if e.baseline.Lease == 0 && !e.sessionLock {
		e.baseline.Lease = w.measureLease(e.solo.Holds[0])
	}
	if e.baseline.Lease > 0 {
		e.lease = e.baseline.Lease
	}
	if work == 0 { // It holds for ever, or leaves its key to expire.
		work = min(e.lease, time.Minute)
	}
	// Work that renews its lease many times repeats itself.
	if len(e.solo.Requests) > 30*len(e.solo.Holds) {
		work = min(work, 3*e.lease)
	}
	e.tail = work + min(e.lease, time.Minute) + time.Second
	if e.solo.Holds[0].Traits().Expiry == evidence.ObservedTTL { // A rival first watches the lease for a TTL.
		e.tail = max(e.tail, 2*e.lease)
	}
}

// measureLease finds how long a lock without a TTL outlives its holder, within a
// factor of two. Its expiry may be in its value, or tied to a session. The
// result is 0 if it never expires.
func (w *worker) measureLease(h *evidence.Hold) time.Duration {
	takenOverAfter := func(wait time.Duration) bool {
		c := w.withRivals(w.solo.source.with(firstGrant.Do(fault.Kill("c1"))), h.Lock, h.From.At+wait)
		c.Horizon = h.From.At + wait + w.contenders[0].lead(h.Lock) - w.headway + time.Second/4
		return len(w.simulate(&w.Target, c, maxEvents).Holds) >= 1+max(1, h.Permits)
	}
	for wait := time.Second; wait < judge.Eternity; wait *= 2 {
		if takenOverAfter(wait) {
			return wait
		}
	}
	return 0
}

// describeLock reports what is tested, and what the program does not let us see.
func (e *explorer) describeLock(report *Report) {
	report.Lock = Lock{Inferred: e.Program.Unmarked, Data: report.Lock.Data}
	released := false
	for _, h := range e.solo.Holds {
		released, report.Lock.TTL = released || h.To.Happened(), max(report.Lock.TTL, h.TTL)
		for _, c := range h.Claims {
			report.Lock.Keys = addExample(report.Lock.Keys, c.Key)
			if first := e.solo.Holds[0]; first.To.Happened() && h.From.Before(first.To) && h.Lock != first.Lock { // They are held together.
				report.Lock.Keys = addOnce(report.Lock.Keys, c.Key)
			}
			report.Recovery = max(report.Recovery, c.TTL) // Renewals may have raised it.
		}
	}
	if len(e.baseline.LockKeys) == 0 {
		report.addGap(Gap{What: "the lock's key", Blocking: true, Output: e.solo.Processes[0].Output,
			Reason: "the program logs that it acquired a lock, but no simulated server granted it a matching key"})
	}
	if e.Program.Unmarked {
		report.addGap(Gap{What: "what the program believes", Reason: "it logs no markers. They would add release-not-sent, " +
			"shared locks, and the other rules for work that writes no data"})
	}
	unknownTTL := func(h *evidence.Hold) bool {
		return h.Granted && h.Traits().Expiry == evidence.StoredTimestamp && h.TTL == 0
	}
	if e.solo.firstHold(unknownTTL) != nil {
		report.addGap(Gap{What: "the promise", Reason: "it is not checked, because the lease's TTL cannot be observed; state it with ttl=10s on a marker"})
	}
	if e.sessionLock {
		report.addGap(Gap{What: "pauses over " + rules.Duration(longOutage) + ", and partitions that outlast TCP keepalive",
			Reason: "a server or a proxy may then end the session, which acts like a connection reset that the holder does not notice"})
	}
	if e.Program.Unmarked && e.solo.Holds[0].Traits().LibraryRenews && len(report.Lock.Data) == 0 {
		report.addGap(Gap{What: "whether the holder stops in time", Blocking: true,
			Reason: `its work is not visible; log "lock: acquired NAME" and "lock: release NAME" around it, or name its own lines with --marker`})
	}
	if e.solo.workUnseen {
		report.addGap(Gap{What: "the end of the work", Blocking: true, Reason: fmt.Sprintf("after %d events the lease has expired, "+
			`and the program runs on without a release; shorten the work, or log "lock: release NAME" where it ends`, maxEvents)})
	} else if !released {
		report.addGap(Gap{What: "a normal release", Reason: "running alone, the program keeps its lock or leaves it to expire"})
	}
	if partial, ok := e.Program.Runtime.(guest.Partial); ok && len(partial.Stubbed()) > 0 {
		report.addGap(Gap{What: "the TCP timeouts and connection checks of " + strings.Join(partial.Stubbed(), ", "),
			Reason: "the files for Linux do not build for wasip1, so those for other systems ran"})
	}
	e.describeExit(report)
}

// describeData reports what the checks on data leave out.
func (e *explorer) describeData(solo *run, report *Report) {
	e.listIgnored(solo, report)
	if report.Lock.Once = e.Once; len(e.Once) > 0 && !solo.HasDeclaredEffect(solo.Log) {
		report.addGap(Gap{What: "--once " + strings.Join(e.Once, ", "), Blocking: true,
			Reason: "running alone, the program sent no HTTP write, inserted no row and pushed no item that matches"})
	}
}

func (e *explorer) describeExit(report *Report) {
	if e.Program.Idle > 0 {
		report.addGap(Gap{What: "work that begins after an idle time",
			Reason: "a copy is stopped once it has had nothing to do for " + rules.Duration(e.Program.Idle)})
	}
	if p := e.solo.Processes[0]; p.Exit.Code != 0 {
		report.addGap(Gap{What: "the rest of the program", Reason: "it fails without any fault" + exitNote(p), Output: p.Output, Blocking: true})
	}
}

// addExample adds a key to a list, unless that has one of its family.
func addExample(keys []string, key string) []string {
	if slices.ContainsFunc(keys, func(other string) bool { return evidence.Family(other) == evidence.Family(key) }) {
		return keys
	}
	return append(keys, key)
}
