package outcome

import (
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
	if o.Exchange == nil || len(s.outboxes) == 0 || s.feedsRelays(o) {
		return o.changes
	}
	return keep(o.changes, func(c *change) bool { return !s.IsRelayed(c.request) })
}

func (s *Spec) feedsRelays(o *Operation) bool {
	return len(s.outboxes) > 0 && slices.ContainsFunc(o.Requests, func(q *evidence.Request) bool {
		return !s.IsUnasked(q) && s.writesOutbox(q)
	})
}

func (s *Spec) writesOutbox(q *evidence.Request) bool {
	return !q.Undone.Happened() && q.HasOn(func(key string) bool { return s.outboxes[s.PlaceOf(q, key)] }, evidence.Write)
}

// IsOutbox reports whether requests leave work for the relays in a place.
func (s *Spec) IsOutbox(place string) bool { return s.outboxes[place] }
