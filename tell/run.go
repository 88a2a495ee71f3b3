package tell

import (
	"sync"
	"time"

	"locksim/check"
	"locksim/history"
)

// narrator puts single events and causes into words. It works on any source of events.
type narrator struct {
	source history.Source
	// The rest is computed on first use. Only the events of simulated servers need the record.
	record  func() *check.Record
	Several func() bool
}

func narrate(source history.Source) *narrator {
	return &narrator{
		source:  source,
		record:  sync.OnceValue(func() *check.Record { return check.ReadSource(source) }),
		Several: sync.OnceValue(func() bool { return usesSeveralLocks(source) }),
	}
}

// event returns a copy of the event at position i.
func (r *narrator) event(i int) *history.Event {
	e := r.source.Event(i)
	return &e
}

// causeOf returns the event that made e happen, or the zero event if that is not known.
func (r *narrator) causeOf(e *history.Event) history.Event {
	if e.Because <= 0 || int(e.Because) > r.source.Len() {
		return history.Event{}
	}
	return r.source.Event(int(e.Because - 1))
}

func (r *narrator) Owner(i int) (string, time.Duration) { return r.record().Owner(i) }
func (r *narrator) Acquired(grant int32) *history.Event { return r.record().Acquired(grant) }
func (r *narrator) Ends(grant int32) []int32            { return r.record().Ends(grant) }
func (r *narrator) Clients() []string                   { return r.record().Clients() }
func (r *narrator) Believers() []check.Believer         { return r.record().Believers() }

func usesSeveralLocks(source history.Source) bool {
	previous, seen := "", false
	for _, e := range history.Select(source, history.Call, history.Believe) {
		if seen && e.Lock != previous {
			return true
		}
		previous, seen = e.Lock, true
	}
	return false
}

// run is a history that is told as a whole.
type run struct {
	*narrator
	h       *history.History
	returns map[int32]int    // where operations returned
	steps   map[string][]int // what each client did, one after another
}

// read learns what it can of h.
func read(h *history.History) *run { return &run{narrator: narrate(h), h: h} }

// index fills returns and steps, once.
func (r *run) index() {
	if r.returns != nil {
		return
	}
	r.returns, r.steps = map[int32]int{}, map[string][]int{}
	for i := range r.h.Events {
		switch e := &r.h.Events[i]; e.Kind {
		case history.Call:
			r.steps[e.Who] = append(r.steps[e.Who], i)
		case history.Step, history.End:
			r.steps[e.Who] = append(r.steps[e.Who], i)
		case history.Return:
			r.returns[e.Op] = i
		}
	}
}

// reply is the Return of the operation that the Call at i began, with its position; nil for none.
func (r *run) reply(i int) (int, *history.Event) {
	r.index()
	if at, ok := r.returns[r.h.Events[i].Op]; ok {
		return at, &r.h.Events[at]
	}
	return len(r.h.Events), nil
}

// lock is how the lock of e is called.
func (r *narrator) lock(e *history.Event) string {
	if r.Several() {
		return e.Lock
	}
	return "the lock"
}

// of says which lock something is of, where there are several.
func (r *narrator) of(lock string) string {
	if r.Several() {
		return " of " + lock
	}
	return ""
}
