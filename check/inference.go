package check

import (
	"slices"
	"sort"

	"locksim/history"
	"locksim/internal/fault"
)

// A user's own lock rarely records why a key ended, and a log never does. This file infers defects
// of the recipe from the clients' operations alone. It is consulted only if no server record and no
// server fault explains a breach.

// maxSuspects bounds the releases or rivals that are examined to explain one violation, which keeps
// a long log linear.
const maxSuspects = 64

// releaseAttempt is a release by its position. op is nil if its client had no grant at all.
type releaseAttempt struct {
	at int32
	op *operation
}

// releasesBefore returns the latest releases of a lock that began before event stop.
func (j *judge) releasesBefore(lock, stop int32) []releaseAttempt {
	if j.releases == nil {
		j.indexReleases()
	}
	all := j.releases[lock]
	n := sort.Search(len(all), func(n int) bool { return all[n].at >= stop })
	return all[max(0, n-maxSuspects):n]
}

func (j *judge) indexReleases() {
	j.releases = make([][]releaseAttempt, len(j.locks))
	operations := j.operations
	for i := range j.events() {
		switch kind := j.kind(i); {
		case kind == history.Call:
			if o := operations[0]; o.verb == history.Release {
				j.releases[o.lock] = appendDoubling(j.releases[o.lock], releaseAttempt{i, o})
			}
			operations = operations[1:]
		case kind == history.Step && j.event(i).Verb == history.Release:
			if lock, known := j.lockNames.Find(j.event(i).Lock); known {
				j.releases[lock] = append(j.releases[lock], releaseAttempt{at: i})
			}
		}
	}
}

// foreignRelease is the charge against a client that released the lock, without holding it, after
// it was granted to victim and before event stop.
func (j *judge) foreignRelease(victim *grant, stop int32) (Charge, bool) {
	if !victim.granted() || j.event(victim.acquire.call).Shared || j.event(victim.acquire.call).Permits > 1 {
		return Charge{}, false
	}
	last := victim.standing(stop)
	for _, release := range j.releasesBefore(victim.lock, stop) {
		if release.at <= last.ret && (release.op == nil || last.decision == none) {
			continue // Only a recorded message could show that it took effect later.
		}
		o := release.op
		if o == nil || j.mayHaveFreed(o, victim, stop) {
			return blame(Recipe, j.event(release.at).Who, Fact{Is: ForeignRelease, Event: release.at, Other: victim.acquire.ret}), true
		}
	}
	return Charge{}, false
}

// mayHaveFreed reports whether release o, of an earlier grant, reached the service after the last
// confirmation of victim and before event stop, and was not rejected.
func (r *Record) mayHaveFreed(o *operation, victim *grant, stop int32) bool {
	last := victim.standing(stop)
	if o.grant == victim || victim.older(o.grant) || o.outcome == history.NotHeld || o.outcome == history.Refused {
		return false
	}
	decided := last.decision
	if decided == none { // A log has no messages.
		return o.outcome == history.OK && o.call > last.ret
	}
	return !r.serverFaultBefore(stop) && slices.ContainsFunc(r.requests(o), func(i int32) bool {
		arrival := r.event(i).Until
		return (i > decided || arrival > r.at(decided)) && arrival <= r.at(stop)
	})
}

// racedAcquire is the charge where a was granted between the requests with which b checked that
// the lock is free and then took it.
func (r *Record) racedAcquire(a, b *grant) (Charge, bool) {
	const steps = 3 // The longest common sequence reads, deletes a stale key, and writes.
	if !a.granted() || a.acquire.decision == none || r.serverFaultBefore(b.acquire.ret) {
		return Charge{}, false
	}
	requests := r.requests(b.acquire)
	requests = requests[max(0, len(requests)-steps):]
	if len(requests) < 2 || requests[0] > a.acquire.decision || len(r.requests(a.acquire)) < 2 {
		return Charge{}, false
	}
	server := r.event(a.acquire.decision).Who
	if slices.ContainsFunc(requests, func(i int32) bool { return r.event(i).Peer != server }) {
		return Charge{}, false
	}
	return blame(Recipe, b.client.name, Fact{Is: RacedAcquire, Event: b.acquire.ret, Other: a.acquire.ret}), true
}

// skippedOwnerCheck reports whether a healthy simulated server confirmed o, a release or renewal of
// g, although it had granted the lock again since g's lease ended.
func (r *Record) skippedOwnerCheck(g *grant, o *operation) bool {
	if o.verb != history.Release && o.verb != history.Extend || !g.granted() || r.event(o.ret).Because == 0 || r.serverFaultBefore(o.ret) {
		return false
	}
	return slices.ContainsFunc(r.grants, func(next *grant) bool {
		return next.lock == g.lock && g.older(next) && next.acquire.doneBy() < o.doneBy() &&
			g.promisedUntil(next.acquire.ret) <= r.at(next.acquire.ret)
	})
}

// requests returns the requests that the client of o sent during it and that were not dropped.
func (r *Record) requests(o *operation) []int32 {
	end := o.ret
	if end == none {
		end = r.events()
	}
	var list []int32
	for i := o.call; i < end; i++ {
		switch e := r.event(i); {
		case e.Who != o.client.name || e.Verb != history.Request:
		case e.Kind == history.Send:
			list = append(list, i)
		case e.Kind == history.Drop && len(list) > 0 && list[len(list)-1] == i-1:
			list = list[:len(list)-1]
		}
	}
	return list
}

// serverFaultBefore reports whether a server may have lost state or leadership before event stop.
func (r *Record) serverFaultBefore(stop int32) bool {
	return len(before(r.elections, 0, stop)) > 1 || slices.ContainsFunc(r.faults, func(f injection) bool {
		kind := f.action.Kind
		return f.i < stop && (kind.CrashesServer() || kind == fault.KindTakeover || kind == fault.KindFill)
	})
}
