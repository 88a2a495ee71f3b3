package discover

import (
	"fmt"
	"slices"
	"time"

	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
)

// Without markers, the capacity of a semaphore is the number of copies that get in when they come one at a time and stay.
// To let in more than that, in a race or after a fault, breaks mutual exclusion.

// mostPermits leaves a client to be refused.
const mostPermits = runner.MaxClients - 1

// measureSemaphores gives the program the capacities of the counters and collections that it holds, and reports whether it has any.
func (d *discovery) measureSemaphores() bool {
	if !d.Program.Unmarked {
		return false
	}
	for i, h := range d.Solo.Holds {
		alone := d.SoloOf(1).FirstHold(func(other *evidence.Hold) bool { return other.Lock == h.Lock && other.To.Happened() })
		if alone == nil || !mayBeSemaphore(d.Solo, h) {
			continue
		}
		if s, found := d.measureSemaphore(crowding{Profile: d.Profile, hold: h, alone: alone, number: i + 1}); found {
			d.Program.Semaphores = append(slices.Clip(d.Program.Semaphores), s)
			d.describeCapacity(h.Lock, s.Permits)
		}
	}
	return len(d.Program.Semaphores) > 0
}

// mayBeSemaphore reports whether a hold is the first of a key that has room for several claims. All its holds have to be
// acquired by the same code: a read-write lock has no one capacity.
func mayBeSemaphore(solo *runner.Run, h *evidence.Hold) bool {
	if len(h.Claims) == 0 || !h.To.Happened() || h.Traits().Expiry != evidence.ServerTTL {
		return false
	}
	grant := h.Claims[0].Request
	hasRoom := func(x evidence.Change) bool {
		return x.Key == h.Lock && (x.Kind != evidence.Value || x.Member != "" || x.Increments)
	}
	differs := func(other *evidence.Hold) bool {
		return evidence.Family(other.Lock) == evidence.Family(h.Lock) &&
			(other.From.Before(h.From) || other.Claims[0].Request.Signature() != grant.Signature())
	}
	return slices.ContainsFunc(grant.Changes, hasRoom) && solo.FirstHold(differs) == nil
}

// measureSemaphore finds the smallest crowd that keeps a rival from a lock.
func (d *discovery) measureSemaphore(x crowding) (s process.Semaphore, found bool) {
	s.Family = evidence.Family(x.hold.Lock)
	// A rival gets past a crowd of size passed. The sizes double until it does not, and are then bisected.
	for passed, size := 0, 1; s.Permits != passed+1; {
		switch a := d.admit(x, x.behind(size)); {
		case a.crowd <= passed, a.enters && a.crowd < size:
			return s, false
		case a.enters && size == mostPermits:
			s.Permits = evidence.Unlimited
			return s, true
		case a.enters:
			passed = size
		default:
			s.Permits, s.AddsFirst = a.crowd, a.claims
		}
		if size = min(2*passed, mostPermits); s.Permits > 0 {
			size = (passed + s.Permits) / 2
		}
	}
	if !s.AddsFirst && x.looksFirst() { // It may count once more after it has added itself.
		a := d.admit(x, x.overtakenBy(s.Permits))
		s.AddsFirst = a.claims && !a.enters
	}
	return s, true
}

// describeCapacity says what the experiments cannot tell about the semaphore in a key.
func (d *discovery) describeCapacity(key string, permits int) {
	if permits == evidence.Unlimited {
		d.report.AddGap(runner.Gap{What: "the capacity of " + key, Blocking: true,
			Reason: fmt.Sprintf("%d copies hold it at once. If it is a semaphore, lower its limit for the test; if it is a read lock, "+
				"log markers with mode=read; if it is no lock, name it with --data", runner.MaxClients)})
	} else if permits > 1 {
		d.report.AddGap(runner.Gap{What: fmt.Sprintf("whether %s should have %d permits", key, permits),
			Reason: "so many copies get in when they come one at a time; a marker with permits=N states the number"})
	}
}

// crowding makes the cases in which c2 meets other copies, each of which is paused as soon as it has a lock.
type crowding struct {
	*Profile
	// hold is one of the solo run's, with its number from 1, and alone is the same in the solo run of c2.
	hold, alone *evidence.Hold
	number      int
}

// gap is the time between two arrivals. A later copy may be faster than alone, since the first has loaded the scripts.
func (x crowding) gap() time.Duration {
	return 2*(x.hold.From.At-x.Solo.RequestedAt(x.hold)) + 10*runner.Hop
}

// behind lets c2 come after a crowd.
func (x crowding) behind(size int) runner.Case {
	return x.with(size, x.hold.From.At+time.Duration(size)*x.gap())
}

// overtakenBy lets c2 come first, and holds back its grant until a crowd is in.
func (x crowding) overtakenBy(size int) runner.Case {
	pause := fault.Pause(x.alone.Client, fault.GC, time.Duration(size+1)*x.gap())
	c := x.with(size, x.hold.From.At-x.gap())
	return c.With(fault.Before(x.alone.Client, "request", x.alone.Claims[0].Request.Number).Do(pause))
}

// looksFirst reports whether c2 reads the key before its grant.
func (x crowding) looksFirst() bool {
	return slices.ContainsFunc(x.SoloOf(1).Requests, func(q *evidence.Request) bool {
		return q.Sent.Before(x.alone.Claims[0].Request.Sent) && runner.HasEffectOn(q, x.alone.Lock, evidence.Read)
	})
}

// with returns a case with a crowd and an arrival of c2. It ends once c2 could have worked, so that a waiter does not get in.
func (x crowding) with(size int, arrival time.Duration) runner.Case {
	c := x.WithRival(x.Solo.Case, x.hold.Lock, arrival)
	for i := 1; i < size; i++ {
		c = x.WithRival(c, x.hold.Lock, x.hold.From.At+time.Duration(i)*x.gap())
	}
	c.Horizon = x.hold.From.At + time.Duration(size)*x.gap() + x.alone.To.At - x.SoloOf(1).RequestedAt(x.alone) + judge.Jitter
	for client := range c.Starts {
		if name := runner.ClientName(client); name != x.alone.Client {
			c = c.With(fault.After(name, "acquire", x.number).Do(fault.Pause(name, fault.GC, c.Horizon)))
		}
	}
	return c
}

// admission is what happens to c2 in a case of a [crowding].
type admission struct {
	// crowd is the number of holders that it has met.
	crowd int
	// claims means that it adds itself to those, and enters that it then works as it does alone.
	claims, enters bool
}

func (d *discovery) admit(x crowding, c runner.Case) (a admission) {
	target, lock, rival := d.Target, x.alone.Lock, x.alone.Client
	target.Program.Semaphores = []process.Semaphore{{Family: evidence.Family(lock), Permits: evidence.Unlimited}}
	r := d.Simulate(&target, c, runner.MaxEvents/10)
	asks := slices.IndexFunc(r.Requests, func(q *evidence.Request) bool { return q.Client == rival && runner.Touches(q, lock) })
	if r.Err != nil || r.Unfinished || asks < 0 {
		return a
	}
	meeting := r.Requests[asks].Executed
	if own := r.FirstHold(func(h *evidence.Hold) bool { return h.Lock == lock && h.Client == rival }); own != nil {
		evicts := func(h *evidence.Hold) bool { return h.Lock == lock && h != own && h.Claims[0].EndedBy != nil }
		if !own.To.Happened() && r.FirstHold(evicts) != nil { // It gives back another's claim, so the claims are not the holders.
			return a
		}
		meeting, a.claims, a.enters = own.From, true, worksAlike(r, own, x.SoloOf(1), x.alone)
	}
	for _, h := range r.Holds {
		if h.Lock == lock && h.Client != rival && h.From.Before(meeting) && h.LiveAt(meeting) {
			a.crowd++
		}
	}
	return a
}

// worksAlike reports whether a hold has the writes of one in a solo run, and about its length.
func worksAlike(r *runner.Run, h *evidence.Hold, solo *runner.Run, alone *evidence.Hold) bool {
	work, _ := workAfterGrant(solo, alone.Lock)
	isOmitted := func(step *evidence.Request) bool {
		repeats := func(q *evidence.Request) bool {
			return q.Client == h.Client && len(q.Effects) > 0 && stepOf(q) == stepOf(step)
		}
		return step.Has(evidence.Write) && step.Sent.Before(alone.To) && !slices.ContainsFunc(r.Requests, repeats)
	}
	lasts := h.To.Happened() && h.To.At-h.From.At >= (alone.To.At-alone.From.At)/2
	return lasts && !slices.ContainsFunc(work, isOmitted) && answersAsAlone(r, solo)
}

// joinSemaphores returns the semaphores of some roles. One on whose capacity they differ is left without a limit.
func (d *discovery) joinSemaphores(roles []*role) (all []process.Semaphore) {
	for _, r := range roles {
		for _, s := range r.Program.Semaphores {
			holdsIt := func(h *evidence.Hold) bool { return evidence.Family(h.Lock) == s.Family }
			differs := func(other *role) bool {
				return other.hasLock() && other.Solo.FirstHold(holdsIt) != nil && !slices.Contains(other.Program.Semaphores, s)
			}
			if !slices.ContainsFunc(roles, differs) {
				all = AddOnce(all, s)
			} else if s.Permits > 1 {
				all = AddOnce(all, process.Semaphore{Family: s.Family, Permits: evidence.Unlimited})
				d.report.AddGap(runner.Gap{What: "mutual exclusion between the operations in " + s.Family, Blocking: true,
					Reason: "they differ in how they share it; log markers, with mode=read or permits=N"})
			}
		}
	}
	return all
}
