package explore

import (
	"slices"
	"time"

	"locksim/history"
	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
)

// addStandby partitions a holder whose library renews its lease, for long enough
// to see whether it stops, while the rivals are already waiting.
func (p *planner) addStandby() {
	hold := p.solo.Holds[0]
	if !hold.Traits().LibraryRenews {
		return
	}
	// Whether a write falls just after the lease depends on which renewal is the last.
	const phases = 4
	starts := []time.Duration{p.solo.atWork(hold)}
	for _, r := range p.solo.Requests {
		if len(starts) < phases && r.Received.At > starts[0] && hold.Affected(r, evidence.Renew) {
			starts = append(starts, r.Received.At)
		}
	}
	for _, start := range starts {
		from, outage := start+hop/10, 3*p.lease
		alone := p.solo.source.at(from, fault.Isolate("c1", p.lockServers, outage))
		p.add(experiment.Partition, func(w *worker) {
			c := w.withRivals(alone, hold.Lock, from)
			c.Horizon += outage
			r := w.try(c)
			r.contended = r.rivalActive("c1", from, r.End)
			w.reorderWrites(r)
		})
	}
}

// sufficientHorizon returns how long a solo run has to last, judging by its
// beginning. A run on a consensus group never ends by itself, because of the heartbeats.
func (r *run) sufficientHorizon() time.Duration {
	if !slices.ContainsFunc(r.Requests, (*evidence.Request).ToConsensusGroup) {
		return history.Forever
	}
	if exit := r.Processes[0].Ended; exit.Happened() {
		return exit.At + time.Second
	}
	for _, q := range r.Requests {
		if q.Hold != nil && q.WritesData() {
			return q.Sent.At + 3*time.Minute
		}
	}
	return history.Forever
}

// addLeaderLoss partitions the first leader of a consensus group from its peers.
func (p *planner) addLeaderLoss() {
	outage := min(p.lease+p.lease/2, longOutage)
	action := fault.Isolate(p.lockServers[0], p.lockServers[1:], outage)
	p.add(experiment.ServerPartition, func(w *worker) {
		w.strikeServers(serverFault{setup: p.solo.source, actions: []fault.Action{action}, arrival: outage})
	})
}

// groupOf returns the consensus group that has granted a hold, or nil.
func groupOf(h *evidence.Hold) []string {
	if h.Traits().Quorum != evidence.Consensus || len(h.Claims[0].Request.Group) < 2 {
		return nil
	}
	return slices.Clone(h.Claims[0].Request.Group)
}
