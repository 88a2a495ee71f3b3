package check

import (
	"slices"
	"time"

	"locksim/history"
)

// stuck reports what those who still wait at the end of the run wait for.
func (j *judge) stuck(waits []*wait) (Status, Charge) {
	if len(waits) == 0 {
		return OK, Charge{}
	}
	l := j.newOutlook(waits)
	for _, w := range waits {
		if path := l.cycle(w, nil); path != nil {
			c := blame(Recipe, "", path...)
			if len(path) == 1 { // it waits for itself
				c.Who = w.client.name
			}
			return Deadlocked, c
		}
	}
	for _, w := range waits {
		if len(l.keepers[w.lock]) == 0 && l.hopeless(w) && !j.answered(w) {
			c := j.holdsUp(w)
			c.Facts = slices.Concat([]Fact{{Is: WaitsInVain, Event: w.first.call, At: j.end}}, c.Facts)
			return Stalled, c
		}
	}
	return OK, Charge{}
}

// outlook is who still waits when the run ends.
type outlook struct {
	*judge
	waitsOf map[*client][]*wait
	clear   map[*wait]bool // known to be part of no cycle
	// keepers are, by lock, the beliefs that go on when the run ends. blockers are those among them
	// whose clients wait themselves.
	keepers, blockers [][]*belief
	// lastHeld is, by lock, when its last holder left.
	lastHeld []time.Duration
	// willExpire reports, by lock, that a lease still stands and will run out by itself.
	willExpire []bool
}

func (j *judge) newOutlook(waits []*wait) *outlook {
	n := len(j.locks)
	l := &outlook{
		judge: j, waitsOf: map[*client][]*wait{}, clear: map[*wait]bool{},
		keepers: make([][]*belief, n), blockers: make([][]*belief, n), lastHeld: make([]time.Duration, n), willExpire: make([]bool, n),
	}
	for _, w := range waits {
		l.waitsOf[w.client] = append(l.waitsOf[w.client], w)
	}
	for _, b := range j.beliefs {
		l.lastHeld[b.lock] = max(l.lastHeld[b.lock], j.left(b))
		if b.doubt != none || b.client.end != none {
			continue
		}
		l.keepers[b.lock] = append(l.keepers[b.lock], b)
		if l.waitsOf[b.client] != nil {
			l.blockers[b.lock] = append(l.blockers[b.lock], b)
		}
	}
	for _, g := range j.grants {
		if !g.released && j.runsOut(g) && !j.keptUp(g) {
			l.willExpire[g.standing(j.events()).lock] = true
		}
	}
	// A cycle through a semaphore is no deadlock if another of its holders can finish.
	for changed := j.capacities != nil; changed; {
		changed = false
		for _, w := range waits {
			if !l.clear[w] && !l.blocked(w) {
				l.clear[w], changed = true, true
			}
		}
	}
	return l
}

// blocked reports whether holders that may be stuck themselves leave no room for w.
func (l *outlook) blocked(w *wait) bool {
	permits := l.capacity(w.lock)
	for _, b := range l.blockers[w.lock] {
		stuck := func(other *wait) bool { return !l.clear[other] && l.lasts(b.grant, other) }
		if !l.conflicts(b, w) || !slices.ContainsFunc(l.waitsOf[b.client], stuck) {
			continue
		}
		if permits--; permits == 0 || b.grant.reader != w.last.grant.reader {
			return true
		}
	}
	return false
}

// conflicts reports whether b can keep w waiting. A client may upgrade or downgrade its own lock.
func (l *outlook) conflicts(b *belief, w *wait) bool {
	if b.grant.reader != w.last.grant.reader {
		return b.client != w.client
	}
	return !b.grant.reader
}

// runsOut reports whether the promise of g ends by itself after the run.
func (r *Record) runsOut(g *grant) bool {
	until := g.promisedUntil(r.events())
	return until != history.Forever && until > r.end
}

// hopeless reports whether w could not have ended soon after the run: it has made
// an attempt, or waits in a queue, since the last belief in its lock ended, and no
// promise that still stands would have run out by itself.
func (l *outlook) hopeless(w *wait) bool {
	return (w.last.ret == none || l.lastHeld[w.lock] <= l.at(w.last.call)) && !l.willExpire[w.lock]
}

// answered reports whether w is over but for the client, which has not taken in yet what the
// service sent it: the message is under way when the run ends, or came while the client was paused.
func (r *Record) answered(w *wait) bool {
	if w.last.ret != none {
		return false
	}
	deaf := r.end + 1 // from when on it took nothing in any more
	for _, f := range r.faults {
		if f.does == "pause" && f.Who == w.client.name && f.over == history.Forever {
			deaf = min(deaf, f.At)
		}
	}
	for i := w.last.call + 1; i < r.events(); i++ {
		if e := r.event(i); e.Kind == history.Send && e.Verb == history.Reply && e.Peer == w.client.name && e.Until >= deaf {
			return true
		}
	}
	return false
}

// cycle follows w to the clients that believe to hold what it waits for, and to what
// those wait for, until it comes back to where it was. path is how it came to w. It
// returns who waits for whom around the cycle, or nil.
func (l *outlook) cycle(w *wait, path []step) []Fact {
	if i := slices.IndexFunc(path, func(s step) bool { return s.wait == w }); i >= 0 {
		var facts []Fact
		for _, s := range path[i:] {
			facts = append(facts, Fact{Is: WaitsFor, Event: s.last.call, Other: s.keeper.began})
		}
		return facts
	}
	if l.clear[w] {
		return nil
	}
	for _, b := range l.blockers[w.lock] {
		for _, next := range l.waitsOf[b.client] {
			if l.conflicts(b, w) && l.lasts(b.grant, next) {
				if facts := l.cycle(next, append(path, step{w, b})); facts != nil {
					return facts
				}
			}
		}
	}
	l.clear[w] = true
	return nil
}

// step is a wait, and the client that keeps what it waits for.
type step struct {
	*wait
	keeper *belief
}

// lasts reports whether g goes on for as long as its client waits in w: its promise does
// not run out by itself after the run, or it is extended in the meantime.
func (l *outlook) lasts(g *grant, w *wait) bool {
	return !l.runsOut(g) || g.standing(l.events()).call > w.first.call
}
