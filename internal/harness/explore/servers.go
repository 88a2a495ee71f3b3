package explore

import (
	"cmp"
	"slices"
	"time"

	"locksim/history"
	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/models"
)

const (
	// failoverDelay is how long a primary is silent before Sentinel replaces it.
	failoverDelay = 31 * time.Second
	// nodeTimeout is how long a partitioned primary of a Redis Cluster goes on granting locks.
	nodeTimeout = 15 * time.Second
)

// serverFault is injected just after c1 has acquired the lock.
type serverFault struct {
	// setup is the run up to then, with the conditions under which the fault is worst.
	setup   Case
	actions []fault.Action
	// arrival is how long after the fault the rivals come.
	arrival time.Duration
	// atGrant means that the fault does not wait for the requests that directly follow the grant.
	atGrant bool
}

func (p *planner) addServerFaults(report *Report) {
	add := func(kind *experiment.Class, f serverFault) { p.add(kind, func(w *worker) { w.strikeServers(f) }) }
	// On several servers, a fault hits them all, or else the leader or one of a bare majority.
	everywhere := func(kind *experiment.Class, setup Case, arrival time.Duration, action func(server string) fault.Action) {
		var actions []fault.Action
		for _, server := range p.lockServers {
			actions = append(actions, action(server))
		}
		if p.consensus {
			add(kind, serverFault{setup: setup, actions: actions[:1], arrival: arrival})
		} else if majority := len(actions)/2 + 1; majority < len(actions) {
			bare := setup
			for _, server := range p.lockServers[majority:] {
				bare = bare.at(setup.Starts[0], fault.ErrorReply(server, "c1", observationHorizon))
			}
			add(kind, serverFault{setup: bare, actions: actions[:1], arrival: arrival})
		}
		add(kind, serverFault{setup: setup, actions: actions, arrival: arrival})
	}

	solo, primary := p.solo.source, p.lockServers[0]
	can := p.abilities[primary]
	if can.Restart {
		everywhere(experiment.Restart, solo, 0, func(s string) fault.Action { return fault.Restart(s, fault.ProcessCrash, 0) })
		busy := solo
		if p.OtherTraffic {
			busy.OtherWrite = p.solo.requestedAt(p.solo.exclusiveHold()) - 20*hop
		}
		everywhere(experiment.PowerLoss, busy, 0, func(s string) fault.Action { return fault.Restart(s, fault.PowerLoss, 0) })
	} else if p.allows(experiment.Restart) {
		report.addGap(Gap{What: "server restart", Reason: "it is not modelled for this server"})
	}
	if p.sessionLock { // A reset during the work frees the lock, and no request fails.
		everywhere(experiment.Reset, solo, 0, func(s string) fault.Action { return fault.Reset("c1", s) })
		// The holder may close its connection after any query that times out, even one without effects.
		add(experiment.Partition, serverFault{setup: solo, actions: []fault.Action{fault.Isolate("c1", p.lockServers, p.lease+p.lease/2)}})
	}
	if can.Fill {
		everywhere(experiment.FullMemory, solo, 0, func(s string) fault.Action { return fault.Fill(s, 2*time.Second) })
	}
	beyond := p.lease + p.lease/10
	outage := min(beyond, longOutage)
	everywhere(experiment.Hang, solo, outage, func(s string) fault.Action { return fault.Pause(s, fault.GC, outage) })
	if hold := p.solo.exclusiveHold(); p.solo.atWork(hold) > hold.From.At { // A holder that waits out the hang has all its work ahead.
		early := serverFault{setup: solo, arrival: outage, atGrant: true}
		for _, server := range p.lockServers {
			early.actions = append(early.actions, fault.Pause(server, fault.GC, outage))
		}
		add(experiment.Hang, early)
	}
	everywhere(experiment.ServerClockAhead, solo, 0, func(s string) fault.Action { return fault.ClockStep(s, beyond) })
	everywhere(experiment.ServerClockBack, solo, 0, func(s string) fault.Action { return fault.ClockStep(s, -beyond) })
	earlyExpiry := min(p.lease/11*10, longOutage)
	everywhere(experiment.Drift, solo, earlyExpiry, func(s string) fault.Action { return fault.ClockRate(s, 10*fault.Percent) })
	add(experiment.ClientClockAhead, serverFault{setup: solo, actions: []fault.Action{fault.ClockStep("c2", beyond)}})
	behind := solo.at(p.beforeTrigger(solo, 0), fault.ClockStep("c1", -beyond))
	add(experiment.ClientClockBack, serverFault{setup: behind, actions: []fault.Action{fault.ClockStep("c1", beyond)}})

	if p.consensus {
		p.addLeaderLoss()
		return
	}
	if len(can.Heirs) == 0 || p.isResource(primary) { // That is left to addResourceFailovers.
		if p.allows(experiment.Failover) && !p.isResource(primary) {
			report.addGap(Gap{What: "failover", Reason: "the deployment has no replica" + p.FailoverHint})
		}
		return
	}
	heir := can.Heirs[len(can.Heirs)-1]
	add(experiment.Failover, serverFault{
		setup:   solo.at(p.solo.requestedAt(p.solo.exclusiveHold()), fault.Cut(primary, heir, 2*time.Second)),
		actions: []fault.Action{fault.Failover(primary, heir, 0)},
	})
	if can.Divide {
		late := solo.at(p.Program.After, fault.Isolate(primary, can.Heirs, 0))
		late.Starts = []time.Duration{solo.Starts[0] + failoverDelay}
		if slices.Contains(p.Program.Protocol, "cluster") {
			late.Starts[0] = max(0, solo.Starts[0]+nodeTimeout-p.solo.exclusiveHold().From.At)
		}
		add(experiment.SplitBrain, serverFault{setup: late, actions: []fault.Action{fault.Takeover(primary, heir)}})
	}
}

// isResource reports whether a server stands beside the target's system.
func (t *Target) isResource(server string) bool {
	return slices.ContainsFunc(t.Resources, func(r models.Resource) bool { return r.Name() == server })
}

// addDataServerFaults injects faults into the databases that have the data but not the lock.
func (p *planner) addDataServerFaults() {
	for _, resource := range p.Resources {
		server := resource.Name()
		used := slices.ContainsFunc(p.solo.Requests, func(r *evidence.Request) bool { return r.Server == server })
		if !used || slices.Contains(p.lockServers, server) || !p.abilities[server].Restart {
			continue
		}
		add := func(kind *experiment.Class, action fault.Action) {
			p.add(kind, func(w *worker) { w.strikeServers(serverFault{setup: p.solo.source, actions: []fault.Action{action}}) })
		}
		add(experiment.Restart, fault.Restart(server, fault.ProcessCrash, 0))
		add(experiment.ServerClockAhead, fault.ClockStep(server, 2*p.lease))
	}
}

// strikeServers injects a server fault while c1 holds the lock.
func (w *worker) strikeServers(f serverFault) {
	const (
		// minHold gives a rival the time to connect and acquire.
		minHold = 200 * time.Millisecond
		// handshake is the most that a client usually needs to connect.
		handshake = 20 * hop
	)
	c, staged := f.setup, w.solo
	at := w.solo.exclusiveHold().From.At + c.Starts[0] - w.solo.source.Starts[0]
	if len(c.Faults) > 0 {
		c.Horizon = at + w.tail
		staged = w.simulate(&w.Target, c, maxEvents)
	}
	// If the setup keeps c1 from acquiring, the fault comes while it tries.
	if hold := staged.exclusiveHold(); hold != nil {
		atWork := staged.atWork(hold)
		if f.atGrant {
			atWork = hold.From.At
		}
		anchor := fault.At(atWork + hop/10)
		if at = atWork + hop/10; atWork == hold.From.At && hold == staged.Holds[0] {
			anchor = firstGrant
		}
		if staged.HeldUntil(hold)-at < minHold {
			c = c.with(anchor.Do(fault.Pause("c1", fault.GC, min(minHold, w.lease/2))))
		}
	}
	for _, action := range f.actions {
		c = c.at(at, action)
	}
	// The rivals come early enough to find the holder at work, if they can.
	for _, delay := range []time.Duration{handshake, shortPause} {
		r := w.try(w.withRivals(c, "", at+f.arrival+delay))
		until := r.End
		hold := r.firstHold(func(h *evidence.Hold) bool {
			return h.Client == "c1" && h.From.At <= at && (!h.Shared || r.HeldUntil(h) > at)
		})
		if hold != nil && f.arrival == 0 {
			until = max(r.HeldUntil(hold), at+minHold)
		}
		if r.contended = r.rivalActive("c1", at, until); r.contended {
			w.exploit(r, c, "c1")
			return
		}
	}
}

// exclusiveHold returns the first hold that excludes every rival, or else the
// first of all, or nil. A rival could join a reader whatever the servers do.
func (r *run) exclusiveHold() *evidence.Hold {
	return cmp.Or(r.firstHold(func(h *evidence.Hold) bool { return !h.Shared }), r.holdOf(""))
}

// atWork returns when a holder has sent the requests that directly follow its
// grant, such as an EXPIRE or a read. A fault among them would only abort the job.
func (r *run) atWork(h *evidence.Hold) time.Duration {
	at := h.From.At
	for _, q := range r.Requests {
		if q.Hold != h {
			continue
		}
		if q.Sent.At > at || r.Protects(q) || h.Affected(q, evidence.Remove) || !q.Received.Happened() {
			break
		}
		at = q.Received.At
	}
	return at
}

// lastFault returns when the last fault of a run began, or 0.
func (r *run) lastFault() time.Duration {
	for _, e := range slices.Backward(r.Faults) {
		if e.Kind == history.Fault {
			return e.At
		}
	}
	return 0
}
