package discover

import (
	"time"

	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/runner"
)

// countRivals finds how many copies it takes to contend for the locks.
func (d *discovery) countRivals() {
	d.Rivals = max(1+d.spares, d.Clients-1)
	for _, h := range d.Solo.Holds {
		if h.CanFillUp() {
			d.Rivals = max(d.Rivals, min(h.Permits, runner.MaxClients))
		}
	}
}

// measure derives the time scales of the experiments.
func (d *discovery) measure() {
	d.countRivals()
	d.Lease = DefaultLease
	work := time.Duration(0)
	for _, h := range d.Solo.Holds {
		d.Baseline.Lease = max(d.Baseline.Lease, h.Outlives())
		if h.To.Happened() {
			d.Baseline.Work = max(d.Baseline.Work, h.To.At-h.From.At, runner.Hop)
		}
		if h.To.Happened() || d.Solo.Exited(h.Client).Happened() {
			work = max(work, d.Solo.HeldUntil(h)-h.From.At)
		}
	}
	d.SessionLock = d.Solo.FirstHold(func(h *evidence.Hold) bool { return h.Traits().Expiry != evidence.SessionEnd }) == nil
	var takeover time.Duration
	if d.Baseline.Lease == 0 && !d.SessionLock {
		d.Baseline.Lease, takeover = d.measureLease(d.Solo.Holds[0])
		d.Baseline.Measured = evidence.Family(d.Solo.Holds[0].Lock)
		d.describeRoundedLease(d.Solo.Holds[0])
	}
	d.Baseline.Grace = d.measureGrace()
	d.Baseline.Lease += d.Baseline.Grace
	if d.Baseline.Lease > 0 {
		d.Lease = d.Baseline.Lease
	}
	if work == 0 { // It holds for ever, or leaves its key to expire.
		work = min(d.Lease, time.Minute)
	}
	// Work that renews its lease many times repeats itself.
	if len(d.Solo.Requests) > 30*len(d.Solo.Holds) {
		work = min(work, 3*d.Lease)
	}
	d.Tail = takeover + work + min(d.Lease, time.Minute) + time.Second
	if d.Solo.Holds[0].Traits().Expiry == evidence.ObservedTTL { // A rival first watches the lease for a TTL.
		d.Tail = max(d.Tail, 2*d.Lease)
	}
}

// promptly is how long a rival needs to take a lock that it finds expired, unless it sleeps on the way.
const promptly = time.Second / 4

// measureLease finds how long a lock without a TTL outlives its holder, within a factor of two, or 0 if it does for ever. Its expiry
// may be in its value, or tied to a session. Takeover is how long a rival needs however late it comes: it may remove the lock and sleep
// before its next attempt, or first watch it for a TTL.
func (d *discovery) measureLease(h *evidence.Hold) (lease, takeover time.Duration) {
	suffices := func(wait time.Duration) bool {
		delay, taken := d.tryTakeover(h, wait, takeover)
		if taken {
			lease = wait + delay
		}
		return taken
	}
	if shortestWait(suffices) > 0 || h.Permits > 1 { // With more time, rivals would take turns on the other permits.
		return lease, 0
	}
	patience := runner.LongOutage
	if _, ends := d.Solo.Finish(); !ends { // Its reaper may have a slow timer.
		patience += min(firstLook, max(0, lastNew(d.Solo.Requests, func(*evidence.Request) bool { return true })-h.From.At))
	}
	takeover, _ = d.tryTakeover(h, judge.Eternity, patience)
	if takeover > 0 {
		shortestWait(suffices)
	}
	return lease, takeover
}

// tryTakeover kills a holder, and lets rivals arrive after a wait. It reports whether they get the lock, and with what delay.
func (d *discovery) tryTakeover(h *evidence.Hold, wait, patience time.Duration) (delay time.Duration, taken bool) {
	arrival := h.From.At + wait
	r, next := d.contest(d.killing(h), h, arrival, patience)
	if next == nil {
		return 0, false
	}
	dead := r.Holds[0]
	d.Baseline.Unswept = dead.Granted && !dead.Claims[0].Ended.Happened() && r.IsDiscounted(dead.Claims[0], arrival)
	return delayOf(next, arrival), true
}

// killing returns the solo case with the death of its holder.
func (d *discovery) killing(h *evidence.Hold) runner.Case {
	death := runner.FirstGrant
	if h.Granted && h.Claims[0].Borrowed && h.To.Happened() { // It may have yet to note the time.
		death = fault.At((h.From.At + h.To.At) / 2)
	}
	return d.Solo.Case.With(death.Do(fault.Kill("c1")))
}

// contest runs a case with rivals for a hold. Next is the hold that takes its place, or nil.
func (d *discovery) contest(c runner.Case, h *evidence.Hold, arrival, patience time.Duration) (r *runner.Run, next *evidence.Hold) {
	events := runner.MaxEvents
	if patience > 0 { // A rival may spin for all of that time.
		events /= 10
	}
	c = d.WithRivals(c, h.Lock, arrival)
	c.Horizon = arrival + d.Contenders[0].Lead(h.Lock) - d.TriggerDelay + promptly + patience
	r = d.Simulate(&d.Target, c, events)
	if d.spares > 0 || d.locksSeveralRecords(h) {
		return r, r.FirstHold(func(next *evidence.Hold) bool { return next.Client != h.Client && next.Lock == h.Lock })
	}
	if permits := max(1, h.Permits); len(r.Holds) > permits {
		return r, r.Holds[permits]
	}
	return r, nil
}

// locksSeveralRecords reports whether the code of a hold locks other keys too, as a worker does with its jobs. A rival that takes
// one of those has taken nothing over.
func (d *discovery) locksSeveralRecords(h *evidence.Hold) bool {
	isSibling := func(other *evidence.Hold) bool {
		return other.Granted && other.Lock != h.Lock && originOf(other) == originOf(h)
	}
	isSame := func(other *evidence.Hold) bool { return other.Lock == h.Lock }
	return h.Granted && h.Permits <= 1 && d.Solo.FirstHold(isSibling) != nil && d.Contenders[0].FirstHold(isSame) != nil
}

// delayOf returns how long after a rival's arrival its hold begins, rounded up to seconds, or 0 if it does promptly.
// A run goes on for as long again as the set-up and the boot take, so a rival that retries may succeed well after it has come.
func delayOf(h *evidence.Hold, arrival time.Duration) time.Duration {
	if delay := h.From.At - arrival; delay > promptly {
		return delay.Truncate(time.Second) + time.Second
	}
	return 0
}

// measureGrace finds how long rivals respect a lease after its expiry, within a factor of two. Where they judge that
// themselves, they often allow for clock skew. The result is also 0 if they never take it over.
func (d *discovery) measureGrace() time.Duration {
	h := d.Solo.FirstHold(func(h *evidence.Hold) bool {
		return h.TTL > 0 && h.TTL < judge.Eternity && h.Traits().Expiry.IsUpToRivals()
	})
	if h == nil {
		return 0
	}
	dead := d.Solo.Case.At(h.From.At+runner.Hop/10, fault.Kill(h.Client))
	expiry := h.From.At + h.TTL + runner.TakeoverSlack(h.Claims[0])
	takenOverAfter := func(wait time.Duration) bool {
		c := d.WithRivals(dead, h.Lock, expiry+wait)
		c.Horizon = expiry + wait + d.Contenders[0].Lead(h.Lock) - d.TriggerDelay + promptly
		if h.Traits().Expiry == evidence.ObservedTTL { // A rival may first watch the lease for a TTL.
			c.Horizon += 2 * h.TTL
		}
		return d.Simulate(&d.Target, c, runner.MaxEvents).FirstHold(func(next *evidence.Hold) bool {
			return next.Client != h.Client && (next.Lock == h.Lock || d.spares == 0 && evidence.Family(next.Lock) == evidence.Family(h.Lock))
		}) != nil
	}
	if takenOverAfter(0) {
		return 0
	}
	return shortestWait(takenOverAfter)
}

// shortestWait returns the first power of two seconds that suffices, or 0.
func shortestWait(suffices func(time.Duration) bool) time.Duration {
	for wait := time.Second; wait < judge.Eternity; wait *= 2 {
		if suffices(wait) {
			return wait
		}
	}
	return 0
}
