package check

import (
	"slices"
	"strings"
	"time"

	"locksim/history"
)

// grantedWhileHeld is the charge where a grant was made while others held the lock from
// before it was asked for until after it was told.
func (j *judge) grantedWhileHeld(f *finding) Charge {
	if c, ok := j.gotExpiredKey(f.grant); ok {
		return c
	}
	return j.confirmed(f.grant, f.proof, j.goodUntil(f.other, f.other.promisedUntil(f.proof.ret)))
}

// confirmedWithout is the charge where a grant was confirmed that did not stand at all.
func (j *judge) confirmedWithout(f *finding) Charge {
	var why []Fact
	switch a := f.grant.acquire; {
	case f.rule == releasedBefore:
		why = append(why, happened(f.grant.hold.release.ret))
	case f.rule == notYetAsked:
		why = append(why, happened(a.call))
	case a != nil && a.ret != none:
		why = append(why, happened(a.ret))
	case a == nil:
		why = append(why, Fact{Is: ForNobody, Event: f.proof.ret})
	}
	c := j.confirmed(f.grant, f.proof, why...)
	if c.Blame == Service && f.rule == neverGranted && len(f.grant.beliefs()) > 0 { // it had gone on without
		c.Blame, c.Who = Recipe, f.grant.client.name
	}
	return c
}

// toldLost is the charge where a holder was told that it had lost the lock.
func (j *judge) toldLost(f *finding, until time.Duration) Charge {
	told, good := happened(f.proof.ret), j.goodUntil(f.grant, until)
	if o := j.confirmedLater(f, until); o != nil {
		return j.confirmed(f.grant, o, told)
	}
	if c, ok := j.strayed(f.grant, history.StrayedRelease, f.proof.call, f.proof.ret); ok {
		return c.and(told, good)
	}
	if c, ok := j.extendedOthersKey(f.grant, f.proof.ret); ok {
		return c.and(told, good)
	}
	if end := j.keyEnd(f.grant, nil, f.proof.ret, until); end != none {
		return j.blameKeyEnd(f.grant, end).and(told, good)
	}
	if since := j.toldItself(f.grant, f.proof); since != nil {
		return blame(Recipe, f.grant.client.name, Fact{Is: TookForLost, Event: f.proof.ret, Other: since.ret}, good)
	}
	if c, ok := j.foreignRelease(f.grant, f.proof.ret); ok {
		return c.and(told, good)
	}
	// Whatever let another client in has also cost this one its lock.
	if d, ok := j.displaced[f.grant]; ok && d.Who != "" {
		return d.and(told)
	}
	return blame(Service, "", told, good)
}

// toldItself is what had confirmed g to its client last, its acquire or an extension, where
// the client was told by no message since what o returned, but told itself. It is nil
// where it was told, or that is not known.
func (r *Record) toldItself(g *grant, o *operation) *operation {
	last, why := g.standing(o.ret), r.cause(r.event(o.ret))
	if last == nil || why == none || r.kind(why) == history.Send && r.event(why).Until > r.at(last.ret) {
		return nil
	}
	return last
}

// confirmedLater is the operation that confirmed the grant of f after the one that f is
// about, where that is what is wrong with it: its promise was over, or its release had
// been called. It is nil for all others.
func (j *judge) confirmedLater(f *finding, until time.Duration) *operation {
	h, end := &f.grant.hold, f.proof.doneBy()
	leaving := h.release != nil && eventPos(h.release.call) < end
	if !leaving && min(j.instant(until), f.grant.sure.cutLoss) >= end {
		return nil
	}
	if h.release != nil && !leaving {
		return h.release
	}
	return h.last
}

// tokenNotGreater is the charge where a token is not greater than that of an earlier
// grant. Where the client of the earlier fetched its token so late that the other had asked for
// the lock, the recipe is to blame: the service never promised an order between the two.
// Where both should not have been made at all, it is whoever is to blame for that; and else a
// server that has forgotten its counter.
func (j *judge) tokenNotGreater(f *finding) Charge {
	late, early := f.grant, f.other
	first, second := j.token(early, j.toldBy(late, history.Forever)), j.token(late, history.Forever)
	if i := j.fetched(early); i != none && i > late.acquire.call {
		return blame(Recipe, early.client.name, first, second, Fact{Is: Fetched, Event: i})
	}
	c := blame(Service, "", first, second)
	if i := j.forgot(early, late); i != none {
		c = blame(Service, j.event(i).Who, happened(i), first, second)
	}
	if d, ok := j.dispute(early, late); ok {
		c.Blame, c.Who = d.Blame, d.Who
		if end := j.keyEnd(early, late, f.proof.ret, early.promisedUntil(f.proof.ret)); end != none {
			c = c.and(j.blameKeyEnd(early, end).Facts...)
		}
	}
	return c
}

// forgot is the last fault between two grants by which a server that the later stands on
// lost some of what it knew, or none.
func (r *Record) forgot(early, late *grant) int32 {
	for _, f := range slices.Backward(r.faults) {
		lost := f.action.Kind.CrashesServer() && !strings.HasSuffix(f.Why, "with everything")
		if lost && f.i > early.acquire.call && f.i < late.acquire.ret && r.standsOn(late.acquire, f.Who) {
			return f.i
		}
	}
	return none
}

// token is the fact which token came with g.
func (r *Record) token(g *grant, t time.Duration) Fact {
	f := r.got(g, g.acquire, t)
	f.Is = HasToken
	return f
}

// fetched is the request with which the client of g got its token, where that was another
// kind of request than what had got it the lock, and later; or none.
func (r *Record) fetched(g *grant) int32 {
	if !g.granted() || g.acquire.decision == none {
		return none
	}
	last := r.cause(r.event(g.acquire.ret))
	if last == none {
		return none
	}
	asked, first := r.cause(r.event(last)), r.cause(r.event(g.acquire.decision))
	if asked == none || first == none || r.event(asked).Value == r.event(first).Value {
		return none
	}
	return asked
}

// foundNobody is the charge where a read found nobody while a grant stood: by a node
// that another had succeeded as the leader, or because the key had ended.
func (j *judge) foundNobody(f *finding) Charge {
	read, until := happened(f.proof.ret), f.grant.promisedUntil(f.proof.ret)
	holds := j.got(f.grant, f.grant.hold.proof, j.at(f.proof.ret))
	c, later := blame(Service, "", holds, read), j.confirmedLater(f, until)
	if later != nil {
		c = j.confirmed(f.grant, later, holds, read)
	}
	if answered, elected := j.succeeded(f.proof); elected != none {
		c.Blame, c.Who = Service, j.event(answered).Who
		return c.and(happened(elected), Fact{Is: Answered, Event: answered})
	}
	stop := f.proof.ret
	if d := f.proof.decision; d != none {
		stop = d
	}
	end := j.keyEnd(f.grant, nil, stop, until)
	if later != nil || end == none {
		return c
	}
	return j.blameKeyEnd(f.grant, end).and(holds, read)
}

// succeeded returns the reply that decided o, and the election of another node than the
// one that sent it, where that was the last before; or none.
func (r *Record) succeeded(o *operation) (answered, elected int32) {
	answered, elected = o.decision, none
	led := false // a follower that is behind has been succeeded by nobody
	for _, i := range before(r.elections, 0, answered) {
		elected = i
		led = led || r.event(i).Who == r.event(answered).Who
	}
	if !led || r.event(elected).Who == r.event(answered).Who {
		return none, none
	}
	return answered, elected
}
