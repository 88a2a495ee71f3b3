package discover

import (
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/outcome"
	"locksim/internal/harness/runner"
	"locksim/internal/simulator/database"
)

// A framework may load most of its code for its first request. Each copy therefore gets a warm-up request before the
// runs part ways. A middleware may use the servers for it, as long as that takes nothing away from the test.

// checkWarmUp drops the warm-up if it changes the responses, or does a part of the work. It returns the solo run that holds then.
func (d *discovery) checkWarmUp(warm *runner.Run) *runner.Run {
	if !d.Program.Probe || warm.Err != nil {
		return warm
	}
	steps, answered := d.warmUpOf(warm)
	refused := func(x *evidence.Exchange) bool { return !x.Accepted() }
	if !answered || slices.ContainsFunc(warm.Exchanges, refused) || !d.areBesideWork(steps, warm) {
		// A run without it pays for the first request again, but shows what the service would have done anyway.
		d.Program.Probe = false
		cold := d.observe(0, 0)
		sameStatus := func(a, b *evidence.Exchange) bool { return a.Status == b.Status }
		if !answered || cold.Err != nil || !slices.EqualFunc(warm.Exchanges, cold.Exchanges, sameStatus) {
			return cold
		}
		steps = slices.DeleteFunc(steps, func(q *evidence.Request) bool { return takesUnasked(cold, outcome.Step(q)) })
		if d.Program.Probe = d.areBesideWork(steps, warm); !d.Program.Probe {
			return cold
		}
	}
	d.describeWarmUp(warm)
	return warm
}

// describeWarmUp lists the data that no tested request finds missing, because the warm-up has written it.
func (d *discovery) describeWarmUp(warm *runner.Run) {
	var written []string
	runner.ForEachWrite(warm, func(q *evidence.Request, write evidence.Effect) {
		if warm.Processes[0].Probe.Spans(q) {
			written = addExample(written, write.Key)
		}
	})
	if len(written) > 0 {
		d.report.AddGap(runner.Gap{What: "races for the first write to " + strings.Join(written, ", "),
			Reason: "each copy gets an OPTIONS request first, which makes it; if it needs a lock, name it with --data"})
	}
}

// firstVisit returns when a run with HTTP requests gets the first of the user's.
func firstVisit(r *runner.Run) evidence.Moment { return slices.Concat(r.Preludes, r.Exchanges)[0].Sent }

// warmUpOf returns the requests that change something between the warm-up and the user's first request. Answered means
// that the warm-up was over by then, and that the service went on to take all requests.
func (d *discovery) warmUpOf(r *runner.Run) (steps []*evidence.Request, answered bool) {
	warmUp := r.Processes[0].Probe
	if warmUp == nil || len(r.Exchanges) != len(d.Program.Requests)-d.Program.Prelude {
		return nil, false
	}
	visit := firstVisit(r)
	for _, q := range r.Requests {
		if warmUp.Sent.Before(q.Sent) && q.Sent.Before(visit) && q.Has(evidence.Write, evidence.Grant, evidence.Renew, evidence.Remove) {
			steps = append(steps, q)
		}
	}
	return steps, warmUp.Answered.Before(visit)
}

// takesUnasked reports whether a service takes a step between listening and its first request, as a timer does.
func takesUnasked(r *runner.Run, step string) bool {
	listened, visit := r.Processes[0].Listened, firstVisit(r)
	return slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool {
		return listened.Before(q.Sent) && q.Sent.Before(visit) && len(q.Effects) > 0 && outcome.Step(q) == step
	})
}

// areBesideWork reports whether some steps of a solo run change neither a lock nor protected data.
func (d *discovery) areBesideWork(steps []*evidence.Request, warm *runner.Run) bool {
	takes := func(c *candidate) bool { return mayBeLock(c) && slices.Contains(steps, c.claim.Request) }
	if slices.ContainsFunc(d.candidates(warm), takes) {
		return false
	}
	guarded, guardsWrites := d.placesUnderLocks(warm)
	for _, q := range steps {
		for _, e := range q.Effects {
			if e.Kind != evidence.Write || d.Program.Ignored.MatchData(e.Key) {
				continue
			}
			named := d.Program.Lock.Match(e.Key) || d.Program.Data.MatchData(e.Key) || d.isDeclaredOnce(e)
			hasInvariants := func(db database.Resource) bool { return db.Name() == q.Server && len(db.Setup().Invariants) > 0 }
			checked := len(d.Checks) > 0 || slices.ContainsFunc(d.Databases(), hasInvariants)
			if !guardsWrites || guarded[d.placeOf(q, e.Key)] || named || checked || outcome.IsExternal(e.Key) {
				return false
			}
		}
	}
	return true
}

func mayBeLock(c *candidate) bool { return c.actsAsLock() || c.isPrimitive() }

func (d *discovery) placeOf(q *evidence.Request, key string) string {
	return evidence.Family(d.Baseline.Spec.PlaceOf(q, key))
}

// placesUnderLocks returns the set of the places that the requests of a solo run use while they have what may be a lock, and
// whether they write any. If not, everything is protected.
func (d *discovery) placesUnderLocks(r *runner.Run) (places map[string]bool, writes bool) {
	places = map[string]bool{}
	for _, c := range d.candidates(r) {
		acquire := c.claim.Request
		if !mayBeLock(c) || acquire.Sent.Before(firstVisit(r)) {
			continue
		}
		for _, q := range r.Requests {
			if !acquire.Sent.Before(q.Sent) || !c.claim.LiveAt(q.Sent) {
				continue
			}
			for _, e := range q.Effects {
				places[d.placeOf(q, e.Key)] = true
				writes = writes || e.Kind == evidence.Write && e.Key != c.claim.Key
			}
		}
	}
	return places, writes
}
