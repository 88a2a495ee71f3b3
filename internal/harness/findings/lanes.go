package findings

import (
	"cmp"
	"maps"
	"math"
	"path"
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/outcome"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
)

// Picture is a race as a lane for each operation.
type Picture struct {
	Lanes []string `json:"lanes"`
	// Events are in the order in which the servers have executed them.
	Events []Event `json:"events"`
	Holds  []Band  `json:"holds"`
	// Conflicts holds pairs of events, of which the first has taken effect before the second.
	Conflicts [][2]int `json:"conflicts"`
}

// Event is a request of an operation, or a change of its locks, or both.
type Event struct {
	Lane int `json:"lane"`
	// Action says what it does, as in "reads orders/7".
	Action string `json:"action"`
	// Request and Reply are empty if it only changes a lock. Source is a line, without the folder of its file.
	Request string `json:"request,omitempty"`
	Reply   string `json:"reply,omitempty"`
	Source  string `json:"source,omitempty"`
}

// Band is a hold from one event to another. To is the number of events if it is never released.
type Band struct {
	outcome.Lock
	From int `json:"from"`
	To   int `json:"to"`
}

// A loop makes any number of holds and requests, so a lane shows only a few.
const (
	holdsPerLane    = 3
	requestsPerLane = 4
)

// sketch is a picture whose events are still known by their moments.
type sketch struct {
	run    *runner.Run
	usual  []*runner.Run
	events map[slot]*Event
}

type slot struct{ seq, lane int }

// PictureOf returns that of a violation, or nil unless it is a race between operations. Usual is as for [Locate].
func PictureOf(r *runner.Run, usual []*runner.Run, v rules.Violation) *Picture {
	if v.Scene == nil || len(v.Scene.Operations) < 2 {
		return nil
	}
	s, x := sketch{r, usual, map[slot]*Event{}}, v.Scene.Conflict
	var tenures [][]outcome.Tenure
	for lane, o := range v.Scene.Operations {
		shown := s.addRequests(lane, o, x)
		tenures = append(tenures, nearest(r.Trace().Tenures(o), shown))
		for _, tenure := range tenures[lane] {
			s.add(lane, tenure.From, "acquires "+tenure.String())
			if tenure.To.Happened() {
				s.add(lane, tenure.To, "releases "+tenure.Key)
			}
		}
	}
	p := &Picture{Lanes: v.Scene.Names, Events: []Event{}, Holds: []Band{}, Conflicts: [][2]int{}}
	order := slices.SortedFunc(maps.Keys(s.events), func(a, b slot) int { return cmp.Or(a.seq-b.seq, a.lane-b.lane) })
	for _, at := range order {
		p.Events = append(p.Events, *s.events[at])
	}
	indexOf := func(lane int, m evidence.Moment) int {
		if !m.Happened() {
			return len(order)
		}
		return slices.Index(order, slot{m.Seq, lane})
	}
	for lane := range tenures {
		for _, tenure := range tenures[lane] {
			p.Holds = append(p.Holds, Band{tenure.Lock, indexOf(lane, tenure.From), indexOf(lane, tenure.To)})
		}
	}
	if x != nil {
		eventOf := func(a outcome.Access) int {
			return indexOf(slices.Index(v.Scene.Operations, a.Operation), a.Request.Executed)
		}
		p.Conflicts = [][2]int{{eventOf(x.Check), eventOf(x.Change)}, {eventOf(x.Other), eventOf(x.Act)}}
	}
	return p
}

// addRequests adds an operation's part of a conflict, or its last accesses if there is none. It returns them.
func (s sketch) addRequests(lane int, o *outcome.Operation, x *outcome.Conflict) (shown []*evidence.Request) {
	var accesses []outcome.Access
	if x != nil {
		accesses = []outcome.Access{x.Check, x.Other, x.Change, x.Act}
	} else {
		for _, u := range s.run.Trace().Uses(o) {
			accesses = append(accesses, u.Access)
		}
		accesses = accesses[max(0, len(accesses)-requestsPerLane):] // The writes come last.
		refused := slices.IndexFunc(o.Requests, func(q *evidence.Request) bool { return s.run.IsLockRequest(q) && q.Executed.Happened() })
		if refused >= 0 && len(s.run.Trace().Tenures(o)) == 0 {
			s.addRequest(lane, o.Requests[refused], "does not get the lock")
		}
	}
	for _, a := range accesses {
		if a.Operation != o {
			continue
		}
		verb := "reads "
		if a.Writes {
			verb = "writes "
		}
		s.addRequest(lane, a.Request, verb+cmp.Or(a.Key, "all keys"))
		if a.Writes && a.Request.Visible() != a.Request.Executed && a.Request.LeavesTransactionOpen {
			s.add(lane, a.Request.Visible(), "commits")
		}
		shown = append(shown, a.Request)
	}
	return shown
}

func (s sketch) addRequest(lane int, q *evidence.Request, action string) {
	e := s.add(lane, q.Executed, action)
	e.Request, e.Reply = q.Shown()
	if stack := Locate(s.run, s.usual, rules.Violation{Request: q}); len(stack) > 0 {
		e.Source = guest.Site{File: path.Base(stack[0].File), Line: stack[0].Line}.String()
	}
}

func (s sketch) add(lane int, m evidence.Moment, action string) *Event {
	at := slot{m.Seq, lane}
	if known := s.events[at]; known == nil {
		s.events[at] = &Event{Lane: lane, Action: action}
	} else if !strings.Contains(known.Action+",", action+",") {
		known.Action += ", " + action
	}
	return s.events[at]
}

// nearest returns the few tenures that are closest to some requests, in their order.
func nearest(tenures []outcome.Tenure, requests []*evidence.Request) []outcome.Tenure {
	distance := func(t outcome.Tenure) int {
		least := math.MaxInt
		for _, q := range requests {
			least = min(least, max(0, t.From.Seq-q.Executed.Seq, q.Executed.Seq-cmp.Or(t.To, q.Executed).Seq))
		}
		return least
	}
	slices.SortStableFunc(tenures, func(a, b outcome.Tenure) int { return cmp.Compare(distance(a), distance(b)) })
	tenures = tenures[:min(len(tenures), holdsPerLane)]
	slices.SortStableFunc(tenures, func(a, b outcome.Tenure) int { return a.From.Seq - b.From.Seq })
	return tenures
}
