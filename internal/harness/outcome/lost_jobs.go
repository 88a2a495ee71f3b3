package outcome

import (
	"slices"

	"locksim/internal/harness/evidence"
)

// The copies get equal jobs, so one that is lost looks like a duplicate that was rightly skipped. This file finds the runs in
// which a job may have been lost. Each method returns the request that shows it, or nil.

// DroppedJob returns the request that takes a job, if its worker then finds the lock busy, and neither works nor puts the job back.
func (t *Trace) DroppedJob(queues evidence.Patterns) *evidence.Request {
	scope := Scope{Locks: t.spec.Locks, Jobs: queues}
	for _, o := range t.Operations {
		i := slices.IndexFunc(o.Requests, func(q *evidence.Request) bool { return q.TakesJob(queues) && !q.Borrows && !q.Requeued })
		if i < 0 || scope.owesJob(o) {
			continue
		}
		if !slices.ContainsFunc(o.Requests[i+1:], storesAnything) {
			return o.Requests[i]
		}
	}
	return nil
}

// LeftJob returns the request that adds a job, if its operation then finds the lock busy and so leaves the job to the holder.
func (t *Trace) LeftJob(queues evidence.Patterns) *evidence.Request {
	scope := Scope{Jobs: queues}
	for _, o := range keep(t.Operations, func(o *Operation) bool { return o.Exchange != nil && len(o.holds) == 0 }) {
		i := slices.IndexFunc(o.Requests, func(q *evidence.Request) bool { return slices.ContainsFunc(scope.queueAccesses(q), Access.Enqueues) })
		asks := func(q *evidence.Request) bool { return q.UsesLock(t.spec.Locks.Match) }
		takes := func(q *evidence.Request) bool { return q.TakesJob(queues) }
		if i >= 0 && slices.ContainsFunc(o.Requests[i:], asks) && !slices.ContainsFunc(o.Requests, takes) {
			return o.Requests[i]
		}
	}
	return nil
}

// AbandonedJob returns a request that settles a job for good, although a fault has failed a step of its work, and its worker has
// neither repeated that step nor stored anything since.
func (t *Trace) AbandonedJob() *evidence.Request {
	for _, o := range t.Operations {
		first := slices.IndexFunc(o.Requests, takesItem)
		if first < 0 {
			continue
		}
		var failed *evidence.Request
		hasWorked := false
		for _, q := range o.Requests[first:] {
			works := slices.ContainsFunc(o.changes, func(c *change) bool { return c.request == q })
			switch {
			case takesItem(q): // It may be the one that has failed, delivered again.
				failed = nil
			case t.settles(q) && failed != nil && !hasFailed(q):
				return q
			case t.settles(q):
				hasWorked = false
			case works || storesAnything(q) && !hasFailed(q) && !q.UsesLock(t.spec.Locks.Match):
				failed, hasWorked = nil, hasWorked || works
			case t.isLostStep(o, q, hasWorked):
				failed = q
			case failed != nil && !q.Failed && isRepeat(q, failed):
				failed = nil
			}
		}
	}
	return nil
}

// SkippedJob returns a request that settles a job in a run without any work, although a solo run has some. A mark that a dead worker
// has left makes the next one take the job for done, and that mark may be among the keys of the queue, which are no data.
func (t *Trace) SkippedJob(solo *Trace) *evidence.Request {
	if len(t.ownChanges()) > 0 || len(solo.ownChanges()) == 0 {
		return nil
	}
	for _, o := range t.Operations {
		hasJob := false
		for _, q := range o.Requests {
			switch {
			case q.Failed && q.Injected || q.Abandoned.Happened(): // It may put the job off; see [Trace.AbandonedJob].
				hasJob = false
			case takesItem(q):
				hasJob = true
			case hasJob && !q.Failed && t.settles(q):
				return q
			}
		}
	}
	return nil
}

// isLostStep reports whether a fault has failed a request that a job needs. Once that has changed anything, only its writes count.
func (t *Trace) isLostStep(o *Operation, q *evidence.Request, hasWorked bool) bool {
	tendsLock := q.UsesLock(t.spec.Locks.Match) && (q.Hold != nil || q.Phase == evidence.Releasing)
	isFaulted := q.Failed && q.Injected || q.Abandoned.Happened()
	return isFaulted && !tendsLock && !q.Handshake && (!hasWorked || t.spec.behaviourOf(o).writers[q.Signature()])
}

// storesAnything reports whether a request leaves data, or a job in a queue.
func storesAnything(q *evidence.Request) bool {
	stores := func(e evidence.Effect) bool { return e.Kind == evidence.Write && !e.Takes && !e.Deletes && !e.Upkeep }
	return !q.Unrouted && slices.ContainsFunc(q.Effects, stores)
}
