package tell

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"locksim/check"
	"locksim/history"
)

// Explain writes into v, the verdicts on h, the cause of each thing that went wrong.
func Explain(h *history.History, v *check.Verdicts) {
	causeOf := Causes(h)
	for _, c := range v.Charges() {
		if len(c.Facts) > 0 {
			c.Cause = causeOf(c)
		}
	}
}

// Causes returns a function that gives the text that [Explain] would write into a charge. A long log
// may have far more violations than will be shown.
func Causes(source history.Source) func(*check.Charge) string {
	r := narrate(source)
	return func(c *check.Charge) string { return r.cause(c.Facts) }
}

// cause tells facts, a sentence each.
func (r *narrator) cause(facts []check.Fact) string {
	sentences := make([]string, len(facts))
	for i := range facts {
		sentences[i] = r.fact(&facts[i]) + "."
	}
	return strings.Join(sentences, " ")
}

// happens is the sentence of event i: "At 2.010 c2 gets the lock from r5,r4,r3".
func (r *narrator) happens(i int32, at time.Duration) string {
	e, what := r.event(int(i)), r.says(int(i))
	if at == 0 {
		at = e.At
	}
	switch e.Why {
	case history.FreedRestart, history.FreedFailover:
		if c := r.causeOf(e); c.Kind == history.Fault { // whose line says more
			what = strikes(&c)
			what += missing(what, []string{r.key(int(i), e)})
		}
	case history.FreedExpired, history.FreedDeleted, history.FreedOverwritten, history.FreedOutdated, history.FreedEvicted:
		return fmt.Sprintf("At %s %s on %s", seconds(at), what, e.Who)
	}
	if e.Kind == history.Prolonged {
		return fmt.Sprintf("At %s %s on %s", seconds(at), what, e.Who)
	}
	if about, its := strings.CutPrefix(what, "its "); its {
		return fmt.Sprintf("At %s %s's %s", seconds(at), e.Who, about)
	}
	return fmt.Sprintf("At %s %s %s", seconds(at), e.Who, what)
}

// fact is one sentence of a cause.
func (r *narrator) fact(f *check.Fact) string {
	if f.Is == check.Happened {
		return r.happens(f.Event, f.At)
	}
	e := &history.Event{}
	if f.Event >= 0 {
		e = r.event(int(f.Event))
	}
	other, at := r.event(int(f.Other)), seconds(f.At)
	switch f.Is {
	case check.GoodUntil:
		switch {
		case f.At == history.Forever:
			return e.Who + "'s lock has no TTL"
		case f.At > e.Until:
			return e.Who + "'s lock-delay lasts until " + at
		}
		return e.Who + "'s lease is valid until " + at
	case check.Expires:
		return e.Who + "'s lock expires at " + at
	case check.HasToken:
		return fmt.Sprintf("%s with token %d", r.happens(f.Event, f.At), e.Token)
	case check.NoMajority:
		return fmt.Sprintf("Without %s, %s would have no majority", and(strings.Split(f.Nodes, ",")), e.Who)
	case check.Apart:
		return fmt.Sprintf("%s's lock is on %s and %s's on %s, and neither knows of the other", e.Who, e.Votes, other.Who, other.Votes)
	case check.NotMeasured:
		return fmt.Sprintf("That lock expired at %s, but %s does not measure how long the acquire took", at, e.Who)
	case check.NotShown:
		return fmt.Sprintf("That lock expired at %s, but %s's clock does not show it", at, e.Who)
	case check.Thinks:
		return fmt.Sprintf("%s thinks until %s that it has the lock", e.Who, at)
	case check.NoDeadline:
		return e.Who + " has no local deadline"
	case check.NotNotified:
		client, _ := r.Owner(int(f.Event))
		return "Nobody tells " + client
	case check.ForNobody:
		return e.Who + " never held the lock, yet the service confirmed the operation"
	case check.TookForLost:
		return fmt.Sprintf("At %s %s treats its lock as lost, although no message said so", seconds(e.At), e.Who)
	case check.Fetched:
		return fmt.Sprintf("At %s %s fetches its token with %s, after acquiring the lock", seconds(e.At), e.Who, e.Value)
	case check.Answered:
		return fmt.Sprintf("%s answers %s anyway", e.Who, e.Peer)
	case check.WaitsFor:
		return fmt.Sprintf("%s waits for %s, which %s has", e.Who, e.Lock, other.Who)
	case check.WaitsInVain:
		return fmt.Sprintf("%s waits for %s from %s to the end at %s, and nobody has it", e.Who, e.Lock, seconds(e.At), at)
	case check.HadPart:
		return fmt.Sprintf("%s has the lock on %s alone, last at %s", e.Who, and(strings.Split(f.Nodes, ",")), seconds(e.At))
	case check.NoLeader:
		return fmt.Sprintf("From %s on the cluster has no leader", seconds(e.At))
	case check.Unshown:
		return "What keeps " + e.Who + " from it is not on record"
	case check.RenewsOn:
		return fmt.Sprintf("%s goes on renewing %s anyway, last at %s, and never stops", e.Who, e.Lock, seconds(e.At))
	}
	return cmp.Or(defect(f.Is, e, other), r.did(f, e, other, at))
}

// defect is one sentence about a defect of the recipe or a stuck lock, or "" for other facts.
func defect(is check.Is, e, other *history.Event) string {
	switch is {
	case check.NoOwnerCheck:
		return cmp.Or(e.Peer, e.Who) + " does not check the owner and change the key in one atomic step"
	case check.ForeignRelease:
		return fmt.Sprintf("At %s %s releases %s, although %s holds it from %s", seconds(e.At), e.Who, e.Lock, other.Who, seconds(other.At))
	case check.RacedAcquire:
		return fmt.Sprintf("%s's acquire is not atomic: %s was granted the lock between its requests", e.Who, other.Who)
	case check.Orphan:
		return fmt.Sprintf("%s's acquire at %s does not succeed, but leaves an orphaned key on %s", e.Who, seconds(e.At), other.Who)
	case check.QueuedTwice:
		return fmt.Sprintf("%s creates a queue entry at %s and another at %s, and waits behind its own orphaned entry", e.Who, seconds(e.At), seconds(other.At))
	case check.NeverAnswered:
		return fmt.Sprintf("%s's request to %s, or its reply, is lost at %s, and %s never times out", e.Who, e.Peer, seconds(other.At), e.Who)
	case check.GaveUp:
		return fmt.Sprintf("At %s %s gives up, and nobody acquires %s again", seconds(e.At), e.Who, e.Lock)
	case check.MayOwn:
		return fmt.Sprintf("%s. Nobody acquires %s afterwards, although %s still tries at %s", orphaning(e), other.Lock, other.Who, seconds(other.At))
	case check.RefusedWhileFree:
		return fmt.Sprintf("%s is refused %s for %s, from %s to %s, while the log shows the lock as free", e.Who, e.Lock, Span(other.At-e.At), seconds(e.At), seconds(other.At))
	}
	return ""
}

// orphaning says how e may have left a lock taken.
func orphaning(e *history.Event) string {
	switch e.Verb {
	case history.Acquire:
		return fmt.Sprintf("%s's acquire timed out at %s and may own the lock", e.Who, seconds(e.At))
	case history.Release:
		return fmt.Sprintf("%s's release at %s was not confirmed, so it may still own the lock", e.Who, seconds(e.At))
	}
	return fmt.Sprintf("%s exited at %s without a release and may still own the lock", e.Who, seconds(e.At))
}

// did is one sentence about a write, an effect, or a release.
func (r *narrator) did(f *check.Fact, e, other *history.Event, at string) string {
	switch f.Is {
	case check.Releasing:
		return fmt.Sprintf("%s means to release the lock it acquired at %s", e.Who, at)
	case check.With:
		return fmt.Sprintf("At %s %s writes %s with the lock it acquired at %s", seconds(e.At), e.Peer, e.Lock, at)
	case check.FromVersion:
		text := fmt.Sprintf("At %s %s writes version %d of %s", seconds(e.At), e.Peer, e.Version, e.Lock)
		if e.Base >= 0 && e.Base != e.Version-1 {
			text += fmt.Sprintf(", computed from version %d", e.Base)
		}
		return text
	case check.NoLock:
		return e.Peer + " has no lock"
	case check.NotGranted:
		return e.Peer + " was not granted the lock"
	case check.StillGood:
		return e.Peer + " still has the lock"
	case check.Unchecked:
		return e.Who + " does not check who holds the lock"
	case check.CheckedOnce:
		return fmt.Sprintf("%s checked %s's write at %s, and not again when it stored it", e.Who, e.Peer, at)
	case check.OlderToken:
		return fmt.Sprintf("%s accepts token %d after token %d", e.Who, e.Token, other.Token)
	case check.NewerToken:
		return fmt.Sprintf("%s acquired the lock first, but has the higher token: %d, and %s has %d", e.Peer, e.Token, other.Peer, other.Token)
	case check.SameAgain:
		return fmt.Sprintf("Its condition, %s, holds, since %s looks as it did before", e.Why, e.Lock)
	case check.OwnLocks:
		return fmt.Sprintf("%s and %s each have a lock of their own", other.Peer, e.Peer)
	case check.EachLocked:
		if e.Peer == other.Peer {
			return e.Peer + " has the lock both times"
		}
		return "Each has the lock at that time"
	case check.NotRecorded:
		return "Nothing records that " + e.Lock + " is done"
	case check.OneRequest:
		return fmt.Sprintf("The network delivers one request twice, and %s does not notice", e.Who)
	case check.TwoSteps:
		return and(strings.Split(e.Votes, ",")) + " belong together, but are not written atomically"
	}
	return ""
}
