package outcome

import (
	"cmp"
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
)

// Lock is a lock as someone holds it.
type Lock struct {
	Key string `json:"key"`
	// Shared means that others may hold it too, as readers or with another permit.
	Shared bool `json:"shared,omitempty"`
}

func (l Lock) String() string {
	if l.Shared {
		return l.Key + " (shared)"
	}
	return l.Key
}

// Use is an access of an operation with its lockset, as in Eraser (SOSP 1997).
type Use struct {
	Access
	// Locks holds all that its sender has, in the order of their keys.
	Locks []Lock
	// The remaining fields are set for a write.

	// Adds means that the record is the operation's own new one: a row, an item, or a key with a generated name.
	Adds bool
	// FollowsRead means that the operation has read the place with an earlier request.
	FollowsRead bool
	// Row holds the values of a row, as JSON.
	Row string
	// Compared means that a wrong value would show in the outcome of a race.
	Compared bool
}

// SerialTraces returns the serial runs that the specification is learned from.
func (s *Spec) SerialTraces() (traces []*Trace) {
	for _, log := range s.serial {
		traces = append(traces, s.Trace(log))
	}
	return traces
}

// Uses returns what an operation reads and writes. A request that writes a place is not listed as reading it too.
func (t *Trace) Uses(o *Operation) (uses []Use) {
	type target struct {
		request *evidence.Request
		place   string
	}
	s, locksOf := t.spec, t.locksets(o)
	written, firstRead, added := map[target]bool{}, map[string]evidence.Moment{}, map[string]bool{}
	for _, c := range o.changes {
		written[target{c.request, c.place}] = true
	}
	for _, a := range t.accesses() {
		if a.Operation == o && !a.Writes && a.Place != "" && !written[target{a.Request, a.Place}] {
			uses = append(uses, Use{Access: a, Locks: locksOf(a.Request)})
			firstRead[a.Place] = cmp.Or(firstRead[a.Place], a.Request.Sent)
		}
	}
	for _, c := range o.changes {
		added[c.Key] = added[c.Key] || c.Old == nil && (c.Kind != evidence.Value || c.place != c.Key)
		u := Use{
			Access: Access{Request: c.request, Operation: o, Key: c.Key, Place: c.place, Writes: true},
			Locks:  locksOf(c.request), Adds: added[c.Key], FollowsRead: firstRead[c.place].Before(c.request.Sent),
			Compared: s.finite && !s.masks.unsteady[c.place] && !s.caches[c.place] && !s.masks.hidesAll(c.Change),
		}
		if values := cmp.Or(c.New, c.Old); c.Kind == evidence.Row && values != nil {
			u.Row = *values
		}
		uses = append(uses, u)
	}
	return uses
}

// Tenure is the time for which an operation has a lock.
type Tenure struct {
	Lock
	// From is when a server granted it, and To when the operation gave it up, if it has.
	From, To evidence.Moment
	// Acquire and Release may be nil.
	Acquire, Release *evidence.Request

	// hold is nil for a lock of a session that is not followed as a hold, such as a row lock under the program's own.
	hold *evidence.Hold
}

// Tenures returns those of an operation, the earliest first. The grants of a quorum are one.
func (t *Trace) Tenures(o *Operation) (all []Tenure) {
	followed := map[*evidence.Claim]bool{}
	tenureOf := func(c *evidence.Claim) Tenure {
		tenure := Tenure{Lock: Lock{Key: c.Key}, From: c.Request.Executed, Acquire: c.Request}
		if c.Surrendered() {
			tenure.To, tenure.Release = c.EndedBy.Executed, c.EndedBy
		}
		return tenure
	}
	for _, h := range t.log.Holds {
		if !slices.Contains(o.holds, h) && (len(h.Claims) == 0 || t.owners[h.Claims[0].Request] != o) {
			continue
		}
		shared, seen := h.Shared || h.Permits > 1, map[string]bool{}
		if len(h.Claims) == 0 {
			all = append(all, Tenure{Lock: Lock{h.Lock, shared}, From: h.From, To: h.To, hold: h})
		}
		for _, c := range h.Claims {
			if !seen[c.Key] {
				tenure := tenureOf(c)
				tenure.Shared, tenure.To, tenure.hold = shared, cmp.Or(tenure.To, h.To), h
				all = append(all, tenure)
			}
			followed[c], seen[c.Key] = true, true
		}
	}
	for _, q := range o.Requests {
		for _, e := range q.Effects {
			if e.Kind == evidence.Grant && !followed[e.Claim] && !e.Claim.Auxiliary && e.Claim.Traits.Expiry == evidence.SessionEnd {
				tenure := tenureOf(e.Claim)
				tenure.To = cmp.Or(tenure.To, e.Claim.Ended)
				all = append(all, tenure)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b Tenure) int { return a.From.Seq - b.From.Seq })
	return all
}

// covers reports whether a request of the operation is made with the lock, and not by another of its tasks.
func (t Tenure) covers(q *evidence.Request) bool {
	if q == t.Acquire || q == t.Release {
		return true
	}
	return t.From.Before(q.Executed) && q.Executed.Before(t.To) && (t.hold == nil || len(t.hold.Acquirers) == 0 || t.hold.IsHeldBy(q.Caller))
}

// locksets returns a function that gives the locks with which an operation makes a request.
func (t *Trace) locksets(o *Operation) func(*evidence.Request) []Lock {
	tenures, known := t.Tenures(o), map[*evidence.Request][]Lock{}
	return func(q *evidence.Request) []Lock {
		if known[q] != nil {
			return known[q]
		}
		exclusive := map[string]bool{}
		for _, tenure := range tenures {
			if tenure.covers(q) {
				exclusive[tenure.Key] = exclusive[tenure.Key] || !tenure.Shared
			}
		}
		locks := []Lock{}
		for key := range exclusive {
			locks = append(locks, Lock{key, !exclusive[key]})
		}
		slices.SortFunc(locks, func(a, b Lock) int { return strings.Compare(a.Key, b.Key) })
		known[q] = locks
		return locks
	}
}
