// Package outcome decides whether operations that ran at once have done what they do one at a time. The program's
// own serial runs are the specification, as in Line-Up (PLDI 2010).
//
// A difference counts only with its cause, as in Elle: a cycle of conflicting requests, or an operation whose answer
// does not fit its effect. Without either, the run is a serial one but for its timing, and what differs is chance.
//
// Apart from the method DELETE and the class of a status, nothing here reads a request or a name for its meaning. Which values vary by
// themselves, which data the lock covers and how an operation answers when it succeeds are all learned from runs.
package outcome

import (
	"maps"
	"slices"

	"locksim/internal/harness/evidence"
)

// Scope says which keys and requests are which.
type Scope struct {
	// Locks matches the keys that serve as locks.
	Locks evidence.Patterns
	// Judges reports whether the user leaves writes to a key to be checked. If it is nil, only [evidence.Effect.Data] tells.
	Judges func(key string) bool
	// Declared means that the user has named the data, so that all which is judged is protected.
	Declared bool
	// Serves means that each HTTP request is an operation. Otherwise each process is one.
	Serves bool
	// Whole holds the titles of the programs whose processes are operations all the same.
	Whole []string
	// Jobs matches the queues through which one program hands work to another.
	Jobs evidence.Patterns
	// Background is the set of the [Step]s that a service also takes if it gets no request.
	Background map[string]bool
	// Relayed is the set of those that it takes, or that write, only once another copy has got a request.
	Relayed map[string]bool
	// Sweeping is the set of those with which a timer writes only once data has aged.
	Sweeping map[string]bool
	// Pools holds the [evidence.Request.Origin] of each acquire that takes another record if the first is taken.
	Pools []string
	// Signals holds the places of the lists from which a waiter takes an item on its way to the lock.
	Signals []string
	// fenced is the set of the writes of data whose request also names a lock.
	fenced map[fencedWrite]bool
}

// IsService reports whether each HTTP request to the program with some title is an operation.
func (s *Scope) IsService(program string) bool { return s.Serves && !slices.Contains(s.Whole, program) }

// Step identifies a request by its code and its target, since one line may serve several purposes. The request must have an effect.
func Step(q *evidence.Request) string {
	if len(q.Scans) > 0 && len(q.Caller.Stack) > 0 { // A statement names its table, and its rows depend on the data.
		return q.Signature()
	}
	// Whether a row with a name and a time is taken for a lease depends on what else a run has done with it.
	isCertain := func(e evidence.Effect) bool {
		return e.Claim == nil || e.Claim.Traits.Expiry != evidence.StoredTimestamp
	}
	return q.Signature() + " " + evidence.Family(q.Effects[max(0, slices.IndexFunc(q.Effects, isCertain))].Key)
}

// InBackground reports whether a request is one that a service also sends if it gets no HTTP request.
func (s *Scope) InBackground(q *evidence.Request) bool {
	return len(s.Background) > 0 && len(q.Effects) > 0 && s.Background[Step(q)]
}

// Samples are the runs that a [Spec] is learned from. No two operations in them run at once.
type Samples struct {
	// Solo holds runs of one copy, and Serial runs of one after another.
	Solo, Serial []*evidence.Log
	// Varied holds pairs of runs that differ only in their time, speed, random numbers or generated IDs.
	Varied []Pair
	// Expired is a serial run, and its repeat with [Trace.EvictedTTL] between the operations. It may be nil.
	Expired *Pair
	// Drained is the solo run of a poller, and one in which another takes over after [Trace.EndOfBacklog]. It may be nil.
	Drained *Pair
	// Aged holds serial runs, each with a repeat in which older data gives its last operation other work.
	Aged []Pair
	// Finite means that an operation comes to the end of its work.
	Finite bool
}

// Pair is a run and its repeat.
type Pair struct {
	First, Again *evidence.Log
	// SkipsIDs means that the two differ only in their generated IDs, none of which is ever drawn twice.
	SkipsIDs bool
	// Counters holds the keys that were made to differ. What they hold is still compared.
	Counters []string
	// LacksData means that the repeat has started from other data, so that a number may differ without being volatile.
	LacksData bool
	// Stretched means that it is made only for what a later operation inherits; see [Spec.MayInherit].
	Stretched bool
}

// Spec is what a program does when no two operations run at once. The zero value knows nothing.
type Spec struct {
	Scope
	finite bool
	masks  masks
	// guarded is the set of the places that some operation uses while it holds a lock, and written of those that it writes.
	guarded, written map[string]bool
	// folders holds the written places below each folder.
	folders map[string][]string
	// ofJobs is the set of those that a worker without a lock writes for a job of another program, or for guarded data that is due.
	ofJobs map[string]bool
	// outboxes is the set of those in which requests leave work for any copy.
	outboxes map[string]bool
	// caches is the set of the places that are left out of the outcome.
	caches map[string]bool
	// restored is the set of those that are compared unless they are empty.
	restored map[string]bool
	// maintained is the set of the cells that some operation changes while it holds a lock.
	maintained map[cell]bool
	// stays says of the family of each lock's key whether it is always left on the server.
	stays map[string]bool
	// guardsNothing means that the two have none in common.
	guardsNothing bool
	// uncovered is the result of [Spec.Uncovered].
	uncovered []string
	// wide is the specification that protects all that is written. It is nil unless some request works beside the locks.
	wide *Spec
	// onlyGuardedEffects means that an external effect is protected only as data is.
	onlyGuardedEffects bool
	// behaviours holds that of each operation, by [Operation.Name].
	behaviours map[string]*behaviour
	// scans holds, by the shape of a request, the tables in which it has found rows. Its text need not name them.
	scans map[string][]string
	// dependent is the set of the origins that compute their value from what they find.
	dependent map[origin]bool
	// versioned holds the places whose records some operation updates by their version.
	versioned map[string]versioning
	// sampled is the set of the signatures that change data in the samples.
	sampled map[string]bool
	// uncompared holds the protected records that are volatile as a whole, and compares means that there are others.
	uncompared []string
	compares   bool
	// serial holds the serial runs among its samples.
	serial  []*evidence.Log
	backlog backlog
}

// Learn returns the specification that some samples give.
func Learn(scope Scope, samples Samples) *Spec {
	s := learn(scope, samples, false)
	if s.Serves && !s.Declared && !s.guardsNothing && slices.ContainsFunc(slices.Collect(maps.Values(s.behaviours)), (*behaviour).isAside) {
		s.wide = learn(scope, samples, true)
	}
	return s
}

func learn(scope Scope, samples Samples, protectsAll bool) *Spec {
	s := &Spec{Scope: scope, finite: samples.Finite, masks: newMasks(), guarded: map[string]bool{}, written: map[string]bool{},
		ofJobs: map[string]bool{}, maintained: map[cell]bool{}, behaviours: map[string]*behaviour{}, scans: map[string][]string{}}
	s.serial = samples.Serial
	s.learnFencedWrites(slices.Concat(samples.Solo, samples.Serial))
	s.learnMasks(samples)
	var traces []*Trace
	logs := slices.Concat(samples.Solo, samples.Serial)
	expiring := s.expiringPlaces(logs)
	s.stays, s.outboxes = s.stayingLocks(logs), s.outboxesOf(logs)
	for _, log := range logs {
		traces = append(traces, s.Trace(log))
		s.learnPlaces(traces[len(traces)-1], expiring)
	}
	for _, pair := range samples.Aged {
		s.learnDueWork(pair)
	}
	s.learnFolders()
	s.guardsNothing = true
	for place := range s.written {
		s.guardsNothing = s.guardsNothing && (protectsAll || !s.guarded[place])
	}
	if len(samples.Varied) > 0 { // Until then, every value looks the same.
		s.learnCaches(traces)
	}
	for i, t := range traces {
		t.accessed = nil // They depend on what is protected.
		s.learnBehaviours(t, i < len(samples.Solo))
		s.learnUncompared(t)
	}
	s.learnDependence(traces)
	s.learnVersions(traces)
	if samples.Drained != nil {
		s.learnBacklog(*samples.Drained)
	}
	if samples.Expired != nil && !s.Declared {
		s.learnRestored(*samples.Expired)
	}
	s.uncovered = s.Uncovered()
	return s
}

func (s *Spec) learnPlaces(t *Trace, expiring map[string]bool) {
	for _, q := range t.log.Requests {
		for _, e := range q.Effects {
			if table, isRow := tableOf(q, e.Key); isRow && e.Kind == evidence.Read && !slices.Contains(s.scans[q.Shape], table) {
				s.scans[q.Shape] = append(s.scans[q.Shape], table)
			}
		}
	}
	for _, c := range t.changes {
		if !s.InBackground(c.request) || c.operation != nil && c.operation.IsRound {
			s.written[c.place] = true
		}
	}
	for _, o := range keep(t.Operations, func(o *Operation) bool { return len(o.holds) == 0 && s.owesJob(o) }) {
		for _, c := range o.changes {
			s.ofJobs[c.place] = true
		}
	}
	guard := func(q *evidence.Request, key, place string) {
		// To evict a key that expires anyway only shortens the time for which it may be stale.
		evicts := func(e evidence.Effect) bool { return e.Key == key && e.Deletes && expiring[place] }
		s.guarded[place] = s.guarded[place] || !s.InBackground(q) && !slices.ContainsFunc(q.Effects, evicts)
	}
	for _, c := range keep(t.changes, func(c *change) bool { return isLocked(c.request) }) {
		guard(c.request, c.Key, c.place)
		for _, changed := range s.masks.cellsOf(c.Change) {
			s.maintained[changed] = true
		}
	}
	for _, a := range keep(t.accesses(), Access.Locked) {
		guard(a.Request, a.Key, a.Place)
	}
}

func (s *Spec) stayingLocks(logs []*evidence.Log) map[string]bool {
	stays := map[string]bool{}
	for _, log := range logs {
		for _, q := range log.Requests {
			for _, e := range keep(q.Effects, func(e evidence.Effect) bool { return e.Kind == evidence.Grant && s.Locks.Match(e.Key) }) {
				always, seen := stays[evidence.Family(e.Key)]
				stays[evidence.Family(e.Key)] = (always || !seen) && !e.Claim.Surrendered() && e.Claim.Traits.Expiry != evidence.SessionEnd
			}
		}
	}
	return stays
}

// expiringPlaces returns the set of the places to which some runs give a TTL.
func (s *Spec) expiringPlaces(logs []*evidence.Log) map[string]bool {
	expiring := map[string]bool{}
	for _, log := range logs {
		for _, q := range log.Requests {
			for _, e := range keep(q.Effects, func(e evidence.Effect) bool { return e.TTL > 0 }) {
				expiring[s.PlaceOf(q, e.Key)] = true
			}
		}
	}
	return expiring
}

// Protects reports whether a difference in a place is an error. The lock states the author's intent: what an operation
// uses while it holds one is protected. So are external effects, the results of a job that takes no lock,
// and everything if no lock covers any data that is written.
func (s *Spec) Protects(place string) bool {
	switch {
	case s.masks.unsteady[place] || s.caches[place]:
		return false
	case s.Declared || s.behaviours == nil || IsExternal(place) && !s.onlyGuardedEffects:
		return true
	}
	return s.guarded[place] || s.ofJobs[place] || s.guardsNothing && s.written[place]
}

// Guards reports whether some operation uses the place of a key while it holds a lock.
func (s *Spec) Guards(q *evidence.Request, key string) bool { return s.guarded[s.PlaceOf(q, key)] }

// ReadsConstants reports whether a request only reads, and only what no operation writes.
func (s *Spec) ReadsConstants(q *evidence.Request) bool {
	isWritten := func(place string) bool { return place == "" || s.written[place] }
	mayVary := func(e evidence.Effect) bool {
		return e.Kind != evidence.Read || e.IsExternal() || isWritten(s.PlaceOf(q, e.Key))
	}
	return !slices.ContainsFunc(q.Effects, mayVary) && !slices.ContainsFunc(slices.Concat(q.Scans, s.scans[q.Shape]), isWritten)
}

// MeetsOperations reports whether a request uses a place that some operation uses too, and one of the two writes it.
func (s *Spec) MeetsOperations(q *evidence.Request) bool {
	places := slices.Clone(q.Scans)
	for _, e := range q.Effects {
		places = append(places, s.PlaceOf(q, e.Key))
	}
	for _, b := range s.behaviours {
		for _, place := range places {
			if writes, uses := b.uses[place]; place == "" || writes || uses && q.Has(evidence.Write) {
				return true
			}
		}
	}
	return false
}

// Finite reports whether an operation comes to the end of its work, so that a run has a final state.
func (s *Spec) Finite() bool { return s.finite }

// Unsteady returns the places in which a repeat of a serial run changes other records.
func (s *Spec) Unsteady() []string { return slices.Sorted(maps.Keys(s.masks.unsteady)) }

// Uncompared returns the protected records whose whole value differs from run to run, and whether anything else is compared.
func (s *Spec) Uncompared() (names []string, others bool) { return s.uncompared, s.compares }

func (s *Spec) learnUncompared(t *Trace) {
	for _, r := range fold(t.ownChanges()) {
		name := s.masks.nameOf(r.Change)
		switch opaque := r.Kind == evidence.Value && r.New != nil && s.masks.hidesAll(r.Change); {
		case !s.Protects(r.place):
		case !opaque:
			s.compares = true
		case !slices.Contains(s.uncompared, name):
			s.uncompared = append(s.uncompared, name)
		}
	}
}
