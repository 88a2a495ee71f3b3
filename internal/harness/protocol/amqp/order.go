package amqp

import (
	"slices"
	"time"

	"locksim/internal/harness/protocol"
)

// In RabbitMQ each connection, channel and queue is a process, and a method without an answer may still be on its way
// from one to the next. Here it acts at once. This file reports where a program could tell.

// transit is how long a real message may be on that way.
const transit = 100 * time.Millisecond

// overtakes reports whether a call seems to follow another channel's publish, by program order or by a lock, and need not.
func (ch *channel) overtakes(x *call, q *queue) bool {
	return slices.ContainsFunc(q.unconfirmed, func(other *channel) bool {
		return other != ch && !other.closing && (other.client == ch.client || x.request.Hold != nil)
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

// checkLook is for a basic.get or a purge.
func (ch *channel) checkLook(x *call, q *queue) {
	isEarly := ch.overtakes(x, q) || q.now() < q.settles
	behaviours.CheckIf(isEarly && ch.client.Role() == protocol.Subject, ch.everywhere(), earlyLook)
}

// noteSource is for each message that is pushed to a consumer.
func (s *session) noteSource(q *queue) {
	isClose := s.source != nil && s.source != q && q.now()-s.deliveredAt < transit
	behaviours.CheckIf(isClose && s.client.Role() == protocol.Subject, s.everywhere(), queueOrder)
	s.source, s.deliveredAt = q, q.now()
}

// followBacklog counts the publishes since the last call that has an answer.
func (ch *channel) followBacklog(x *call) {
	switch {
	case !x.oneWay:
		ch.backlog = 0
	case x.Name == "basic.publish":
		ch.backlog++
	}
}

// checkBacklog is for a connection that ends without its closing handshake. A real channel finishes only the message that it is at.
func (s *session) checkBacklog() {
	for _, ch := range s.channels {
		behaviours.CheckIf(ch.backlog > 1 && s.client.Role() == protocol.Subject, s.everywhere(), droppedBacklog)
	}
}
