package plan

import (
	"slices"
	"time"

	"locksim/history"
	"locksim/internal/fault"
	"locksim/internal/harness/discover"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/runner"
)

// This file has the steps of a walk that change only its timing.

// maxLatency is the most that a slow connection adds to each round trip: that between two nearby regions.
const maxLatency = 20 * runner.Hop

func (w *walk) hasRoom() bool {
	if w.first == wholeCopies && w.Rivals > 1 { // Each step adds that many.
		return w.callers == 1
	}
	if w.first != wholeCopies && w.callers > 1 && (w.Producer != "" || len(w.newcomers()) == 0) { // A producer is a caller too.
		return false
	}
	return w.callers < maxCallers
}

// newcomers returns the operations that may join those of the scene.
func (w *walk) newcomers() []discover.Operation {
	return slices.DeleteFunc(slices.Clone(w.Operations), func(o discover.Operation) bool {
		isThere := w.callers > 1 && slices.Contains(w.scene.Case.Programs, o.Program)
		return !o.Meets(w.Operations[w.first]) || isThere && !o.Meets(o)
	})
}

// arriveNear adds a caller at a request, some time before or after it, or when a holder has lost its lock.
func (w *walk) arriveNear(s *step, q *evidence.Request) {
	at, span := q.Sent.At, max(w.Baseline.Work, approach)
	switch h, from := w.scene.FirstExposure(func(*evidence.Hold) bool { return true }); {
	case h != nil && w.oneIn(2):
		at = from + 2*runner.Hop
	case w.oneIn(3):
		at += w.upTo(span)
	case w.oneIn(2):
		at -= w.upTo(span)
	}
	w.arrive(s, q, max(0, at))
}

// mayArrive adds a caller if there is only one, and otherwise now and then.
func (w *walk) mayArrive(s *step, q *evidence.Request, at time.Duration) {
	if w.callers == 1 || w.hasRoom() && w.oneIn(3) {
		w.arrive(s, q, at)
	}
}

// arrive adds a caller whose first conflict with the sender of a request comes at some time.
func (w *walk) arrive(s *step, q *evidence.Request, at time.Duration) {
	s.callers, s.latest = s.callers+1, max(s.latest, at)
	at += time.Duration(s.callers-1) * runner.ContentionOffset
	if w.first == wholeCopies {
		s.Case = w.WithRivals(s.Case, before(w.scene, q).lock, at)
		return
	}
	p := pairing{first: w.Operations[w.first], second: pick(w.random, w.newcomers())}
	// The n-th caller comes to the n-th copy, or to that of the one before. Either way it has the number n in its requests.
	seat := caller{client: w.callers}
	s.Starts = slices.Clip(s.Starts[:min(len(s.Starts), seat.client)]) // A copy that only gets a prelude has stood in for it.
	s.Turns = slices.DeleteFunc(slices.Clone(s.Turns), seat.sends)
	previous := seat.client - 1
	if len(p.second.Positions) > 0 && previous < len(s.Starts) && s.ProgramOf(previous) == p.second.Program && w.oneIn(2) {
		seat = caller{client: previous, visitor: 1}
	}
	s.Case, _ = w.withCaller(s.Case, p, seat, at)
}

// holdBackReply lets a reply wait until another caller has got to one of its requests, or else for a random time.
func (w *walk) holdBackReply(s *step, q *evidence.Request) {
	at := switchPoint{Request: q}
	if len(q.Seams) > 0 && w.oneIn(2) {
		at.seam = pick(w.random, q.Seams)
	}
	b := holdBack(w.scene, at, max(w.Baseline.Work, min(w.Series.Slot, w.Lease)))
	later := func(x *evidence.Request) bool { return q.Received.Before(x.Executed) && !w.scene.Continues(x, q) }
	if other := w.pickRequest(later); other != nil && w.oneIn(2) {
		b.For = min(b.For, other.Received.At-q.Sent.At+runner.Hop/2)
	} else if w.oneIn(2) {
		b.For = min(b.For, q.Received.At-q.Sent.At+w.upTo(b.For))
	}
	s.HoldBacks = append(slices.Clip(s.HoldBacks), b)
	w.mayArrive(s, q, q.Executed.At)
}

// slowConnection gives the connection of a request a longer round trip from then on.
func (w *walk) slowConnection(s *step, q *evidence.Request) {
	b := holdBack(w.scene, switchPoint{Request: q}, judge.Jitter)
	b.For, b.Lasts = min(b.For, 2*runner.Hop+w.upTo(maxLatency)), true
	s.HoldBacks = append(slices.Clip(s.HoldBacks), b)
}

// stall is a pause or a delay of a scene.
type stall struct {
	// index is its place among the faults.
	index int
	began time.Duration
}

func (w *walk) stalls() (all []stall) {
	for i, f := range w.scene.Case.Faults {
		k := slices.IndexFunc(w.scene.Faults, func(e history.Event) bool { return e.Kind == history.Fault && e.Value == f.Action.String() })
		if k >= 0 && (f.Action.Kind == fault.KindPause || f.Action.Kind == fault.KindDelay) {
			all = append(all, stall{i, w.scene.Faults[k].At})
		}
	}
	return all
}

// retime ends a stall earlier: so that one of the requests that follow it comes just after one of another client.
func (w *walk) retime(s *step, q *evidence.Request) {
	x := pick(w.random, w.stalls())
	action := s.Faults[x.index].Action
	isHit := func(q *evidence.Request) bool { return q.Client == action.Target || q.Client == action.Peer }
	ended := x.began + action.Duration
	other := w.pickRequest(func(q *evidence.Request) bool { return !isHit(q) && x.began < q.Sent.At && q.Sent.At < ended })
	if other == nil {
		w.holdBackReply(s, q)
		return
	}
	length := other.Sent.At - x.began + runner.Hop/2
	if own := w.pickRequest(func(q *evidence.Request) bool { return isHit(q) && ended <= q.Sent.At && q.Sent.At < ended+length }); own != nil {
		length -= own.Sent.At - ended
	}
	s.Faults = slices.Clone(s.Faults)
	s.Faults[x.index].Action = action.For(min(length, action.Duration))
}
