package outcome

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"locksim/internal/harness/evidence"
)

// A request may leave work in an outbox or a queue, from which a relay takes it: a timer or a consumer that runs in every copy of
// the service. That work is part of the outcome, and is listed with the last request of the copy that does it. But it says
// nothing about that request, and the relays may divide it in any way.

// IsRelayed reports whether a service also sends a request for the sake of another copy's HTTP request.
// A poll of the background counts if it takes a job.
func (s *Scope) IsRelayed(q *evidence.Request) bool {
	return len(s.Relayed) > 0 && len(q.Effects) > 0 && s.Relayed[Step(q)] && (q.Has(evidence.Write) || !s.InBackground(q))
}

// IsUnasked reports whether a copy of a service sends a request without getting any HTTP request itself.
func (s *Scope) IsUnasked(q *evidence.Request) bool { return s.InBackground(q) || s.IsRelayed(q) }

// minPollInterval tells the rounds of a timer from those of a loop over some keys.
const minPollInterval = 50 * time.Millisecond

// fruitfulPolls returns the set of the reads with which the relays of a run have found work.
func (s *Scope) fruitfulPolls(log *evidence.Log) map[*evidence.Request]bool {
	if len(s.Relayed) == 0 {
		return nil
	}
	fruitful, rounds := map[*evidence.Request]bool{}, map[string][]*evidence.Request{}
	for _, q := range log.Requests {
		switch polls := rounds[q.Client]; {
		case s.InBackground(q) && !q.Has(evidence.Write):
			isCurrent := func(poll *evidence.Request) bool {
				return Step(poll) != Step(q) || q.Sent.At-poll.Received.At < minPollInterval
			}
			rounds[q.Client] = append(keep(polls, isCurrent), q)
		case s.IsRelayed(q):
			for _, poll := range polls {
				fruitful[poll] = fruitful[poll] || log.Continues(q, poll)
			}
		}
	}
	return fruitful
}

// outboxesOf returns the set of the places that a request writes, and that a relay polls or takes from.
func (s *Spec) outboxesOf(logs []*evidence.Log) map[string]bool {
	if len(s.Relayed) == 0 {
		return nil
	}
	fed, polled := map[string]bool{}, map[string]bool{}
	for _, log := range logs {
		for _, q := range log.Requests {
			for _, table := range q.Scans {
				polled[table] = polled[table] || s.InBackground(q)
			}
			for _, e := range keep(q.Effects, func(e evidence.Effect) bool { return !s.Locks.Match(e.Key) }) {
				place := s.PlaceOf(q, e.Key)
				fed[place] = fed[place] || e.Kind == evidence.Write && !s.IsUnasked(q)
				polled[place] = polled[place] || s.InBackground(q) || s.IsRelayed(q) && e.Takes
			}
		}
	}
	maps.DeleteFunc(fed, func(place string, isFed bool) bool { return !isFed || !polled[place] })
	return fed
}

// workOf returns the changes that an operation accounts for. If it has left nothing for the relays, its copy's has worked for others.
func (s *Spec) workOf(o *Operation) []*change {
	feeds := func(q *evidence.Request) bool {
		isOutbox := func(key string) bool { return s.outboxes[s.PlaceOf(q, key)] }
		return !s.IsUnasked(q) && !q.Undone.Happened() && q.HasOn(isOutbox, evidence.Write)
	}
	if o.Exchange == nil || len(s.outboxes) == 0 || slices.ContainsFunc(o.Requests, feeds) {
		return o.changes
	}
	return keep(o.changes, func(c *change) bool { return !s.IsRelayed(c.request) })
}

// IsOutbox reports whether requests leave work for the relays in a place.
func (s *Spec) IsOutbox(place string) bool { return s.outboxes[place] }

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
		ordered = ordered || slices.ContainsFunc(edges, func(e edge) bool { return slices.Contains(places, e.to.Place) && !e.joinsOtherMembers() })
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
// than there. They may do less, as in one batch for two jobs or when the run ends, and repeat what a fault has interrupted.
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
	isInterrupted := slices.ContainsFunc(observed, func(x *change) bool {
		o := x.operation
		return o.Process.Ended.Happened() && !o.Process.Exit.Crashed || c.disturbed(o) && s.failedWorkOf(o) != ""
	})
	mayDropJob := !slices.ContainsFunc(differing, s.IsOutbox) && slices.ContainsFunc(c.log.Requests, func(q *evidence.Request) bool {
		return s.IsRelayed(q) && q.UsesLock(s.Locks.Match) && !q.Has(evidence.Grant, evidence.Renew, evidence.Remove)
	})
	for _, more := range excess {
		if !isInterrupted && (more > 0 || more < 0 && mayDropJob) {
			return false
		}
	}
	return len(excess) > 0 && c.matchesBesideRelays(r)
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
		return []Mode{BackToBack, Spaced}
	}
	comesBetween := func(c *change) bool {
		return slices.ContainsFunc(t.Operations, func(o *Operation) bool { return c.request.Executed.Before(o.Ended()) })
	}
	ofRequests, _ := t.accessesBesideOutboxes()
	x := t.graph(ofRequests, false).conflict(s.IsOutbox)
	if x != nil && s.checksOutbox(x.Check) && !slices.ContainsFunc(s.relayedOf(t.changes), comesBetween) {
		return []Mode{Prompt}
	}
	return []Mode{BackToBack, Spaced, Prompt}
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

// TimersJob returns a write that adds up, and that a timer of a service makes for no request after a read without the lock, or nil.
func (t *Trace) TimersJob() *evidence.Request {
	s := t.spec
	for _, c := range keep(t.changes, func(c *change) bool { return s.Serves && c.operation == nil && c.addsUp() }) {
		findsIt := func(q *evidence.Request) bool {
			isPoll := s.InBackground(q) && !q.Has(evidence.Write) && !isLocked(q)
			return isPoll && q.Sent.Before(c.request.Sent) && t.log.Continues(c.request, q)
		}
		if slices.ContainsFunc(t.log.Requests, findsIt) {
			return c.request
		}
	}
	return nil
}
