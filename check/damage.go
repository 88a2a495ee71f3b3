package check

import (
	"slices"

	"locksim/history"
)

// object is one thing that a resource keeps, or one effect that it performs.
type object struct{ resource, name string }

// past is what happened to an object so far.
type past struct {
	last int32 // the last accepted write, or none
	top  int32 // the accepted write with the greatest token, or none
}

// under is an object that was written to under grants of a lock.
type under struct {
	object *past
	lock   int32
}

// newest is which accepted writes to an object stand under the newest grants of
// one lock: the newest of all, and the newest of another client than that one's.
type newest struct{ first, second int32 }

// meddling is what a client did to the key of an acquire of another's.
type meddling struct {
	client string
	owner  *operation
	how    history.Kind
}

// damages is the verdict on the resource, under way.
type damages struct {
	*judge
	harms   []Harm
	written []*past // in the order in which they were first written
}

// damage is the verdict on the resource.
func (j *judge) damage() Damage {
	d := &damages{judge: j, harms: []Harm{}}
	for _, i := range j.deeds {
		switch e := j.event(i); e.Kind {
		case history.Write:
			if e.Outcome == history.OK {
				d.write(i, e)
			}
		case history.Effect:
			d.effect(i, e)
		case history.Freed, history.Prolonged:
			d.meddle(i, e)
		case history.Violated:
			d.add(BrokenInvariant, Correctness, e, blame(Recipe, e.Peer, happened(i)))
		}
	}
	d.torn()
	if len(d.harms) > 0 {
		return Damage{Status: Damaged, Events: d.harms}
	}
	return Damage{Status: j.undecided(None), Events: d.harms}
}

// add adds the harm that the client of event e did, which c explains.
func (d *damages) add(kind, class string, e *history.Event, c Charge) {
	d.sort(c.Facts)
	d.harms = appendDoubling(d.harms, Harm{Kind: kind, Class: class, Client: e.Peer, At: e.At, Charge: c})
}

// past is what happened to the object of e so far.
func (d *damages) past(e *history.Event) *past {
	o := object{e.Who, e.Lock}
	p := d.objects[o]
	if p == nil {
		p = &past{last: none, top: none}
		d.objects[o], d.written = p, append(d.written, p)
	}
	return p
}

// write judges one accepted write: a blind one is stale after another client's
// under a newer grant of the same lock, and one that was computed from what the
// client had read loses an update unless that was the version it replaced.
func (d *damages) write(i int32, e *history.Event) {
	p := d.past(e)
	newer := d.newer(p, i, e)
	switch {
	case e.Base == -1 && newer != none && d.compatible(d.grantOf(e.Grant), d.grantOf(d.event(newer).Grant)) && d.promised(e):
		// The holders of a shared lock may write in any order.
	case e.Base == -1 && newer != none:
		d.add(StaleWrite, Correctness, e, d.staleWrite(i, newer, p))
	case e.Base >= 0 && e.Base != e.Version-1:
		d.add(LostUpdate, Correctness, e, d.lostUpdate(i, p))
	}
	p.last = i
	if e.Token != 0 && (p.top == none || e.Token > d.event(p.top).Token) {
		p.top = i
	}
}

// newer takes in write i, and returns the accepted write to its object by another client under the
// newest grant of the same lock, if that is newer than i's own.
func (d *damages) newer(p *past, i int32, e *history.Event) int32 {
	g := d.grantOf(e.Grant)
	if !g.granted() {
		return none
	}
	n, known := d.newest[under{p, g.lock}]
	if !known {
		n = newest{none, none}
	}
	after := func(w int32) bool { return w != none && g.older(d.grantOf(d.event(w).Grant)) }
	by := func(w int32) bool { return w != none && d.event(w).Peer == e.Peer }
	found := n.first
	if by(found) {
		found = n.second
	}
	if !after(found) {
		found = none
	}
	switch {
	case !after(n.first) && by(n.first):
		n.first = i
	case !after(n.first):
		n.first, n.second = i, n.first
	case !by(n.first) && !after(n.second):
		n.second = i
	}
	d.newest[under{p, g.lock}] = n
	return found
}

// effect judges one effect: doing the same one again is a duplicate.
func (d *damages) effect(i int32, e *history.Event) {
	o := object{e.Who, e.Lock}
	first, done := d.effects[o]
	if !done {
		d.effects[o] = i
		return
	}
	d.add(DuplicateEffect, Efficiency, e, d.duplicate(i, first))
}

// meddle judges the deletion of a key by a client, or its new term: it is wrong where
// the key was another client's. It counts once for each key, on however many nodes, and
// however often its term began anew.
func (d *damages) meddle(i int32, e *history.Event) {
	owner := d.owner(i)
	if owner == nil || owner.client.name == e.Peer || d.meddled[meddling{e.Peer, owner, e.Kind}] || d.clearsStaleKey(owner, i) {
		return
	}
	d.meddled[meddling{e.Peer, owner, e.Kind}] = true
	c := d.blameTouch(i)
	if e.Kind == history.Prolonged {
		d.add(WrongRenewal, Correctness, e, c)
		return
	}
	if own := d.releasing(i, owner.lock); own != nil {
		c = c.and(Fact{Is: Releasing, Event: own.call, At: d.toldBy(own.grant, e.At)})
	}
	d.add(WrongRelease, Correctness, e, c)
}

// releasing is the last release of its lock that the client who deleted a key with event i
// had called; nil for none.
func (r *Record) releasing(i, lock int32) *operation {
	c := r.clientOf(r.event(i).Peer)
	if c == nil {
		return nil
	}
	for _, o := range slices.Backward(r.callsOf(c).releases) {
		if o.call < i && o.lock == lock {
			return o
		}
	}
	return nil
}
