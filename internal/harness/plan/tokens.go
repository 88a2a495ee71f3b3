package plan

import (
	"cmp"

	"locksim/internal/harness/discover"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

// addOvertaking tests each number that the program draws before it has the lock, since that may be
// its fencing token. The order of two draws is up to the scheduler, so every profile has this test.
func (p *collector) addOvertaking() {
	seen := map[string]bool{}
	for _, h := range p.Solo.Holds {
		for _, draw := range p.Solo.DrawsBefore(h) {
			if signature := draw.Signature(); !seen[signature] && len(seen) < discover.MaxProbes && draw.Received.Happened() {
				seen[signature] = true
				p.experiments = append(p.experiments, Experiment{run: func(w *tester) { w.overtake(draw.Request, h) }})
			}
		}
	}
}

// overtake pauses c1 after a draw, while a rival draws the next number, acquires, works and releases.
// The lock is then free, so that c1 gets it even if it tries only once.
func (w *tester) overtake(draw *evidence.Request, h *evidence.Hold) {
	rival := w.SoloOf(1)
	model := rival.HoldOf(h.Lock)
	if model == nil {
		return
	}
	lead := rival.Lead(h.Lock)
	arrival := draw.Received.At + max(0, lead-cmp.Or(rival.FirstLike(draw), draw).Sent.At)
	wake := arrival + w.Tail
	if model.To.Happened() {
		wake = arrival + model.To.At - lead + runner.ShortPause
	}
	c := w.WithRivals(w.Solo.Case.With(runner.PauseAtReply(draw, wake-draw.Received.At)), h.Lock, arrival)
	c.Horizon = wake + h.From.At - draw.Received.At + w.Tail
	r := w.Try(c)
	r.Contended = r.RivalActive(draw.Client, arrival, wake)
}
