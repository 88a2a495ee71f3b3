package explore

import (
	"maps"
	"slices"
	"strings"
	"time"

	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
)

func addOnce[S ~[]string](list S, item string) S {
	if slices.Contains(list, item) {
		return list
	}
	return append(slices.Clip(list), item)
}

// classifyKeys sorts the keys of a solo run into lock, data and helpers.
func (e *explorer) classifyKeys(w *worker, r *run, report *Report) {
	var services []string
	for _, h := range r.Holds {
		for _, c := range h.Claims {
			e.addLockKey(c)
			// Server faults are planned for the kind of server that has the first lock.
			if first := r.Holds[0]; len(first.Claims) == 0 || e.isResource(c.Request.Server) == e.isResource(first.Claims[0].Request.Server) {
				e.lockServers = addOnce(e.lockServers, c.Request.Server)
			} else {
				report.addGap(Gap{What: "some faults of the server of " + c.Key, Reason: "another lock comes first; choose this one with --lock"})
			}
			if h == r.Holds[0] {
				services = addOnce(services, c.Request.Service)
			}
		}
	}
	if slices.Sort(e.lockServers); len(services) > 1 {
		e.Program.Voters, e.baseline.Voters = services, len(services)
	} else if group := groupOf(r.Holds[0]); group != nil {
		e.lockServers, e.consensus = group, true
	}

	e.backgrounds = map[string]bool{}
	maps.Copy(e.backgrounds, w.backgroundWrites(r))
	maps.Copy(e.backgrounds, w.ungatedWrites(r))
	if rival := e.contenders[0]; rival != nil {
		maps.Copy(e.backgrounds, privateWrites(r, rival))
	}
	e.baseline.Protected = protectedWrites(r, e.backgrounds)
	var data evidence.Patterns
	var outside []string
	forEachWrite(r, func(q *evidence.Request, write evidence.Effect) {
		if write.Data && r.Protects(q) {
			data, report.Lock.Data = addOnce(data, evidence.Family(write.Key)), addExample(report.Lock.Data, write.Key)
		}
	})
	forEachWrite(r, func(q *evidence.Request, write evidence.Effect) {
		if write.Data && data.Match(write.Key) && q.Hold == nil && !r.Protects(q) {
			report.addGap(Gap{What: "the writes to " + evidence.Family(write.Key) + " outside the lock",
				Reason: "they are taken to be meant, although others are made under it; if they are not, name the key with --data"})
		}
		if data.Match(write.Key) || r.LockKeys.Match(write.Key) || e.Program.Queue.Match(write.Key) {
			return
		}
		if e.Program.Helpers = addOnce(e.Program.Helpers, evidence.Family(write.Key)); write.Data {
			outside = addExample(outside, write.Key)
		}
	})
	if len(outside) > 0 {
		report.addGap(Gap{What: "writes to " + strings.Join(outside, ", "),
			Reason: "the lock does not cover them, so they are checked only for lost updates and repeats; " +
				"if it should, name them with --data"})
	}
	if len(data) == 0 && len(e.Program.Data) > 0 {
		report.addGap(Gap{What: "data", Reason: "the program wrote nothing that matches --data " + strings.Join(e.Program.Data, ", "), Blocking: true})
	} else if len(data) == 0 {
		report.addGap(Gap{What: "data, and ignores-lost-lock", Reason: "the program writes to no simulated server while it holds the lock"})
	}
}

func (e *explorer) addLockKey(c *evidence.Claim) {
	e.baseline.LockKeys = addOnce(e.baseline.LockKeys, evidence.Family(c.Key))
}

// learnLaterWrites adds the writes that only a holder makes who finds data there, such as an update after the first insert.
func (e *explorer) learnLaterWrites(series *run) {
	if len(series.Holds) == 0 {
		return
	}
	protected := protectedWrites(series, e.backgrounds)
	maps.Copy(protected, e.baseline.Protected)
	e.series, e.baseline.Protected = series, protected
}

// listIgnored names the keys that a solo run writes and that no check looks at.
func (e *explorer) listIgnored(r *run, report *Report) {
	judged := map[string]bool{}
	forEachWrite(r, func(q *evidence.Request, write evidence.Effect) {
		judged[write.Key] = judged[write.Key] || r.LockKeys.Match(write.Key) || r.JudgesWrite(q, write)
	})
	forEachWrite(r, func(_ *evidence.Request, write evidence.Effect) {
		if !judged[write.Key] && !e.Program.Queue.Match(write.Key) {
			report.Lock.Ignored = addExample(report.Lock.Ignored, write.Key)
		}
	})
}

// backgroundWrites returns the signatures of the writes that a solo run makes under the lock only by
// coincidence, as a heartbeat does: their actor does not descend from the acquire, and makes them
// even while the acquire is held up.
func (w *worker) backgroundWrites(r *run) map[string]bool {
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
	c := r.source
	for _, server := range w.lockServers {
		c = c.with(fault.Before(acquire.Client, "request", acquire.Number).Do(fault.Delay(acquire.Client, server, window)))
	}
	c.Horizon = acquire.Sent.At + window
	backgrounds := map[string]bool{}
	for _, q := range w.simulate(&w.Target, c, maxEvents).Requests {
		if q.Hold == nil && suspects[q.Signature()] {
			backgrounds[q.Signature()] = true
		}
	}
	return backgrounds
}

// privateWrites returns the signatures of the writes that go only to a copy's record of itself: a key that expires, that
// it sets again and again, and in whose place a rival has another. No lock is needed for what nobody else writes.
func privateWrites(solo, rival *run) map[string]bool {
	const often = 3
	writes, expires := map[string]int{}, map[string]bool{}
	for _, q := range solo.Requests {
		for _, e := range q.Effects {
			expires[e.Key] = expires[e.Key] || e.TTL > 0
		}
	}
	var last *evidence.Request
	forEachWrite(solo, func(q *evidence.Request, write evidence.Effect) {
		if q != last { // The fields of one request count once.
			writes[write.Key]++
		}
		last = q
	})
	rivalKeys, rivalFamilies := map[string]bool{}, map[string]bool{}
	forEachWrite(rival, func(_ *evidence.Request, write evidence.Effect) {
		rivalKeys[write.Key], rivalFamilies[evidence.Family(write.Key)] = true, true
	})
	isShared := func(e evidence.Effect) bool {
		private := writes[e.Key] >= often && expires[e.Key] && !rivalKeys[e.Key] && rivalFamilies[evidence.Family(e.Key)]
		return e.Data && !private
	}
	private := map[string]bool{}
	for _, q := range solo.Requests {
		if q.WritesData() && !slices.ContainsFunc(q.Effects, isShared) {
			private[q.Signature()] = true
		}
	}
	return private
}

func forEachWrite(r *run, f func(*evidence.Request, evidence.Effect)) {
	for _, q := range r.Requests {
		for _, effect := range q.Effects {
			if effect.Kind == evidence.Write {
				f(q, effect)
			}
		}
	}
}

// protectedWrites returns the signatures of the writes that the lock is meant
// to protect: those that a solo run makes only under the lock, those to data
// that it has read under the lock, and those to declared data.
func protectedWrites(r *run, backgrounds map[string]bool) map[string]bool {
	protected, unprotected := map[string]bool{}, map[string]bool{}
	readUnderLock := map[string]bool{}
	// A lock that is released at once, with nothing written, was meant for what follows.
	first := r.Holds[0]
	empty := first.To.Happened() && first.To.At-first.From.At <= 10*hop &&
		!slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool { return q.Hold != nil && q.WritesData() })
	for _, q := range r.Requests {
		for _, effect := range q.Effects {
			switch signature := q.Signature(); {
			case effect.Kind == evidence.Read && q.Hold != nil && !q.Has(evidence.Write): // What a script reads on its way stays on the server.
				readUnderLock[effect.Key] = true
			case !effect.Data:
			case backgrounds[signature] && !effect.Declared:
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
