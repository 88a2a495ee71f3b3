package outcome

import (
	"cmp"
	"maps"
	"slices"

	"locksim/internal/harness/evidence"
)

// This file compares the work of the relays with that in the serial runs.

func (s *Spec) relayedOf(changes []*change) []*change {
	return keep(changes, func(c *change) bool { return s.IsRelayed(c.request) })
}

func placesChangedBy(changes []*change) (places []string) {
	for _, c := range changes {
		places = append(places, c.place)
	}
	slices.Sort(places)
	return slices.Compact(places)
}

// dividesRelayedWork reports whether a run differs from a serial one only by which relay has done what, and when: they race for
// nothing but the jobs. It also reports whether the order of the jobs can have mattered.
func (c *comparison) dividesRelayedWork() (divides, ordered bool) {
	s := c.spec
	if len(s.Relayed) == 0 || len(c.writesOnOldReads(placesChangedBy(s.relayedOf(c.ownChanges())))) > 0 {
		return false, false
	}
	ofRequests, ofJobs := c.accessesBesideOutboxes()
	i := slices.IndexFunc(c.references, c.differsOnlyInRelayedWork)
	if i < 0 || c.graph(slices.Concat(ofRequests, ofJobs), false).conflict(s.Protects) != nil {
		return false, false
	}
	places := differingPlaces(c.state, c.references[i].state)
	for _, edges := range c.graph(ofJobs, false).edges {
		ordered = ordered || slices.ContainsFunc(edges, func(e edge) bool {
			return slices.Contains(places, e.to.Place) && !e.joinsOtherMembers()
		})
	}
	return true, ordered
}

// joinsOtherMembers reports whether an edge is between writes of different members of one key.
func (e edge) joinsOtherMembers() bool {
	first, second := e.from.Request.Changes, e.to.Request.Changes
	return e.from.Writes && e.to.Writes && len(first) > 0 && !slices.ContainsFunc(first, func(a evidence.Change) bool {
		return slices.ContainsFunc(second, func(b evidence.Change) bool { return a.Key == b.Key && a.Member == b.Member })
	})
}

// accessesBesideOutboxes returns those of the requests, and those of the relays as operations of their own.
func (t *Trace) accessesBesideOutboxes() (ofRequests, ofJobs []Access) {
	relays := map[string]*Operation{}
	for _, a := range keep(t.accesses(), func(a Access) bool { return a.Operation != nil }) {
		switch client := a.Request.Client; {
		case !t.spec.IsUnasked(a.Request):
			ofRequests = append(ofRequests, a)
		case !t.spec.outboxes[a.Place] && t.spec.written[a.Place]:
			relays[client] = cmp.Or(relays[client], &Operation{Process: a.Operation.Process})
			a.Operation = relays[client]
			ofJobs = append(ofJobs, a)
		}
	}
	return ofRequests, ofJobs
}

// differsOnlyInRelayedWork reports whether only the relays differ from a serial run, and have done no more
// than there. They may do less, as in one batch for two jobs or when the run ends, and repeat or lose an interrupted job.
func (c *comparison) differsOnlyInRelayedWork(r reference) bool {
	s := c.spec
	observed, serial := s.relayedOf(c.ownChanges()), s.relayedOf(r.changes)
	differing := differingPlaces(c.state, r.state)
	excess := map[string]int{}
	for step, changes := range map[int][]*change{1: observed, -1: serial} {
		for _, x := range keep(changes, func(x *change) bool { return slices.Contains(differing, x.place) }) {
			excess[x.request.Signature()] += step
		}
	}
	isInterrupted := slices.ContainsFunc(c.Operations, func(o *Operation) bool {
		isKilled := o.Process.Ended.Happened() && !o.Process.Exit.Crashed
		return slices.ContainsFunc(o.Requests, s.IsRelayed) && (isKilled || c.disturbed(o) && s.failedWorkOf(o) != "")
	})
	mayDropJob := !slices.ContainsFunc(differing, s.IsOutbox) && c.mayDropJob()
	for _, more := range excess {
		if !isInterrupted && (more > 0 || more < 0 && mayDropJob) {
			return false
		}
	}
	return len(excess) > 0 && c.matchesBesideRelays(r)
}

// mayDropJob reports whether a relay is refused its lock, and neither gets that nor puts a job back before it takes the next.
func (t *Trace) mayDropJob() bool {
	s, refused := t.spec, map[string]*evidence.Request{}
	for _, q := range t.log.Requests {
		takes := slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool { return e.Takes })
		switch refusal := refused[q.Client]; {
		case s.IsRelayed(q) && q.UsesLock(s.Locks.Match) && q.Has(evidence.Grant):
			delete(refused, q.Client)
		case s.IsRelayed(q) && q.UsesLock(s.Locks.Match) && !q.Has(evidence.Renew, evidence.Remove):
			refused[q.Client] = q
		case refusal == nil || !t.log.Continues(q, refusal):
		case takes:
			return true
		case t.log.ExchangeAt(q.Client, q.Sent) == nil && s.writesOutbox(q):
			delete(refused, q.Client)
		}
	}
	return slices.ContainsFunc(slices.Collect(maps.Values(refused)), func(q *evidence.Request) bool {
		last := t.log.Requests[len(t.log.Requests)-1]
		return last.Sent.At-q.Sent.At >= minPollInterval // Otherwise the run has ended first.
	})
}

// matchesBesideRelays reports whether a serial run matches apart from the places that the relays write, and there are such.
func (c *comparison) matchesBesideRelays(r reference) bool {
	written := placesChangedBy(c.spec.relayedOf(slices.Concat(c.ownChanges(), r.changes)))
	isOther := func(l Line) bool { return !slices.Contains(written, l.Place) }
	r.state = keep(r.state, isOther)
	return len(written) > 0 && c.matches(r, keep(c.state, isOther))
}

// checksOutbox reports whether a request looks at the work that is waiting, as for a bound or a duplicate.
func (s *Spec) checksOutbox(a Access) bool {
	return a.Operation != nil && !a.Writes && s.outboxes[a.Place] && !s.IsUnasked(a.Request)
}

// faultlessModes returns the ways to run the operations in series. If requests race on what is waiting while no
// relay is at work, it is no excuse that one might have made room between them.
func (t *Trace) faultlessModes() []Mode {
	s := t.spec
	if !slices.ContainsFunc(t.accesses(), s.checksOutbox) {
		return []Mode{BackToBack, Spaced, AsBegun}
	}
	comesBetween := func(c *change) bool {
		return slices.ContainsFunc(t.Operations, func(o *Operation) bool { return c.request.Executed.Before(o.Ended()) })
	}
	ofRequests, _ := t.accessesBesideOutboxes()
	x := t.graph(ofRequests, false).conflict(s.IsOutbox)
	if x != nil && s.checksOutbox(x.Check) && !slices.ContainsFunc(s.relayedOf(t.changes), comesBetween) {
		return []Mode{Prompt}
	}
	return []Mode{BackToBack, Spaced, AsBegun, Prompt}
}

// conflictOfRelays returns a cycle among the relays, if the requests by themselves have none, or nil.
func (t *Trace) conflictOfRelays(differs func(place string) bool) *Conflict {
	if len(t.spec.Relayed) == 0 {
		return nil
	}
	if ofRequests, _ := t.accessesBesideOutboxes(); t.graph(ofRequests, false).conflict(differs) != nil {
		return nil
	}
	return t.graph(keep(t.accesses(), func(a Access) bool { return t.spec.IsUnasked(a.Request) }), false).conflict(differs)
}
