package judge

import (
	"time"

	"locksim/check"
	"locksim/history"
	"locksim/internal/logs/audit"
)

// A log cannot prove that a lock is stuck, because a process that logs nothing may hold it. To raise a
// suspicion, a process must wait for audit.SuspiciousWait while the log shows the lock as free, and be
// refused this often during that time.
const suspiciousRefusals = 3

// lockState is what the log has shown of one lock so far. Positions are none if there is no event.
type lockState struct {
	// holders counts the grants that their processes have not given up.
	holders int
	// ttl is that of the latest grant, or 0 for none.
	ttl time.Duration
	// granted and lastBusy are the latest grant, and the latest event that shows the lock in use.
	granted, lastBusy int32
	// orphan is the first event since the latest grant that may have left the lock taken: an acquire
	// or release without a definite result, or the exit of a holder. orphanedAt is the latest such time.
	orphan     int32
	orphanedAt time.Duration
	// blocked is the latest attempt that the orphan would explain.
	blocked int32
}

// refusals are the failed attempts of one process since it last acquired a lock.
type refusals struct {
	total, unexplained int
	// first and last are the Returns of the attempts for which the log shows no holder.
	first, last int32
}

type lockUser struct{ lock, process string }

// stallFinder looks for stuck locks in one pass over a history.
type stallFinder struct {
	h       history.Source
	locks   map[string]*lockState
	refused map[lockUser]*refusals
	// pending maps the number of each acquire without a result to its Call.
	pending map[int32]int32
	// held maps a process to the locks of its open grants, by grant number.
	held map[string]map[int32]*lockState
}

// suspectStall returns the evidence that a lock is orphaned, or that a process is starved, when the
// log ends. It returns no facts for a process that merely waits for a live holder.
func suspectStall(h history.Source) []check.Fact {
	if allAcquiresSucceeded(h) {
		return nil
	}
	f := stallFinder{h, map[string]*lockState{}, map[lockUser]*refusals{}, map[int32]int32{}, map[string]map[int32]*lockState{}}
	for i := range h.Len() {
		e := h.Event(i)
		f.next(int32(i), &e)
	}
	end, _ := h.Ending()
	for _, call := range f.pending {
		l := f.locks[h.Event(int(call)).Lock]
		if l != nil && l.orphan != none && end-max(h.Time(int(call)), l.orphanedAt+l.ttl) >= audit.SuspiciousWait {
			l.blocked = max(l.blocked, call)
		}
	}
	// The earliest suspicion is reported, so the order of the maps does not matter.
	var earliest []check.Fact
	suspect := func(fact check.Fact) {
		if earliest == nil || fact.Other < earliest[0].Other {
			earliest = []check.Fact{fact}
		}
	}
	for _, l := range f.locks {
		if l.blocked != none && l.holders == 0 {
			suspect(check.Fact{Is: check.MayOwn, Event: l.orphan, Other: l.blocked})
		}
	}
	if earliest != nil {
		return earliest
	}
	for _, r := range f.refused {
		isMostlyUnexplained := r.unexplained >= suspiciousRefusals && 2*r.unexplained > r.total
		if isMostlyUnexplained && h.Time(int(r.last))-h.Time(int(r.first)) >= audit.SuspiciousWait {
			suspect(check.Fact{Is: check.RefusedWhileFree, Event: r.first, Other: r.last})
		}
	}
	return earliest
}

func allAcquiresSucceeded(h history.Source) bool {
	unserved := 0
	for _, e := range history.Select(h, history.Call, history.Return) {
		switch {
		case e.Verb != history.Acquire:
		case e.Kind == history.Call:
			unserved++
		case e.Outcome == history.OK:
			unserved--
		}
	}
	return unserved == 0
}

func (f *stallFinder) lock(name string) *lockState {
	l := f.locks[name]
	if l == nil {
		l = &lockState{granted: none, lastBusy: none, orphan: none, blocked: none}
		f.locks[name] = l
	}
	return l
}

func (f *stallFinder) next(i int32, e *history.Event) {
	switch {
	case e.Kind == history.Believe:
		if f.held[e.Who] == nil {
			f.held[e.Who] = map[int32]*lockState{}
		}
		l := f.lock(e.Lock)
		l.holders++
		f.held[e.Who][e.Grant] = l
	case e.Kind == history.Doubt:
		f.endHold(i, e, e.Grant)
	case e.Kind == history.End:
		for grant := range f.held[e.Who] {
			f.endHold(i, e, grant)
		}
	case e.Kind == history.Call && e.Verb == history.Acquire:
		f.pending[e.Op] = i
	case e.Kind == history.Return && e.Verb == history.Acquire:
		f.acquireReturned(i, e, f.pending[e.Op])
		delete(f.pending, e.Op)
	case e.Kind == history.Return && e.Verb == history.Release:
		f.releaseReturned(i, e)
	}
}

// endHold ends a grant with event e, which is a Doubt or the exit of its process.
func (f *stallFinder) endHold(i int32, e *history.Event, grant int32) {
	l := f.held[e.Who][grant]
	if l == nil {
		return
	}
	if delete(f.held[e.Who], grant); len(f.held[e.Who]) == 0 {
		delete(f.held, e.Who)
	}
	l.holders--
	l.lastBusy = i
	if e.Why == history.DoubtDeath {
		l.mayBeOrphaned(i, e.At)
	}
}

func (l *lockState) mayBeOrphaned(i int32, at time.Duration) {
	if l.orphan == none {
		l.orphan = i
	}
	l.orphanedAt = at
}

func (f *stallFinder) releaseReturned(i int32, e *history.Event) {
	l := f.lock(e.Lock)
	l.lastBusy = i
	if e.Outcome == history.OK {
		l.orphan, l.blocked = none, none
	} else {
		l.mayBeOrphaned(i, e.At)
	}
}

func (f *stallFinder) acquireReturned(i int32, e *history.Event, call int32) {
	l, user := f.lock(e.Lock), lockUser{e.Lock, e.Who}
	switch e.Outcome {
	case history.OK:
		l.ttl, l.granted, l.lastBusy, l.orphan, l.blocked = e.Term, i, i, none, none
		delete(f.refused, user)
		return
	case history.Unknown:
		l.mayBeOrphaned(i, e.At)
		return
	}
	r := f.refused[user]
	if r == nil {
		r = &refusals{}
		f.refused[user] = r
	}
	r.total++
	switch {
	case l.holders > 0 || l.lastBusy > call:
	case l.orphan != none:
		if f.h.Time(int(call)) > l.orphanedAt+l.ttl { // Within its TTL an orphan is expected to block.
			l.blocked = i
		}
	case l.granted != none && f.h.Event(int(l.granted)).Who != e.Who: // The log covers other processes.
		if r.unexplained == 0 {
			r.first = i
		}
		r.unexplained++
		r.last = i
	}
}
