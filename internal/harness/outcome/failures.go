package outcome

import (
	"fmt"
	"slices"

	"locksim/internal/harness/evidence"
)

// Failure is an operation that fails in no serial run, and has crashed or answered with an error of its own.
type Failure struct {
	Operation *Operation
	// Rejected is a write that a server has answered with an error, or nil.
	Rejected *evidence.Request
	// Refusable means that some serial run refuses it, so that it may only have given the wrong answer.
	Refusable bool
}

// Failures returns those of a run.
func (t *Trace) Failures() (failures []Failure) {
	for _, o := range t.Operations {
		b := t.spec.inSeries(o)
		if b.fails || !o.Failed() || t.losesAgain(o) {
			continue
		}
		f := Failure{Operation: o, Refusable: !b.alwaysSucceeds}
		for _, q := range o.Requests {
			if q.Failed && b.writers[q.Signature()] {
				f.Rejected = q
			} else if len(q.Changes) > 0 && f.Rejected != nil && q.Signature() == f.Rejected.Signature() {
				f.Rejected = nil // It has tried again.
			}
		}
		if f.Rejected == nil && o.missesReply() { // The delay has failed it, and not the rival.
			continue
		}
		changes := func(q *evidence.Request) bool { return len(q.Changes) > 0 }
		// Without a lock to find busy, a failure is no way to refuse.
		if !f.Refusable || (f.Rejected != nil || len(t.log.Holds) == 0) && slices.ContainsFunc(t.writersDuring(o), changes) {
			failures = append(failures, f)
		}
	}
	return failures
}

// inSeries returns what the serial runs show of an operation, also if it works beside the locks.
func (s *Spec) inSeries(o *Operation) *behaviour {
	if s.isAside(o) {
		return s.wide.behaviourOf(o)
	}
	return s.behaviourOf(o)
}

// FailureAfter returns the last request to a service if it fails as in no serial run, and uses what a client has changed before.
// It also returns the last such change. Otherwise both are nil.
func (t *Trace) FailureAfter(client string) (*Operation, *evidence.Request) {
	others := keep(t.Operations, func(o *Operation) bool { return o.Client() != client && o.Exchange != nil })
	if len(others) == 0 {
		return nil, nil
	}
	o := others[len(others)-1]
	if !o.Failed() || t.spec.inSeries(o).fails {
		return nil, nil
	}
	for _, c := range slices.Backward(t.ownChanges()) {
		uses := func(a Access) bool { return a.Operation == o && a.Place == c.place }
		if c.request.Client == client && slices.ContainsFunc(t.accesses(), uses) {
			return o, c.request
		}
	}
	return nil, nil
}

// missesReply reports whether an operation has given up on a reply that was held back for a rival.
func (o *Operation) missesReply() bool {
	return slices.ContainsFunc(o.Requests, func(q *evidence.Request) bool { return q.HeldBack > 0 && !q.Received.Happened() })
}

// losesAgain reports whether an operation has repeated a request after one rival's change, and another rival has come after that.
// Any number of retries can be used up, and an error is then the right answer.
func (t *Trace) losesAgain(o *Operation) bool {
	writes := t.writersDuring(o)
	if len(writes) == 0 || t.owners[writes[0]] == t.owners[writes[len(writes)-1]] {
		return false
	}
	tried := map[string]bool{}
	for _, q := range keep(o.Requests, func(q *evidence.Request) bool { return len(q.Effects) > 0 && !q.UsesLock(t.spec.Locks.Match) }) {
		if id := fmt.Sprint(q.Shape, q.Keys); q.Sent.Before(writes[0].Visible()) {
			tried[id] = true
		} else if tried[id] {
			return true
		}
	}
	return false
}

// writersDuring returns the requests with which others change data during an operation.
func (t *Trace) writersDuring(o *Operation) []*evidence.Request {
	if len(o.Requests) == 0 {
		return nil
	}
	began := o.Requests[0].Sent
	if o.Exchange != nil {
		began = o.Exchange.Sent
	}
	return keep(t.log.Requests, func(q *evidence.Request) bool {
		return (len(q.Changes) > 0 || q.WritesData()) && t.owners[q] != o && began.Before(q.Visible()) && q.Sent.Before(o.Ended())
	})
}
