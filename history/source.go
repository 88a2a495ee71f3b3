package history

import (
	"iter"
	"slices"
	"time"
)

// Source is read-only access to a history. A [*History] stores its events, at about 200 bytes each.
// A long log keeps a compact form instead, and builds each event when it is asked for.
type Source interface {
	// Len returns the number of events.
	Len() int
	// Event returns the event at position i.
	Event(i int) Event
	// Kind returns Event(i).Kind, without building the event.
	Kind(i int) Kind
	// Time returns Event(i).At, without building the event.
	Time(i int) time.Duration
	// Ending returns when and why the run ended.
	Ending() (time.Duration, Stop)
}

// Len implements [Source].
func (h *History) Len() int { return len(h.Events) }

// Event implements [Source].
func (h *History) Event(i int) Event { return h.Events[i] }

// Kind implements [Source].
func (h *History) Kind(i int) Kind { return h.Events[i].Kind }

// Time implements [Source].
func (h *History) Time(i int) time.Duration { return h.Events[i].At }

// Ending implements [Source].
func (h *History) Ending() (time.Duration, Stop) { return h.End, h.Stopped }

// Select yields the events of the given kinds in order, with their positions.
func Select(s Source, kinds ...Kind) iter.Seq2[int, Event] {
	return func(yield func(int, Event) bool) {
		for i := range s.Len() {
			if slices.Contains(kinds, s.Kind(i)) && !yield(i, s.Event(i)) {
				return
			}
		}
	}
}

// Collect returns a history that stores all events of s. If s is a [*History], it returns s itself.
func Collect(s Source) *History {
	if h, ok := s.(*History); ok {
		return h
	}
	h := &History{Events: make([]Event, s.Len())}
	for i := range h.Events {
		h.Events[i] = s.Event(i)
	}
	h.End, h.Stopped = s.Ending()
	return h
}
