package outcome

import (
	"cmp"
	"slices"
	"time"

	"locksim/internal/harness/evidence"
)

// The timer of a service may sweep up data that has expired. That is no part of an operation. But if a second copy finds nothing left to
// do, two that sweep together must not do more than one.

func (t *Trace) sweep() []*change {
	return keep(t.changes, func(c *change) bool { return t.spec.isSwept(c.request) })
}

func (s *Scope) isSwept(q *evidence.Request) bool {
	return len(s.Sweeping) > 0 && len(q.Effects) > 0 && s.Sweeping[Step(q)]
}

// SweptTwice returns a change of protected data that adds up, and that the timers of a run make more often than those of a serial
// one, in which only one copy makes it. It reports whether there is one.
func (t *Trace) SweptTwice(serial *Trace) (Redone, bool) {
	for _, c := range t.sweep() {
		isAlike := func(x *change) bool { return x.addsUp() && Step(x.request) == Step(c.request) }
		alone, together := keep(serial.sweep(), isAlike), keep(t.sweep(), isAlike)
		if len(alone) == 0 || len(together) <= len(alone) || !t.spec.Protects(c.place) {
			continue
		}
		if second := firstOfOtherClient(together); firstOfOtherClient(alone) == nil && second != nil {
			return Redone{second, t.pollBefore(second), c.place, together[0].request.Client, len(alone), len(together)}, true
		}
	}
	return Redone{}, false
}

// firstOfOtherClient returns the first request among some changes that is not from the client of the very first, or nil.
func firstOfOtherClient(changes []*change) *evidence.Request {
	if i := slices.IndexFunc(changes, func(c *change) bool { return c.request.Client != changes[0].request.Client }); i >= 0 {
		return changes[i].request
	}
	return nil
}

// pollBefore returns the request with which a timer has last looked for the work of a write, or nil.
func (t *Trace) pollBefore(write *evidence.Request) *evidence.Request {
	for _, q := range slices.Backward(t.log.Requests) {
		if q.Sent.Before(write.Sent) && q.Has(evidence.Read) && !t.spec.isSwept(q) && t.log.Continues(write, q) {
			return q
		}
	}
	return nil
}

// FirstPolls returns when each client has first looked for the work of a sweep, from some time on.
func (t *Trace) FirstPolls(from time.Duration) map[string]time.Duration {
	first, sweep := map[string]time.Duration{}, t.sweep()
	if len(sweep) == 0 {
		return first
	}
	poll := cmp.Or(t.pollBefore(sweep[0].request), sweep[0].request)
	for _, q := range slices.Backward(t.log.Requests) {
		if q.Began().At >= from && q.Signature() == poll.Signature() {
			first[q.Client] = q.Began().At
		}
	}
	return first
}
