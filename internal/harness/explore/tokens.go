package explore

import (
	"cmp"

	"locksim/internal/harness/evidence"
)

// addOvertaking tests each number that the program draws before it has the lock, since that may be
// its fencing token. The order of two draws is up to the scheduler, so every profile has this test.
func (p *planner) addOvertaking() {
	seen := map[string]bool{}
	for _, h := range p.solo.Holds {
		for _, draw := range p.solo.DrawsBefore(h) {
			if signature := draw.Signature(); !seen[signature] && len(seen) < maxProbes && draw.Received.Happened() {
				seen[signature] = true
				p.experiments = append(p.experiments, job{run: func(w *worker) { w.overtake(draw.Request, h) }})
			}
		}
	}
}

// overtake pauses c1 after a draw, while a rival draws the next number, acquires, works and releases.
// The lock is then free, so that c1 gets it even if it tries only once.
func (w *worker) overtake(draw *evidence.Request, h *evidence.Hold) {
	rival := w.soloOf(1)
	model := rival.holdOf(h.Lock)
	if model == nil {
		return
	}
	lead := rival.lead(h.Lock)
	arrival := draw.Received.At + max(0, lead-cmp.Or(rival.firstLike(draw), draw).Sent.At)
	wake := arrival + w.tail
	if model.To.Happened() {
		wake = arrival + model.To.At - lead + shortPause
	}
	c := w.withRivals(w.solo.source.with(pauseAtReply(draw, wake-draw.Received.At)), h.Lock, arrival)
	c.Horizon = wake + h.From.At - draw.Received.At + w.tail
	r := w.try(c)
	r.contended = r.rivalActive(draw.Client, arrival, wake)
}
