package tell

import (
	"time"

	"locksim/check"
	"locksim/history"
	"locksim/internal/fault"
)

// Short is a pause that was over before the lock of the client that it struck could expire.
type Short struct {
	// Fault is the pause as the schedule has it, but for its length: "pause c1 gc".
	Fault string
	// Took is how long it was.
	Took time.Duration
	// Left is how much longer the lock was good for when it struck, and Term for how long the
	// client had been given it.
	Left, Term time.Duration
}

// TooShort is the first pause that struck a client with a lock, if it was too short to matter
// and nothing went wrong: such a run says nothing about longer pauses. Else it is nil.
func TooShort(h *history.History, v *check.Verdicts) *Short {
	for _, s := range []check.Status{v.Promise.Status, v.Belief.Status, v.Damage.Status, v.Progress.Status} {
		if colour(s) != Green {
			return nil
		}
	}
	believers := check.Read(h).Believers()
	for i := range h.Events {
		e := &h.Events[i]
		if e.Kind != history.Fault || fault.Recorded(e.Value).Kind != fault.KindPause {
			continue
		}
		for _, b := range believers {
			if b.Client == e.Who && b.From <= i && i < b.To {
				return short(h.Events[:i+1], &b)
			}
		}
	}
	return nil
}

// short is the pause of b with which the events end; nil if it may outlast the lock.
func short(events []history.Event, b *check.Believer) *Short {
	last := len(events) - 1
	pause := fault.Recorded(events[last].Value)
	until, _ := b.Term(last)
	left := until - events[last].At
	if pause.Duration == 0 || pause.Duration > left || until == history.Forever {
		return nil
	}
	for i := last; i >= 0; i-- {
		if e := &events[i]; e.Kind == history.Return && e.Who == b.Client && e.Lock == b.Lock && e.Term > 0 {
			return &Short{pause.Head(), pause.Duration, left, e.Term}
		}
	}
	return nil
}
