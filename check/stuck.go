package check

import (
	"slices"
	"time"

	"locksim/history"
	"locksim/internal/fault"
)

// stuck reports what those who still wait at the end of the run wait for, if they are not deadlocked.
func (j *judge) stuck(waits []*wait) (Status, Charge) {
	if len(waits) == 0 {
		return OK, Charge{}
	}
	outlooks := j.outlooks()
	for _, w := range waits {
		if j.hopeless(w, outlooks[w.lock]) && !j.answered(w) {
			c := j.holdsUp(w)
			c.Facts = slices.Concat([]Fact{{Is: WaitsInVain, Event: w.first.call, At: j.end}}, c.Facts)
			return Stalled, c
		}
	}
	return OK, Charge{}
}

// outlook is the state of one lock when the run ends.
type outlook struct {
	// lastHeld is when its last holder left.
	lastHeld time.Duration
	// held reports that a running client still believes that it holds the lock.
	held bool
	// willExpire reports that a lease still stands and will run out by itself.
	willExpire bool
}

func (r *Record) outlooks() []outlook {
	byLock := make([]outlook, len(r.locks))
	for _, b := range r.beliefs {
		l := &byLock[b.lock]
		l.lastHeld, l.held = max(l.lastHeld, r.left(b)), l.held || b.outlastsRun()
	}
	for _, g := range r.grants {
		if !g.released && r.runsOut(g) && !r.keptUp(g) {
			byLock[g.standing(r.events()).lock].willExpire = true
		}
	}
	return byLock
}

func (b *belief) outlastsRun() bool { return b.doubt == none && b.client.end == none }

// runsOut reports whether the promise of g ends by itself after the run.
func (r *Record) runsOut(g *grant) bool {
	until := g.promisedUntil(r.events())
	return until != history.Forever && until > r.end
}

// hopeless reports whether w could not have ended soon after the run: it has made
// an attempt, or waits in a queue, since the last belief in its lock ended, and no
// promise that still stands would have run out by itself.
func (r *Record) hopeless(w *wait, l outlook) bool {
	return !l.held && !l.willExpire && (w.last.ret == none || l.lastHeld <= r.at(w.last.call))
}

// answered reports whether w is over but for the client, which has not taken in yet what the
// service sent it: the message is under way when the run ends, or came while the client was paused.
func (r *Record) answered(w *wait) bool {
	if w.last.ret != none {
		return false
	}
	deaf := r.end + 1 // from when on it took nothing in any more
	for _, f := range r.faults {
		if f.action.Kind == fault.KindPause && f.Who == w.client.name && f.over == history.Forever {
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
