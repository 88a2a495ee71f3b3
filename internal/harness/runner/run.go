package runner

import (
	"slices"

	"locksim/check"
	"locksim/internal/experiment"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/process"
)

var Reasons = map[experiment.Flaw]string{
	experiment.Unfinished:  "the run did not finish within its limit of events",
	experiment.FaultMissed: "the program did not reach the place of the fault",
	experiment.NoContender: "no second client contended for the same lock while it mattered",
}

// WhyUntested returns why a run says nothing about its fault, or "".
func (r *Run) WhyUntested() string {
	switch {
	case r.Err != nil:
		return "the run failed"
	case r.IsDistorted():
		return "the program used something that is not simulated"
	case r.Harms.Undecided() && !r.Buggy:
		return "two clients may have held the lock, but the requests cannot tell; log markers"
	}
	flaw := experiment.Run{Harmful: HarmOf(r.Harms).Any(), Unfinished: r.Unfinished, Missed: r.Missed, Contended: r.Contended}.Flaw()
	if flaw == experiment.NoContender && len(r.LockKeys) == 0 && len(r.Holds) == 0 {
		const reason = "no second client contended for the same data while it mattered"
		if len(r.Once) > 0 {
			return reason
		}
		return reason + "; if an insert or a call must not repeat, name it with --once"
	}
	return Reasons[flaw]
}

// IsLimit reports whether the harm of a run would also come to a program without its bugs.
func (r *Run) IsLimit() bool { return r.Harms.ByDesign() && !r.FollowsBug }

func HarmOf(harms judge.Harms) experiment.Harm {
	return experiment.Harm{TwoHolders: harms.TwoHolders(), Damaged: harms.Damaged(), Repeated: harms.Repeated()}
}

// Run is a case that has been simulated.
type Run struct {
	*judge.Run
	Case Case
	// Events is its cost.
	Events int
	// Err means that the simulation failed. The evidence ends there.
	Err error
	// Unfinished means that it hit the bound on events.
	Unfinished bool
	// WorkUnseen means that an observation hit that bound while the client may have been working on an expired lease.
	WorkUnseen bool
	// Missed means that a fault was not injected.
	Missed  bool
	Promise check.Status
	// Harms is nil until the run has been assessed, and buggy then means that it has an error, or does worse than its control.
	Harms judge.Harms
	Buggy bool
	// Warned means that it shows a harm which may be no bug.
	Warned bool
	// FollowsBug means that it varies a run whose harm was no limit of the design.
	FollowsBug bool
	// Contended means that another client tried the lock while the fault mattered.
	Contended bool

	// contested caches [Run.Contested].
	contested []*evidence.Request
}

// Own returns a copy of a run that several goroutines share, since a run caches what it is asked.
func (r *Run) Own() *Run {
	own := *r
	own.Run = r.Run.Own()
	return &own
}

// IsWhole reports whether a run has gone to its end as it would have in production.
func (r *Run) IsWhole() bool { return r.Err == nil && !r.Unfinished && !r.IsDistorted() }

// ShowsHarm reports whether a run keeps its fault from being called harmless.
func (r *Run) ShowsHarm() bool { return r.Buggy || HarmOf(r.Harms).Any() }

func (r *Run) DamagesData() bool { return r.Harms.Damaged() }

func ForEachWrite(r *Run, f func(*evidence.Request, evidence.Effect)) {
	for _, q := range r.Requests {
		for _, effect := range q.Effects {
			if effect.Kind == evidence.Write {
				f(q, effect)
			}
		}
	}
}

// LoginDuring returns the login that a program was handling when it sent a request, or nil.
func (r *Run) LoginDuring(q *evidence.Request) *evidence.Exchange {
	if x := r.ExchangeAt(q.Client, q.Sent); x != nil && x.Login {
		return x
	}
	return nil
}

// OwnMisses returns what the copies of a run have missed.
func (r *Run) OwnMisses() []*evidence.Miss {
	return slices.DeleteFunc(slices.Clone(r.Misses), func(m *evidence.Miss) bool { return m.Client == process.SetupClient })
}

// FirstMisses returns the first miss of each thing.
func FirstMisses(all []*evidence.Miss) (first []*evidence.Miss) {
	for _, m := range all {
		if !slices.ContainsFunc(first, func(known *evidence.Miss) bool { return known.What == m.What }) {
			first = append(first, m)
		}
	}
	return first
}

// IsDistorted reports whether a run shows nothing about the program: it has got an answer that no real server would
// give, or a command of the lock itself is not simulated.
func (r *Run) IsDistorted() bool {
	return len(r.Unsupported) > 0 || slices.ContainsFunc(r.Misses, r.IsLockCommand)
}

func (r *Run) IsLockCommand(m *evidence.Miss) bool {
	q := m.Request
	if q == nil || m.Kind == guest.Setting || m.Client == process.SetupClient {
		return false
	}
	framed := q.Phase == evidence.Acquiring || q.Phase == evidence.Releasing
	return r.IsLockRequest(q) || slices.ContainsFunc(m.Words, r.LockKeys.Match) || framed && m.Kind == guest.Store && r.inWork(m)
}

// Work is a time in which a copy does what is tested: a hold, or all the requests of a copy without a lock.
type Work struct {
	Client string
	// Actors holds the callers that have begun it.
	Actors []guest.Caller
	// From is when it began to acquire, held when it had the lock, and to when it had released it, if ever.
	From, Held, To evidence.Moment
}

func (k Work) Includes(client string, from guest.Caller) bool {
	return client == k.Client && slices.ContainsFunc(k.Actors, from.Continues)
}

func (k Work) Spans(m evidence.Moment) bool { return !m.Before(k.From) && m.Before(k.To) }

func (r *Run) Works() (all []Work) {
	for _, h := range r.Holds {
		all = append(all, Work{h.Client, h.Acquirers, h.Attempted, h.From, h.Done})
	}
	if len(r.LockKeys) > 0 || len(all) > 0 {
		return all
	}
	for _, q := range r.Requests {
		if len(q.Effects) == 0 {
			continue
		}
		// Any later step may be a part of the work, since no release ends it.
		if i := slices.IndexFunc(all, func(k Work) bool { return k.Client == q.Client }); i < 0 {
			all = append(all, Work{Client: q.Client, Actors: []guest.Caller{q.Caller}, From: q.Sent, Held: q.Sent})
		} else if q.WritesData() && !all[i].Includes(q.Client, q.Caller) {
			all[i].Actors = append(all[i].Actors, q.Caller)
		}
	}
	return all
}

func (r *Run) inWork(m *evidence.Miss) bool {
	return slices.ContainsFunc(r.Works(), func(k Work) bool { return k.Spans(m.Moment) && k.Includes(m.Client, m.Caller) })
}

func Touches(q *evidence.Request, key string) bool {
	return !q.Failed && (len(q.Effects) > 0 || q.Blocked.Happened()) && slices.Contains(q.Keys, key) ||
		slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool { return e.Key == key })
}

func HasEffectOn(q *evidence.Request, key string, kind evidence.EffectKind) bool {
	return slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool { return e.Kind == kind && e.Key == key })
}

// FirstLike returns a run's first request with the signature of q, or nil.
func (r *Run) FirstLike(q *evidence.Request) *evidence.Request {
	if i := slices.IndexFunc(r.Requests, func(other *evidence.Request) bool { return other.Signature() == q.Signature() }); i >= 0 {
		return r.Requests[i]
	}
	return nil
}
