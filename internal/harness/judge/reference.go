package judge

import (
	"slices"
	"time"

	"locksim/internal/harness/evidence"
)

// Scope says which keys are which.
type Scope struct {
	// Locks matches the keys that serve as locks.
	Locks evidence.Patterns
	// Judges reports whether writes to a key are checked.
	Judges func(key string) bool
	// Once matches the effects that the user has declared to happen at most once.
	Once evidence.Patterns
	// Scheduled means that the program follows the wall clock.
	Scheduled bool
}

// Samples are the runs that a [Reference] is learned from. No copy in them runs beside another.
type Samples struct {
	// Solo holds a run of each of two copies alone, and Serial a run of one after the other, in each order.
	Solo, Serial []*evidence.Log
	// Varied holds pairs of runs that differ only in their start time, seed and latency.
	Varied [][2]*evidence.Log
	// Finite means that a copy comes to the end of its work, so that its effects can be counted.
	Finite bool
}

// Reference is what a program does when no two copies run at once. The zero value knows nothing,
// and finds only the harm that a single run proves.
type Reference struct {
	Scope
	// Periods holds, by the shape of an acquire, how often its key changes with the time.
	Periods map[string]time.Duration
	// Woken holds the signatures of the attempts after which a refused client sleeps until the release wakes it.
	Woken map[string]bool

	finite bool
	masks  masks
	// dependent holds the origins that compute their value from what they find.
	dependent map[string]bool
	// repeatedInSeries holds the origins that a second copy reaches after the first has finished.
	repeatedInSeries map[string]bool
	effects          map[string]effectCounts
	places           map[place]placeHistory
	transitions      map[writer]transitions
	// acquires holds the shapes of the requests that acquire a lock, and whether it was ever released.
	acquires map[string]bool
	// releases holds the signatures of the requests with which a client frees its lock.
	releases map[string]bool
	// assents holds, by the shape of such a request, its reply.
	assents map[string]string
	// refused holds the signatures of the requests that left the data as it was.
	refused map[string]bool
	// acceptsOnce means that of two HTTP requests in series only the first succeeds.
	acceptsOnce bool
	// decisive holds the families of the keys that the second of them reads, and leaves as they are.
	decisive map[string]bool
}

// Learn returns the reference for some samples.
func Learn(scope Scope, s Samples) *Reference {
	r := &Reference{
		Scope: scope, Periods: map[string]time.Duration{}, finite: s.Finite, masks: masks{},
		acquires: map[string]bool{}, releases: map[string]bool{}, refused: map[string]bool{}, repeatedInSeries: map[string]bool{},
		assents: map[string]string{},
	}
	for _, pair := range s.Varied {
		r.masks.learn(r.writes(pair[0]), r.writes(pair[1]))
	}
	all := slices.Concat(s.Solo, s.Serial)
	for _, log := range all {
		for _, c := range r.claims(log) {
			r.acquires[c.Request.Shape] = r.acquires[c.Request.Shape] || c.Surrendered()
			if c.Surrendered() {
				r.releases[c.EndedBy.Signature()], r.assents[c.EndedBy.Shape] = true, c.EndedBy.Reply
			}
		}
		for _, q := range log.Requests {
			if len(q.Effects) > 0 && !q.Has(evidence.Write) {
				r.refused[q.Signature()] = true
			}
		}
	}
	for _, log := range s.Serial {
		for _, w := range r.writes(log) {
			if w.Request.Client != log.Processes[0].Name {
				r.repeatedInSeries[w.origin()] = true
			}
		}
	}
	r.learnDependence(all)
	r.learnTransitions(all)
	r.learnEffects(s)
	r.learnPlaces(s)
	r.learnResponses(s)
	return r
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

// Unjudged returns the first write of a run that no check could find fault with, or nil. Such a
// write replaces a value that its client has not read, and every copy makes it.
func (r *Reference) Unjudged(log *evidence.Log) *evidence.Request {
	read, judged := map[string]bool{}, map[*evidence.Request]bool{}
	for _, q := range log.Requests {
		for _, e := range q.Effects {
			switch {
			case e.Kind == evidence.Read && !e.Blind:
				read[e.Key] = true
			case e.Kind == evidence.Write:
				judged[q] = judged[q] || q.BasedOn(e) != nil || e.Basis == nil && read[e.Key]
				read[e.Key] = read[e.Key] || e.Conditional && e.IsExternal() // It has learned what the object is.
			}
		}
	}
	for _, w := range r.writes(log) {
		onlyOnce := r.finite && !r.repeatedInSeries[w.origin()] || r.declaredOnce(w)
		if !w.Relative && !w.Conditional && !judged[w.Request] && !onlyOnce {
			return w.Request
		}
	}
	return nil
}

// Write is a change of application data, with the request that made it.
type Write struct {
	evidence.Effect
	Request *evidence.Request
}

// writes returns the writes of a run that are checked, in the order of their execution.
func (r *Reference) writes(log *evidence.Log) []Write {
	var writes []Write
	for _, q := range log.Requests {
		for _, e := range q.Effects {
			if e.Kind == evidence.Write && r.JudgesWrite(q, e) {
				writes = append(writes, Write{e, q})
			}
		}
	}
	slices.SortStableFunc(writes, func(a, b Write) int { return a.Request.Executed.Seq - b.Request.Executed.Seq })
	return writes
}

// JudgesWrite reports whether a write is checked. What a lock writes for itself, such as a wait queue
// or a fencing counter, is not.
func (r *Reference) JudgesWrite(q *evidence.Request, write evidence.Effect) bool {
	if write.Data {
		return true
	}
	changesLock := slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool { return e.Kind != evidence.Read && r.Locks.Match(e.Key) })
	return r.Judges != nil && r.Judges(write.Key) && !changesLock && !slices.ContainsFunc(q.Keys, r.Locks.Match)
}

// origin identifies the code that makes a write, and the kind of value that it goes to.
func (w Write) origin() string {
	return w.Request.Signature() + " " + evidence.Family(w.Key+" "+w.Field)
}
