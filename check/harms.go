package check

import (
	"strings"

	"locksim/history"
)

// staleWrite says why write i was accepted after newer, one under a newer grant.
func (d *damages) staleWrite(i, newer int32, p *past) Charge {
	e, other := d.event(i), d.event(newer)
	g, next := d.grantOf(e.Grant), d.grantOf(other.Grant)
	told := d.toldBy(next, history.Forever)
	did := []Fact{{Is: With, Event: newer, At: told}, {Is: With, Event: i, At: d.toldBy(g, told)}}
	if c, ok := d.dispute(g, next); ok && d.promised(e) {
		return c.and(did...)
	}
	switch {
	case e.Anchor != 0 && e.Anchor < other.At:
		return blame(Resource, e.Who, did...).and(Fact{Is: CheckedOnce, Event: i, At: e.Anchor})
	case p.top != none && e.Token != 0 && e.Token < d.event(p.top).Token:
		return blame(Resource, e.Who, did...).and(Fact{Is: OlderToken, Event: i, Other: p.top})
	case e.Token != 0 && other.Token != 0 && e.Token > other.Token:
		return blame(Recipe, e.Peer, did...).and(Fact{Is: NewerToken, Event: i, Other: newer})
	}
	return d.actedTooLate(i).and(did...)
}

// lostUpdate says why write i replaced a version that it had not read.
func (d *damages) lostUpdate(i int32, p *past) Charge {
	e, did := d.event(i), []Fact{{Is: FromVersion, Event: i}}
	if p.last == none {
		return d.actedTooLate(i).and(did...)
	}
	other := d.event(p.last)
	did = append([]Fact{{Is: FromVersion, Event: p.last}}, did...)
	g, next := d.grantOf(e.Grant), d.grantOf(other.Grant)
	if c, ok := d.dispute(g, next); ok && d.promised(e) {
		return c.and(did...)
	}
	switch {
	case e.Why != "":
		return blame(Recipe, "", did...).and(Fact{Is: SameAgain, Event: i})
	case other.Anchor != 0:
		return blame(Resource, e.Who, did...).and(Fact{Is: CheckedOnce, Event: p.last, At: other.Anchor})
	case d.promised(e) && !d.promised(other):
		return d.actedTooLate(p.last).and(did...)
	case d.promised(e) && d.promised(other) && g.lock != next.lock:
		return blame(Recipe, "", did...).and(Fact{Is: OwnLocks, Event: i, Other: p.last})
	}
	return d.actedTooLate(i).and(did...)
}

// duplicate says why effect i was performed again after first: by whoever did it
// when it was not promised the lock, or because of the recipe where both were.
func (d *damages) duplicate(i, first int32) Charge {
	e, before := d.event(i), d.event(first)
	g, earlier := d.grantOf(e.Grant), d.grantOf(before.Grant)
	did := []Fact{happened(first), happened(i)}
	unrecorded := Fact{Is: NotRecorded, Event: i}
	if e.Peer == before.Peer && e.Grant == before.Grant && e.Again {
		return blame(Resource, e.Who, did...).and(Fact{Is: OneRequest, Event: i})
	}
	if c, ok := d.dispute(g, earlier); ok && d.promised(e) {
		return c.and(did...)
	}
	switch {
	case e.Peer == before.Peer && e.Grant == 0 && before.Grant == 0:
		return blame(Recipe, e.Peer, did...).and(unrecorded)
	case !d.promised(e):
		return d.actedTooLate(i).and(did...)
	case !d.promised(before):
		return d.actedTooLate(first).and(did...)
	case g.lock != earlier.lock && e.Peer != before.Peer:
		return blame(Recipe, "", did...).and(Fact{Is: OwnLocks, Event: i, Other: first}, unrecorded)
	}
	return blame(Recipe, "", did...).and(Fact{Is: EachLocked, Event: i, Other: first}, unrecorded)
}

// toldBefore is the event with which the client of e had been told that its lock is lost when it sent the
// request that e came of; or none.
func (r *Record) toldBefore(e *history.Event) int32 {
	told := r.toldGone(r.grantOf(e.Grant))
	request := r.cause(e)
	sent := request != none && r.kind(request) == history.Send
	switch {
	case told == none:
	case sent && request > told:
		return told
	case !sent && r.at(told) < e.At: // in a log
		return told
	}
	return none
}

// promised reports whether the client of e was promised the lock when it acted, and had not been told
// that it is lost.
func (r *Record) promised(e *history.Event) bool {
	g := r.grantOf(e.Grant)
	return g != nil && r.promiseEnd(g) >= e.At && r.toldBefore(e) == none
}

// actedTooLate is the charge against the client of event i for acting under its grant: it
// did not notice that the promise was over, or nothing in the recipe made it.
func (r *Record) actedTooLate(i int32) Charge {
	e := r.event(i)
	g := r.grantOf(e.Grant)
	switch {
	case e.Grant == 0:
		return blame(Recipe, e.Peer, Fact{Is: NoLock, Event: i})
	case !g.granted():
		return blame(Recipe, e.Peer, Fact{Is: NotGranted, Event: i})
	case r.promised(e):
		return blame(Recipe, e.Peer, Fact{Is: StillGood, Event: i})
	}
	end := r.promiseEnd(g)
	if len(g.beliefs()) > 0 && r.from(g.beliefs()[0]) >= end {
		return r.gotLate(g, end)
	}
	if told := r.toldBefore(e); told != none {
		c := blame(Recipe, e.Peer)
		if end < e.At {
			c = c.and(r.howEnded(g, end))
		}
		return c.and(happened(told))
	}
	if c, ok := r.extendedOthersKey(g, i); ok { // An owner check would have stopped it.
		return c.and(r.howEnded(g, end))
	}
	c := r.wentOn(g, end, r.pausedUntil(e.Peer, end, e.At))
	if c.Blame == Recipe {
		c = c.and(Fact{Is: Unchecked, Event: i})
	}
	return c
}

// torn finds what is half done when the run is over: a write that stands, while another that
// belongs to it was refused, or never came although its client's script is over. What was written
// over is not torn; nor is what a client is still at.
func (d *damages) torn() {
	for _, p := range d.written {
		e := d.event(p.last)
		if e.Op == 0 {
			continue
		}
		for object := range strings.SplitSeq(e.Votes, ",") {
			if object != e.Lock {
				d.missing(p.last, e, object)
			}
		}
	}
}

// missing judges the part of a change that belongs to object, where write i, another part, stands.
func (d *damages) missing(i int32, e *history.Event, object string) {
	other := none
	for _, k := range d.deeds {
		f := d.event(k)
		if f.Kind != history.Write || f.Peer != e.Peer || f.Op != e.Op || f.Lock != object {
			continue
		}
		if f.Outcome == history.OK {
			return
		}
		other = k
	}
	if c := d.clientOf(e.Peer); other == none && c != nil {
		other = c.end
	}
	if other == none {
		return // it may still come
	}
	d.add(TornWrite, Correctness, e, blame(Recipe, e.Peer, happened(i), happened(other), Fact{Is: TwoSteps, Event: i, Other: other}))
	d.harms[len(d.harms)-1].At = d.at(other)
}
