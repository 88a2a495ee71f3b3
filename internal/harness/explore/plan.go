package explore

import (
	"slices"
	"time"

	"locksim/internal/base/tcp"
	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
)

// MaxClients is the greatest number of copies of a program that contend.
const MaxClients = 16

const (
	shortPause = experiment.BriefDelay
	// longOutage outlasts the retries of most programs.
	longOutage = 3 * time.Minute
	// slowReply outlasts the default timeouts of most client libraries.
	slowReply = 6 * time.Second
	// contentionOffset keeps the clocks of two clients from showing the same nanosecond.
	contentionOffset = hop / 10
)

// planner collects the experiments that the profile allows.
type planner struct {
	testbed
	experiments []job
}

func (s *session) allows(kind *experiment.Class) bool { return s.Profile.AllowsInTest(kind) }

func (p *planner) add(kind *experiment.Class, run func(*worker)) {
	if p.allows(kind) {
		p.experiments = append(p.experiments, job{fault: kind, run: run})
	}
}

// plan returns the experiments with at most one fault, the simplest first.
func (t *testbed) plan(report *Report) []job {
	p := &planner{testbed: *t}
	if t.Profile != experiment.Anything {
		defer report.addGap(Gap{What: "other faults", Reason: "the profile " + string(t.Profile) + " leaves them out"})
	}
	if len(t.solo.Holds) == 0 {
		p.addLockFreeFaults()
		p.addResourceFailovers(report)
		return p.experiments
	}
	requests := t.distinct(t.solo, func(*evidence.Request) bool { return true })
	p.addContention(requests)
	p.addHandovers()
	p.addStandby()

	hold, contended := t.solo.Holds[0], t.contended
	for _, r := range requests {
		p.addProcessFaults(t.solo, r)
	}
	for _, r := range t.distinct(contended, func(r *evidence.Request) bool {
		return r.Client == clientName(t.rivals) && r.Hold == nil && r.Sent.At <= t.solo.HeldUntil(hold)
	}) {
		p.addProcessFaults(contended, r)
		p.addNetworkFaults(contended, r)
	}
	for _, r := range requests {
		p.addNetworkFaults(t.solo, r)
	}
	if len(t.lockServers) > 0 {
		p.addOutages()
		p.addServerFaults(report)
		p.addDataServerFaults()
	}
	p.addResourceFailovers(report)
	p.addTimeout()
	p.addLaterHolder()
	p.addOvertaking()
	p.addSameProcess(requests)
	p.addStartUp()
	p.addFailedStartUp()
	return p.experiments
}

// addContention lets rivals arrive at each request of the holder, without a fault.
func (p *planner) addContention(requests []*evidence.Request) {
	arrive := func(lock string, at time.Duration) {
		p.add(experiment.Contention, func(w *worker) { w.compete(lock, at) })
	}
	for _, r := range requests {
		arrive(before(p.solo, r).lock, r.Sent.At+contentionOffset)
	}
	for _, h := range p.solo.Holds[:min(len(p.solo.Holds), 3)] {
		arrive(h.Lock, h.From.At+contentionOffset)
		if h.To.Happened() {
			arrive(h.Lock, max(h.From.At, h.To.At-20*hop))
		}
	}
	if h, from := p.solo.exposure(clientName(0)); h != nil {
		arrive(h.Lock, from+hop)
	}
}

// addProcessFaults pauses, kills and terminates the client around a request.
func (p *planner) addProcessFaults(scene *run, r *evidence.Request) {
	for i, at := range around(scene, r) {
		pause := fault.Pause(at.client, fault.GC, min(shortPause, p.lease/10))
		if at.expiry() > at.moment.At || r.Hold != nil {
			p.add(experiment.Pause, func(w *worker) { w.outlast(at, pause) })
			p.add(experiment.ShortPause, func(w *worker) { w.disturb(at, at.with(pause), 0) })
		} else {
			// The client has nothing that could expire, so a rival gets ahead at once.
			p.add(experiment.ShortPause, func(w *worker) { w.outlast(at, pause) })
		}
		p.add(experiment.Kill, func(w *worker) { w.kill(at) })
		// A library may notice a suspension during its own call, but not one during the work.
		granted := i == 1 && r.Has(evidence.Grant, evidence.Renew) && scene.IsLockRequest(r)
		if granted || i == 0 && r.Hold != nil {
			p.add(experiment.Suspend, func(w *worker) { w.outlast(at, fault.Pause(at.client, fault.Suspend, 0)) })
		}
		p.add(experiment.Sigterm, func(w *worker) { w.terminate(at) })
	}
}

// addTimeout pauses the holder for half of a long lease. That outlasts its own deadlines, and leaves it a lock to release.
func (p *planner) addTimeout() {
	hold, pause := p.solo.Holds[0], min(p.lease/2, longOutage)
	if hold.TTL == 0 || pause <= slowReply || !hold.To.Happened() || !p.allows(experiment.Pause) {
		return
	}
	c := p.solo.source.at(p.solo.atWork(hold)+hop/10, fault.Pause(hold.Client, fault.GC, pause))
	c.Horizon = hold.From.At + min(p.lease, pause+time.Minute) + p.tail
	p.experiments = append(p.experiments, job{run: func(w *worker) { w.try(c) }})
}

// addLaterHolder pauses c2 before each write that c1 has not made before it. A store that guards the creation
// of the data need not guard its updates.
func (p *planner) addLaterHolder() {
	if p.series == nil {
		return
	}
	isNew := func(q *evidence.Request) bool {
		return q.Hold != nil && p.series.IsWork(q) && p.solo.firstLike(q) == nil
	}
	scene := new(*p.series)
	scene.source.Extra = true // The rival is a third copy.
	for _, write := range p.distinct(scene, isNew) {
		at := before(scene, write)
		p.add(experiment.Pause, func(w *worker) { w.outlast(at, fault.Pause(at.client, fault.GC, 0)) })
	}
}

// addNetworkFaults lets a request fail in each way.
func (p *planner) addNetworkFaults(scene *run, r *evidence.Request) {
	at := before(scene, r)
	outage := min(p.lease+p.lease/2, longOutage)
	inject := func(kind *experiment.Class, c Case, duration time.Duration) {
		p.add(kind, func(w *worker) { w.disturb(at, c, duration) })
	}
	servers := []string{r.Server}
	if slices.Contains(p.lockServers, r.Server) {
		servers = p.lockServers
	}
	split, recovered := p.partitionLength(outage)
	reset, partition := fault.Reset(r.Client, r.Server), fault.Isolate(r.Client, servers, split)
	inject(experiment.ServerError, at.with(fault.ErrorReply(r.Server, r.Client, 0)), 0)
	inject(experiment.Reset, at.with(reset), 0)
	inject(experiment.Partition, at.with(partition), recovered)
	if r.Executed.Happened() {
		inject(experiment.LostMessage, scene.source.at(r.Executed.At+hop/2, reset), 0)
		// The request is on its way when this partition begins, and its reply is not.
		inject(experiment.Partition, scene.source.at(r.Sent.At+hop/2, partition), recovered)
	}
	if scene.IsLockRequest(r) {
		inject(experiment.ErrorOutage, at.with(fault.ErrorReply(r.Server, r.Client, outage)), outage)
		if !p.consensus && !p.isResource(r.Server) { // Unlike BUSY, this error reaches the retries of Redis clients.
			inject(experiment.ServerError, at.with(fault.LoadingReply(r.Server, r.Client, hop)), hop)
		}
		inject(experiment.LateReply, at.with(fault.Delay(r.Server, r.Client, slowReply)), slowReply)
	}
	if at.expiry() > at.moment.At {
		p.add(experiment.LateMessage, func(w *worker) { w.outlast(at, fault.Delay(r.Client, r.Server, 0)) })
	}
}

// partitionLength extends an outage beyond the lease if TCP still delivers a stale write after
// that. It also returns when that write arrives.
func (p *planner) partitionLength(outage time.Duration) (length, recovered time.Duration) {
	length = max(outage, p.lease+p.lease/100)
	if _, delivered := tcp.Redelivery(length); !delivered {
		length = outage
	}
	recovered, _ = tcp.Redelivery(length)
	return length, recovered
}

// addOutages keeps the lock out of reach until the program has given up.
func (p *planner) addOutages() {
	hold := p.solo.Holds[0]
	long := p.solo.source
	long.Horizon, long.Pace = hold.From.At+longOutage, exhaustingPace
	failing := long
	for _, server := range p.lockServers {
		failing = failing.at(max(hold.Attempted.At-hop/2, long.Starts[0]), fault.ErrorReply(server, "c1", longOutage))
	}
	cases := []Case{failing, long.at(0, fault.Isolate("c1", p.lockServers, 0))}
	for reachable := 1; 2*reachable <= len(p.lockServers); reachable++ {
		cases = append(cases, long.at(0, fault.Isolate("c1", p.lockServers[reachable:], 0)))
	}
	if !p.allows(experiment.Partition) {
		cases = nil
	}
	// A dead holder keeps the lock for its TTL, and for longer if a clock jumps back.
	taken := p.withRivals(long.with(firstGrant.Do(fault.Kill("c1"))), hold.Lock, hold.From.At)
	taken.Horizon = long.Horizon
	if p.allows(experiment.ServerClockBack) {
		for _, server := range p.lockServers {
			taken = taken.at(hold.From.At, fault.ClockStep(server, -longOutage))
		}
	}
	if outlasted := p.contended.source; p.contended.Paced { // The holder's work alone may use up the retries.
		outlasted.Pace = exhaustingPace
		cases = append(cases, outlasted)
	}
	for _, c := range append(cases, taken) {
		p.experiments = append(p.experiments, job{run: func(w *worker) { w.try(c) }})
	}
}

// followUps returns the experiments that add a second fault to a run. Recovery
// code, such as the takeover of a stale lock, runs only after a first fault.
func (t *testbed) followUps(r *run, seen novelty) []job {
	if t.Together > 1 && len(t.solo.Holds) > 0 {
		return t.combinations(r)
	}
	p := &planner{testbed: *t}
	for _, request := range r.Requests {
		if r.err == nil && len(request.Effects) > 0 && r.IsLockRequest(request) && seen.add(request) {
			p.addProcessFaults(r, request)
		}
	}
	for i := range p.experiments {
		// After mere contention the added fault is the only one, so its row must show the damage.
		p.experiments[i].counts = (*run).damagesData
		if !r.Faultless() {
			p.experiments[i].fault = nil
		}
	}
	return p.experiments
}

// strays returns an experiment for the first run in which each line releases a lock that it was refused.
func strays(first []result) (experiments []job) {
	seen := map[string]bool{}
	for _, result := range first {
		for _, r := range result.runs {
			if !r.isWhole() {
				continue
			}
			if stray, found := r.FirstStray(); found && !seen[stray.Release.Signature()] {
				c := r.source
				seen[stray.Release.Signature()], c.Assented = true, true
				experiments = append(experiments, job{run: func(w *worker) { w.try(c) }})
			}
		}
	}
	return experiments
}

// combinations returns the experiments that add each client fault at each kind
// of request after a run's last fault.
func (t *testbed) combinations(r *run) []job {
	if r.err != nil {
		return nil
	}
	p := &planner{testbed: *t}
	for _, request := range t.distinct(r, func(q *evidence.Request) bool { return q.Sent.At > r.lastFault() }) {
		p.addProcessFaults(r, request)
		p.addNetworkFaults(r, request)
	}
	for i := range p.experiments {
		p.experiments[i].fault = experiment.Combined
	}
	return p.experiments
}
