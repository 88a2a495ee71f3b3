package outcome

import (
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/walltime"
)

// The timer of a service may sweep up data that has expired. If a case wakes a copy for that, its first round is an operation.

// IsSwept reports whether a timer writes with such a request only once data has aged.
func (s *Scope) IsSwept(q *evidence.Request) bool {
	return len(s.Sweeping) > 0 && len(q.Effects) > 0 && s.Sweeping[Step(q)]
}

// isRoutine reports whether a timer sends a request, or writes with it, even if nothing has expired.
func (s *Scope) isRoutine(q *evidence.Request) bool { return s.InBackground(q) && !s.IsSwept(q) }

// followsAtOnce reports whether an actor has not waited for a timer between two of its requests.
func followsAtOnce(q, previous *evidence.Request) bool {
	return q.Sent.At-max(previous.Sent.At, previous.Received.At) < minPollInterval
}

// OpenerOf returns the first request of the round in which a timer makes a write, or nil if the write follows from no poll.
func (s *Scope) OpenerOf(log *evidence.Log, write *evidence.Request) (opener *evidence.Request) {
	next := write
	for _, q := range slices.Backward(log.Requests[:slices.Index(log.Requests, write)+1]) {
		if q != write && !log.Continues(write, q) {
			continue
		}
		if opener != nil && !followsAtOnce(next, q) {
			break
		}
		if next = q; s.InBackground(q) {
			opener = q
		}
	}
	return opener
}

// FirstOfBurst returns the first request with an effect that the actor of another has sent since it last waited for a timer.
func FirstOfBurst(log *evidence.Log, last *evidence.Request) *evidence.Request {
	first, next := last, last
	for _, q := range slices.Backward(log.Requests[:slices.Index(log.Requests, last)]) {
		if !log.Continues(last, q) {
			continue
		}
		if !followsAtOnce(next, q) {
			break
		}
		next = q
		if len(q.Effects) > 0 {
			first = q
		}
	}
	return first
}

// findRounds adds an operation for the first round of each copy that is woken for one. It returns the operation
// of each request of the timer, which is nil in any other round.
func (t *Trace) findRounds() map[*evidence.Request]*Operation {
	if t.log.Opener == "" {
		return nil
	}
	owners := map[*evidence.Request]*Operation{}
	for _, p := range t.log.Processes {
		wakes, isDue := t.log.Woken[p.Name]
		for _, round := range t.roundsOf(p.Name) {
			var o *Operation
			if isDue && round[0].Sent.At >= wakes {
				o, isDue = &Operation{Process: p, IsRound: true}, false
				t.Operations = append(t.Operations, o)
			}
			for _, q := range round {
				owners[q] = o
			}
		}
	}
	return owners
}

// roundsOf returns the requests of each round of a client's timer. One that waits for a lock may begin several times,
// and timeouts that fire together are one.
func (t *Trace) roundsOf(client string) (rounds [][]*evidence.Request) {
	for _, q := range keep(t.log.Requests, func(q *evidence.Request) bool { return q.Client == client }) {
		opens, n := q.Origin() == t.log.Opener, len(rounds)-1
		leadsToIt := func(first *evidence.Request) bool { return first.Origin() == t.log.Opener && t.log.Continues(q, first) }
		if n >= 0 && (slices.ContainsFunc(rounds[n], leadsToIt) || opens && followsAtOnce(q, rounds[n][0])) {
			previous, x := rounds[n][len(rounds[n])-1], t.log.ExchangeAt(client, q.Sent)
			retries := previous.Origin() == t.log.Opener && previous.UsesLock(t.spec.Locks.Match) && len(previous.Scans) == 0 &&
				!previous.Has(evidence.Grant, evidence.Renew)
			// One thread may also run the handlers.
			isOtherWork := opens || x != nil && previous.Sent.Before(x.Sent)
			if followsAtOnce(q, previous) || retries || !isOtherWork {
				rounds[n] = append(rounds[n], q)
				continue
			}
		}
		if opens {
			rounds = append(rounds, []*evidence.Request{q})
		}
	}
	return rounds
}

// RoundOf returns the operation of a client's timer, or nil.
func (t *Trace) RoundOf(client string) *Operation {
	for _, o := range t.Operations {
		if o.IsRound && o.Client() == client {
			return o
		}
	}
	return nil
}

// HasStraySweep reports whether a round that is no operation changes data before the last operation of a run has used that.
func (t *Trace) HasStraySweep() bool {
	if t.log.Opener == "" {
		return false
	}
	return slices.ContainsFunc(t.changes, func(c *change) bool {
		q := c.request
		if _, isOfTimer := t.ofTimer[q]; c.operation != nil || t.spec.isRoutine(q) || !isOfTimer && !t.spec.IsSwept(q) {
			return false
		}
		write := Access{Request: q, Key: c.Key, Writes: true}
		return slices.ContainsFunc(t.accesses(), func(a Access) bool {
			return a.Operation != nil && q.Executed.Before(a.to) && a.sees(write)
		})
	})
}

// callsOffTimeouts reports whether some operations of a run look at the data again after their response and a wait, and none of them
// then changes any. A payment may come before the timeout of its reservation, which the usual serial runs wait for.
func (t *Trace) callsOffTimeouts() (found bool) {
	for _, o := range t.Operations {
		for i, q := range o.Requests {
			if o.Exchange == nil || i == 0 || !o.Ended().Before(q.Sent) || q.Sent.At-o.Requests[i-1].Executed.At < minPollInterval {
				continue
			}
			if slices.ContainsFunc(o.changes, func(c *change) bool { return !c.request.Sent.Before(q.Sent) }) {
				return false
			}
			found = found || len(q.Effects) > 0 || i < len(o.Requests)-1
		}
	}
	return found
}

// AltersData reports whether an operation leaves some record other than it has found it, apart from what is volatile.
func (t *Trace) AltersData(o *Operation) bool {
	return slices.ContainsFunc(fold(o.changes), func(r *record) bool { return t.spec.masks.describe(r.Change) != "" })
}

// OverwritesRound reports whether an operation writes a record, the round of a client's timer changes a field of that, and
// the operation then changes the same field.
func (t *Trace) OverwritesRound(client string) bool {
	round := t.RoundOf(client)
	if round == nil {
		return false
	}
	begun, ofRound := map[string]bool{}, map[[3]string]bool{}
	for _, c := range t.ownChanges() {
		for _, name := range alteredFields(c.Change) {
			switch field := [3]string{c.Key, c.Member, name}; {
			case c.operation == round:
				ofRound[field] = begun[c.Key]
			case ofRound[field]:
				return true
			default:
				begun[c.Key] = true
			}
		}
	}
	return false
}

// alteredFields returns the names of those to which a change gives another value, or none, apart from times.
func alteredFields(c evidence.Change) (names []string) {
	before, after := fieldsOf(decode(c.Old)), fieldsOf(decode(c.New))
	for _, fields := range []map[string]string{before, after} {
		for name := range fields {
			if before[name] != after[name] && !walltime.Is(strings.Trim(after[name], `"`)) {
				names = append(names, name)
			}
		}
	}
	return names
}
