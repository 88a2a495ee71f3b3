package check

import (
	"slices"
	"sort"
	"strings"
	"time"

	"locksim/history"
)

// confirmed is the charge for operation o, which confirmed g although that contradicts facts. If it
// was about another's key, or made anew one that had ended, the service did as it was asked.
func (r *Record) confirmed(g *grant, o *operation, facts ...Fact) Charge {
	c, ok := r.touchedOthersKey(g, o)
	if !ok {
		c = blame(Service, "")
		if end := r.madeAnew(g, o); end != none {
			c = blame(Recipe, g.client.name, happened(end))
		} else if r.skippedOwnerCheck(g, o) {
			c = blame(Recipe, g.client.name, Fact{Is: NoOwnerCheck, Event: o.ret})
		}
	}
	return c.and(facts...).and(happened(o.ret))
}

// madeAnew is the event that had ended the key of g, for which extension o was confirmed, or none.
func (r *Record) madeAnew(g *grant, o *operation) int32 {
	if o.verb != history.Extend || !g.granted() {
		return none
	}
	last := g.standing(o.ret)
	for _, i := range slices.Backward(g.keyEnds(last.call, o.call)) {
		if r.standsOn(last, r.event(i).Who) {
			return i
		}
	}
	return none
}

// confirmedSince is the first operation, or release, that confirmed g and was called after p; or nil.
func (g *grant) confirmedSince(p pos) *operation {
	confirmed := g.confirmed()
	returned := sort.Search(len(confirmed), func(k int) bool { return eventPos(confirmed[k].ret) > p })
	for _, o := range confirmed[returned:] {
		if eventPos(o.call) > p {
			return o
		}
	}
	if g.hold.release != nil {
		return g.hold.release
	}
	return g.hold.last
}

// extendedOthersKey is the charge where what g was last promised, as of event stop, came
// of an extension that gave another's key a new term. There may be none.
func (r *Record) extendedOthersKey(g *grant, stop int32) (Charge, bool) {
	if o := g.standing(stop); o != nil && o.verb == history.Extend {
		return r.touchedOthersKey(g, o)
	}
	return Charge{}, false
}

// keyEnd returns the event with which the key of grant a ended on a node before until
// and before event stop: preferably on a node that grant b stands on too. What a stands
// on is what it was last told, whatever it stood on at first; what ended before that, or
// elsewhere, cost it nothing, unless b stands there.
func (r *Record) keyEnd(a, b *grant, stop int32, until time.Duration) int32 {
	if !a.granted() {
		return none
	}
	last := a.standing(stop)
	best, rank := none, 0
	for _, i := range a.keyEnds(a.acquire.call, stop) {
		e := r.event(i)
		if e.At >= until {
			break
		}
		if r.superseded(a.acquire, i) {
			continue
		}
		k, stands := 0, r.standsOn(last, e.Who) || e.Why == history.FreedFailover
		switch {
		case stands && i > last.call:
			k++
		case stands && !strings.Contains(r.event(last.ret).Votes, ","):
			continue // it was renewed on that very server since
		}
		if b.granted() && votes(r.event(b.acquire.ret), e.Who) {
			k += 2
		}
		if k > rank {
			best, rank = i, k
		}
	}
	return best
}

// superseded reports whether event i deleted a key of acquire o before o set the key with which it
// succeeded. A program may make many attempts within one acquire.
func (r *Record) superseded(o *operation, i int32) bool {
	return o.outcome == history.OK && r.event(i).Why == history.FreedDeleted && r.event(o.ret).Votes == r.event(i).Who && i < o.decision
}

// standsOn reports whether the grant of o stands on node since then. What does not name
// its nodes changes nothing about them; a lock that never does has one.
func (r *Record) standsOn(o *operation, node string) bool {
	if r.event(o.ret).Votes != "" {
		return votes(r.event(o.ret), node)
	}
	return o.grant.granted() && (r.event(o.grant.acquire.ret).Votes == "" || votes(r.event(o.grant.acquire.ret), node))
}

// votes reports whether the grant of reply e stands on node.
func votes(e *history.Event, node string) bool {
	for v := range strings.SplitSeq(e.Votes, ",") {
		if v == node {
			return true
		}
	}
	return false
}

// blameKeyEnd is the charge for how the key of grant a ended at event i.
func (r *Record) blameKeyEnd(a *grant, i int32) Charge {
	end := r.event(i)
	switch end.Why {
	case history.FreedDeleted:
		return r.blameTouch(i)
	case history.FreedOverwritten: // whoever asks for a lock should not get it that way
		if o := r.during(end.Peer, i, end.Lock); o != nil && o.verb == history.Extend {
			return blame(Recipe, end.Peer, happened(i))
		}
		if c, ok := r.dated(a, end.Peer, a.promisedUntil(i)-end.At, i); ok {
			return c.and(happened(i))
		}
		return blame(Recipe, end.Peer, happened(i))
	case history.FreedOutdated: // by the dates that clients gave
		if c, ok := r.dated(a, end.Peer, 0, i); ok {
			return c.and(happened(i))
		}
		return blame(Service, end.Who, happened(i))
	case history.FreedRestart, history.FreedFailover, history.FreedEvicted, history.FreedReplaced:
		return blame(Service, end.Who, happened(i))
	}
	return r.blameExpiry(a, i)
}

// blameExpiry is the charge for a key of grant a that expired with event i before its time:
// another client had given it a shorter term, or the node's clock had run ahead.
func (r *Record) blameExpiry(a *grant, i int32) Charge {
	end := r.event(i)
	timed := a.acquire // its term on the node began with this
	if o := a.standing(i); o.ret < i && r.standsOn(o, end.Who) {
		timed = o
	}
	clock := r.clockFault(end.Who, 1, timed.call, i)
	if k := r.cut(a, timed.call, i); k != none && (clock == none || r.at(clock) < r.at(k)) {
		return blame(Recipe, r.event(k).Peer, happened(k), Fact{Is: NoOwnerCheck, Event: k}, happened(i))
	}
	if clock != none {
		return blame(Service, end.Who, happened(clock), happened(i))
	}
	if c, ok := r.dated(a, "", a.promisedUntil(i)-end.At, i); ok {
		return c.and(happened(i))
	}
	return blame(Service, end.Who, happened(i))
}

// cut is the last event from event from to event end at which another client gave the
// key of grant a that ended then a new term on its node, or none.
func (r *Record) cut(a *grant, from, end int32) int32 {
	over := r.event(end)
	for i := end - 1; i > from; i-- {
		e := r.event(i)
		if e.Kind == history.Prolonged && e.Who == over.Who && e.Peer != a.client.name && r.owner(i) == r.owner(end) {
			return i
		}
	}
	return none
}

// dated is the charge where the promise of g ended with event end, least before its time, because
// clients went by dates: taker, who took the lock then, by one that was ahead, or that of g, who had
// said until when it has the lock, by one that was behind. It is against the one whose clock was off
// by more. There may be none.
func (r *Record) dated(g *grant, taker string, least time.Duration, end int32) (Charge, bool) {
	ahead, i := r.clockOff(taker, 1, 0, end)
	behind, k := r.clockOff(g.client.name, -1, 0, g.standing(end).call)
	switch {
	case ahead+behind <= 0 || ahead+behind < least:
		return Charge{}, false
	case ahead < behind:
		return blame(Recipe, g.client.name, happened(k)), true
	}
	return blame(Recipe, taker, happened(i)), true
}
