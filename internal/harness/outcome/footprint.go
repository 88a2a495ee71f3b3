package outcome

import (
	"cmp"
	"slices"

	"locksim/internal/harness/evidence"
)

// If neither of two operations writes what the other uses, each does beside the other what it does alone. They need no race.

// Footprint is what an operation uses, and under which locks.
type Footprint struct {
	uses []use
	// acquires holds, by the key of each of its locks, the shape of the request that takes it.
	acquires map[string]string
}

// use is an access as it is compared between runs, whose generated IDs differ.
type use struct {
	Access
	// family is that of the place, and lock that of the lock's key or "".
	family, lock string
}

// step is the same for the accesses that one statement makes to a place, in any operation.
func (u use) step() [2]string { return [2]string{u.Place, u.Request.Shape} }

// decisive returns the request with which it takes effect.
func (u use) decisive() *evidence.Request {
	if u.Writes {
		return cmp.Or(u.Request.CommittedBy, u.Request)
	}
	return u.Request
}

// Footprint returns that of one or more operations.
func (t *Trace) Footprint(of ...*Operation) Footprint {
	f := Footprint{acquires: map[string]string{}}
	for _, a := range keep(t.accesses(), func(a Access) bool { return slices.Contains(of, a.Operation) }) {
		u := use{Access: a, family: evidence.Family(a.Place)}
		if h := a.Request.Hold; a.locked && h != nil {
			u.lock = evidence.Family(h.Lock)
		}
		f.uses = append(f.uses, u)
	}
	for _, o := range of {
		for _, q := range o.Requests {
			for _, e := range keep(q.Effects, func(e evidence.Effect) bool { return e.Kind == evidence.Grant && t.spec.Locks.Match(e.Key) }) {
				f.acquires[e.Key] = q.Shape
			}
		}
	}
	return f
}

// Risk is how likely a race of two operations is to show a bug.
type Risk uint8

// The risks, in rising order.
const (
	// Independent operations do not conflict.
	Independent Risk = iota
	// OneOnlyReads means that only an answer can be wrong.
	OneOnlyReads
	// SameLock means that one lock covers each conflict on both sides.
	SameLock
	// NoLock means that there is a conflict that no lock covers on either side.
	NoLock
	// UnequalLocks means that there is one with a lock on one side, and with another or none on the other.
	UnequalLocks
)

// Match says when two accesses are taken to use the same data.
type Match uint8

const (
	// ByRecord is ByKey, but takes a search to depend only on the rows that it finds, and on new ones.
	ByRecord Match = iota
	// ByKey suits the operations of one run.
	ByKey
	// ByPlace suits runs whose random IDs differ.
	ByPlace
	// ByFamily suits runs whose counters differ too.
	ByFamily
)

func (m Match) conflicts(a, b use) bool {
	switch {
	case !a.Writes && !b.Writes, a.commutes && b.commutes:
		return false
	case a.Key == b.Key, m >= ByPlace && a.Place == b.Place, m == ByFamily && a.family == b.family:
		return true
	case m == ByRecord && !a.commutes && !b.commutes:
		return false
	}
	return !a.Writes && a.sees(b.Access) || !b.Writes && b.sees(a.Access)
}

// Routine is the set of the steps that most operations share, as those of a middleware that counts or logs requests. They would make
// each conflict with each other, always in the same way.
type Routine map[[2]string]bool

// RoutineOf returns the steps without a lock that over half of the writing operations take, and more than some number.
func RoutineOf(all []Footprint, few int) Routine {
	writers := keep(all, func(f Footprint) bool { return slices.ContainsFunc(f.uses, func(u use) bool { return u.Writes }) })
	counts, locked := map[[2]string]int{}, map[string]bool{}
	for _, f := range writers {
		steps := map[[2]string]bool{}
		for _, u := range f.uses {
			steps[u.step()], locked[u.Place] = true, locked[u.Place] || u.locked && u.Writes && !u.commutes
		}
		for step := range steps {
			counts[step]++
		}
	}
	routine := Routine{}
	for step, count := range counts {
		if count > max(few, len(writers)/2) && !locked[step[0]] {
			routine[step] = true
		}
	}
	return routine
}

// Written returns the places that some operations write by routine.
func (r Routine) Written(all []Footprint) (places []string) {
	for _, f := range all {
		for _, u := range f.uses {
			if u.Writes && r[u.step()] && !slices.Contains(places, u.Place) {
				places = append(places, u.Place)
			}
		}
	}
	return places
}

// Risk returns that of two operations, apart from the conflicts within the routine.
func (r Routine) Risk(f, g Footprint, match Match) (risk Risk) {
	for _, a := range f.uses {
		for _, b := range g.uses {
			switch {
			case !match.conflicts(a, b), r[a.step()] && r[b.step()]:
			case a.lock != b.lock:
				risk = UnequalLocks
			case a.locked || b.locked:
				risk = max(risk, SameLock)
			default:
				risk = max(risk, NoLock)
			}
		}
	}
	works := func(u use) bool { return u.Writes && !r[u.step()] }
	if !slices.ContainsFunc(f.uses, works) || !slices.ContainsFunc(g.uses, works) {
		risk = min(risk, OneOnlyReads)
	}
	if f.mayClashAtLocks(g) {
		return max(risk, SameLock)
	}
	return risk
}

// MayInterleave reports whether two operations meet more than once. If each has just one request in conflict with the other, one of
// them comes first, and that is a serial order.
func (f Footprint) MayInterleave(g Footprint) bool {
	var first [2]*evidence.Request
	for _, a := range f.uses {
		for _, b := range keep(g.uses, func(b use) bool { return ByPlace.conflicts(a, b) }) {
			meeting := [2]*evidence.Request{a.decisive(), b.decisive()}
			first = cmp.Or(first, meeting)
			// Within a transaction, even one statement can wait or fail for another's.
			if meeting != first || a.Writes && b.Writes && (a.Request.LeavesTransactionOpen || b.Request.LeavesTransactionOpen) {
				return true
			}
		}
	}
	for key := range f.acquires {
		if _, shared := g.acquires[key]; shared {
			return true
		}
	}
	return false
}

// mayClashAtLocks reports whether two operations take one lock in different ways, or have two in common, which they may take in another order.
func (f Footprint) mayClashAtLocks(g Footprint) bool {
	common := 0
	for key, shape := range f.acquires {
		other, shared := g.acquires[key]
		if shared && other != shape {
			return true
		}
		if shared {
			common++
		}
	}
	return common > 1
}
