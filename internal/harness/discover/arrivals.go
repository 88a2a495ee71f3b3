package discover

import (
	"slices"
	"time"

	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

// SoloOf returns the solo run that predicts the timing of a client.
func (s *Profile) SoloOf(client int) *runner.Run {
	return s.Contenders[min(client, len(s.Contenders))-1]
}

// WithRivals adds clients whose first request for a lock is sent at a given time.
func (s *Profile) WithRivals(c runner.Case, lock string, arrival time.Duration) runner.Case {
	c.Starts = slices.Clone(c.Starts)
	for i := range s.Rivals {
		if s.Tick > 0 { // A later start would not make the client come later.
			late := max(0, arrival-s.Solo.Lead(lock)) + time.Duration(i)*runner.Hop/10
			c.Lateness = append(slices.Clip(c.Lateness), runner.Lateness{Client: len(c.Starts), At: s.Tick - runner.Hop, For: late + runner.Hop})
			c.Starts, c.Horizon = append(c.Starts, s.Solo.Case.Starts[0]), arrival+s.Tail
			continue
		}
		lead := s.SoloOf(len(c.Starts)).Lead(lock)
		start := max(0, arrival-lead)
		if s.comesAfterHolder(start, arrival) {
			start += s.HeadStart
		}
		c.Starts = append(c.Starts, start+time.Duration(i)*runner.Hop/10)
		// A periodic program gets a second try.
		c.Horizon = arrival + lead - s.TriggerDelay + s.Tail
	}
	return c
}

// WithRival is [Profile.WithRivals] for one client.
func (s *Profile) WithRival(c runner.Case, lock string, arrival time.Duration) runner.Case {
	single := *s
	single.Rivals = 1
	return single.WithRivals(c, lock, arrival)
}

// InLockstep returns the solo case with rivals that set out for the lock of one of its holds together with c1.
func (s *Profile) InLockstep(h *evidence.Hold) runner.Case {
	return s.WithRivals(s.Solo.Case, h.Lock, s.Solo.RequestedAt(h)+runner.ContentionOffset)
}

// ArrivalOffset lets a rival that follows a fault arrive at the same instant as one that meets the holder's next
// request. Where runs share their boots, they then also share the rival's way to the lock.
func (s *Profile) ArrivalOffset() time.Duration {
	if s.SharesBoots() {
		return runner.ContentionOffset
	}
	return 0
}

// comesAfterHolder reports whether c1 has been at the lock when a rival sets out, so that the rival has its head start.
func (s *Profile) comesAfterHolder(start, arrival time.Duration) bool {
	if s.SharesBoots() { // It has booted long before.
		return arrival > s.Solo.Lead("")+s.HeadStart
	}
	return start+s.HeadStart > s.Solo.Lead("")
}

// measureHeadStart finds how much sooner a rival asks for the lock once c1 has been there, and has
// loaded the scripts or filled the caches. The experiments have a margin for up to two hops.
func (d *discovery) measureHeadStart() {
	hold := d.Solo.Holds[0]
	if d.Tick > 0 || len(hold.Claims) == 0 {
		return
	}
	lead := d.Contenders[0].Lead(hold.Lock)
	arrival := hold.From.At + runner.Hop + lead - d.TriggerDelay
	c := d.Solo.Case.With(runner.FirstGrant.Do(fault.Kill("c1")))
	c.Starts, c.Horizon = []time.Duration{c.Starts[0], arrival - lead}, arrival
	r := d.Simulate(&d.Target, c, runner.MaxEvents)
	asks := func(q *evidence.Request) bool { return q.Client == runner.ClientName(1) && hold.Concerns(q) }
	// A look at the key well before the acquire is not the arrival.
	usual := slices.IndexFunc(d.Contenders[0].Requests, asks)
	if i := slices.IndexFunc(r.Requests, asks); i >= 0 && usual >= 0 {
		if gain := c.Starts[1] + d.Contenders[0].Requests[usual].Sent.At - r.Requests[i].Sent.At; gain > 2*runner.Hop {
			d.HeadStart = gain
		}
	}
}

// BeforeTrigger returns the time until which a client of a case has done no more than boot.
func (s *Profile) BeforeTrigger(c runner.Case, client int) time.Duration {
	if !s.SharesBoots() {
		return 0
	}
	return s.Program.After + c.Starts[client] + s.TriggerDelay - runner.Hop
}

// This file tests how the lock passes from its holder to a client that waits for it.

// observeContention lets rivals find the lock taken, and learns whether they end, and whether its release wakes them.
func (d *discovery) observeContention() {
	hold := d.Solo.Holds[0]
	d.Contended = d.Simulate(&d.Target, d.WithRivals(d.Solo.Case, hold.Lock, hold.From.At), runner.MaxEvents)
	d.Baseline.LearnTakeovers(d.Contended.Run)
	d.Baseline.EndsAsRival = map[string]bool{}
	for _, o := range d.Baseline.Spec.Trace(d.Contended.Log).Operations {
		if o.Client() != hold.Client && o.Ended().Happened() {
			d.Baseline.EndsAsRival[o.Name()] = true
		}
	}
	d.learnWaiting(hold.Client)
	refusal := wokenRefusal(d.Contended)
	if refusal == nil {
		return
	}
	// A client that polls may come just then by chance, but not also for a later release.
	span := min(d.Lease, time.Minute)
	for _, delay := range []time.Duration{span / 7, span / 11} {
		c := d.Contended.Case.With(runner.FirstGrant.Do(fault.Pause("c1", fault.GC, delay)))
		c.Horizon += delay
		if wokenRefusal(d.Simulate(&d.Target, c, runner.MaxEvents)) == nil {
			return
		}
	}
	d.Baseline.Woken = map[string]bool{}
	for _, q := range d.Contended.Requests {
		if q.Client == refusal.Client && q.Shape == refusal.Shape {
			d.Baseline.Woken[q.Signature()] = true
		}
	}
}

// learnWaiting notes how the rivals of a holder ask for the lock before they have ever held it, and where they wait meanwhile.
func (d *discovery) learnWaiting(holder string) {
	spec := &d.Baseline.Spec
	d.Baseline.Campaigns = map[string]bool{}
	for _, q := range d.Contended.Requests {
		heldBefore := func(h *evidence.Hold) bool { return h.Client == q.Client && h.From.Before(q.Sent) }
		if q.Client == holder || slices.ContainsFunc(d.Contended.Holds, heldBefore) {
			continue
		}
		if d.Contended.IsLockRequest(q) {
			d.Baseline.Campaigns[q.Signature()] = true
		}
		for _, e := range q.Effects {
			if e.Takes && q.Phase == evidence.Acquiring {
				spec.Signals = AddOnce(spec.Signals, spec.PlaceOf(q, e.Key))
			}
		}
	}
}

// wokenRefusal returns a refused attempt of a waiter that gets the lock right after its release, or nil.
// A lock whose server keeps the queue needs no wake-up.
func wokenRefusal(r *runner.Run) *evidence.Request {
	first, next := r.Handover()
	if next == nil || first.TTL == 0 || first.Traits.Expiry != evidence.ServerTTL || first.Traits.LibraryRenews {
		return nil
	}
	if next.From.At-first.Ended.At > 10*runner.Hop {
		return nil
	}
	for _, q := range r.Requests {
		if q.Client == next.Client && q.Shape == next.Claims[0].Request.Shape && !q.Failed && q.Executed.Before(first.Ended) {
			return q
		}
	}
	return nil
}
