package explore

import (
	"slices"
	"strings"
	"time"

	"locksim/internal/harness/evidence"
)

// MaxClients is the greatest number of copies of a program that contend.
const MaxClients = 16

const (
	// shortPause is the longest pause that counts as an everyday event.
	shortPause = 500 * time.Millisecond
	// longOutage outlasts the retries of most programs.
	longOutage = 3 * time.Minute
	// slowReply outlasts the default timeouts of most client libraries.
	slowReply = 6 * time.Second
)

// faultKind is a row of the table.
type faultKind struct {
	id, title string
	// profile is the search profile that allows it. Every profile allows "everyday".
	profile string
}

var (
	contention  = &faultKind{"contention", "Concurrent acquires", "everyday"}
	briefPause  = &faultKind{"short-pause", "Short pause", "everyday"}
	longPause   = &faultKind{"pause", "Holder paused beyond its TTL", "pauses"}
	suspension  = &faultKind{"suspend", "Holder's VM suspended beyond its TTL", "pauses"}
	restart     = &faultKind{"restart", "Server restarts", "crashes"}
	powerLoss   = &faultKind{"power-loss", "Server loses power", "crashes"}
	failover    = &faultKind{"failover", "Failover to a replica that is behind", "crashes"}
	splitBrain  = &faultKind{"split-brain", "Partitioned primary is replaced but stays up", "cuts"}
	leaderLoss  = &faultKind{"leader-loss", "Consensus leader partitioned from its peers", "cuts"}
	partition   = &faultKind{"partition", "Client partitioned from the server", "cuts"}
	hang        = &faultKind{"hang", "Server hangs beyond the TTL", "cuts"}
	lateRequest = &faultKind{"late-request", "Request delayed beyond the TTL", "pauses"}
	lateReply   = &faultKind{"late-reply", "Reply delayed by 6 s", "pauses"}
	serverClock = &faultKind{"server-clock", "Server clock jumps", "clocks"}
	clockDrift  = &faultKind{"drift", "Server clock runs 10 % fast", "clocks"}
	clientClock = &faultKind{"client-clock", "Client clock jumps", "clocks"}
	fullMemory  = &faultKind{"memory", "Server runs out of memory", "anything"}
	kill        = &faultKind{"kill", "Client killed", "everyday"}
	sigterm     = &faultKind{"sigterm", "Rolling deploy (SIGTERM)", "everyday"}
	reset       = &faultKind{"reset", "Connection reset", "everyday"}
	lostReply   = &faultKind{"lost-reply", "Lost reply", "everyday"}
	serverError = &faultKind{"server-error", "Server error", "everyday"}
	errorOutage = &faultKind{"error-outage", "Server errors beyond the TTL", "cuts"}
	combined    = &faultKind{"together", "Several faults together", "everyday"}

	// faultKinds is the order of the table.
	faultKinds = []*faultKind{contention, briefPause, longPause, stalled, suspension, restart, powerLoss, failover, splitBrain,
		leaderLoss, partition, hang, errorOutage, lateRequest, lateReply, serverClock, clockDrift, clientClock, fullMemory,
		kill, sigterm, reset, lostReply, serverError, combined}
)

// planner collects the experiments that the profile allows.
type planner struct {
	*explorer
	experiments []experiment
}

func (e *explorer) allows(kind *faultKind) bool {
	return e.Profile == "" || e.Profile == "anything" || kind.profile == "everyday" || kind.profile == e.Profile
}

func (p *planner) add(kind *faultKind, run func(*worker)) {
	if p.allows(kind) {
		p.experiments = append(p.experiments, experiment{fault: kind, run: run})
	}
}

// plan returns the experiments with at most one fault, the simplest first.
func (e *explorer) plan(w *worker, report *Report) []experiment {
	p := &planner{explorer: e}
	if !e.allows(fullMemory) {
		defer report.addGap(Gap{What: "other faults", Reason: "the profile " + e.Profile + " leaves them out"})
	}
	if len(e.solo.Holds) == 0 {
		p.addTransactionFaults()
		return p.experiments
	}
	requests := e.distinct(e.solo, func(*evidence.Request) bool { return true })
	p.addContention(requests)
	p.addStandby()

	// A second scene shows what the program does when the lock is taken.
	hold := e.solo.Holds[0]
	contended := w.simulate(&e.Target, w.withRivals(e.solo.source, hold.Lock, hold.From.At), maxEvents)
	for _, r := range requests {
		p.addProcessFaults(e.solo, r)
	}
	for _, r := range e.distinct(contended, func(r *evidence.Request) bool {
		return r.Client == clientName(e.rivals) && r.Hold == nil && r.Sent.At <= e.solo.HeldUntil(hold)
	}) {
		p.addProcessFaults(contended, r)
		p.addNetworkFaults(contended, r)
	}
	for _, r := range requests {
		p.addNetworkFaults(e.solo, r)
	}
	if len(e.lockServers) > 0 {
		p.addOutages()
		p.addServerFaults(w, report)
		p.addDataServerFaults(w)
	}
	return p.experiments
}

// addContention lets rivals arrive at each request of the holder, without a fault.
func (p *planner) addContention(requests []*evidence.Request) {
	arrive := func(lock string, at time.Duration) {
		p.add(contention, func(w *worker) { w.compete(lock, at) })
	}
	// The offset keeps the clocks of two clients from showing the same nanosecond.
	const offset = hop / 10
	for _, r := range requests {
		arrive(before(p.solo, r).lock, r.Sent.At+offset)
	}
	for _, h := range p.solo.Holds[:min(len(p.solo.Holds), 3)] {
		arrive(h.Lock, h.From.At+offset)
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
		pause := "pause " + at.client + " gc"
		if at.expiry() > at.moment.At || r.Hold != nil {
			p.add(longPause, func(w *worker) { w.outlast(at, pause) })
			p.add(briefPause, func(w *worker) { w.disturb(at, at.with("%s %s", pause, min(shortPause, p.lease/10)), 0) })
		} else {
			// The client has nothing that could expire, so a rival gets ahead at once.
			p.add(briefPause, func(w *worker) { w.outlast(at, pause) })
		}
		p.add(kill, func(w *worker) { w.kill(at) })
		// A library may notice a suspension during its own call, but not one during the work.
		granted := i == 1 && r.Has(evidence.Grant, evidence.Renew) && scene.IsLockRequest(r)
		if granted || i == 0 && r.Hold != nil {
			p.add(suspension, func(w *worker) { w.outlast(at, "pause "+at.client+" suspend") })
		}
		p.add(sigterm, func(w *worker) { w.disturb(at, at.with("sigterm %s", at.client), 0) })
	}
}

// addNetworkFaults lets a request fail in each way.
func (p *planner) addNetworkFaults(scene *run, r *evidence.Request) {
	at := before(scene, r)
	outage := min(p.lease+p.lease/2, longOutage)
	inject := func(kind *faultKind, c Case, duration time.Duration) {
		p.add(kind, func(w *worker) { w.disturb(at, c, duration) })
	}
	servers := r.Server
	if slices.Contains(p.lockServers, r.Server) {
		servers = strings.Join(p.lockServers, ",")
	}
	inject(serverError, at.with("error-reply %s>%s", r.Server, r.Client), 0)
	inject(reset, at.with("reset %s %s", r.Client, r.Server), 0)
	inject(partition, at.with("partition %s|%s %s", r.Client, servers, outage), outage)
	if r.Executed.Happened() {
		inject(lostReply, scene.source.with("at %s  reset %s %s", r.Executed.At+hop/2, r.Client, r.Server), 0)
		// The request is on its way when this partition begins, and its reply is not.
		inject(partition, scene.source.with("at %s  partition %s|%s %s", r.Sent.At+hop/2, r.Client, servers, outage), outage)
	}
	if scene.IsLockRequest(r) {
		inject(errorOutage, at.with("error-reply %s>%s %s", r.Server, r.Client, outage), outage)
		inject(lateReply, at.with("delay %s>%s %s", r.Server, r.Client, slowReply), slowReply)
	}
	if at.expiry() > at.moment.At {
		p.add(lateRequest, func(w *worker) { w.outlast(at, "delay "+r.Client+">"+r.Server) })
	}
}

// addOutages keeps the lock out of reach until the program has given up.
func (p *planner) addOutages() {
	hold := p.solo.Holds[0]
	long := p.solo.source
	long.Horizon = hold.From.At + longOutage
	failing := long
	for _, server := range p.lockServers {
		failing = failing.with("at %s  error-reply %s>c1 %s", max(hold.Attempted.At-hop/2, long.Starts[0]), server, longOutage)
	}
	cases := []Case{failing, long.with("at 0s  partition c1|%s", strings.Join(p.lockServers, ","))}
	for reachable := 1; 2*reachable <= len(p.lockServers); reachable++ {
		cases = append(cases, long.with("at 0s  partition c1|%s", strings.Join(p.lockServers[reachable:], ",")))
	}
	if !p.allows(partition) {
		cases = nil
	}
	// A dead holder keeps the lock for its TTL, and for longer if a clock jumps back.
	taken := p.withRivals(long.with("after c1.acquire#1  kill c1"), hold.Lock, hold.From.At)
	taken.Horizon = long.Horizon
	if p.allows(serverClock) {
		for _, server := range p.lockServers {
			taken = taken.with("at %s  clock-step %s -%s", hold.From.At, server, longOutage)
		}
	}
	for _, c := range append(cases, taken) {
		p.experiments = append(p.experiments, experiment{run: func(w *worker) { w.try(c) }})
	}
}

// followUps returns the experiments that add a second fault to a run. Recovery
// code, such as the takeover of a stale lock, runs only after a first fault.
func (e *explorer) followUps(r *run, seen novelty) []experiment {
	if e.Together > 1 && len(e.solo.Holds) > 0 {
		return e.combinations(r)
	}
	p := &planner{explorer: e}
	for _, request := range r.Requests {
		if r.err == nil && !r.buggy() && len(request.Effects) > 0 && r.IsLockRequest(request) && seen.add(request) {
			p.addProcessFaults(r, request)
		}
	}
	for i := range p.experiments {
		// After mere contention the added fault is the only one, so its row must show the damage.
		if p.experiments[i].damageOnly = true; len(r.Faults) > 0 {
			p.experiments[i].fault = nil
		}
	}
	return p.experiments
}

// combinations returns the experiments that add each client fault at each kind
// of request after a run's last fault.
func (e *explorer) combinations(r *run) []experiment {
	if r.err != nil || r.buggy() {
		return nil
	}
	p := &planner{explorer: e}
	for _, request := range e.distinct(r, func(q *evidence.Request) bool { return q.Sent.At > r.lastFault() }) {
		p.addProcessFaults(r, request)
		p.addNetworkFaults(r, request)
	}
	for i := range p.experiments {
		p.experiments[i].fault = combined
	}
	return p.experiments
}
