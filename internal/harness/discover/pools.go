package discover

import (
	"slices"
	"strconv"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/runner"
)

// loan is an item that a program takes out of a key and puts back, or a number that it counts down by one and up again.
type loan struct {
	item       evidence.Change
	take, give *evidence.Request
	// writes holds those between the two.
	writes []*evidence.Request
}

// loanOf returns the loan that begins with a request and ends with one of some later ones, or the zero value.
func loanOf(take *evidence.Request, later []*evidence.Request) loan {
	i := slices.IndexFunc(take.Changes, func(c evidence.Change) bool { return takesOut(take, c) })
	if i < 0 {
		return loan{}
	}
	l := loan{item: take.Changes[i], take: take}
	for _, q := range later {
		switch {
		case q.Executed.Before(take.Executed):
		case slices.ContainsFunc(q.Changes, l.isEndedBy):
			l.give = q
			return l
		case q.Signature() == take.Signature() && !q.Caller.Continues(take.Caller): // Another task has a loan of its own.
		case q.Signature() == take.Signature():
			return loan{}
		case q.Has(evidence.Write):
			l.writes = append(l.writes, q)
		}
	}
	return loan{}
}

func takesOut(q *evidence.Request, c evidence.Change) bool {
	takes := func(e evidence.Effect) bool { return e.Takes && e.Key == c.Key }
	return c.Old != nil && c.New == nil && slices.ContainsFunc(q.Effects, takes) || countedBy(c) == -1
}

func (l loan) isEndedBy(c evidence.Change) bool {
	if c.Key != l.item.Key || c.Member != l.item.Member {
		return false
	}
	if l.item.Increments {
		return countedBy(c) == 1
	}
	return c.Old == nil && c.New != nil && *c.New == *l.item.Old
}

// countedBy returns what a change adds to a key that is a whole number, or 0.
func countedBy(c evidence.Change) int {
	if !c.Increments || c.Kind != evidence.Value || c.Member != "" {
		return 0
	}
	return wholeNumber(c.New) - wholeNumber(c.Old)
}

// wholeNumber returns 0 for any other value.
func wholeNumber(value *string) int {
	if value == nil {
		return 0
	}
	n, err := strconv.Atoi(*value)
	if err != nil {
		return 0
	}
	return n
}

// stock returns how much the key had when the loan began.
func (l loan) stock(solo *runner.Run) (n int) {
	if l.item.Increments {
		return wholeNumber(l.item.Old)
	}
	earlier := slices.Clone(l.take.Changes[:slices.Index(l.take.Changes, l.item)])
	for _, q := range slices.Concat(solo.SetupRequests, solo.Requests) {
		if q.Executed.Before(l.take.Executed) { // The pop may have been sent first, and have waited.
			earlier = append(earlier, q.Changes...)
		}
	}
	for _, c := range earlier {
		switch {
		case c.Key != l.item.Key:
		case c.Old == nil:
			n++
		case c.New == nil:
			n--
		}
	}
	return n
}

// isPermit reports whether the loan lasts for some work within one operation, and its key is used in no other way: nothing
// is taken out for good, as a job is, and the code that gives back does not come first, as a producer does.
func (l loan) isPermit(solo *runner.Run) bool {
	works := len(l.writes) > 0 || l.give.Sent.At-l.take.Received.At > judge.Jitter
	if x := solo.ExchangeAt(l.take.Client, l.take.Sent); !works || x != nil && solo.InLaterExchange(l.give, l.take) {
		return false
	}
	_, finishes := solo.Finish()
	for i, q := range solo.Requests {
		takes := slices.ContainsFunc(q.Changes, func(c evidence.Change) bool { return c.Key == l.item.Key && takesOut(q, c) })
		isCutShort := !finishes && solo.End-q.Sent.At <= 2*(l.give.Sent.At-l.take.Sent.At)
		givesFirst := q.Sent.Before(l.take.Sent) && q.Shape == l.give.Shape && (l.item.Increments || q.Signature() == l.give.Signature())
		if givesFirst || takes && !isCutShort && loanOf(q, solo.Requests[i+1:]).give == nil {
			return false
		}
	}
	return true
}

// isMarked reports whether the markers of a solo run are about the loan, and about no other lock.
func (l loan) isMarked(solo *runner.Run) bool {
	first := solo.Holds[0]
	isOther := func(h *evidence.Hold) bool { return h.Lock != first.Lock }
	return l.take.Received.Before(first.From) && first.From.Before(l.give.Sent) && solo.FirstHold(isOther) == nil
}

// learnPool makes the key of a loan the program's lock, and reports whether it has.
func (d *discovery) learnPool(solo *runner.Run) bool {
	if solo.Err != nil {
		return false
	}
	for i, take := range solo.Requests {
		l := loanOf(take, solo.Requests[i+1:])
		if l.give == nil {
			continue
		}
		size, isNamed := l.stock(solo), d.Program.Lock.Match(l.item.Key)
		if !isNamed && !d.mayBeOnlyLock(solo, l) || size < 1 || size > mostPermits || !l.isPermit(solo) {
			return false
		}
		if len(solo.Holds) > 0 && logsAcquired(solo) && !l.isMarked(solo) || !isNamed && d.isGauge(solo, l) {
			return false
		}
		d.Program.AddPool(evidence.Family(l.item.Key), size)
		if !isNamed {
			d.describeKeysBeside(solo, l)
			d.Program.Lock = evidence.Patterns{evidence.Family(l.item.Key)}
		}
		return true
	}
	return false
}

// describeKeysBeside lists what else could be a lock. Most such keys are the pool's own upkeep.
func (d *discovery) describeKeysBeside(solo *runner.Run, l loan) {
	for _, c := range d.candidates(solo) {
		if l.isApartFrom(c) {
			d.report.AddGap(dataGap(c, "the program's lock is taken to be "+l.item.Key))
		}
	}
}

// mayBeOnlyLock reports whether nothing but a loan protects the work during that, and the user has not said what its key is.
func (d *discovery) mayBeOnlyLock(solo *runner.Run, l loan) bool {
	key := l.item.Key
	if len(d.Program.Lock) > 0 || d.Program.Ignored.MatchData(key) || d.Program.Queue.Match(key) || d.Program.Data.Match(key) {
		return false
	}
	// The library of a semaphore has locks for its own upkeep, which are over by then, and a flag for having filled its list.
	fills := slices.ContainsFunc(solo.Requests, func(q *evidence.Request) bool {
		return !l.take.Executed.Before(q.Executed) && runner.HasEffectOn(q, key, evidence.Grant)
	})
	coversWork := func(c *candidate) bool {
		isLive := func(q *evidence.Request) bool { return c.claim.Request.Sent.Before(q.Sent) && c.claim.LiveAt(q.Sent) }
		return l.isApartFrom(c) && (c.claim.Surrendered() || !fills) &&
			(slices.ContainsFunc(l.writes, isLive) || len(l.writes) == 0 && isLive(l.give))
	}
	return !slices.ContainsFunc(d.candidates(solo), coversWork)
}

// isApartFrom reports whether a candidate may be a lock of its own, rather than the record of who has the token.
func (l loan) isApartFrom(c *candidate) bool {
	return mayBeLock(c) && c.claim.Key != l.item.Key && c.claim.Request != l.take && c.claim.EndedBy != l.give
}

// isGauge reports whether the loan is of a number, and the program goes on whatever that is.
func (d *discovery) isGauge(solo *runner.Run, l loan) bool {
	claim := &evidence.Claim{Key: l.item.Key, Request: l.take, EndedBy: l.give}
	return l.item.Increments && d.ignoresReplies(&candidate{claim: claim, scene: solo}, solo)
}
