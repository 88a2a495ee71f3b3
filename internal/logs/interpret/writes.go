package interpret

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sort"

	"locksim/history"
	"locksim/internal/logs/indexheap"
	"locksim/internal/logs/oplog"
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

// addWrites adds the successful writes. Those with an unknown outcome are left to package audit.
func (c *converter) addWrites() {
	type access struct{ process, resource oplog.NameID }
	skew := int64(c.reading.Clocks) / 2
	byResource, lastRead := map[oplog.NameID][]placedWrite{}, map[access]int32{}
	for i := range c.log.Operations {
		o := &c.log.Operations[i]
		key := access{process: o.Process, resource: o.Resource}
		switch {
		case o.Outcome != oplog.Succeeded:
		case o.Verb == oplog.Read:
			lastRead[key] = int32(i)
		case o.Verb == oplog.Write:
			w := placedWrite{from: o.From - skew, to: o.To + skew, index: int32(i), read: oplog.None}
			if index, ok := lastRead[key]; ok {
				w.read = index
				delete(lastRead, key)
			}
			byResource[o.Resource] = append(byResource[o.Resource], w)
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
	fenced := !slices.ContainsFunc(writes, func(w placedWrite) bool { return c.log.Operations[w.index].Token == 0 })
	byGrant := indexheap.New(func(a, b int) int {
		order := c.compareAge(writes[a].index, writes[b].index, fenced)
		if c.reading.Worst {
			order = -order
		}
		return cmp.Or(order, cmp.Compare(a, b))
	})
	byEnd := indexheap.New(func(a, b int) int { return cmp.Compare(writes[a].to, writes[b].to) })
	first, started, now := len(c.writes), 0, int64(math.MinInt64)
	c.writes = slices.Grow(c.writes, len(writes))
	var ends earlyEnds
	for placed := range writes {
		for byEnd.Len() > 0 && writes[byEnd.Min()].version != 0 {
			byEnd.Pop()
		}
		for ; started < len(writes) && (byEnd.Len() == 0 || writes[started].from <= writes[byEnd.Min()].to); started++ {
			byGrant.Push(started)
			byEnd.Push(started)
		}
		w := &writes[byGrant.Pop()]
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
	byToken := cmp.Compare(c.log.Operations[a].Token, c.log.Operations[b].Token)
	switch first, second := c.Links[a].Grant, c.Links[b].Grant; {
	case fenced && byToken != 0, first == second:
		return byToken
	case first == oplog.None || second == oplog.None:
		return cmp.Compare(first, second)
	default:
		return c.log.CompareGrantTimes(first, second)
	}
}

// baseVersion returns the version from which w was computed: the latest, unless another process
// wrote after w's read. It is -1 for a blind write.
func (c *converter) baseVersion(w *placedWrite, earlier []placedWrite, ends earlyEnds) int32 {
	if w.read == oplog.None {
		return -1
	}
	skew, basis := int64(c.reading.Clocks)/2, &c.log.Operations[w.read]
	for i := ends.lastBy(basis.From-skew) + 1; i < len(earlier); i++ {
		surelyLater := earlier[i].from > basis.To+skew
		if c.log.Operations[earlier[i].index].Process != basis.Process && (surelyLater || c.reading.Worst) {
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
	o := &c.log.Operations[w.index]
	resource := cmp.Or(c.log.Names[o.Resource], "data")
	e.Who, e.Lock, e.Peer, e.Outcome = resource, resource, c.log.Names[o.Process], history.OK
	e.Grant, e.Token, e.Version, e.Base = c.Links[w.index].Grant+1, o.Token, int64(w.version), int64(w.base)
}
