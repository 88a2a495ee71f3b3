package judge

import (
	"slices"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/outcome"
)

// This file is about the effects that must not repeat, because the user says so or because the lock's key stands for a period.

// Repeat is an effect that has happened before, although the user has declared it to happen at most once.
type Repeat struct {
	outcome.Effect
	Earlier *evidence.Request
	// Ignored is the failed read that could have prevented it, or nil.
	Ignored *evidence.Request
}

// Verdict implements [Fact].
func (Repeat) Verdict() Verdict { return Damage }

// Verdict implements [Fact].
func (Rerun) Verdict() Verdict { return Damage }

func (c *assessment) judgeRepeats() {
	for _, r := range c.repeats(c.Log) {
		switch at := r.Request.Executed; {
		case c.concerning(at.At, r.Request.Client, r.Earlier.Client).undisturbed():
			// The run for another client's fault may wait until the record of the first effect has expired.
			if c.undisturbed() || !hasExpired(r.Earlier.Hold, at) {
				c.add(r, Bug, at)
			}
		case c.ignoresRecordOf(r):
			r.Ignored = c.Trace().IgnoredRead()
			c.add(r, Bug, at)
		case c.repeatsUnaided:
			c.harms = append(c.harms, Harm{Fact: r, Blame: Bug, At: at, Follows: true})
		default:
			c.addUnlessCaused(r, Limit, at, anyHarm)
		}
	}
	for _, r := range c.reruns(c.Log) {
		if at := r.Effect.Executed; c.concerning(at.At, r.Released.Client(), r.Effect.Client).undisturbed() {
			c.add(r, Unknown, at)
		}
	}
}

// ignoresRecordOf reports whether a client goes on to a repeat after its read has failed, while no fault has hit the one that
// came first. Only a fault between an effect and its record leaves a correct program unable to tell.
func (run *Run) ignoresRecordOf(r Repeat) bool {
	read, at := run.Trace().IgnoredRead(), r.Request.Executed.At
	return read != nil && read.Client == r.Request.Client && r.Earlier.Executed.Before(read.Sent) && read.Sent.Before(r.Request.Sent) &&
		run.concerning(at, r.Earlier.Client).undisturbed() && !run.concerning(at, read.Client).lockTaken()
}

// hasExpired reports whether a hold was left to expire, and has done so by some moment. It may be nil.
func hasExpired(h *evidence.Hold, by evidence.Moment) bool {
	return h != nil && !h.LiveAt(by) && !slices.ContainsFunc(h.Claims, (*evidence.Claim).Surrendered)
}

func (r *Reference) declares(e outcome.Effect) bool {
	return r.Once.MatchData(e.Key) || r.Once.Match(e.Place)
}

func (r *Reference) declaresWrite(w outcome.Write) bool {
	return (w.Appends || w.IsExternal()) && r.declares(outcome.Effect{Key: w.Key, Place: r.Spec.PlaceOf(w.Request, w.Key)})
}

// declaredEffects returns the effects of a run that [Reference.Once] matches.
func (r *Reference) declaredEffects(log *evidence.Log) []outcome.Effect {
	if len(r.Once) == 0 {
		return nil
	}
	return slices.DeleteFunc(r.Spec.Trace(log).Effects(), func(e outcome.Effect) bool { return !r.declares(e) })
}

// HasEffect reports whether a run has an effect that a pattern for [Reference.Once] matches.
func (r *Reference) HasEffect(log *evidence.Log, pattern string) bool {
	single := *r
	single.Once = evidence.Patterns{pattern}
	return len(single.declaredEffects(log)) > 0
}

// effectCounts is what runs of one copy show of the effects of one kind.
type effectCounts struct {
	// total is the most in a run, and distinct the most with different contents.
	total, distinct int
	// recurs means that an endless copy goes on having them. Otherwise it has had no more until quietUntil.
	recurs     bool
	quietUntil time.Duration
}

// isLimited reports whether one copy has no more than those by some time.
func (n effectCounts) isLimited(isFinite bool, at time.Duration) bool {
	return n.distinct > 0 && (isFinite || !n.recurs && at <= n.quietUntil)
}

func (r *Reference) learnEffects(s outcome.Samples) {
	r.effects = map[string]effectCounts{}
	for _, log := range s.Solo {
		counts, seen := map[string]effectCounts{}, map[string]bool{}
		for _, e := range r.declaredEffects(log) {
			n := counts[e.Kind]
			if n.total++; !seen[e.Exact] {
				n.distinct++
			}
			counts[e.Kind], seen[e.Exact] = n, true
			from, to := log.Requests[0].Sent.At, log.Requests[len(log.Requests)-1].Sent.At
			known := r.effects[e.Kind]
			r.effects[e.Kind] = effectCounts{total: max(known.total, n.total), distinct: max(known.distinct, n.distinct),
				recurs: known.recurs || e.Request.Sent.At > (from+to)/2, quietUntil: max(known.quietUntil, to)}
		}
	}
	r.repeatsUnaided = slices.ContainsFunc(slices.Concat(s.Solo, s.Serial), func(log *evidence.Log) bool { return len(r.repeats(log)) > 0 })
}

// repeats returns the declared effects of a run that happen more often than in a run of one copy, or with the same content.
func (r *Reference) repeats(log *evidence.Log) (repeats []Repeat) {
	byKind, byContent := map[string][]*evidence.Request{}, map[string]*evidence.Request{}
	for _, e := range r.declaredEffects(log) {
		counts, earlier := r.effects[e.Kind], byKind[e.Kind]
		switch {
		case r.Scheduled && counts.total > counts.distinct: // It is due at every tick, so only its rate can be wrong.
		case e.Request.Duplicates != nil:
			repeats = append(repeats, Repeat{Effect: e, Earlier: e.Request.Duplicates})
		case byContent[e.Exact] != nil:
			repeats = append(repeats, Repeat{Effect: e, Earlier: byContent[e.Exact]})
		case counts.isLimited(r.Spec.Finite(), e.Request.Sent.At) && len(earlier) >= counts.distinct:
			repeats = append(repeats, Repeat{Effect: e, Earlier: earlier[0]})
		}
		byKind[e.Kind], byContent[e.Exact] = append(earlier, e.Request), e.Request
	}
	return repeats
}

// Lookalike returns a declared effect that one copy has several times, with only other times, IDs or random values, or nil. Those may
// be repeats. If the copy has no end of them, no number is too high either, and uncounted is true.
func (r *Reference) Lookalike(solo *evidence.Log) (q *evidence.Request, uncounted bool) {
	for _, e := range r.declaredEffects(solo) {
		counts := r.effects[e.Kind]
		if !r.Spec.Finite() && counts.recurs && !r.Scheduled {
			return e.Request, true
		}
		if q == nil && counts.distinct > 1 && !r.Scheduled {
			q = e.Request
		}
	}
	return q, false
}

// Rerun is a job that a second copy has done again within the period that its key stands for.
type Rerun struct {
	// Released is the first copy's claim, and Effect what the second has repeated.
	Released *evidence.Claim
	Effect   *evidence.Request
	Period   time.Duration
}

// reruns returns the periodic jobs that a run has done twice.
func (r *Reference) reruns(log *evidence.Log) []Rerun {
	if len(r.Periods) == 0 {
		return nil
	}
	var reruns []Rerun
	claims, effects := r.claims(log), r.Spec.Trace(log).Effects()
	under := func(c *evidence.Claim) []outcome.Effect {
		return slices.DeleteFunc(slices.Clone(effects), func(e outcome.Effect) bool {
			return !e.Adds || e.Request.Client != c.Client() || !c.Request.Executed.Before(e.Request.Sent) || !c.LiveAt(e.Request.Sent)
		})
	}
	for i, first := range claims {
		// A shorter TTL shows that the key is not meant to last for its period.
		period := r.Periods[first.Request.Shape]
		if period == 0 || first.TTL < period/2 || !first.Surrendered() {
			continue
		}
		done := under(first)
		for _, second := range claims[i+1:] {
			if second.Key != first.Key || second.Client() == first.Client() {
				continue
			}
			for _, e := range under(second) {
				if slices.ContainsFunc(done, func(earlier outcome.Effect) bool { return earlier.Kind == e.Kind }) {
					reruns = append(reruns, Rerun{first, e.Request, period})
				}
			}
		}
	}
	return reruns
}
