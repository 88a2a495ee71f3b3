package logbook

import (
	"cmp"
	"container/heap"
	"maps"
	"math"
	"slices"
	"sort"

	"locksim/history"
)

// placedWrite is a successful write, which took effect at some instant between from and to.
type placedWrite struct {
	from, to int64
	// at is the instant that placeWrites chose.
	at int64
	// index is that of the write, and read that of the read on which it was based, or none.
	index, read   int32
	version, base int32
}

// addWrites adds the successful writes. Those with an unknown outcome are left to Remarks.
func (c *converter) addWrites() {
	skew := int64(c.Clocks) / 2
	byResource, lastRead := map[nameID][]placedWrite{}, map[operationKey]int32{}
	for i := range c.operations {
		o := &c.operations[i]
		key := operationKey{process: o.process, resource: o.resource}
		switch {
		case o.outcome != succeeded:
		case o.verb == read:
			lastRead[key] = int32(i)
		case o.verb == write:
			w := placedWrite{from: o.from - skew, to: o.to + skew, index: int32(i), read: none}
			if index, ok := lastRead[key]; ok {
				w.read = index
				delete(lastRead, key)
			}
			byResource[o.resource] = append(byResource[o.resource], w)
		}
	}
	for _, resource := range slices.Sorted(maps.Keys(byResource)) {
		c.placeWrites(byResource[resource])
	}
}

// placeWrites puts the writes to one resource, sorted by start, in an order that their intervals
// allow. Of those that can come next it takes the one with the oldest token or grant, which would be
// stale after any other; under Reading.Worst, the one with the newest.
func (c *converter) placeWrites(writes []placedWrite) {
	fenced := !slices.ContainsFunc(writes, func(w placedWrite) bool { return c.operations[w.index].token == 0 })
	byGrant := &indexHeap{compare: func(a, b int) int {
		order := c.compareAge(writes[a].index, writes[b].index, fenced)
		if c.Worst {
			order = -order
		}
		return cmp.Or(order, cmp.Compare(a, b))
	}}
	byEnd := &indexHeap{compare: func(a, b int) int { return cmp.Compare(writes[a].to, writes[b].to) }}
	first, started, now := len(c.writes), 0, int64(math.MinInt64)
	c.writes = slices.Grow(c.writes, len(writes))
	var ends earlyEnds
	for placed := range writes {
		for byEnd.Len() > 0 && writes[byEnd.items[0]].version != 0 {
			heap.Pop(byEnd)
		}
		for ; started < len(writes) && (byEnd.Len() == 0 || writes[started].from <= writes[byEnd.items[0]].to); started++ {
			heap.Push(byGrant, started)
			heap.Push(byEnd, started)
		}
		w := &writes[heap.Pop(byGrant).(int)]
		w.version, w.base = int32(placed+1), c.baseVersion(w, c.writes[first:], ends)
		ends.add(placed, w.to)
		now = max(now, w.from)
		w.at = now
		c.add(happens, history.Write, int32(len(c.writes)))
		c.writes = append(c.writes, *w)
	}
}

// compareAge orders two writes by when they were granted the lock, or first by token if fenced is set.
func (c *converter) compareAge(a, b int32, fenced bool) int {
	byToken := cmp.Compare(c.operations[a].token, c.operations[b].token)
	switch first, second := c.links[a].grant, c.links[b].grant; {
	case fenced && byToken != 0, first == second:
		return byToken
	case first == none || second == none:
		return cmp.Compare(first, second)
	default:
		return c.compareGrantTimes(first, second)
	}
}

// baseVersion returns the version from which w was computed: the latest, unless another process
// wrote after w's read. It is -1 for a blind write.
func (c *converter) baseVersion(w *placedWrite, earlier []placedWrite, ends earlyEnds) int32 {
	if w.read == none {
		return -1
	}
	skew, basis := int64(c.Clocks)/2, &c.operations[w.read]
	for i := ends.lastBy(basis.from-skew) + 1; i < len(earlier); i++ {
		surelyLater := earlier[i].from > basis.to+skew
		if c.operations[earlier[i].index].process != basis.process && (surelyLater || c.Worst) {
			return int32(i)
		}
	}
	return int32(len(earlier))
}

// earlyEnds lists the placed writes that ended before all later ones, so it is sorted by both fields.
type earlyEnds []writeEnd

type writeEnd struct {
	place int
	to    int64
}

func (e *earlyEnds) add(place int, to int64) {
	*e = append((*e)[:e.countBy(to-1)], writeEnd{place, to})
}

// lastBy returns the place of the last write that had ended by t, or -1.
func (e earlyEnds) lastBy(t int64) int {
	if n := e.countBy(t); n > 0 {
		return e[n-1].place
	}
	return -1
}

func (e earlyEnds) countBy(t int64) int {
	return sort.Search(len(e), func(i int) bool { return e[i].to > t })
}

func (c *converter) fillWrite(e *history.Event, w *placedWrite) {
	o := &c.operations[w.index]
	resource := cmp.Or(c.names[o.resource], "data")
	e.Who, e.Lock, e.Peer, e.Outcome = resource, resource, c.names[o.process], history.OK
	e.Grant, e.Token, e.Version, e.Base = c.links[w.index].grant+1, o.token, int64(w.version), int64(w.base)
}

// ConcurrentWrites reports whether a write overlaps another access to its resource. If none does
// and there is no clock skew, Reading.Worst changes nothing.
func (l *Log) ConcurrentWrites() bool {
	if !l.has(write) {
		return false
	}
	// These hold, by resource, the first instant after all accesses and all writes so far.
	accessed, written := make([]int64, len(l.names)), make([]int64, len(l.names))
	for i := range l.operations {
		o := &l.operations[i]
		if o.outcome != succeeded || !o.accesses() {
			continue
		}
		if o.from < written[o.resource] || o.verb == write && o.from < accessed[o.resource] {
			return true
		}
		accessed[o.resource] = max(accessed[o.resource], o.to+1)
		if o.verb == write {
			written[o.resource] = o.to + 1
		}
	}
	return false
}

// indexHeap is a heap.Interface over indexes into another slice.
type indexHeap struct {
	items   []int
	compare func(a, b int) int
}

func (h *indexHeap) Len() int           { return len(h.items) }
func (h *indexHeap) Less(i, j int) bool { return h.compare(h.items[i], h.items[j]) < 0 }
func (h *indexHeap) Swap(i, j int)      { h.items[i], h.items[j] = h.items[j], h.items[i] }
func (h *indexHeap) Push(item any)      { h.items = append(h.items, item.(int)) }

func (h *indexHeap) Pop() any {
	last := h.items[len(h.items)-1]
	h.items = h.items[:len(h.items)-1]
	return last
}
