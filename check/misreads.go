package check

import "locksim/history"

// withReads names the breaches of a history in which who holds a lock was read: what
// is wrong without the reads; every read that is wrong by itself, whatever else is;
// and, on locks that are right so far, what the other reads show together. Those that
// found nobody are judged beside the reads that may be right.
func (j *judge) withReads(b batch) []Breach {
	s := j.lease(b, false).sweep()
	grants, wrong := j.breaches(s), s.broken
	var reads []Breach
	for _, o := range b.operations {
		if f := j.wrongHolder(s, o); f.rule != 0 {
			reads = append(reads, j.misread(&f, o))
		}
	}
	s = j.lease(b, true).sweep()
	for i := range s.findings {
		f := &s.findings[i]
		if f.rule == foundNobody {
			reads = append(reads, j.breach(f))
			continue
		}
		proof := f.proof
		if last := f.grant.hold.last; proof.verb != history.Read && last != nil {
			proof = last
		}
		if !wrong[f.lock] && !proof.refuted { // else what comes of it is told already
			reads = append(reads, j.misread(f, proof))
		}
	}
	for _, o := range b.operations {
		o.refuted = false // Porcupine may use the record next, and must see every read.
	}
	return append(reads, grants...)
}

// misread is the breach that only the read o explains, which from then on counts for
// nothing: what it found contradicts the grants.
func (j *judge) misread(f *finding, o *operation) Breach {
	o.refuted = true
	b := Breach{Kind: StaleRead, Lock: j.locks[f.lock], At: j.at(o.ret)}
	b.Charge = blame(Service, "", happened(o.ret))
	other := f.other
	if other == o.grant {
		other = f.grant
	}
	switch a := f.grant.acquire; {
	case f.rule == neverGranted && a != nil && a.ret != none:
		b.Charge = b.and(happened(a.ret))
	case f.rule == neverGranted:
	case f.rule == releasedBefore:
		b.Charge = b.and(happened(f.grant.hold.release.ret))
		if i := j.restartedSince(o); i != none {
			b.Charge = blame(Service, j.event(i).Who, happened(i)).and(b.Facts...)
		}
	case f.rule == notYetAsked:
		b.Charge = b.and(happened(a.call))
	case f.rule == toldLost:
		b.Charge = b.and(happened(f.proof.ret))
	case other != nil:
		b.Charge = b.and(j.got(other, other.hold.proof, j.at(o.ret)))
	}
	j.sort(b.Facts)
	return b
}

// restartedSince is the last restart of the node that answered the read o since the grant that
// it named, or none: what that node had been told since may be lost.
func (r *Record) restartedSince(o *operation) int32 {
	if d := o.decision; d != none {
		return r.restarted(r.event(d).Who, o.grant.acquire.call, d)
	}
	return none
}

// wrongHolder holds o alone, if it is a read that named a holder, against what the sweep knows
// without the reads. It must have been called before that grant was surely over, and returned after
// it was asked for, and no other can have kept the lock meanwhile, or since. What is in dispute
// between two grants already says nothing against the one that was read.
func (j *judge) wrongHolder(s *sweep, o *operation) finding {
	if o.verb != history.Read || o.outcome != history.OK || o.grant == nil || o.late {
		return finding{}
	}
	f := finding{lock: o.lock, grant: o.grant, proof: o}
	h, sure := &o.grant.hold, &o.grant.sure
	call, ret := eventPos(o.call), o.doneBy()
	asked := h.asked
	if !h.made {
		a := o.grant.acquire
		if a == nil || a.outcome != history.Unknown {
			f.rule = neverGranted
			return f
		}
		asked = eventPos(a.call)
	}
	switch {
	case asked >= ret:
		f.rule = notYetAsked
	case h.release != nil && h.release.doneBy() < call:
		f.rule = releasedBefore
	case h.sound && sure.over < call && h.loss < sure.over:
		f.rule, f.proof = toldLost, sure.told
	case j.capacities != nil: // Another holder does not refute the read; the full sweep decides.
	case h.sound || !h.made:
		if by := s.heldInstead(h, o.lock, call, ret); by != nil {
			f.rule, f.other = grantedTwice, by.grant
		}
	}
	return f
}

// heldInstead returns a grant that surely held lock for all of [call, ret), or was made
// between the time of h and call, so that h did not hold it then; nil if there is none
// that is not in conflict with h anyway, or had been told that it had lost the lock.
func (s *sweep) heldInstead(h *hold, lock int32, call, ret pos) *hold {
	last, far := s.cores.upTo(lock, call)
	switch {
	case last == nil:
		return nil
	case h.made && last.got > max(h.got, h.free):
		return last
	case far != h && far.free >= ret && far.grant.sure.over >= ret && !(h.made && h.clashes(far)):
		return far
	}
	return nil
}

// clashes reports whether h was made or held inside core.
func (h *hold) clashes(core *hold) bool {
	end := h.free
	if !h.core() {
		end = max(h.asked, h.free)
	}
	return core.got <= end && core.free >= h.got
}
