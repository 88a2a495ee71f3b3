package check

import (
	"slices"

	"locksim/history"
)

// touched is the first event with which the client of g did something, with the release or
// extension o, to a key that was not that of its grant: deleted it, prolonged it, or put its own in
// its place; none for nothing.
func (r *Record) touched(g *grant, o *operation) int32 {
	if !r.keysChanged || o.verb == history.Acquire || o.verb == history.Read || g == nil || g.acquire == nil {
		return none
	}
	for i := o.call; i < o.ret; i++ {
		if kind := r.kind(i); kind != history.Prolonged && kind != history.Freed {
			continue
		}
		e := r.event(i)
		touches := e.Kind == history.Prolonged || e.Why == history.FreedDeleted || e.Why == history.FreedOverwritten
		if touches && e.Peer == g.client.name && r.others(g, o.lock, i) {
			return i
		}
	}
	return none
}

// touchedOthersKey is the charge for that. There may be none.
func (r *Record) touchedOthersKey(g *grant, o *operation) (Charge, bool) {
	i := r.touched(g, o)
	if i == none {
		return Charge{}, false
	}
	return r.blameTouch(i), true
}

// blameTouch is the charge for event i, with which a client did something to the key of another. It is
// against that client's recipe, unless it was still promised the lock itself: then it is against whoever had
// ended its own key, so that another could get in.
func (r *Record) blameTouch(i int32) Charge {
	e := r.event(i)
	if g := r.stillHas(i); g != nil {
		for _, end := range slices.Backward(g.keyEnds(g.acquire.call, i)) {
			if r.event(end).Who == e.Who && !r.superseded(g.acquire, end) {
				return r.blameKeyEnd(g, end).and(happened(i))
			}
		}
	}
	if o := r.owner(i); o != nil && o.client.name == e.Peer {
		return blame(Holder, e.Peer, happened(i))
	}
	return blame(Recipe, e.Peer, happened(i), Fact{Is: NoOwnerCheck, Event: i})
}

// stillHas is the grant by which the client whose request did event i, to the key of another, was
// promised the lock then itself; nil for none. What it was told of another's key is no promise.
func (r *Record) stillHas(i int32) *grant {
	e, victim := r.event(i), r.owner(i)
	if c := r.clientOf(e.Peer); c != nil && victim != nil {
		for _, a := range slices.Backward(r.callsOf(c).before(i)) {
			if a.verb != history.Acquire || a.outcome != history.OK || a.lock != victim.lock || a.doneBy() > eventPos(i) {
				continue
			}
			g := a.grant
			if g.release != nil && g.release.ret != none && g.release.ret < i {
				return nil
			}
			for _, o := range slices.Backward(g.confirmed()) {
				if o.ret < i && r.touched(g, o) == none {
					if o.until < e.At {
						return nil
					}
					return g
				}
			}
		}
	}
	return nil
}

// clearsStaleKey reports whether, with event i, an acquiring client deleted a key of acquire owner
// on which nobody relied: a takeover, not a wrong release.
func (r *Record) clearsStaleKey(owner *operation, i int32) bool {
	e := r.event(i)
	if o := r.during(e.Peer, i, e.Lock); e.Kind != history.Freed || o == nil || o.verb != history.Acquire {
		return false
	}
	if owner.client.end != none && owner.client.end < i {
		return true
	}
	return len(owner.grant.beliefs()) == 0 || r.superseded(owner, i)
}
