package judge

import (
	"slices"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/outcome"
)

// Reference is what a program does when no two operations run at once. The zero value knows nothing,
// and finds only the harm that a single run proves.
type Reference struct {
	// Spec is what it does to the data, and what it answers.
	Spec outcome.Spec
	// Once matches the effects that the user has declared to happen at most once.
	Once evidence.Patterns
	// Scheduled means that the program follows the wall clock.
	Scheduled bool
	// Periods holds, by the shape of an acquire, how often its key changes with the time.
	Periods map[string]time.Duration
	// Woken holds the signatures of the attempts after which a refused client sleeps until the release wakes it.
	Woken map[string]bool
	// Campaigns holds the signatures of the requests for the lock that a rival sends before it has ever held it.
	Campaigns map[string]bool
	// EndsAsRival holds the names of the operations that come to their end if they find a live holder.
	EndsAsRival map[string]bool

	// blindInSeries holds the signatures of the blind writes that a second copy makes, other than to a new record of its own.
	blindInSeries map[string]bool
	// effects holds, by their kind, how often one copy has had the effects that Once matches.
	effects map[string]effectCounts
	// repeatsUnaided means that some sample repeats one of them.
	repeatsUnaided bool
	// acquires holds the shapes of the requests that acquire a lock, and whether it was ever released.
	acquires map[string]bool
	// passedOn is the set of the families of the keys that a second client gets in series, once the first has released them.
	passedOn map[string]bool
	// reserves says of such a shape whether it is sent for an HTTP request that succeeds, and never releases the lock itself.
	reserves map[string]bool
	// releases holds the signatures of the requests with which a client frees its lock.
	releases map[string]bool
	// completions holds those with which it ends its work by storing another value in a lock's key that stays.
	completions map[string]bool
	// acknowledgements holds those with which it finishes the job that it has leased, so that nobody can take it again.
	acknowledgements map[string]bool
	// assents holds, by the shape of such a request, its reply.
	assents map[string]string
	// holdersAnswers is the set of the answers that queries get while their sender has its lock.
	holdersAnswers map[answer]bool
	// opensAnyway holds the signatures of the requests for which a holder opens and closes a connection without any fault.
	opensAnyway map[string]bool
	// refused holds the signatures of the requests that left the data as it was.
	refused map[string]bool
}

// Learn replaces what the reference knows from samples.
func (r *Reference) Learn(scope outcome.Scope, s outcome.Samples) {
	r.Spec = *outcome.Learn(scope, s)
	r.acquires, r.releases, r.refused = map[string]bool{}, map[string]bool{}, map[string]bool{}
	r.assents, r.reserves, r.completions = map[string]string{}, map[string]bool{}, map[string]bool{}
	for _, log := range slices.Concat(s.Solo, s.Serial) {
		for _, c := range r.claims(log) {
			r.acquires[c.Request.Shape] = r.acquires[c.Request.Shape] || c.Surrendered()
			x := log.ExchangeAt(c.Client(), c.Request.Sent)
			always, seen := r.reserves[c.Request.Shape]
			r.reserves[c.Request.Shape] = (always || !seen) && x != nil && x.Accepted() && outlasts(log, c, x)
			if c.Surrendered() {
				r.releases[c.EndedBy.Signature()], r.assents[c.EndedBy.Shape] = true, c.EndedBy.Reply
			}
		}
		for _, h := range log.Holds {
			if s.Finite && h.Granted && RecordsResult(log, h) {
				r.completions[h.Claims[0].Refresh.Signature()] = true
			}
		}
		for _, q := range log.Requests {
			if len(q.Effects) > 0 && !q.Has(evidence.Write) {
				r.refused[q.Signature()] = true
			}
		}
	}
	if s.Finite {
		r.learnAcknowledgements(s.Serial)
	} else { // A poller comes after itself.
		r.learnAcknowledgements(slices.Concat(s.Solo, s.Serial))
	}
	r.learnAnswers(slices.Concat(s.Solo, s.Serial))
	r.learnOpenings(s.Solo)
	r.learnHandovers(s.Serial)
	r.learnBlindWrites(s.Serial)
	r.learnEffects(s)
}

// seenRefused reports whether a request of this kind has also had no effect without any contention.
func (r *Reference) seenRefused(q *evidence.Request) bool { return r.refused[q.Signature()] }

// IsAcquire reports whether the program normally acquires a lock with a request of this shape.
func (r *Reference) IsAcquire(q *evidence.Request) bool {
	_, acquires := r.acquires[q.Shape]
	return acquires
}

// IsRelease reports whether a request of this kind frees the lock if its sender still has it.
func (r *Reference) IsRelease(q *evidence.Request) bool { return r.releases[q.Signature()] }

// writes returns the writes of a run that are data, in the order of their execution.
func (r *Reference) writes(log *evidence.Log) []outcome.Write { return r.Spec.Writes(log) }

// outlasts reports whether a claim is left to expire, or to a later request than its own.
func outlasts(log *evidence.Log, c *evidence.Claim, own *evidence.Exchange) bool {
	if !c.Surrendered() {
		return true
	}
	releaser := log.ExchangeAt(c.Client(), c.Ended)
	return releaser != nil && releaser != own
}

// RecordsResult reports whether a holder gives its key a new value once, after its work, and leaves that there. That may remove
// its name from the key.
func RecordsResult(log *evidence.Log, h *evidence.Hold) bool {
	claim, last := h.Claims[0], h.Claims[0].Refresh
	stores := func(e evidence.Effect) bool {
		return e.Kind == evidence.Write && e.Key == claim.Key && e.Value != claim.Value
	}
	goesOn := func(q *evidence.Request) bool {
		return q.Hold == h && q != last && (h.Affected(q, evidence.Renew) && q.Shape == last.Shape || last.Sent.Before(q.Sent) && q.WritesData())
	}
	stays := !claim.Surrendered() || claim.EndedBy == last
	return stays && last != claim.Request && slices.ContainsFunc(last.Effects, stores) && !slices.ContainsFunc(log.Requests, goesOn)
}
