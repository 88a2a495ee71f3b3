package explore

import (
	"slices"
	"time"

	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
)

// This file tests how the lock passes from its holder to a client that waits for it.

// observeContention lets rivals find the lock taken, and learns whether its release wakes them.
func (d *discovery) observeContention() {
	hold := d.solo.Holds[0]
	d.contended = d.simulate(&d.Target, d.withRivals(d.solo.source, hold.Lock, hold.From.At), maxEvents)
	refusal := d.contended.wokenRefusal()
	if refusal == nil {
		return
	}
	// A client that polls may come just then by chance, but not also for a later release.
	span := min(d.lease, time.Minute)
	for _, delay := range []time.Duration{span / 7, span / 11} {
		c := d.contended.source.with(firstGrant.Do(fault.Pause("c1", fault.GC, delay)))
		c.Horizon += delay
		if d.simulate(&d.Target, c, maxEvents).wokenRefusal() == nil {
			return
		}
	}
	d.baseline.Woken = map[string]bool{}
	for _, q := range d.contended.Requests {
		if q.Client == refusal.Client && q.Shape == refusal.Shape {
			d.baseline.Woken[q.Signature()] = true
		}
	}
}

// handover returns the first claim of a run and the hold of the client that has waited for it, or nil.
func (r *run) handover() (*evidence.Claim, *evidence.Hold) {
	if len(r.Holds) == 0 || len(r.Holds[0].Claims) == 0 || !r.Holds[0].Claims[0].Surrendered() {
		return nil, nil
	}
	first := r.Holds[0].Claims[0]
	return first, r.firstHold(func(h *evidence.Hold) bool {
		return h.Client != first.Client() && h.Covers(first.Key) && first.Ended.Before(h.From) && slices.ContainsFunc(r.Requests,
			func(q *evidence.Request) bool {
				return q.Client == h.Client && h.Concerns(q) && q.Executed.Before(first.Ended)
			})
	})
}

// wokenRefusal returns a refused attempt of a waiter that gets the lock right after its release, or nil.
// A lock whose server keeps the queue needs no wake-up.
func (r *run) wokenRefusal() *evidence.Request {
	first, next := r.handover()
	if next == nil || first.TTL == 0 || first.Traits.Expiry != evidence.ServerTTL || first.Traits.LibraryRenews {
		return nil
	}
	if next.From.At-first.Ended.At > 10*hop {
		return nil
	}
	for _, q := range r.Requests {
		if q.Client == next.Client && q.Shape == next.Claims[0].Request.Shape && !q.Failed && q.Executed.Before(first.Ended) {
			return q
		}
	}
	return nil
}

// addHandovers lets the release fall between a waiter's requests, and kills a holder that has a waiter.
func (p *planner) addHandovers() {
	first, next := p.contended.handover()
	if next == nil {
		return
	}
	hold, arrival := p.solo.Holds[0], p.contended.requestedAt(next)
	attempt := p.distinct(p.contended, func(q *evidence.Request) bool {
		return q.Client == next.Client && next.Concerns(q) && q.Received.Before(first.Ended) && q.Sent.At-arrival < judge.Jitter
	})
	for _, q := range attempt {
		c := p.withRivals(p.solo.source, hold.Lock, max(hold.From.At, first.Ended.At-(q.Received.At-arrival)-2*hop))
		c.Horizon += p.lease
		c = c.with(pauseAtReply(q, min(judge.Jitter, p.lease/10)))
		p.add(experiment.Contention, func(w *worker) {
			r := w.try(c)
			r.contended = r.rivalActive(hold.Client, hold.From.At, r.End)
		})
	}
	p.add(experiment.Kill, func(w *worker) { w.killBeforeWaiter(hold) })
}

// killBeforeWaiter kills a holder while a rival waits, whose requests may keep the dead key alive.
func (w *worker) killBeforeWaiter(hold *evidence.Hold) {
	c := w.contended.source.at(w.solo.atWork(hold)+hop/10, fault.Kill(hold.Client))
	if c.Horizon = hold.From.At + w.lease + w.tail; len(w.baseline.Woken) > 0 {
		c.Horizon += 2 * judge.MaxStall(w.lease)
	}
	r := w.try(c)
	r.contended = r.rivalActive(hold.Client, hold.From.At, r.End)
	if len(r.Holds) == 0 || r.Holds[0].Client != hold.Client {
		return
	}
	for _, claim := range r.Holds[0].Claims {
		keptAlive := claim.TTL > 0 && claim.Expires > claim.Refresh.Executed.At+claim.TTL+w.lease/2
		w.result.Stuck = w.result.Stuck || keptAlive
	}
}
