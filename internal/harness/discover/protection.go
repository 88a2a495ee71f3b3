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

// A copy that runs alone makes some writes under its lock only by coincidence. The lock protects a write if its
// holder makes a rival omit it. A rival that is refused may leave before it shows that, so the holder is also
// watched while its own acquire is held up. And what no rival ever writes needs no lock.

// learnProtection finds out which writes of a solo run the lock protects.
func (d *discovery) learnProtection(solo *runner.Run) {
	d.Backgrounds = map[string]bool{}
	maps.Copy(d.Backgrounds, d.backgroundWrites(solo))
	maps.Copy(d.Backgrounds, d.ungatedWrites(solo))
	if rival := d.Contenders[0]; rival != nil {
		maps.Copy(d.Backgrounds, privateWrites(solo, rival))
	}
	d.Baseline.Protected = protectedWrites(solo, d.Backgrounds)
	d.Baseline.LearnWork(solo.Log)
}

// protectedWrites returns the signatures of the writes that the lock is meant
// to protect: those that a solo run makes only under the lock, those to data
// that it has read under the lock, and those to declared data.
func protectedWrites(r *runner.Run, backgrounds map[string]bool) map[string]bool {
	protected, unprotected := map[string]bool{}, map[string]bool{}
	// What a job reads back after it has stored it, as an ORM does with a new row, tells it nothing of other jobs.
	readUnderLock, read, created := map[string]bool{}, map[string]bool{}, map[[2]string]bool{}
	// A lock that is released at once, with nothing written, was meant for what follows.
	first := r.Holds[0]
	empty := first.To.Happened() && first.To.At-first.From.At <= 10*runner.Hop &&
		!slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool { return q.Hold != nil && q.WritesData() }) &&
		!updatesFileDuring(r, first)
	for _, q := range r.Requests {
		for _, effect := range q.Effects {
			isRead := effect.Kind == evidence.Read && !q.Has(evidence.Write) // What a script reads on its way stays on the server.
			read[effect.Key] = read[effect.Key] || isRead
			inserts, stores := effect.Appends && effect.Basis != nil, q.Hold != nil && !effect.Relative && !effect.Conditional
			if effect.Data && (inserts || stores && !read[effect.Key]) {
				created[[2]string{q.Client, effect.Key}] = true
			}
			switch signature := q.Signature(); {
			case isRead && q.Hold != nil:
				readUnderLock[effect.Key] = readUnderLock[effect.Key] || !created[[2]string{q.Client, effect.Key}]
			case !effect.Data:
			case (backgrounds[signature] || isOwnJob(r, q, effect.Key) || evictsCache(r, effect)) && !effect.Declared:
				unprotected[signature], unprotected[judge.Writer(q, effect)] = true, true
			case q.Hold != nil || readUnderLock[effect.Key] && !effect.Relative || (effect.Declared || empty) && first.From.Before(q.Sent):
				protected[signature], protected[judge.Writer(q, effect)] = true, true
			default:
				unprotected[signature], unprotected[judge.Writer(q, effect)] = true, true
			}
		}
	}
	for signature := range unprotected {
		protected[signature] = false
	}
	return protected
}

// isOwnJob reports whether a write of a service is that of a timer or a consumer: it is part of no request and of no hold, and
// its actor reads the key for itself. So it owes nothing to what a request has read under the lock.
func isOwnJob(r *runner.Run, write *evidence.Request, key string) bool {
	isApart := func(q *evidence.Request) bool {
		return (q.Hold == nil || r.IsReservation(q.Hold)) && servesNoCaller(r, q) &&
			!slices.ContainsFunc(r.Holds, func(h *evidence.Hold) bool { return h.Client == q.Client && h.Includes(q.Caller) })
	}
	if len(r.Exchanges) == 0 || !isApart(write) {
		return false
	}
	reads := func(e evidence.Effect) bool { return (e.Kind == evidence.Read || e.Takes) && e.Key == key }
	return slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool {
		return !write.Sent.Before(q.Sent) && slices.ContainsFunc(q.Effects, reads) && r.Continues(write, q) && isApart(q)
	})
}

// servesNoCaller reports whether a request is sent while no caller waits, or by a poll that falls into a caller's wait by
// coincidence: its thread sends some of the same requests at quite another time, when nobody waits.
func servesNoCaller(r *runner.Run, q *evidence.Request) bool {
	x := r.ExchangeAt(q.Client, q.Sent)
	if x == nil {
		return true
	}
	during, idle := map[string]bool{}, []string{}
	for _, other := range r.Requests {
		if other.Client != q.Client || q.Caller.Thread == 0 || other.Caller.Thread != q.Caller.Thread {
			continue
		}
		switch at := r.ExchangeAt(other.Client, other.Sent); {
		case at == x:
			during[other.Shape] = true
		case at == nil && (other.Sent.At < x.Sent.At-judge.Grace || other.Sent.At > x.Answered.At+judge.Grace):
			idle = append(idle, other.Shape)
		}
	}
	return slices.ContainsFunc(idle, func(shape string) bool { return during[shape] })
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
// rival has another, and that expires and is set again and again, or that announces the copy while it waits. No lock is needed for what nobody else writes.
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

// learnLaterWrites adds the writes that only a holder makes who finds data there, such as an update after the first insert.
func (d *discovery) learnLaterWrites(series *runner.Run) {
	if len(series.Holds) == 0 {
		return
	}
	protected := protectedWrites(series, d.Backgrounds)
	// A relative write that the first holder rightly makes after its release needs no lock at another line either.
	needless := map[[2]string]bool{}
	runner.ForEachWrite(d.Solo, func(q *evidence.Request, e evidence.Effect) {
		if q.Hold == nil && d.Solo.Holds[0].To.Before(q.Sent) && !d.Baseline.Protects(q) {
			needless[[2]string{q.Shape, evidence.Family(e.Key)}] = true
		}
	})
	runner.ForEachWrite(series, func(q *evidence.Request, e evidence.Effect) {
		if needless[[2]string{q.Shape, evidence.Family(e.Key)}] && e.Relative && !e.Declared {
			protected[q.Signature()], protected[judge.Writer(q, e)] = false, false
		}
	})
	maps.Copy(protected, d.Baseline.Protected)
	d.Series, d.Baseline.Protected = series, protected
}
