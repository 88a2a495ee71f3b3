package amqp

import (
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/declared"
)

// Every queue.declare returns the numbers of messages and consumers, and few programs read them. So only what a session
// does afterwards can show that it uses one as a lock.

// count is a session's declaration of a shared queue, and what it has done with the queue since.
type count struct {
	request *evidence.Request
	queue   *queue
	// passive means that it has only asked, and occupied that there was a consumer or a message.
	passive, occupied bool
	published, used   bool
}

func (s *session) noteCount(x *call, q *queue) {
	if q.owner != nil || s.client.Role() != protocol.Subject {
		return
	}
	behaviours.CheckIf(len(q.unconfirmed) > 0 && (x.Is("passive") || x.request.Hold != nil), s.everywhere(), laggingCount)
	s.counts = slices.DeleteFunc(s.counts, func(c *count) bool { return c.queue == q && !c.used })
	if !slices.ContainsFunc(s.counts, func(c *count) bool { return c.queue == q }) {
		s.counts = append(s.counts, &count{request: x.request, queue: q, passive: x.Is("passive"), occupied: len(q.consumers)+len(q.ready) > 0})
	}
}

// followCounts is for each call that has succeeded.
func (s *session) followCounts(x *call) {
	for _, c := range s.counts {
		switch foundFree := c.passive && !c.occupied; {
		case x.Name == "connection.close": // It has left a queue to a rival, from a line after which that has gone on.
			yields := c.occupied && !c.used && slices.Contains(c.queue.enteredAfter, c.request.Signature())
			behaviours.CheckIf(yields, declared.Use{Client: s.client}, countAsLock)
		case x.Name == "basic.publish" && x.Text("key") == c.queue.name:
			c.published, c.used = true, true
		case x.Text("queue") != c.queue.name:
		case x.Name == "basic.consume":
			c.request.Census = foundFree && !s.getsJobs
			c.used, c.queue.enteredAfter = true, append(c.queue.enteredAfter, c.request.Signature())
		case x.Name == "basic.get" || x.Name == "queue.purge" || x.Name == "queue.delete": // It may take its own marker back.
			c.request.Census, c.used = c.request.Census || foundFree && c.published, true
		}
	}
}

// noteJob records that the session's subscriptions are there for their messages, and not to be counted.
func (s *session) noteJob() {
	s.getsJobs = true
	for _, c := range s.counts {
		c.request.Census = c.request.Census && c.published
	}
}
