package discover

import (
	"slices"
	"strings"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/runner"
)

// isScratch reports whether a key is set without a condition and removed in the same atomic request, so that nobody sees it.
func isScratch(c *evidence.Claim) bool {
	return c.Traits.Expiry == evidence.ServerTTL && !c.Conditional && c.EndedBy == c.Request
}

// isRecreated reports whether the request that has removed a key has also set it again, which updates it and frees nothing.
func isRecreated(c *evidence.Claim) bool {
	setsAgain := func(e evidence.Effect) bool {
		return e.Kind == evidence.Grant && e.Key == c.Key && e.Claim != c && e.Claim.EndedBy != c.EndedBy
	}
	return c.EndedBy != nil && slices.ContainsFunc(c.EndedBy.Effects, setsAgain)
}

// isSweptUp reports whether a request leaves a row with a deadline, and only a timer changes it, after that. This is no late release.
func isSweptUp(r *runner.Run, c *evidence.Claim) bool {
	if c.Traits.Expiry != evidence.StoredTimestamp || r.ExchangeAt(c.Client(), c.Request.Sent) == nil || c.TTL == 0 {
		return false
	}
	i := slices.IndexFunc(r.Requests, func(q *evidence.Request) bool {
		return c.Request.Sent.Before(q.Sent) && runner.Touches(q, c.Key) && q.Has(evidence.Write, evidence.Grant, evidence.Renew, evidence.Remove)
	})
	due := c.Request.Executed.At + c.TTL - time.Second
	return i >= 0 && r.Requests[i].Executed.At >= due && !r.Spec.IsUnasked(c.Request) &&
		(r.Spec.IsUnasked(r.Requests[i]) || sleepsUntil(r, c.Request, due) && r.Requests[i].Executed.At < due+promptRound)
}

// sleepsUntil reports whether the handler that has sent a request answers, and then uses no data before some time.
func sleepsUntil(r *runner.Run, sent *evidence.Request, due time.Duration) bool {
	answered := r.ExchangeAt(sent.Client, sent.Sent).Answered
	return answered.Happened() && answered.At < due && !slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool {
		return answered.At+judge.Jitter < q.Sent.At && q.Sent.At < due && len(q.Effects) > 0 && !r.Spec.IsUnasked(q) && r.Continues(q, sent)
	})
}

// Without markers, a lock is whatever makes a rival wait or skip its work. Each key that could do so
// is probed. Its name plays no part.

// MaxProbes is the number of keys that are probed among those with the marks of a lock, and again among the others. A
// request may fill dozens of caches on its way to the lock.
const MaxProbes = 12

// candidate is a family of keys that a solo run sets.
type candidate struct {
	// claim is the first, and scene the solo run that has it.
	claim *evidence.Claim
	scene *runner.Run
	// released means that the program removes the key again, or tries to.
	released bool
	// isGuardedPermit means that it is a semaphore behind a brief mutex, which is all that the rival of a probe meets.
	isGuardedPermit bool
	// probed is zero until its probe.
	probed
}

func (c *candidate) family() string { return evidence.Family(c.claim.Key) }

// isRow reports whether the server takes the key for data, and leaves its expiry to the clients.
func (c *candidate) isRow() bool { return c.claim.Traits.Expiry == evidence.StoredTimestamp }

// isPrimitive reports whether the key is a lock without a probe: the server offers it as one, or it is
// a row that its owner gives up or renews, and that others take over once it is old.
func (c *candidate) isPrimitive() bool {
	if c.isRow() {
		return c.claim.Lapses && (c.released || c.claim.Refresh != c.claim.Request)
	}
	return c.claim.Traits.Expiry != evidence.ServerTTL || c.claim.Traits.LibraryRenews && !c.claim.Traits.MayBeData
}

// hasEndDate reports whether the key is a row whose deadline is further off than any rival would wait, as that of a coupon is.
func (c *candidate) hasEndDate() bool { return c.isRow() && c.claim.TTL > judge.Eternity }

// endsRequest reports whether an HTTP request sets the key just before it answers, so that it guards no work.
// A rival seems to wait for such a row if its program retries every error, even that for a duplicate.
func (c *candidate) endsRequest() bool {
	grant := c.claim.Request
	x := c.scene.ExchangeAt(grant.Client, grant.Sent)
	return x != nil && x.Answered.Happened() && x.Answered.At-grant.Received.At < judge.Jitter && !c.precedesWrite()
}

// actsAsLock reports whether the key has two of the three marks of a lock: it is set on a condition,
// it expires, and it is removed again.
func (c *candidate) actsAsLock() bool {
	expires := c.claim.TTL > 0
	return !c.isRow() && (c.claim.Conditional && (expires || c.released) || expires && c.released)
}

// candidates returns the keys of some solo runs that could hold up a rival, in the order of their first use.
func (s *Profile) candidates(solos ...*runner.Run) []*candidate {
	var all []*candidate
	for _, r := range solos {
		var previous *evidence.Request
		sweptUp := map[string]bool{}
		for _, q := range r.Requests {
			for _, effect := range q.Effects {
				claim := effect.Claim
				if effect.Kind != evidence.Grant || claim.Auxiliary || s.Program.Data.Match(claim.Key) || s.Program.Queue.Match(claim.Key) {
					continue
				}
				if s.isSession(claim, r, solos) || isCached(r, claim) || isScratch(claim) || isJob(r, claim) || isInFlight(r, claim) {
					continue
				}
				sweptUp[claim.Key] = sweptUp[claim.Key] || isSweptUp(r, claim)
				if sweptUp[claim.Key] { // The timer's mark looks like a new owner.
					continue
				}
				c := &candidate{claim: claim, scene: r, released: claim.Surrendered() && !isRecreated(claim)}
				if i := slices.IndexFunc(all, func(known *candidate) bool { return known.family() == c.family() }); i >= 0 {
					// Data, too, may be updated on a condition in one place, and be set and removed in another.
					all[i].released = all[i].released || c.released && (claim.Conditional || !all[i].claim.Conditional)
					continue
				}
				isUpdated := claim.TTL == 0 && !c.isRow() && isWrittenAgain(c) // A last look at such a key is for its value.
				c.released = c.released || claim.Conditional && !isUpdated && triesToRelease(r, claim)
				if claim.Conditional || c.released || c.isPrimitive() || checksFirst(previous, q, claim.Key) && claim.TTL > 0 {
					all = append(all, c)
				}
			}
			if len(q.Effects) > 0 {
				previous = q
			}
		}
	}
	return all
}

// checksFirst reports whether a request for a key directly follows a read of it.
func checksFirst(previous, q *evidence.Request, key string) bool {
	return previous != nil && slices.Contains(previous.Keys, key) && !previous.Has(evidence.Write) &&
		q.Sent.At-previous.Received.At <= 5*runner.Hop
}

// triesToRelease reports whether the last request for a claim's key is a later call that changes nothing.
// That is a release which has no effect, or one that comes after the TTL.
func triesToRelease(r *runner.Run, c *evidence.Claim) bool {
	for _, q := range slices.Backward(r.Requests) {
		if q.Service == c.Request.Service && slices.Contains(q.Keys, c.Key) && len(q.Effects) > 0 && !isUnrelatedPoll(r, q, c) {
			sameCode := slices.ContainsFunc(r.Requests, func(earlier *evidence.Request) bool {
				return earlier.Shape == q.Shape && !c.Request.Sent.Before(earlier.Sent)
			})
			return !sameCode && !q.Has(evidence.Write, evidence.Renew) && q.Sent.At-c.Request.Received.At > 5*runner.Hop
		}
	}
	return false
}

// inferLocks returns the families of the keys that serve as locks in the solo runs of c1 and c2.
func (d *discovery) inferLocks(first, second *runner.Run) evidence.Patterns {
	all := d.ofOperations(d.candidates(first, second), d.report)
	all = slices.DeleteFunc(all, func(c *candidate) bool { return d.withData.Match(c.claim.Key) })
	for {
		var families evidence.Patterns
		locks := d.chooseLocks(all, second)
		for _, c := range locks {
			if reason := d.reasonForData(c, second); reason != "" {
				d.report.AddGap(dataGap(c, reason))
				all = slices.DeleteFunc(all, func(other *candidate) bool { return other == c })
			} else {
				families = append(families, c.family())
			}
		}
		if len(families) == len(locks) {
			return families
		}
	}
}

// chooseLocks returns the candidates that are most like locks, given the solo run of c2.
func (d *discovery) chooseLocks(all []*candidate, second *runner.Run) []*candidate {
	if len(all) == 1 && (all[0].actsAsLock() || all[0].isPrimitive()) {
		return slices.Clone(all)
	}
	// A gate holds up a rival, but is left to expire.
	var locks, gates, others []*candidate
	probes := map[bool]int{}
	for _, c := range all {
		i := probes[c.actsAsLock()]
		probes[c.actsAsLock()]++
		if i >= MaxProbes && c.actsAsLock() {
			d.report.AddGap(runner.Gap{What: "the key " + c.claim.Key,
				Reason: "too many keys could be locks; name them with --lock", Blocking: true})
			continue
		} else if i < MaxProbes && !c.isPrimitive() && c.run == nil {
			c.probed = d.probe(c, second)
		}
		c.isGuardedPermit = !c.isRow() && outlastsGuard(c, locks) && d.admitsToWork(c, second)
		switch holdsUp := c.holdsUp(); {
		case isPartOfRelease(c, locks), isOwnRecord(c, locks, second):
		case c.isPrimitive() && !guardsTransaction(c, locks), holdsUp && c.released,
			c.response == waits && c.claim.TTL == 0 && !(c.isRow() && c.endsRequest()):
			locks = append(locks, c)
		case c.response <= bypasses && c.claim.Conditional && c.released && !c.isPrimitive() && !c.isRow(), isTakenLike(c, locks),
			c.isGuardedPermit:
			locks = append(locks, c)
		case holdsUp && (c.claim.TTL > 0 && !c.hasEndDate() && !(c.isRow() && c.endsRequest()) || c.claim.Lapses):
			gates = append(gates, c)
		case holdsUp:
			if !c.isRow() && !isWrittenAgain(c) && !c.isTheWork() {
				d.Baseline.Records = append(d.Baseline.Records, c.family())
			}
			d.describeRecord(c)
		case c.actsAsLock(), c.released && !c.isRow() && (enclosesWork(c) || len(locks) == 0 && d.admitsToWork(c, second)):
			others = append(others, c) // It may be a semaphore, or a lock that excludes nobody.
		}
	}
	// A broken lock keeps nobody out, so the others are dropped only in favour of one that is seen to.
	if slices.ContainsFunc(locks, func(c *candidate) bool { return c.gates }) {
		locks = slices.DeleteFunc(locks, (*candidate).gatesNothing)
	}
	locks = append(locks, readSidesOf(locks, all)...)
	if len(locks) > 0 || len(gates) > 0 { // Beside a lock, such a key is what it seems.
		d.Baseline.Records = nil
	}
	if len(locks) == 0 {
		locks = gates
	}
	if len(locks) == 0 && len(others) > 0 {
		// A semaphore may give each holder a key of its own beside the one that they share.
		isShared := func(c *candidate) bool { return c.claim.Request == others[0].claim.Request && c.response != bypasses }
		locks = []*candidate{others[max(0, slices.IndexFunc(others, isShared))]}
	}
	return locks
}

// describeRecord lists a key that stays for good, unless it is a row that a request writes last, as with any unique key.
func (d *discovery) describeRecord(c *candidate) {
	gap := runner.Gap{What: "the key " + c.claim.Key, Reason: "it makes a rival skip its work, and is neither released nor " +
		"left to expire, so it is taken for a record that the work is done. If it is a lock, name it with --lock",
		Faults: disruptions, Assumption: noLockInData}
	if row, isLeaseRow := strings.CutPrefix(c.claim.Key, "lease:"); isLeaseRow && c.isRow() {
		if !c.gates && !c.hasEndDate() && c.response != waits && c.scene.ExchangeAt(c.claim.Client(), c.claim.Request.Sent) != nil {
			return
		}
		if c.hasEndDate() {
			gap.Reason = "it is not released and ends after over a day, so it is taken for data. If it is a lock, name it with --lock"
		}
		gap.What, gap.Reason = "the row "+row+" as a lock", gap.Reason+" "+c.claim.Key
	}
	d.report.AddGap(gap)
}

// enclosesWork reports whether a key is set before a run's first write to another, and removed after its last.
func enclosesWork(c *candidate) bool {
	inside, outside := false, false
	runner.ForEachWrite(c.scene, func(q *evidence.Request, write evidence.Effect) {
		if evidence.Family(write.Key) != c.family() {
			during := c.claim.Request.Received.Before(q.Sent) && q.Sent.Before(c.claim.Ended)
			inside, outside = inside || during, outside || !during && q.Sent.Before(c.claim.Request.Sent)
		}
	})
	return inside && !outside
}

// gatesNothing reports whether a rival has met a key and omitted nothing because of it. That is excused
// in a key that is seen to be released, since its work may be invisible.
func (c *candidate) gatesNothing() bool {
	return c.response == bypasses || c.refuted && !c.isGuardedPermit || c.response == skips && !c.gates && !c.claim.Surrendered()
}

// outlastsGuard reports whether a key is set under one of some locks and removed after its release, as the permit of a semaphore may be.
func outlastsGuard(c *candidate, locks []*candidate) bool {
	return c.released && slices.ContainsFunc(locks, func(lock *candidate) bool { return lock.scene == c.scene && guards(lock.claim, c.claim) })
}

// isTakenLike reports whether a key that an outer lock hides from rivals is taken by the same code as that.
func isTakenLike(c *candidate, locks []*candidate) bool {
	return c.response == unreached && c.claim.Conditional && slices.ContainsFunc(locks, func(outer *candidate) bool {
		return (outer.holdsUp() || outer.isPrimitive()) && outer.claim.Request.Shape == c.claim.Request.Shape
	})
}

// isPartOfRelease reports whether a key is set by the request that frees a lock, as a wake-up signal is.
func isPartOfRelease(c *candidate, locks []*candidate) bool {
	return !c.isPrimitive() && slices.ContainsFunc(locks, func(lock *candidate) bool { return lock.claim.EndedBy == c.claim.Request })
}

// isOwnRecord reports whether a holder stores a key for good that its rival does not use. To read that back is no release.
func isOwnRecord(c *candidate, locks []*candidate, rival *runner.Run) bool {
	covers := func(lock *candidate) bool {
		return lock.scene == c.scene && lock.claim.LiveAt(c.claim.Request.Executed)
	}
	return !c.isPrimitive() && !c.holdsUp() && c.claim.TTL == 0 && !c.claim.Surrendered() && slices.ContainsFunc(locks, covers) &&
		!c.isUsedIn(rival)
}

// guardsTransaction reports whether a candidate is a session's lock that is taken under a lock of
// another kind, as a row is locked on the way to its update.
func guardsTransaction(c *candidate, locks []*candidate) bool {
	return c.claim.Traits.Expiry == evidence.SessionEnd && slices.ContainsFunc(locks, func(outer *candidate) bool {
		return outer.scene == c.scene && outer.claim.Traits.Expiry != evidence.SessionEnd && outer.claim.LiveAt(c.claim.Request.Executed)
	})
}

// passThrottle looks for a key that keeps rivals from reaching the lock, and that is left to expire.
// From then on c1 is delayed until that key has expired, so that a rival can get past it too.
func (d *discovery) passThrottle() {
	hold := d.Solo.Holds[0]
	for _, c := range d.candidates(d.Solo) {
		claim := c.claim
		if c.released || claim.TTL == 0 || d.Baseline.LockKeys.Match(claim.Key) || !claim.Request.Received.Before(hold.Claims[0].Request.Sent) {
			continue
		}
		p := d.probe(c, d.Contenders[0])
		reachesLock := func(q *evidence.Request) bool { return q.Client == runner.ClientName(1) && d.Baseline.IsLockRequest(q) }
		if !p.holdsUp() || slices.ContainsFunc(p.run.Requests, reachesLock) {
			continue
		}
		delayed := d.Solo.Case
		delayed.Lateness = []runner.Lateness{{At: claim.Refresh.Executed.At + runner.Hop/2, For: claim.TTL + 20*runner.Hop}}
		if solo := d.observeCase(delayed, 0); len(solo.Holds) > 0 {
			d.Solo = solo
			d.report.AddGap(runner.Gap{What: "the key " + claim.Key, Reason: "it is left to expire, so it is taken for a throttle. " +
				"The lock behind it is tested with a client that is delayed until then"})
		}
		return
	}
}

// isWrittenAgain reports whether a solo run goes on to use a key as data.
func isWrittenAgain(c *candidate) bool {
	return slices.ContainsFunc(c.scene.Requests, func(q *evidence.Request) bool {
		return q != c.claim.Request && runner.HasEffectOn(q, c.claim.Key, evidence.Write)
	})
}

// isTheWork reports whether a grant updates data and no write follows. It changes other keys too, or ends a request.
func (c *candidate) isTheWork() bool {
	replaces := slices.ContainsFunc(c.claim.Request.Changes, func(x evidence.Change) bool { return x.Old != nil })
	changesOthers := c.claim.Request.HasOn(func(key string) bool { return key != c.claim.Key }, evidence.Write)
	return replaces && (changesOthers && !c.precedesWrite() || c.endsRequest())
}
