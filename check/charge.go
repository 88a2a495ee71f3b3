package check

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"locksim/history"
	"locksim/internal/fault"
)

// blame is a charge by facts.
func blame(b Blame, who string, facts ...Fact) Charge {
	return Charge{Blame: b, Who: who, Facts: facts}
}

// and is c with more facts.
func (c Charge) and(facts ...Fact) Charge {
	c.Facts = slices.Concat(c.Facts, facts)
	return c
}

// sort puts facts in the order of time, and what is said of an event behind it.
func (r *Record) sort(facts []Fact) {
	slices.SortStableFunc(facts, func(a, b Fact) int {
		return cmp.Or(cmp.Compare(r.when(a), r.when(b)), cmp.Compare(max(a.Event, a.Other), max(b.Event, b.Other)), cmp.Compare(a.Is, b.Is))
	})
}

// when is the instant at which f is told.
func (r *Record) when(f Fact) time.Duration {
	if f.At != 0 && f.Is < With {
		return f.At
	}
	return max(r.at(max(f.Event, 0)), r.at(f.Other))
}

// happened is the fact of event i.
func happened(i int32) Fact { return Fact{Event: i} }

// toldBy is when the client was told of g; if only after t, when it was decided, where that is known.
func (r *Record) toldBy(g *grant, t time.Duration) time.Duration {
	switch {
	case g == nil || g.acquire == nil:
		return 0
	case g.acquire.ret == none:
		return r.at(g.acquire.call)
	case g.granted() && r.at(g.acquire.ret) > t && g.acquire.decision != none:
		return r.at(g.acquire.decision)
	}
	return r.at(g.acquire.ret)
}

// got is the fact that the client of g got the lock, of which o is the proof: its acquire,
// or what proves that this had been granted. Where it was told of it only after t, it is
// when that was decided, if that is known.
func (r *Record) got(g *grant, o *operation, t time.Duration) Fact {
	if g.granted() {
		o = g.acquire
	}
	f := Fact{Event: o.ret}
	if at := r.toldBy(g, t); g.granted() && at != r.at(o.ret) {
		f.At = at
	}
	return f
}

// goodUntil is the fact of how far the promise of g went.
func (r *Record) goodUntil(g *grant, until time.Duration) Fact {
	f := Fact{Is: GoodUntil, Event: none, At: until}
	if o := g.standing(r.events()); o != nil {
		f.Event = o.ret
	}
	return f
}

// doubleGrant is the charge where the service made grant b, of which o is the proof, while
// a was promised until until.
func (j *judge) doubleGrant(a, b *grant, o *operation, until time.Duration) Charge {
	if c, ok := j.gotExpiredKey(b); ok {
		return c
	}
	stop := j.events()
	if b.granted() {
		stop = b.acquire.ret
	}
	got, good := j.got(b, o, until-1), j.goodUntil(a, until)
	if c, ok := j.strayed(a, history.StrayedEnter, 0, stop); ok && c.Who == b.client.name {
		return c.and(good)
	}
	if c, ok := j.extendedOthersKey(a, stop); ok {
		return c.and(got, good)
	}
	end := j.keyEnd(a, b, stop, until)
	if end == none {
		return j.unexplained(a, b, got, good)
	}
	return j.blameKeyEnd(a, end).and(got, good).and(j.lackedMajority(a, b, end, stop, until)...)
}

// unexplained is the charge for a double grant of which the servers recorded nothing. A server
// fault is the first suspect, then a defect of the recipe, and last the service as a whole.
func (j *judge) unexplained(a, b *grant, got, good Fact) Charge {
	service := j.suspicion(a, b, got, good)
	if service.Who != "" || !b.granted() || j.apart(a, b) {
		return service
	}
	if c, ok := j.foreignRelease(a, b.acquire.ret); ok {
		return c.and(got, good)
	}
	if c, ok := j.racedAcquire(a, b); ok {
		return c.and(got, good)
	}
	return service
}

// gotExpiredKey is the charge against the recipe of a client that was told of g when its
// key had expired: it has not looked at it. There may be none.
func (r *Record) gotExpiredKey(g *grant) (Charge, bool) {
	if !g.granted() {
		return Charge{}, false
	}
	i := r.expiredBeforeTold(g.acquire)
	if i == none {
		return Charge{}, false
	}
	return blame(Recipe, g.client.name, happened(i), happened(g.acquire.ret)), true
}

// lackedMajority is the fact that grant b hung on the end of the key of a at event end:
// without that node, or several that a lost, it would have had no majority of all that the
// two stand on. There is none where b is not of several nodes.
func (r *Record) lackedMajority(a, b *grant, end, stop int32, until time.Duration) []Fact {
	if !b.granted() || !votes(r.event(b.acquire.ret), r.event(end).Who) || !strings.Contains(r.event(b.acquire.ret).Votes, ",") {
		return nil
	}
	var lost []string
	last := a.standing(stop)
	for _, i := range a.keyEnds(last.call, stop) {
		if e := r.event(i); e.At < until && votes(r.event(b.acquire.ret), e.Who) && r.standsOn(last, e.Who) && !slices.Contains(lost, e.Who) {
			lost = append(lost, e.Who)
		}
	}
	has := strings.Split(r.event(b.acquire.ret).Votes, ",")
	all := len(has)
	for v := range strings.SplitSeq(r.event(a.acquire.ret).Votes, ",") {
		if !slices.Contains(has, v) {
			all++
		}
	}
	if len(lost) == 0 || len(has)-len(lost) > all/2 {
		return nil
	}
	return []Fact{{Is: NoMajority, Event: b.acquire.ret, Nodes: strings.Join(lost, ",")}}
}

// suspicion is the charge where the servers do not say what became of the key of grant a: first against
// a leader that did not know of it, or else by what struck one of them before b was granted.
func (r *Record) suspicion(a, b *grant, got, good Fact) Charge {
	facts := []Fact{got, good}
	if r.apart(a, b) {
		facts = append(facts, Fact{Is: Apart, Event: a.acquire.ret, Other: b.acquire.ret})
	}
	if !b.granted() || a.standing(b.acquire.ret) == nil {
		return blame(Service, "", facts...)
	}
	from, to := a.standing(b.acquire.ret).call, b.acquire.ret // what a stood on, to what told of b
	for _, i := range before(r.elections, from+1, to) {
		e := r.event(i)
		if e.Why == "" {
			continue // it knew of all that was committed
		}
		c := blame(Service, e.Who, happened(i)).and(facts...)
		if cut := r.restarted(e.Who, none, i); cut != none && strings.HasPrefix(r.event(cut).Why, "restarted without") {
			c = c.and(happened(cut))
		}
		return c
	}
	for _, f := range slices.Backward(r.faults) {
		if f.i >= to || f.Why == "" || r.clientOf(f.Who) != nil {
			continue
		}
		switch f.action.Kind {
		case fault.KindClockStep, fault.KindClockRate:
			if r.clockFault(f.Who, 1, from, to) != f.i {
				continue
			}
		case fault.KindRestart, fault.KindFailover:
			if f.i < from {
				continue
			}
		case fault.KindTakeover: // from then on there are two primaries
		default:
			continue // it takes no key away
		}
		return blame(Service, f.Who, happened(f.i)).and(facts...)
	}
	if c, ok := r.dated(a, b.client.name, a.promisedUntil(to)-r.at(to), to); ok {
		return c.and(facts...)
	}
	return blame(Service, "", facts...)
}

// apart reports whether no node knows of both grants.
func (r *Record) apart(a, b *grant) bool {
	if !a.granted() || !b.granted() || r.event(a.acquire.ret).Votes == "" || r.event(b.acquire.ret).Votes == "" {
		return false
	}
	return !slices.ContainsFunc(strings.Split(r.event(a.acquire.ret).Votes, ","), func(v string) bool { return votes(r.event(b.acquire.ret), v) })
}

// strayed is the charge where a request about the key of g came, between two
// events, on a session that it should not have come on: the recipe used a lock that
// goes with a session as if it went with a client. There may be none.
func (r *Record) strayed(g *grant, why string, from, to int32) (Charge, bool) {
	if !g.granted() {
		return Charge{}, false
	}
	for _, i := range before(r.strays, from, to) {
		if e := r.event(i); e.Why == why && e.Lock == r.event(g.acquire.ret).Lock && e.Value == r.event(g.acquire.ret).Value {
			return blame(Recipe, e.Peer, happened(i)), true
		}
	}
	return Charge{}, false
}
