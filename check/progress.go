package check

import (
	"time"

	"locksim/history"
)

// wait is a client that wants a lock, since its first attempt that has not ended in a grant.
type wait struct {
	client *client
	lock   int32
	// lastSeen is the last event after which its client certainly went on waiting, or none.
	lastSeen    int32
	state       waitState
	reported    bool       // It is part of a deadlock that has been found.
	first, last *operation // its attempts
}

// blockedInCall is the lastSeen of a wait with a call that never returned. It is after every event.
const blockedInCall = 1 << 30

// progress is the verdict on waiting.
func (j *judge) progress() Progress {
	var p Progress
	var waits []*wait // in the order in which they were first wished for
	open := map[holder]*wait{}
	unserved := make([]bool, len(j.clients)) // These clients have an acquire that did not succeed.
	for _, o := range j.operations {
		if o.verb == history.Acquire && o.outcome != history.OK {
			unserved[o.client.index] = true
		}
	}
	for _, o := range j.operations {
		if o.verb != history.Acquire {
			continue
		}
		if !unserved[o.client.index] { // Each of its waits is one acquire, so none has to be tracked.
			j.addWait(&p, spell{o.lock, j.at(o.call), j.at(o.ret)})
			continue
		}
		key := holder{o.client.index, o.lock}
		w := open[key]
		if w == nil {
			w = &wait{client: o.client, lock: o.lock}
			open[key], waits = w, append(waits, w)
		}
		if d, to := j.attempt(w, o); d > 0 {
			j.addWait(&p, spell{w.lock, to - d, to})
		}
	}
	var gaveUp []*wait
	still := waits[:0]
	for _, w := range waits {
		if w.first == nil {
			continue
		}
		end, waiting := j.waited(w)
		j.addWait(&p, spell{w.lock, j.at(w.first.call), end})
		if waiting {
			still = append(still, w)
		} else {
			gaveUp = append(gaveUp, w)
		}
	}
	if cycle := j.likeliestCycle(still); cycle != nil {
		p.Status, p.Charge, p.OtherDeadlocks = Deadlocked, cycleCharge(cycle), j.otherDeadlocks(still, cycle)
	} else {
		p.Status, p.Charge = j.stuck(still)
	}
	if c, ok := j.abandoned(gaveUp); ok && p.Status == OK {
		p.Status, p.Charge = Stalled, c
	}
	p.Idle, p.Vacant, p.Lost = j.idle(), j.vacancy(), j.losses()
	if j.stopped == history.Bound {
		p.Status = Unknown
	}
	return p
}

// addWait accounts for a finished wait, and keeps it if it is long enough to show an idle lock.
func (j *judge) addWait(p *Progress, s spell) {
	p.Longest = max(p.Longest, s.to-s.from)
	if s.to-s.from >= notable {
		j.spells = appendDoubling(j.spells, s)
	}
}

// attempt takes in acquire o and returns how long its client had waited and until when, if a
// wait ended with it or before it.
func (r *Record) attempt(w *wait, o *operation) (waited, to time.Duration) {
	if w.first != nil && w.last.ret != none && o.acted > w.last.ret { // it gave up, and has come back
		waited, to = r.at(w.last.ret)-r.at(w.first.call), r.at(w.last.ret)
		w.first = nil
	}
	if w.first == nil {
		w.first, w.lastSeen = o, none
	} else {
		w.lastSeen = max(w.lastSeen, w.last.ret)
	}
	if o.ret == none {
		w.lastSeen = blockedInCall
	}
	w.last = o
	if o.outcome != history.OK {
		return waited, to
	}
	if d := r.at(o.ret) - r.at(w.first.call); d > waited {
		waited, to = d, r.at(o.ret)
	}
	w.first = nil
	return waited, to
}

// waited returns when an open wait ended, and whether only the run ended it. A client that did
// something else after its last attempt had given up when that returned.
func (r *Record) waited(w *wait) (time.Duration, bool) {
	switch {
	case w.last.ret != none && w.client.acted > w.last.ret:
		return r.at(w.last.ret), false
	case w.last.ret == none && w.client.end > w.last.call:
		return r.at(w.client.end), false
	}
	return r.end, true
}
