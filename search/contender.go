package search

import (
	"cmp"
	"slices"
	"time"

	"locksim/history"
	"locksim/internal/fault"
	"locksim/models/resource"
	"locksim/trial"
)

// After a server fault, the lock may be free only until the holder's next renewal, which either
// restores it or reveals the loss. A contender that retries at a fixed interval can miss that
// opening at every injection point. A run that has one is therefore repeated with a contender
// that is timed to it.

// attemptsPerOpening is how often the timed contender tries to acquire the lock in an opening.
const attemptsPerOpening = 12

// opening is a period in which the holder relies on a lock that the service may have freed.
type opening struct {
	// confirmed is when the service last granted or renewed the lock.
	confirmed time.Duration
	// end is when the holder gave up the lock or renewed it late. It is zero if there is no opening.
	end time.Duration
}

// findOpening returns the first opening in h.
func (p *Probe) findOpening(h *history.History) opening {
	var confirmed time.Duration
	for i := range h.Events {
		switch e := &h.Events[i]; {
		case e.Who != "c1":
		case e.Kind == history.Return && e.Outcome == history.OK && (e.Verb == history.Acquire || e.Verb == history.Extend):
			if confirmed > 0 && p.Term > 0 && e.At-confirmed > p.Term {
				return opening{confirmed, e.At}
			}
			confirmed = e.At
		case e.Kind == history.Doubt:
			if e.Why == history.DoubtRelease && e.At-p.Took > 2*p.patience {
				return opening{} // The work was long enough for the ordinary contender.
			}
			return opening{confirmed, e.At}
		}
	}
	return opening{}
}

// missedOpening reports whether a contender with better timing might do more harm than o shows.
func (p *Probe) missedOpening(d *Danger, o *outcome) bool {
	if !p.workload().scripted() || p.queues || !d.hitsService() || o.opening.end == 0 {
		return false
	}
	// A store's check is tested only if the holder had time to write during the overlap.
	return !o.two || !o.data && p.Store.Check != resource.Unchecked && o.learns < 2*beat
}

// contendIn repeats the run of spec and faults with a contender that retries throughout the last
// renewal interval of an opening. It starts after the fault is injected, which could swallow a request.
func (p *Probe) contendIn(open opening, injected time.Duration, spec trial.Spec, faults fault.Schedule) (outcome, trial.Spec) {
	// A contender that times the lease itself must have seen the last renewal.
	look := (open.confirmed + time.Millisecond).Round(time.Millisecond)
	from := max(look, injected+2*time.Millisecond, open.end-cmp.Or(p.Renew, p.Window)).Round(time.Millisecond)
	every := max(5*time.Millisecond, ((open.end - from) / attemptsPerOpening).Round(time.Millisecond))
	script := other(from, every, p.contenderWork())
	if look+5*time.Millisecond < injected {
		script = append(trial.MustScript("until "+look.String()+"; try; release"), script...)
	}
	spec.Cast.Clients = slices.Clone(spec.Cast.Clients)
	spec.Cast.Clients[1].Script = script

	// The run ends early, because a contender that fails would retry at this rate for a whole TTL.
	spec.Horizon = open.end + every
	if o := p.repeat(&spec, faults); !o.two {
		return o, spec
	}
	spec.Horizon += 15 * time.Second // for the writes of both clients
	o := p.repeat(&spec, faults)
	if o.data || p.Renew == 0 || p.Renew >= 2*beat {
		return o, spec
	}
	// The holder may not have written between two renewals. It is tried at two phases, because a
	// write of the contender that falls between two of its rounds is not overwritten.
	for _, shift := range []time.Duration{every, every / 2} {
		lead := burst{rounds: 1, each: max(0, from-p.Took) + shift}
		dense := spec
		dense.Cast.Clients = slices.Clone(spec.Cast.Clients)
		dense.Cast.Clients[0].Script = p.holder(attemptsPerOpening+1, every, retryInterval(p.Term), lead)
		if o := p.repeat(&dense, faults); o.two && o.data {
			return o, dense
		}
	}
	return o, spec
}

// repeat runs a variant of a run that has been accounted for. It counts only if it is incomplete.
func (p *Probe) repeat(spec *trial.Spec, faults fault.Schedule) outcome {
	r, err := p.run(spec, faults)
	if err != nil {
		p.coverage.count(failure(err), 1)
		return outcome{}
	}
	o := judge(r)
	if r.History.Stopped == history.Bound && !o.data {
		p.coverage.count(reasonUnfinished, 1)
	}
	return o
}

// renewsInStep reports whether every opening could be closed at once, because the holder renews
// just after each tick of a server's one-second timer, such as the heartbeat of a Redis replica.
func (p *Probe) renewsInStep() bool { return p.Renew > 0 && time.Second%p.Renew == 0 }

// delayed returns the same probe with a holder that starts later.
func (p *Probe) delayed(by time.Duration) *Probe {
	q := *p
	q.phase, q.Took, q.holders, q.late, q.renewals = p.phase+by, p.Took+by, nil, nil, nil
	for _, renewal := range p.renewals {
		q.renewals = append(q.renewals, renewal+by)
	}
	return &q
}

// contenderWork is what the contender does with the lock. It does not renew, so its work is
// shortened to fit a short TTL. Otherwise it would outlive its own lease without any fault.
func (p *Probe) contenderWork() trial.Script {
	if p.computes {
		return computing
	}
	const shortTTL = 4 * time.Second
	if p.Term == 0 || p.Term >= shortTTL {
		return atOnce
	}
	script := slices.Clone(atOnce)
	for i := range script {
		if line := &script[i]; line.Verb == "work" {
			line.For = max(time.Millisecond, (p.Term * (line.For / time.Millisecond) / (shortTTL / time.Millisecond)).Truncate(time.Millisecond))
		}
	}
	return script
}
