package amqp

import (
	"maps"
	"slices"
	"strings"
	"time"

	"locksim/clock"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
)

// In RabbitMQ each connection, channel and queue is a process, and a method without an answer may still be on its way
// from one to the next. Here it acts at once. This file reports where a program could tell.

// transit is how long a real message may be on that way.
const transit = 100 * time.Millisecond

// follows reports whether a call seems to come after what another session has done, by program order or by a lock.
func (s *session) follows(x *call, other *session) bool {
	return other.client == s.client || x.request.Hold != nil
}

// overtakes reports whether a call seems to follow another channel's publish, and need not.
func (ch *channel) overtakes(x *call, q *queue) bool {
	return slices.ContainsFunc(q.unconfirmed, func(other *channel) bool {
		return other != ch && !other.closing && ch.follows(x, other.session)
	})
}

// notePublish follows the messages that a real channel may not have passed on to their queue yet.
func (ch *channel) notePublish(x *call, q *queue) {
	if ch.client.Role() != protocol.Subject {
		return
	}
	behaviours.CheckIf(ch.overtakes(x, q), ch.everywhere(), channelOrder)
	if !ch.confirms && !slices.Contains(q.unconfirmed, ch) {
		q.unconfirmed = append(q.unconfirmed, ch)
	}
}

// checkLook is for a basic.get, a purge or a deletion.
func (ch *channel) checkLook(x *call, q *queue) {
	isEarly := ch.overtakes(x, q) || ch.mayMiss(x, q)
	behaviours.CheckIf(isEarly && ch.client.Role() == protocol.Subject, ch.everywhere(), earlyLook)
}

// noteSource is for each message that is pushed to a consumer.
func (s *session) noteSource(q *queue) {
	isClose := s.source != nil && s.source != q && q.now()-s.deliveredAt < transit
	behaviours.CheckIf(isClose && s.client.Role() == protocol.Subject, s.everywhere(), queueOrder)
	s.source, s.deliveredAt = q, q.now()
}

// followBacklog keeps the publishes and acknowledgements since the last call whose answer the client has waited for.
func (ch *channel) followBacklog(x *call) {
	switch {
	case x.Name == "basic.publish" || x.request.Acknowledges:
		ch.backlog = append(ch.backlog, x)
	case !x.oneWay:
		ch.backlog = nil
	}
}

// checkBacklog is for a connection that ends without its closing handshake. A real channel finishes only the message that it is at.
func (s *session) checkBacklog() {
	if s.client.Role() != protocol.Subject {
		return
	}
	batchesAcks := false
	for _, number := range slices.Sorted(maps.Keys(s.channels)) {
		calls, published := s.channels[number].unconfirmedCalls(), false
		for i, x := range calls {
			isBehind := i > 0 && s.isBurst(calls[i-1].request, x.request)
			if x.request.Acknowledges {
				batchesAcks = batchesAcks || isBehind && calls[i-1].request.Acknowledges
				continue
			}
			behaviours.CheckIf(published || isBehind, s.everywhere(), droppedBacklog)
			published = true
		}
	}
	if batchesAcks {
		s.checkWork(droppedAcks)
	}
}

// unconfirmedCalls returns the backlog after the last confirm that the program has read.
func (ch *channel) unconfirmedCalls() []*call {
	for i, x := range slices.Backward(ch.backlog) {
		if !x.oneWay && x.request.Received.Happened() {
			return ch.backlog[i+1:]
		}
	}
	return ch.backlog
}

// isBurst reports whether a client has sent two requests in a row, without any work in between.
func (s *session) isBurst(first, second *evidence.Request) bool {
	return second.Sent.At-first.Sent.At < transit && !slices.ContainsFunc(s.client.Log().Requests, func(r *evidence.Request) bool {
		return r.Client == first.Client && first.Sent.Before(r.Sent) && r.Sent.Before(second.Sent)
	})
}

// noteAbandoned is for a connection that ends without its closing handshake, so that nobody learns when its messages are requeued.
func (s *session) noteAbandoned() {
	for _, ch := range s.channels {
		for _, d := range ch.unacked {
			d.queue.abandonedBy, d.queue.abandonedAt = s, d.queue.now()
		}
	}
}

// mayMiss reports whether a requeued or dead-lettered message could still be on its way when a call looks at a real queue.
func (s *session) mayMiss(x *call, q *queue) bool {
	return q.now() < q.settles || q.abandonedBy != nil && q.now() < q.abandonedAt+transit && s.follows(x, q.abandonedBy)
}

// followNoWait reports a call that can overtake another channel's change to a queue, an exchange or a binding.
func (ch *channel) followNoWait(x *call) {
	if ch.client.Role() != protocol.Subject {
		return
	}
	now := ch.broker.server.Now(clock.Monotonic)
	manages := strings.HasPrefix(x.Name, "queue.") || strings.HasPrefix(x.Name, "exchange.")
	switch {
	case !x.oneWay:
		ch.settles = 0
	case manages:
		ch.settles = now + transit
	}
	if !manages && !slices.Contains([]string{"basic.publish", "basic.get", "basic.consume"}, x.Name) {
		return
	}
	for _, s := range ch.broker.sessions {
		for _, other := range s.channels { // The order cannot show.
			behaviours.CheckIf(other != ch && !other.closing && now < other.settles && ch.follows(x, s), ch.everywhere(), pendingChange)
		}
	}
}

// followRouting reports a call that can remove the route of another channel's earlier message.
func (ch *channel) followRouting(x *call) {
	if ch.client.Role() != protocol.Subject {
		return
	}
	now, exchange := ch.broker.server.Now(clock.Monotonic), x.Text("exchange")
	switch {
	case !x.oneWay:
		clear(ch.routes)
	case x.Name == "basic.publish":
		ch.routes[exchange] = now + transit
	}
	if x.Name != "queue.unbind" && x.Name != "exchange.delete" {
		return
	}
	for _, s := range ch.broker.sessions {
		for _, other := range s.channels { // The order cannot show.
			isPending := other != ch && !other.closing && now < other.routes[exchange]
			behaviours.CheckIf(isPending && ch.follows(x, s), ch.everywhere(), earlyUnbind)
		}
	}
}
