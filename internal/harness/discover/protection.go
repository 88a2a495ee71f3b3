package discover

import (
	"maps"
	"slices"
	"time"

	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/runner"
)

// A copy that runs alone makes some writes under its lock only by coincidence. A write is the holder's work if the
// holder makes a rival omit it. A rival that is refused may leave before it shows that, so the holder is also
// watched while its own acquire is held up. And what no rival ever writes needs no lock.

// learnProtection finds out which writes of a solo run only a holder makes.
func (d *discovery) learnProtection(solo *runner.Run) {
	d.ungated = map[string]bool{}
	maps.Copy(d.ungated, d.backgroundWrites(solo))
	maps.Copy(d.ungated, d.ungatedWrites(solo))
	if rival := d.Contenders[0]; rival != nil {
		maps.Copy(d.ungated, privateWrites(solo, rival))
	}
	d.Baseline.Protected = d.holdersWrites(solo)
	d.Baseline.LearnWork(solo.Log)
	d.Baseline.LearnStandoff(solo.Log)
}

// holdersWrites says of the signature of each write in a run whether it is made only under the lock, or goes to declared data.
func (d *discovery) holdersWrites(r *runner.Run) map[string]bool {
	protected := map[string]bool{}
	runner.ForEachWrite(r, func(q *evidence.Request, write evidence.Effect) {
		if !write.Data {
			return
		}
		isWork := q.Hold != nil && !d.ungated[q.Signature()] || write.Declared && len(r.Holds) > 0 && r.Holds[0].From.Before(q.Sent)
		for _, id := range []string{q.Signature(), judge.Writer(q, write)} {
			always, seen := protected[id]
			protected[id] = isWork && (always || !seen)
		}
	})
	return protected
}

// learnLaterWrites adds the writes that only a holder makes who finds data there, such as an update after the first insert.
func (d *discovery) learnLaterWrites(series *runner.Run) {
	if len(series.Holds) > 0 {
		protected := d.holdersWrites(series)
		maps.Copy(protected, d.Baseline.Protected)
		d.Baseline.Protected = protected
	}
}

// ungatedWrites returns the signatures of the writes under the lock that a refused rival makes too, while it omits
// others. A leader that runs alone makes all its writes under the lock, whether they need it or not.
func (d *discovery) ungatedWrites(solo *runner.Run) map[string]bool {
	hold, underLock := solo.Holds[0], map[string]bool{}
	for _, q := range solo.Requests {
		if q.Hold != nil && q.WritesData() {
			underLock[q.Signature()] = true
		}
	}
	if len(underLock) < 2 {
		return nil
	}
	start := solo.Case.Starts[0]
	c := runner.Case{Starts: []time.Duration{start, start + runner.ShortPause}, Horizon: coversAllWrites(solo) + 2*runner.ShortPause}
	r := d.Simulate(&d.Target, c.With(runner.FirstGrant.Do(fault.Pause(hold.Client, fault.GC, c.Horizon))), runner.MaxEvents/10)
	made, refused := map[string]bool{}, false
	for _, q := range r.Requests {
		if q.Client != runner.ClientName(1) || q.Hold != nil {
			continue
		}
		if hold.Concerns(q) && q.Has(evidence.Grant) { // What it writes from here on may come after its release.
			break
		}
		refused = refused || hold.Concerns(q)
		if refused && q.Has(evidence.Write) && underLock[q.Signature()] {
			made[q.Signature()] = true
		}
	}
	crashes := slices.ContainsFunc(r.Processes, func(p *evidence.Process) bool { return p.Exit.Crashed })
	if !r.IsWhole() || crashes || len(made) == len(underLock) {
		return nil
	}
	return made
}

// backgroundWrites returns the signatures of the writes that a solo run makes under the lock only by
// coincidence, as a heartbeat does: their actor does not descend from the acquire, and makes them
// even while the acquire is held up.
func (d *discovery) backgroundWrites(r *runner.Run) map[string]bool {
	hold := r.Holds[0]
	if len(hold.Claims) == 0 {
		return nil
	}
	acquire := hold.Claims[0].Request
	suspects, window := map[string]bool{}, time.Duration(0)
	for _, q := range r.Requests {
		if q.Hold != nil && len(q.Hold.Claims) > 0 && q.WritesData() && !suspects[q.Signature()] && !r.Continues(q, q.Hold.Claims[0].Request) {
			suspects[q.Signature()], window = true, 2*(q.Sent.At-acquire.Sent.At)+time.Second
		}
	}
	if len(suspects) == 0 {
		return nil
	}
	c := r.Case
	for _, server := range d.LockServers {
		c = c.With(fault.Before(acquire.Client, "request", acquire.Number).Do(fault.Delay(acquire.Client, server, window)))
	}
	c.Horizon = acquire.Sent.At + window
	backgrounds := map[string]bool{}
	for _, q := range d.Simulate(&d.Target, c, runner.MaxEvents).Requests {
		if q.Hold == nil && suspects[q.Signature()] {
			backgrounds[q.Signature()] = true
		}
	}
	return backgrounds
}

// privateWrites returns the signatures of the writes that go only to a copy's record of itself: a key in whose place a
// rival has another, and that expires and is set again and again, or that announces the copy while it waits.
func privateWrites(solo, rival *runner.Run) map[string]bool {
	const often = 3
	writes, expires := map[string]int{}, map[string]bool{}
	for _, q := range solo.Requests {
		for _, e := range q.Effects {
			expires[e.Key] = expires[e.Key] || e.TTL > 0
		}
	}
	var last *evidence.Request
	announces := map[string]bool{}
	runner.ForEachWrite(solo, func(q *evidence.Request, write evidence.Effect) {
		announces[write.Key] = announces[write.Key] || !write.Deletes && q.Sent.Before(solo.Holds[0].From)
		if q != last { // The fields of one request count once.
			writes[write.Key]++
		}
		last = q
	})
	rivalKeys, rivalFamilies := map[string]bool{}, map[string]bool{}
	runner.ForEachWrite(rival, func(_ *evidence.Request, write evidence.Effect) {
		rivalKeys[write.Key], rivalFamilies[evidence.Family(write.Key)] = true, true
	})
	isShared := func(e evidence.Effect) bool {
		isRecord := writes[e.Key] >= often && expires[e.Key] || e.Deletes && announces[e.Key]
		return e.Data && !(isRecord && !rivalKeys[e.Key] && rivalFamilies[evidence.Family(e.Key)])
	}
	private := map[string]bool{}
	for _, q := range solo.Requests {
		if q.WritesData() && !slices.ContainsFunc(q.Effects, isShared) {
			private[q.Signature()] = true
		}
	}
	return private
}
