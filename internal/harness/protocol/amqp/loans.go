package amqp

import "locksim/internal/harness/evidence"

// A job is used up, while a message that serves as a lock is only borrowed: its holder keeps it unacknowledged, requeues
// it, or publishes it again. This file sets [evidence.Request.Borrows].

type loan struct {
	queue   *queue
	message *message
	// replaced means that the session has put an equal message into the queue.
	replaced bool
}

func (s *session) noteLoan(r *evidence.Request, q *queue, m *message, noAck bool) {
	if q.owner == nil && !q.autoDelete {
		s.loan, m.takes, r.Borrows = loan{queue: q, message: m}, append(m.takes, r), !noAck
	}
}

func (s *session) noteReplacement(q *queue, m *message) {
	if s.loan.queue == q && s.loan.message.body == m.body {
		s.loan.replaced = true
		s.loan.message.setBorrowed(true)
	}
}

func (s *session) noteRemoval(m *message) { m.setBorrowed(s.loan.message == m && s.loan.replaced) }

func (m *message) setBorrowed(borrowed bool) {
	for _, r := range m.takes {
		r.Borrows = borrowed
	}
}
