package check

import (
	"slices"
	"time"

	"locksim/history"
)

// An orphan is a key or queue entry that an acquire created on a server, although its client does
// not consider itself the holder.

// prolonged is how long a lock must be unavailable, or without a holder, before that is reported
// although no client waits any more. A history does not show the TTL of an orphan.
const prolonged = 30 * time.Second

// abandoned returns the charge for a lock that the recipe has left blocked, and for which the
// clients in gaveUp have stopped waiting.
func (j *judge) abandoned(gaveUp []*wait) (Charge, bool) {
	if len(gaveUp) == 0 || j.end < prolonged {
		return Charge{}, false
	}
	// Per lock, find when it was last held or promised, and the last client to be refused.
	busyUntil, lastRefused := make([]time.Duration, len(j.locks)), make([]*wait, len(j.locks))
	patience := slices.Repeat([]time.Duration{prolonged}, len(j.locks))
	for _, b := range j.beliefs {
		busyUntil[b.lock] = max(busyUntil[b.lock], j.left(b))
		if b.grant.granted() {
			patience[b.lock] = max(patience[b.lock], j.event(b.grant.acquire.ret).Term)
		}
	}
	for _, w := range gaveUp {
		// A refusal without a cause comes from a log, which cannot show what blocks a lock.
		if w.last.outcome != history.Refused || j.event(w.last.ret).Because == 0 {
			continue
		}
		if last := lastRefused[w.lock]; last == nil || last.last.ret < w.last.ret {
			lastRefused[w.lock] = w
		}
	}
	for lock, w := range lastRefused {
		if w == nil || j.decidedAt(w.last)-busyUntil[lock] < patience[lock] {
			continue
		}
		c, since := j.holdsUp(w), j.at(w.first.call)
		if c.Facts[0].Is == Orphan {
			since = j.at(c.Facts[0].Other)
		}
		if c.Who != "" && c.Blame != Service && j.decidedAt(w.last)-since >= patience[lock] {
			return c.and(Fact{Is: GaveUp, Event: w.last.ret}), true
		}
	}
	return Charge{}, false
}

// decidedAt is when the service answered o. A paused client may read the answer much later.
func (r *Record) decidedAt(o *operation) time.Duration {
	if i := o.decision; i != none {
		return r.at(i)
	}
	return r.at(o.ret)
}

// orphanedKey is the charge against the last failed acquire for which a Redis server set a key that
// has not ended since. The waiter itself may be the culprit.
func (r *Record) orphanedKey(w *wait) Charge {
	for i := r.events() - 1; i >= 0; i-- {
		reply := r.event(i)
		if reply.Kind == history.Believe && reply.Lock == r.locks[w.lock] {
			break // The lock was still available here.
		}
		request := r.cause(reply)
		if reply.Kind != history.Send || request == none || !createdKey(r.event(request).Value, reply.Value) {
			continue
		}
		o := r.during(r.event(request).Who, request, r.locks[w.lock])
		if o == nil || o.lock != w.lock || o.verb != history.Acquire || o.outcome == history.OK {
			continue
		}
		if !slices.ContainsFunc(o.grant.keyEnds(i, r.events()), func(end int32) bool { return r.event(end).Who == reply.Who }) {
			return blame(Recipe, o.client.name, Fact{Is: Orphan, Event: o.call, Other: i})
		}
	}
	return Charge{}
}

// createdKey reports whether the labels of a request and its reply show that a key was set.
func createdKey(request, reply string) bool {
	return request == "SET" && reply == "OK" || request == "SETNX" && reply == "1"
}

// queuedTwice is the charge against a waiter that sent ZooKeeper's create twice within one acquire.
func (r *Record) queuedTwice(w *wait) Charge {
	for _, o := range r.operations {
		if o.verb != history.Acquire || o.lock != w.lock || o.ret != none || o.client.end != none || len(r.elections) == 0 {
			continue
		}
		creates := slices.DeleteFunc(r.requests(o), func(i int32) bool { return r.event(i).Value != "create" })
		if len(creates) > 1 {
			return blame(Recipe, o.client.name, Fact{Is: QueuedTwice, Event: creates[0], Other: creates[len(creates)-1]})
		}
	}
	return Charge{}
}

// expiredOrphan is the charge for a gap that lasted until an orphaned key expired.
func (r *Record) expiredOrphan(gap *Gap) (Charge, bool) {
	for _, i := range slices.Backward(r.ends) {
		e := r.event(i)
		if e.Why != history.FreedExpired || e.At < gap.From+notable || e.At > gap.To {
			continue
		}
		o := r.owner(i)
		if o != nil && o.outcome != history.OK && r.locks[o.lock] == gap.Lock && o.ret != none && o.ret < i {
			return blame(Recipe, o.client.name, Fact{Is: Orphan, Event: o.call, Other: i}, happened(i)), true
		}
	}
	return Charge{}, false
}

// vacancy finds a lock whose last holder lost it and keeps running, and that no client requests
// again: typically a leader election that is started only once.
func (r *Record) vacancy() Gap {
	if r.stopped != history.Horizon || r.end < prolonged {
		return Gap{}
	}
	last := make([]*belief, len(r.locks))
	for _, b := range r.beliefs {
		if last[b.lock] == nil || r.to(last[b.lock]) <= r.to(b) {
			last[b.lock] = b
		}
	}
	for _, o := range r.operations {
		if b := last[o.lock]; b != nil && o.verb == history.Acquire && (o.ret == none && o.client.end == none || o.ret > b.doubt) {
			last[o.lock] = nil
		}
	}
	for _, b := range last {
		if b != nil && b.client.end == none && r.end-r.to(b) >= prolonged && !b.doubted(r, history.DoubtRelease) && r.gaveUp(b.grant) != none {
			return Gap{Lock: r.locks[b.lock], From: r.to(b), To: r.end, Charge: blame(Recipe, "", happened(b.doubt))}
		}
	}
	return Gap{}
}
