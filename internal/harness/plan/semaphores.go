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

// permit returns the solo run's first hold of a semaphore whose capacity is known, or nil.
func (t *Planner) permit() *evidence.Hold {
	return t.Solo.FirstHold(func(h *evidence.Hold) bool { return 0 < h.Permits && h.Permits < runner.MaxClients })
}

// withCrowd adds to a case one rival more than a semaphore has permits.
func (t *Planner) withCrowd(c runner.Case, h *evidence.Hold, arrival time.Duration) runner.Case {
	c = t.WithRival(t.WithRivals(c, h.Lock, arrival), h.Lock, arrival+time.Duration(t.Rivals)*runner.Hop/10)
	c.Extra = true
	return c
}

// addCrowd lets two clients too many come at once. A count is then beyond the limit, and not just at it.
func (p *collector) addCrowd() {
	h := p.permit()
	if h == nil {
		return
	}
	p.add(experiment.Contention, func(w *tester) {
		r := w.Try(p.withCrowd(w.Solo.Case, h, h.From.At))
		r.Contended = r.RivalActive(h.Client, h.From.At, r.End)
	})
}

// SparePermits returns an experiment for the first run in which each kind of fault leads to a release without a permit.
// The room that this makes shows only to a crowd that comes once the others have left.
func (t *Planner) SparePermits(first []Outcome) (experiments []Experiment) {
	h := t.permit()
	if h == nil {
		return nil
	}
	seen := map[fault.Kind]bool{}
	for _, result := range first {
		for _, r := range result.Runs {
			release := r.UnmatchedRelease()
			if release == nil || !r.IsWhole() || seen[firstKind(r)] {
				continue
			}
			seen[firstKind(r)] = true
			c := t.withCrowd(r.Case, h, vacantAfter(r, release.Executed.At)+2*runner.Hop)
			experiments = append(experiments, Experiment{run: func(w *tester) { w.Try(c) }})
		}
	}
	return experiments
}

// firstKind returns the kind of a run's first fault, or the zero value.
func firstKind(r *runner.Run) (kind fault.Kind) {
	if r.Faultless() {
		return kind
	}
	return fault.Recorded(r.Faults[0].Value).Kind
}

// vacantAfter returns the end of the holds that follow one another closely from some time on.
func vacantAfter(r *runner.Run, at time.Duration) time.Duration {
	for _, h := range r.Holds {
		if h.From.At <= at+judge.Jitter {
			at = max(at, h.Done.At)
		}
	}
	return at
}

// addLateCrowd lets a crowd find a pool that has been idle for long. It may be filled again, on top of what it has.
func (p *collector) addLateCrowd() {
	h := p.permit()
	if h == nil || !h.Granted || !h.Claims[0].Borrowed || !p.Solo.Exited(h.Client).Happened() {
		return
	}
	c := p.withCrowd(p.Solo.Case, h, h.From.At+judge.Eternity)
	p.experiments = append(p.experiments, Experiment{run: func(w *tester) { w.Try(c) }})
}
