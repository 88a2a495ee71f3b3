package check

import (
	"cmp"
	"slices"
	"time"

	"locksim/history"
)

// judge is a record with what was found about its promises, which the other verdicts look up.
type judge struct {
	*Record
	disputes map[dispute]*accusation

	// What the verdict on the resource has seen.
	objects map[object]*past
	newest  map[under]newest
	effects map[object]int32 // the first time that it was performed
	meddled map[meddling]bool

	believers believers
	spells    []spell // The waits that lasted a notable time.

	// releases lists the releases of each lock. It is nil until a breach needs it.
	releases [][]releaseAttempt
	// displaced holds, for a grant, the cause of a double grant during its lease.
	displaced map[*grant]*accusation
}

// dispute is a pair of grants that the service should not both have made, the lesser number first.
type dispute struct{ a, b int32 }

func between(a, b *grant) dispute {
	return dispute{min(a.number, b.number), max(a.number, b.number)}
}

// accusation is what is known about a dispute, and when it came to light.
type accusation struct {
	Charge
	at time.Duration
}

// contest notes what is known about two grants, unless something is already.
func (j *judge) contest(a, b *grant, cause *accusation) {
	if _, known := j.disputes[between(a, b)]; !known {
		j.disputes[between(a, b)] = cause
	}
}

// asksFor reports whether anybody did so.
func (r *Record) asksFor(verb history.Verb) bool {
	return slices.ContainsFunc(r.operations, func(o *operation) bool { return o.verb == verb })
}

// promises reports whether the service has said anything about who has a lock: it was asked for
// one, or confirmed one.
func (r *Record) promises() bool {
	return slices.ContainsFunc(r.operations, func(o *operation) bool {
		return o.verb == history.Acquire || o.verb != history.Read && o.outcome == history.OK
	})
}

// promise is the verdict on the service.
func (j *judge) promise() Promise {
	p := Promise{Status: None, Breaches: []Breach{}}
	if !j.promises() {
		return p
	}
	if j.unknownTTL {
		p.Status = Unknown
		return p
	}
	p.Status = j.undecided(Kept)
	hasReads := j.asksFor(history.Read)
	var found [][]Breach
	for _, b := range j.batches {
		switch s := j.lease(b, true).sweep(); {
		case len(s.findings) == 0:
		case hasReads:
			found = append(found, j.withReads(b))
		default:
			found = append(found, j.breaches(s))
		}
	}
	j.dropLeaseStates()
	if len(found) == 0 {
		return p
	}
	p.Status, p.Breaches = Broken, found[0]
	if len(found) > 1 {
		p.Breaches = slices.Concat(found...)
	}
	slices.SortStableFunc(p.Breaches, j.compareBreaches)
	return p
}

// compareBreaches orders breaches by time, and then by the first appearance of their locks.
func (r *Record) compareBreaches(a, b Breach) int {
	if a.At != b.At {
		return cmp.Compare(a.At, b.At)
	}
	first, _ := r.lockNames.Find(a.Lock)
	second, _ := r.lockNames.Find(b.Lock)
	return cmp.Compare(first, second)
}

// breaches are the findings of s, each with who is to blame.
func (j *judge) breaches(s *sweep) []Breach {
	list := make([]Breach, len(s.findings))
	// Lost leases come last, because a double grant may explain them.
	for _, lost := range [...]bool{false, true} {
		for i := range s.findings {
			if f := &s.findings[i]; (f.rule == toldLost) == lost {
				list[i] = j.breach(f)
			}
		}
	}
	return list
}

func (j *judge) breach(f *finding) Breach {
	b := Breach{Lock: j.locks[f.lock], At: j.at(f.proof.ret)}
	switch f.rule {
	case grantedTwice:
		j.grantedTwice(f, &b)
	case grantedWhileHeld:
		b.Kind, b.Charge = DoubleGrant, j.grantedWhileHeld(f)
		j.contest(f.grant, f.other, &accusation{b.Charge, b.At})
	case neverGranted, notYetAsked, releasedBefore:
		b.Kind, b.Charge = ConfirmedAfterLoss, j.confirmedWithout(f)
	case toldLost:
		until := f.grant.promisedUntil(f.proof.ret)
		b.Kind, b.Early, b.Charge = LostLease, early(until, b.At), j.toldLost(f, until)
	case tokenNotGreater:
		b.Kind, b.Charge = TokenOrder, j.tokenNotGreater(f)
	case foundNobody:
		b.Kind, b.Charge = StaleRead, j.foundNobody(f)
	}
	j.sort(b.Facts)
	return b
}

// grantedTwice completes b for a grant made inside the core of another: granted
// early, or, where the promise was over by then and only an operation that was
// confirmed later makes the core reach further, confirmed after the loss.
func (j *judge) grantedTwice(f *finding, b *Breach) {
	h, s := &f.grant.hold, &f.grant.sure
	until := after(f.grant.promisedUntil(f.proof.ret), s.delay)
	if s.cutFree < f.other.hold.got { // it may have been given up or shortened by then
		until = min(until, j.at(int32(s.cutFree/2)))
	}
	confirmed := f.grant.confirmedSince(f.other.hold.got)
	if until <= b.At && confirmed != nil {
		b.Kind, b.At = ConfirmedAfterLoss, max(b.At, j.at(confirmed.ret))
		b.Charge = j.confirmed(f.grant, confirmed, j.howEnded(f.grant, until), j.got(f.other, f.proof, history.Forever))
		if h.release == nil { // else what the two believed is another matter: nobody was given anything too early
			j.contest(f.grant, f.other, &accusation{b.Charge, b.At})
		}
		return
	}
	b.Kind = DoubleGrant
	if c, ok := j.touchedOthersKey(f.other, f.proof); ok { // which is all that proves it
		b.Charge = c.and(j.goodUntil(f.grant, until), happened(f.proof.ret))
	} else {
		b.Charge = j.doubleGrant(f.grant, f.other, f.proof, until)
	}
	if b.At >= until { // it was told late of what had been decided in time
		b.At = min(b.At, j.toldBy(f.other, until-1))
	}
	b.Early = early(until, b.At)
	cause := &accusation{b.Charge, b.At}
	j.displaced[f.grant] = cause
	j.contest(f.grant, f.other, cause)
}

// early is how long before the end of a promise t was; 0 for one without an end, from
// which nothing can be counted.
func early(until, t time.Duration) time.Duration {
	if until == history.Forever {
		return 0
	}
	return max(0, until-t)
}

// dispute returns what is known about the service having made both grants, if it should not have.
func (j *judge) dispute(a, b *grant) (accusation, bool) {
	if len(j.disputes) == 0 || a == nil || b == nil {
		return accusation{}, false
	}
	if known, ok := j.disputes[between(a, b)]; ok {
		return *known, true
	}
	// Of many grants that overlap, each is named with one other only.
	if b.older(a) {
		a, b = b, a
	}
	until, ok := j.stood(a, b)
	if !ok {
		return accusation{}, false
	}
	return accusation{j.doubleGrant(a, b, b.acquire, until), j.at(b.acquire.ret)}, true
}

// stood reports whether the promise of a stood when b, which is younger, was told of, and until when.
func (j *judge) stood(a, b *grant) (until time.Duration, ok bool) {
	if !a.older(b) || a.lock != b.lock || j.compatible(a, b) {
		return 0, false
	}
	until = min(a.promisedUntil(b.acquire.ret), j.promiseEnd(a))
	return until, until > j.at(b.acquire.ret)
}

// older reports whether a was decided before b.
func (g *grant) older(than *grant) bool {
	return g.granted() && than.granted() && g.acquire.doneBy() < than.acquire.doneBy()
}
