package explore

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"locksim/faults"
	"locksim/history"
	"locksim/internal/harness/evidence"
	"locksim/models"
)

// failoverDelay is how long a primary is silent before Sentinel replaces it.
const failoverDelay = 31 * time.Second

// serverFault is injected just after c1 has acquired the lock.
type serverFault struct {
	// setup is the run up to then, with the conditions under which the fault is worst.
	setup Case
	// actions are the schedule's lines without their anchors.
	actions []string
	// arrival is how long after the fault the rivals come.
	arrival time.Duration
}

func (p *planner) addServerFaults(w *worker, report *Report) {
	add := func(kind *faultKind, f serverFault) { p.add(kind, func(w *worker) { w.strikeServers(f) }) }
	// On several servers, a fault hits them all, or else the leader or one of a bare majority.
	everywhere := func(kind *faultKind, setup Case, arrival time.Duration, action string) {
		var actions []string
		for _, server := range p.lockServers {
			actions = append(actions, fmt.Sprintf(action, server))
		}
		if p.consensus {
			add(kind, serverFault{setup, actions[:1], arrival})
		} else if majority := len(actions)/2 + 1; majority < len(actions) {
			bare := setup
			for _, server := range p.lockServers[majority:] {
				bare = bare.with("at %s  error-reply %s>c1 %s", setup.Starts[0], server, observationHorizon)
			}
			add(kind, serverFault{bare, actions[:1], arrival})
		}
		add(kind, serverFault{setup, actions, arrival})
	}

	solo, primary := p.solo.source, p.lockServers[0]
	can := faults.Of(w.runner.World().Machine(primary))
	if can.Restart {
		everywhere(restart, solo, 0, "restart %s kill")
		busy := solo
		if p.OtherTraffic {
			busy.OtherWrite = p.solo.requestedAt(p.solo.exclusiveHold()) - 20*hop
		}
		everywhere(powerLoss, busy, 0, "restart %s power-loss")
	} else if p.allows(restart) {
		report.addGap(Gap{What: "server restart", Reason: "it is not modelled for this server"})
	}
	if p.sessionLock { // A reset during the work frees the lock, and no request fails.
		everywhere(reset, solo, 0, "reset c1 %s")
	}
	if can.Fill {
		everywhere(fullMemory, solo, 0, "fill %s 2s")
	}
	beyond := p.lease + p.lease/10
	outage := min(beyond, longOutage)
	everywhere(hang, solo, outage, "pause %s gc "+outage.String())
	everywhere(serverClock, solo, 0, "clock-step %s +"+beyond.String())
	everywhere(serverClock, solo, 0, "clock-step %s -"+beyond.String())
	everywhere(clockDrift, solo, min(p.lease/11*10, longOutage), "clock-rate %s +10%%")
	add(clientClock, serverFault{setup: solo, actions: []string{"clock-step c2 +" + beyond.String()}})
	add(clientClock, serverFault{setup: solo.with("at 0s  clock-step c1 -%s", beyond), actions: []string{"clock-step c1 +" + beyond.String()}})

	if p.consensus {
		p.addLeaderLoss()
		return
	}
	if len(can.Heirs) == 0 {
		if p.allows(failover) && !p.isResource(primary) {
			report.addGap(Gap{What: "failover", Reason: "the deployment has no replica" + p.FailoverHint})
		}
		return
	}
	heir := can.Heirs[len(can.Heirs)-1]
	add(failover, serverFault{
		setup:   solo.with("at %s  cut %s>%s 2s", p.solo.requestedAt(p.solo.exclusiveHold()), primary, heir),
		actions: []string{"failover " + primary + ">" + heir},
	})
	if can.Divide {
		late := solo.with("at 0s  partition %s|%s", primary, strings.Join(can.Heirs, ","))
		late.Starts = []time.Duration{solo.Starts[0] + failoverDelay}
		add(splitBrain, serverFault{setup: late, actions: []string{"takeover " + primary + ">" + heir}})
	}
}

// isResource reports whether a server stands beside the target's system.
func (t *Target) isResource(server string) bool {
	return slices.ContainsFunc(t.Resources, func(r models.Resource) bool { return r.Name() == server })
}

// addDataServerFaults injects faults into the databases that have the data but not the lock.
func (p *planner) addDataServerFaults(w *worker) {
	for _, resource := range p.Resources {
		server := resource.Name()
		used := slices.ContainsFunc(p.solo.Requests, func(r *evidence.Request) bool { return r.Server == server })
		if !used || slices.Contains(p.lockServers, server) || !faults.Of(w.runner.World().Machine(server)).Restart {
			continue
		}
		add := func(kind *faultKind, action string) {
			p.add(kind, func(w *worker) { w.strikeServers(serverFault{setup: p.solo.source, actions: []string{action}}) })
		}
		add(restart, "restart "+server+" kill")
		add(serverClock, fmt.Sprintf("clock-step %s +%s", server, 2*p.lease))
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
		anchor := fmt.Sprintf("at %s", atWork+hop/10)
		if at = atWork + hop/10; atWork == hold.From.At && hold == staged.Holds[0] {
			anchor = "after c1.acquire#1"
		}
		if staged.HeldUntil(hold)-at < minHold {
			c = c.with("%s  pause c1 gc %s", anchor, min(minHold, w.lease/2))
		}
	}
	for _, action := range f.actions {
		c = c.with("at %s  %s", at, action)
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
