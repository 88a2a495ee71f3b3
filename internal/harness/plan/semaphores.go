package plan

import (
	"time"

	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/runner"
)

// addSteadyTraffic tests a semaphore whose key has one TTL for all holders. If each of them renews that, a dead holder's
// permit stays. If only the first sets it, it runs out under a later one.
func (p *collector) addSteadyTraffic() {
	h := p.Solo.FirstHold(func(h *evidence.Hold) bool {
		return h.CanFillUp() && h.To.Happened() && h.TTL > 0 && h.TTL < judge.Eternity
	})
	if h == nil || h.Traits().Expiry != evidence.ServerTTL {
		return
	}
	renewed, ttl := h.Claims[0].Refresh.Executed.At, h.Claims[0].TTL
	afterDeath := func(one, crowd time.Duration) {
		p.add(experiment.Kill, func(w *tester) {
			c := w.Solo.Case.At(renewed+runner.Hop/10, fault.Kill(h.Client))
			c = w.WithRivals(w.WithRival(c, h.Lock, renewed+one), h.Lock, renewed+crowd)
			c.Extra = true
			r := w.Try(c)
			r.Contended = len(r.Holds) > 1
		})
	}
	afterDeath(ttl*4/5, ttl*8/5)
	afterDeath(ttl-min(h.To.At-h.From.At, ttl)/2, ttl+2*runner.Hop)
}
