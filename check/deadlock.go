package check

import (
	"cmp"
	"iter"
	"slices"
)

// waitState is what the search for a deadlock knows about a wait.
type waitState uint8

const (
	unvisited waitState = iota
	onPath              // It is on the path that is being followed.
	cleared             // It is part of no further deadlock.
)

// waitGraph is the wait-for graph at the end of a run. A wait points to the holders of its lock, and
// a holder to the waits of its client. In a log, every refused attempt can leave a wait behind, so
// the edges are not stored, and waits and holders are dropped once they are cleared.
type waitGraph struct {
	*Record
	// waitsOf lists the waits of each client, oldest first.
	waitsOf [][]*wait
	// blockers lists the open beliefs that can keep a queue waiting, of clients that wait themselves.
	blockers map[queue][]*belief
}

// queue is the readers, or the writers, that wait for one lock.
type queue struct {
	lock    int32
	readers bool
}

// likeliestCycle looks for a cycle among the waits that are open at the end of the run. Of several,
// it returns the one whose clients were most recently seen to wait. In a log, attempts that were
// abandoned long ago can form a cycle too, and that must not hide a real one.
func (r *Record) likeliestCycle(waits []*wait) []step {
	cycle := r.findCycle(waits, none)
	if cycle == nil {
		return nil
	}
	thresholds := make([]int32, len(waits))
	for i, w := range waits {
		thresholds[i] = w.lastSeen
	}
	slices.Sort(thresholds)
	// Bisect the thresholds. Each cycle that is found rules out those that it meets.
	for thresholds = slices.Compact(thresholds); ; {
		weakest := slices.MinFunc(cycle, func(a, b step) int { return cmp.Compare(a.lastSeen, b.lastSeen) })
		if thresholds = before(thresholds, weakest.lastSeen+1, blockedInCall+1); len(thresholds) == 0 {
			return cycle
		}
		middle := len(thresholds) / 2
		if better := r.findCycle(waits, thresholds[middle]); better != nil {
			cycle = better
		} else {
			thresholds = thresholds[:middle]
		}
	}
}

// otherDeadlocks returns the cycles beside a known one: first those of blocked clients, then those
// with clients that have retried.
func (r *Record) otherDeadlocks(waits []*wait, known []step) []Charge {
	var charges []Charge
	markReported(known)
	for _, since := range [...]int32{blockedInCall, 0} {
		for cycle := range r.cycles(waits, since) {
			charges = append(charges, cycleCharge(cycle))
			markReported(cycle)
		}
	}
	return charges
}

func markReported(cycle []step) {
	for _, s := range cycle {
		s.reported = true
	}
}

// findCycle returns the first result of cycles, or nil.
func (r *Record) findCycle(waits []*wait, since int32) []step {
	for cycle := range r.cycles(waits, since) {
		return cycle
	}
	return nil
}

// cycles yields disjoint cycles of unreported waits that were last seen at event since or later.
// Each is valid until the next is yielded.
func (r *Record) cycles(all []*wait, since int32) iter.Seq[[]step] {
	return func(yield func([]step) bool) {
		waits := slices.DeleteFunc(slices.Clone(all), func(w *wait) bool { return w.lastSeen < since || w.reported })
		if len(waits) == 0 {
			return
		}
		g := r.newWaitGraph(waits)
		if r.capacities != nil {
			g.clearUnblocked(slices.Clone(waits))
		}
		for _, w := range waits {
			if w.state != cleared && !g.search(w, yield) {
				return
			}
		}
	}
}

func (r *Record) newWaitGraph(waits []*wait) *waitGraph {
	g := &waitGraph{r, make([][]*wait, len(r.clients)), map[queue][]*belief{}}
	wanted := make([]bool, len(r.locks))
	for _, w := range waits {
		g.waitsOf[w.client.index] = append(g.waitsOf[w.client.index], w)
		wanted[w.lock], w.state = true, unvisited
	}
	for _, own := range g.waitsOf {
		slices.SortFunc(own, func(a, b *wait) int { return cmp.Compare(a.first.call, b.first.call) })
	}
	for _, b := range r.beliefs {
		if !wanted[b.lock] || !b.outlastsRun() || g.stuckIn(b) == nil {
			continue
		}
		writers, readers := queue{b.lock, false}, queue{b.lock, true}
		g.blockers[writers] = append(g.blockers[writers], b)
		if r.isShared(b.lock) && !b.grant.reader {
			g.blockers[readers] = append(g.blockers[readers], b)
		}
	}
	return g
}

// stuckIn returns an uncleared wait throughout which the client of b keeps its lock, or nil. It
// keeps it if the lease does not run out after the run, or was confirmed since the wait began. If
// that holds for any wait, it holds for the oldest.
func (g *waitGraph) stuckIn(b *belief) *wait {
	own := g.waitsOf[b.client.index]
	for len(own) > 0 && own[0].state == cleared {
		own = own[1:]
	}
	g.waitsOf[b.client.index] = own
	if len(own) == 0 || g.runsOut(b.grant) && b.grant.standing(g.events()).call <= own[0].first.call {
		return nil
	}
	return own[0]
}

// blockersOf returns the blockers of w, from the first that may still be stuck.
func (g *waitGraph) blockersOf(w *wait) []*belief {
	q := queue{w.lock, w.last.grant.reader}
	list := g.blockers[q]
	for len(list) > 0 && g.stuckIn(list[0]) == nil {
		list = list[1:]
		g.blockers[q] = list
	}
	return list
}

// clearUnblocked clears the waits that will get a permit: a cycle through a semaphore is no deadlock
// if another of its holders can finish. The passes alternate in direction, so a chain takes two.
func (g *waitGraph) clearUnblocked(waits []*wait) {
	for previous := 0; len(waits) != previous; slices.Reverse(waits) {
		previous = len(waits)
		for _, w := range waits {
			if !g.blocked(w) {
				w.state = cleared
			}
		}
		waits = slices.DeleteFunc(waits, func(w *wait) bool { return w.state == cleared })
	}
}

// blocked reports whether holders that may be stuck themselves leave no room for w.
func (g *waitGraph) blocked(w *wait) bool {
	permits := g.capacity(w.lock)
	for _, b := range g.blockersOf(w) {
		if !conflicts(b, w) || g.stuckIn(b) == nil {
			continue
		}
		if permits--; permits == 0 || b.grant.reader != w.last.grant.reader {
			return true
		}
	}
	return false
}

// conflicts reports whether b can keep w waiting. A client may upgrade or downgrade its own lock.
func conflicts(b *belief, w *wait) bool {
	if b.grant.reader != w.last.grant.reader {
		return b.client != w.client
	}
	return !b.grant.reader
}

// step is a wait on the path, with the holders that are left to follow. The first is being followed.
type step struct {
	*wait
	holders []*belief
}

// search goes depth first from start and yields the steps around each cycle. It returns false as
// soon as yield does.
func (g *waitGraph) search(start *wait, yield func([]step) bool) bool {
	path := []step{g.enter(start)}
	for len(path) > 0 {
		top := &path[len(path)-1]
		if len(top.holders) == 0 {
			top.state, path = cleared, path[:len(path)-1]
			continue
		}
		switch next := g.stuckIn(top.holders[0]); {
		case next == nil || !conflicts(top.holders[0], top.wait):
			top.holders = top.holders[1:]
		case next.state == onPath:
			first := len(path)
			for next.state != cleared {
				first--
				path[first].state = cleared
			}
			if !yield(path[first:]) {
				return false
			}
			path = path[:first]
		default:
			path = append(path, g.enter(next))
		}
	}
	return true
}

func (g *waitGraph) enter(w *wait) step {
	w.state = onPath
	return step{w, g.blockersOf(w)}
}

func cycleCharge(cycle []step) Charge {
	facts := make([]Fact, len(cycle))
	for i, s := range cycle {
		facts[i] = Fact{Is: WaitsFor, Event: s.last.call, Other: s.holders[0].began}
	}
	if len(cycle) == 1 { // The client waits for itself.
		return blame(Recipe, cycle[0].client.name, facts...)
	}
	return blame(Recipe, "", facts...)
}
