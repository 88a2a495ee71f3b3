package plan

import (
	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/runner"
)

// addSteadyTraffic kills the holder of a permit, lets another client come before the key expires, and fills the semaphore
// well after that.
func (p *collector) addSteadyTraffic() {
	h := p.Solo.FirstHold(func(h *evidence.Hold) bool {
		return h.CanFillUp() && h.To.Happened() && h.TTL > 0 && h.TTL < judge.Eternity
	})
	if h == nil || h.Traits().Expiry != evidence.ServerTTL {
		return
	}
	p.add(experiment.Kill, func(w *tester) {
		renewed, step := h.Claims[0].Refresh.Executed.At, h.Claims[0].TTL*4/5
		c := w.Solo.Case.At(renewed+runner.Hop/10, fault.Kill(h.Client))
		c = w.WithRivals(w.WithRival(c, h.Lock, renewed+step), h.Lock, renewed+2*step)
		c.Extra = true
		r := w.Try(c)
		r.Contended = len(r.Holds) > 1
	})
}
