package outcome

import (
	"maps"
	"slices"
	"time"

	"locksim/internal/harness/evidence"
)

// A poller never ends, so its runs have no final state. But the work that it finds at the start may run out. If a later copy
// adds nothing to that, copies that meet must not do more of it than one does.

// backlog is the work that a poller does once.
type backlog struct {
	// workload has the writes that cease in its solo run.
	workload
	// additions counts, by their signature, the changes that add up and that no later copy makes.
	additions map[string]int
	// from and to bound the time in which one copy was seen to make no others.
	from, to time.Duration
}

// addsUp reports whether a change does more if it is repeated.
func (c *change) addsUp() bool {
	isRelative := func(e evidence.Effect) bool { return e.Kind == evidence.Write && e.Key == c.Key && e.Relative }
	updatesRow := c.Kind == evidence.Row && c.Old != nil && c.New != nil && *c.Old != *c.New
	return c.Increments || c.Old == nil && c.Kind != evidence.Value || updatesRow && slices.ContainsFunc(c.request.Effects, isRelative)
}

func (t *Trace) additions() []*change {
	return keep(t.ownChanges(), func(c *change) bool { return t.spec.Protects(c.place) && c.addsUp() })
}

// backlog returns the writes of a solo run that its second half lacks.
func (t *Trace) backlog() (b backlog) {
	if len(t.Operations) != 1 || len(t.Operations[0].changes) == 0 {
		return b
	}
	o := t.Operations[0]
	b = backlog{t.spec.workloadOf(o), map[string]int{}, o.Requests[0].Sent.At, o.Requests[len(o.Requests)-1].Sent.At}
	for _, q := range keep(o.Requests, func(q *evidence.Request) bool { return q.Sent.At > (b.from+b.to)/2 }) {
		delete(b.writes, q.Signature())
	}
	for _, c := range keep(t.additions(), func(c *change) bool { return b.writes[c.request.Signature()] > 0 }) {
		b.additions[c.request.Signature()]++
	}
	return b
}

// EndOfBacklog returns when the poller of a solo run has done its backlog, and whether that has any change which adds up.
func (t *Trace) EndOfBacklog() (end time.Duration, found bool) {
	b := t.backlog()
	for _, c := range t.changes {
		if b.writes[c.request.Signature()] > 0 {
			end = max(end, c.request.Visible().At)
		}
	}
	return end, len(b.additions) > 0
}

func (s *Spec) learnBacklog(drained Pair) {
	s.backlog = s.Trace(drained.First).backlog()
	inSeries := map[string]int{}
	for _, c := range s.Trace(drained.Again).additions() {
		inSeries[c.request.Signature()]++
	}
	// What a loop is followed by, such as a report, may be repeated by each copy that has had a share.
	loops := slices.ContainsFunc(slices.Collect(maps.Values(s.backlog.writes)), func(times int) bool { return times > 1 })
	maps.DeleteFunc(s.backlog.additions, func(signature string, alone int) bool {
		return inSeries[signature] != alone || loops && alone == 1
	})
}

// IsInBacklog reports whether [Trace.Redone] counts the changes of a request.
func (s *Spec) IsInBacklog(q *evidence.Request) bool { return s.backlog.additions[q.Signature()] > 0 }

// Redone is a write of a backlog that several copies make more often than one.
type Redone struct {
	// Request is the first that is too many. Look is where its sender has found the work, or nil.
	Request, Look *evidence.Request
	// Place is what it changes, and Rival another client that does.
	Place, Rival string
	// Alone and Together count the changes.
	Alone, Together int
}

// Redone returns the first such write of a run, and whether there is one.
func (t *Trace) Redone() (Redone, bool) {
	b := &t.spec.backlog
	if len(b.additions) == 0 {
		return Redone{}, false
	}
	all := keep(t.additions(), func(c *change) bool { return b.from <= c.request.Sent.At && c.request.Sent.At <= b.to })
	counts := map[string]int{}
	for _, c := range all {
		signature := c.request.Signature()
		alone := b.additions[signature]
		counts[signature]++
		if alone == 0 || counts[signature] != alone+1 {
			continue
		}
		alike := keep(all, func(x *change) bool { return x.request.Signature() == signature })
		if slices.ContainsFunc(alike, func(x *change) bool { return !b.isMatchedBy(x.operation.Requests, x) }) { // It is an attempt.
			continue
		}
		i := slices.IndexFunc(alike, func(x *change) bool { return x.operation != c.operation })
		if i >= 0 && t.graph(t.accesses(), false).conflict(t.spec.Protects) != nil {
			return Redone{c.request, t.lookBefore(c), c.place, alike[i].request.Client, alone, len(alike)}, true
		}
	}
	return Redone{}, false
}

// lookBefore returns the last read of written data that an operation has sent before a change, apart from its writes, or nil.
func (t *Trace) lookBefore(c *change) *evidence.Request {
	for _, a := range slices.Backward(t.accesses()) {
		q := a.Request
		if a.Operation == c.operation && q.Sent.Before(c.request.Sent) && t.spec.isCheck(a) && t.spec.backlog.writes[q.Signature()] == 0 {
			return q
		}
	}
	return nil
}
