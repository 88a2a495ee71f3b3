package plan

import (
	"time"

	"locksim/history"
	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

// addTwinFaults is for two copies that have drawn the same token. Each can take the other's lock for its own: the rival if it does
// not learn of its refusal, and the holder once the rival has taken over.
func (p *collector) addTwinFaults() {
	scene := p.Twins
	if scene == nil || len(scene.Holds) == 0 {
		return
	}
	hold := scene.Holds[0]
	isRefused := func(q *evidence.Request) bool {
		return q.Client != hold.Client && q.Hold == nil && q.Executed.Happened() && q.Sent.At <= scene.HeldUntil(hold)
	}
	for _, q := range distinct(p.Profile, scene, isRefused) {
		c := scene.Case.At(q.Executed.At+runner.Hop/2, fault.Reset(q.Client, q.Server))
		p.add(experiment.LostMessage, func(w *tester) { w.Try(c).Contended = true })
	}
	for _, q := range distinct(p.Profile, scene, func(q *evidence.Request) bool { return q.Hold == hold }) {
		if at := before(scene, q); at.moment.At < at.expiry() && at.expiry() != history.Forever {
			p.add(experiment.Pause, func(w *tester) { w.outlastTwin(at) })
		}
	}
}

// outlastTwin pauses a holder until the rival of its scene has taken over, if that waits for so long.
func (w *tester) outlastTwin(at point) {
	until := func(wake time.Duration) runner.Case {
		c := at.scene.Case.With(at.pauseUntil(wake))
		c.Horizon = wake + w.Tail
		return c
	}
	latest := at.expiry() + w.Tail
	r := w.Observe(until(latest), w.EventLimit())
	rival := r.FirstHold(func(h *evidence.Hold) bool {
		return h.Client != at.client && at.moment.At < h.From.At && h.From.At < latest
	})
	if rival == nil {
		return
	}
	// The holder wakes just before the rival's first write, when that has read the data and still has the lock.
	wake := rival.From.At
	if writes := r.Writes(rival); len(writes) > 0 {
		wake = writes[0].Sent.At
	}
	w.Try(until(wake - runner.Hop/2)).Contended = true
}
