package check

import (
	"cmp"

	"locksim/history"
)

// holder is a client and a lock, by their indexes.
type holder struct{ client, lock int32 }

// replace finds the grants whose clients got the lock again while they had it, as a lock that is
// re-entrant gives it, or a leader that stands for election once more. It is one holder: what it
// had ends when it is told of the next, and what is confirmed for that later counts for nothing,
// but that a release may have ended what it has now. Each acquire of a semaphore takes a new permit.
func (r *Record) replace() {
	acquires := make([]int32, len(r.clients))
	for _, o := range r.operations {
		if o.verb == history.Acquire {
			acquires[o.client.index]++
		}
	}
	for _, b := range r.batches {
		r.replaceIn(b.operations, acquires)
	}
}

// replaceIn does so for one batch. acquires counts them by client, to skip the clients with only one.
func (r *Record) replaceIn(operations []*operation, acquires []int32) {
	if len(r.unreleased) > 2*batchSize { // Clearing it would slow down every later batch.
		r.unreleased = map[holder]int32{}
	}
	clear(r.unreleased)
	r.heldWith = zeroed(r.heldWith, len(operations))
	for i, o := range operations {
		if o.verb == history.Acquire && o.outcome == history.OK && o.grant != nil && o.grant.acquire == o && acquires[o.client.index] > 1 && r.capacity(o.lock) == 1 {
			r.replaceWith(operations, int32(i))
		}
	}
	for _, o := range operations {
		if o.grant != nil && o.grant.next != nil && o.outcome == history.OK && o.verb != history.Acquire {
			o.late = eventPos(o.call) > o.grant.next.acquire.doneBy()
		}
	}
}

// replaceWith makes the grant of operation i the successor of those of its lock that its client
// still has. Their acquires form a list of indexes, which starts in unreleased and goes on in heldWith.
func (r *Record) replaceWith(operations []*operation, i int32) {
	g := operations[i].grant
	key, kept := holder{g.client.index, g.lock}, i
	for k, known := r.unreleased[key]; known && k != none; k = r.heldWith[k] {
		a := operations[k].grant
		switch released := a.release != nil && a.release.call < g.acquire.call; {
		case released:
		case a.acquire.doneBy() < eventPos(g.acquire.call) && (a.release == nil || eventPos(a.release.call) > g.acquire.doneBy()):
			a.next = g
		default:
			r.heldWith[kept], kept = k, k
		}
	}
	r.heldWith[kept], r.unreleased[key] = none, i
}

// cutAtNext ends what was promised to g where its client is told of the next grant.
func (l *lease) cutAtNext(g *grant) {
	if g.next == nil {
		return
	}
	p := min(l.made(g.next.acquire), g.next.sure.ended)
	l.cut(g, p, p-1, p-1)
}

// since is what the client of g had in its place at event i: g, or a later grant.
func (g *grant) since(i int32) *grant {
	for g != nil && g.next != nil && g.next.acquire.ret < i {
		g = g.next
	}
	return g
}

// lastInChain follows g through the grants that its client requested while the previous one was
// still promised. The answers are cached, because such a chain can be as long as the history.
func (r *Record) lastInChain(g *grant) *grant {
	last := g
	for last != nil && last.next != nil && r.chainEnds[last] == nil && r.ownEnd(last) >= r.at(last.next.acquire.call) {
		last = last.next
	}
	end := cmp.Or(r.chainEnds[last], last)
	for ; g != last; g = g.next {
		r.chainEnds[g] = end
	}
	return end
}
