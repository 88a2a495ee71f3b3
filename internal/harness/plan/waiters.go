package plan

import (
	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/runner"
)

// addHandovers lets the release fall between a waiter's requests, and kills a holder that has a waiter.
func (p *collector) addHandovers() {
	first, next := p.Contended.Handover()
	if next == nil {
		return
	}
	hold, arrival := p.Solo.Holds[0], p.Contended.RequestedAt(next)
	attempt := distinct(p.Profile, p.Contended, func(q *evidence.Request) bool {
		return q.Client == next.Client && next.Concerns(q) && q.Received.Before(first.Ended) && q.Sent.At-arrival < judge.Jitter
	})
	for _, q := range attempt {
		c := p.WithRivals(p.Solo.Case, hold.Lock, max(hold.From.At, first.Ended.At-(q.Received.At-arrival)-2*runner.Hop))
		c.Horizon += p.Lease
		c = c.With(runner.PauseAtReply(q, min(judge.Jitter, p.Lease/10)))
		p.add(experiment.Contention, func(w *tester) {
			r := w.Try(c)
			r.Contended = r.RivalActive(hold.Client, hold.From.At, r.End)
		})
	}
	p.add(experiment.Kill, func(w *tester) { w.killBeforeWaiter(hold) })
}

// killBeforeWaiter kills a holder while a rival waits, whose requests may keep the dead key alive.
func (w *tester) killBeforeWaiter(hold *evidence.Hold) {
	c := w.Contended.Case.At(w.Solo.AtWork(hold)+runner.Hop/10, fault.Kill(hold.Client))
	if c.Horizon = hold.From.At + w.Lease + w.Tail; len(w.Baseline.Woken) > 0 {
		c.Horizon += 2 * judge.MaxStall(w.Lease)
	}
	r := w.Try(c)
	r.Contended = r.RivalActive(hold.Client, hold.From.At, r.End)
	if len(r.Holds) == 0 || r.Holds[0].Client != hold.Client {
		return
	}
	for _, claim := range r.Holds[0].Claims {
		keptAlive := claim.TTL > 0 && claim.Expires > claim.Refresh.Executed.At+claim.TTL+w.Lease/2
		w.report.Stuck = w.report.Stuck || keptAlive
	}
}
