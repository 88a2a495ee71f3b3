package check

import (
	"slices"

	"locksim/history"
	"locksim/internal/fault"
)

// holdsUp is the charge against whoever keeps w from a lock that nobody believes to hold. Nobody
// is blamed where the history does not show it.
func (j *judge) holdsUp(w *wait) Charge {
	for _, g := range slices.Backward(j.grants) {
		o := g.standing(j.events())
		if o == nil || o.lock != w.lock || g.released {
			continue
		}
		switch {
		case j.keptUp(g):
			return blame(Holder, g.client.name, happened(j.gaveUp(g)), Fact{Is: RenewsOn, Event: o.ret})
		case o.until == history.Forever && g.sessionEnd == none && j.gaveUp(g) != none:
			return blame(Recipe, g.client.name, happened(j.gaveUp(g)), j.goodUntil(g, history.Forever))
		}
	}
	for _, why := range []func(*wait) Charge{j.splitVotes, j.tooSlow, j.unreached, j.leaderless, j.queuedTwice, j.orphanedKey, j.leftBehind, j.lostRequest} {
		if c := why(w); len(c.Facts) > 0 {
			return c
		}
	}
	return Charge{Facts: []Fact{{Is: Unshown, Event: w.last.call}}}
}

// gaveUp is the event with which the client of g stopped believing in it for good, or none.
func (r *Record) gaveUp(g *grant) int32 {
	last := g.lastBelief()
	if last == nil || last.doubted(r, history.DoubtJeopardy) {
		return none
	}
	return last.doubt
}

// keptUp reports whether the client of g, which believes in it no more, went on extending it to
// the end of the run: so its promise does not end by itself.
func (r *Record) keptUp(g *grant) bool {
	n, end := len(g.confirmed()), r.gaveUp(g)
	if end == none || n < 3 {
		return false
	}
	last, before := g.confirmed()[n-1], g.confirmed()[n-2]
	return before.call > end && r.end-r.at(last.call) <= 2*(r.at(last.call)-r.at(before.call))
}

// leftBehind is the charge against the client of the one attempt at the lock of which nobody
// knows what came of it: it may have left the lock taken. Of several nobody can say which did.
func (r *Record) leftBehind(w *wait) Charge {
	var left *operation
	for _, o := range r.operations {
		if o.verb != history.Acquire || o.lock != w.lock || o.outcome != history.Unknown || o == w.last {
			continue
		}
		if left != nil {
			return Charge{}
		}
		left = o
	}
	switch {
	case left == nil:
		return Charge{}
	case left.ret != none:
		return blame(Recipe, left.client.name, happened(left.ret))
	case left.client.end != none:
		return blame(Recipe, left.client.name, happened(left.call), happened(left.client.end))
	}
	return Charge{}
}

// lostRequest names the dropped message, or the server crash, after which the client of w heard
// nothing more within an acquire that never returned: it waits without a timeout.
func (r *Record) lostRequest(w *wait) Charge {
	if w.last.ret != none {
		return Charge{}
	}
	name, request, lost := w.client.name, none, none
	for i := w.last.call; i < r.events(); i++ {
		switch e := r.event(i); {
		case e.Kind == history.Send && e.Who == name:
			request, lost = i, none
		case request == none:
		case e.Kind == history.Send && e.Peer == name:
			lost = none
		case e.Kind == history.Drop && (e.Who == name || e.Peer == name):
			lost = i
		case e.Kind == history.Fault && e.Who == r.event(request).Peer:
			if fault.Recorded(e.Value).Kind.CrashesServer() {
				lost = i
			}
		}
	}
	if lost == none {
		return Charge{}
	}
	return Charge{Facts: []Fact{{Is: NeverAnswered, Event: request, Other: lost}}}
}
