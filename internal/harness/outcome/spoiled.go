package outcome

import (
	"slices"

	"locksim/internal/harness/evidence"
)

// Workers may take the jobs of a queue in an order that no serial run has, so their outcome may rightly differ. But a job is one piece
// of work, and can be compared with those of the serial runs.

// job is what a worker sends between taking one from a queue and taking the next.
type job struct {
	requests []*evidence.Request
	// changes holds those of protected data.
	changes []*change
}

func takesItem(q *evidence.Request) bool {
	return slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool { return e.Takes })
}

func (s *Spec) jobsOf(o *Operation) (jobs []*job) {
	if o == nil || o.Exchange != nil {
		return nil
	}
	owners := map[*evidence.Request]*job{}
	for _, q := range o.Requests {
		if takesItem(q) {
			jobs = append(jobs, &job{})
		} else if len(jobs) > 0 {
			owners[q] = jobs[len(jobs)-1]
			owners[q].requests = append(owners[q].requests, q)
		}
	}
	for _, x := range o.changes {
		if j := owners[x.request]; j != nil && s.Protects(x.place) {
			j.changes = append(j.changes, x)
		}
	}
	return jobs
}

// changesLike returns what it has changed by the code of a request.
func (j *job) changesLike(q *evidence.Request) []*change {
	return keep(j.changes, func(x *change) bool { return x.request.Signature() == q.Signature() })
}

// spoilsJob reports whether some places differ because of a race within one job, which no order of the jobs accounts for.
func (c *comparison) spoilsJob(places []string) bool {
	if slices.ContainsFunc(c.Operations, c.disturbed) {
		return false
	}
	var observed []*job
	serials := make([][]*job, len(c.references))
	for _, o := range c.Operations {
		observed = append(observed, c.spec.jobsOf(o)...)
		for i, r := range c.references {
			serials[i] = append(serials[i], c.spec.jobsOf(r.counterparts[o])...)
		}
	}
	exceeds := func(counts func(*job) bool) bool {
		return !slices.ContainsFunc(serials, func(jobs []*job) bool { return len(keep(jobs, counts)) >= len(keep(observed, counts)) })
	}
	usual := slices.Concat(serials...)
	for _, j := range observed {
		for _, x := range keep(j.changes, (*change).addsUp) {
			doesSo := func(other *job) bool { return c.spec.addsLike(other, x) }
			peers, isExcess := keep(usual, doesSo), slices.Contains(places, x.place) && exceeds(doesSo)
			if len(peers) > 0 && (j.passesFailedWrite(x, peers) || isExcess && c.trustsOldRead(j, x)) {
				return true
			}
		}
	}
	return false
}

// addsLike reports whether a job adds to the data as a change does. The record of a refusal may have the same code, but other values.
func (s *Spec) addsLike(j *job, x *change) bool {
	return slices.ContainsFunc(j.changesLike(x.request), func(own *change) bool {
		return x.Old != nil || x.Increments || s.masks.describe(own.Change) == s.masks.describe(x.Change)
	})
}

// passesFailedWrite reports whether a job makes a change after a write without effect, and its peers only after one with an effect.
func (j *job) passesFailedWrite(x *change, peers []*job) bool {
	return slices.ContainsFunc(j.requests, func(q *evidence.Request) bool {
		lacksChange := func(other *job) bool { return len(other.changesLike(q)) == 0 }
		return q.Sent.Before(x.request.Sent) && !q.Has(evidence.Write) && lacksChange(j) && !slices.ContainsFunc(peers, lacksChange)
	})
}

// trustsOldRead reports whether a rival outdates a job's last look at some place before one of its changes, and no write has a condition.
func (t *Trace) trustsOldRead(j *job, x *change) bool {
	if slices.ContainsFunc(j.changes, func(own *change) bool { return writesOnCondition(own.request) }) {
		return false
	}
	looks := keep(t.accesses(), func(a Access) bool {
		return !a.Writes && !a.Request.Has(evidence.Write) && slices.Contains(j.requests, a.Request) && a.to.Before(x.request.Sent)
	})
	return slices.ContainsFunc(looks, func(read Access) bool {
		isLater := func(a Access) bool { return a.Place == read.Place && read.to.Before(a.to) }
		outdates := func(a Access) bool {
			return a.Operation != x.operation && read.precedes(a) && a.to.Before(x.request.Visible())
		}
		return t.spec.mayBeCheck(read) && !slices.ContainsFunc(looks, isLater) && slices.ContainsFunc(t.accesses(), outdates)
	})
}

func writesOnCondition(q *evidence.Request) bool {
	return slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool { return e.Kind == evidence.Write && e.Conditional })
}

// mayReorderJobs reports whether a worker has several jobs in series, and a conflict ends with a fresh look at the data.
func (c *comparison) mayReorderJobs(x *Conflict) bool {
	hasSeveral := func(o *Operation) bool { return len(c.spec.jobsOf(c.references[0].counterparts[o])) > 1 }
	isHarmful := func(u LostUpdate) bool { return u.Computed && u.Protected }
	return (!x.Act.Writes || writesOnCondition(x.Act.Request)) && slices.ContainsFunc(c.Operations, hasSeveral) &&
		!slices.ContainsFunc(c.LostUpdates(), isHarmful)
}
