package picture

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"locksim/check"
	"locksim/history"
)

// scene is a run as lanes, from top to bottom. It knows no pixels.
type scene struct {
	*check.Record
	h       *history.History
	v       *check.Verdicts
	clients []string
	votes   bool            // a lock stands on several servers
	program map[string]bool // whose step is a program now
	lanes   []*lane
	end     time.Duration // of what there is to see
}

// lane is what there is to see of one client, lock, server or resource.
type lane struct {
	role  role
	name  string
	spans []span
	marks []mark
}

// role is what a lane is about, in the order from top to bottom.
type role uint8

const (
	client role = iota
	promise
	server
	resource
)

// span is something that lasts.
type span struct {
	is       is
	from, to time.Duration
	client   int      // whose it is, as a position in the scene's clients; -1 for nobody's
	texts    []string // what is written on it, the longest first: the first that has room
}

// mark is something that happens at an instant.
type mark struct {
	is     is
	at     time.Duration
	client int
	text   string
}

// is says what a span or a mark shows. Each is drawn in its own shape.
type is uint8

const (
	holds    is = iota // a client believes, within its term
	outlived           // it goes on believing when its term is over
	waits              // it asks for the lock
	promised           // the service promised the lock to a client
	keyed              // a server keeps a client's key

	paused   // a machine stands still
	off      // a machine is down
	cut      // it cannot reach another
	waitsToo // it waits for one lock while it has another
	hurry    // a client asks servers without a rest

	injected // something strikes
	denied   // a client does not get the lock
	renewed  // a client got a new term
	accepted // a write that the resource took
	harmful  // one that did harm
	refused  // one that the resource did not take
	blamed   // the command that a finding is about
)

// newScene reads a run.
func newScene(h *history.History, v *check.Verdicts) *scene {
	s := &scene{Record: check.Read(h), h: h, v: v, program: map[string]bool{}}
	s.clients = s.Clients()
	slices.SortStableFunc(s.clients, func(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) })
	for _, name := range s.clients {
		s.lane(client, name)
		s.hurries(name)
	}
	for i := range h.Events {
		e := &h.Events[i]
		s.votes = s.votes || e.Kind == history.Return && strings.Contains(e.Votes, ",")
	}
	believers := s.Believers()
	for i := range believers {
		s.believes(&believers[i])
	}
	for i := range h.Events {
		s.event(i, &h.Events[i])
	}
	s.frame()
	slices.SortStableFunc(s.lanes, func(a, b *lane) int {
		return cmp.Or(cmp.Compare(a.role, b.role), cmp.Compare(len(a.name), len(b.name)), cmp.Compare(a.name, b.name))
	})
	return s
}

// lane is the one of that name, a new one where there is none.
func (s *scene) lane(role role, name string) *lane {
	for _, l := range s.lanes {
		if l.role == role && l.name == name {
			return l
		}
	}
	l := &lane{role: role, name: name}
	s.lanes = append(s.lanes, l)
	return l
}

func (l *lane) span(is is, from, to time.Duration, client int, texts ...string) {
	if to > from {
		l.spans = append(l.spans, span{is, from, to, client, texts})
	}
}

func (l *lane) mark(is is, at time.Duration, client int, text string) {
	l.marks = append(l.marks, mark{is, at, client, text})
}

// who is the position of a client; -1 for a name that is none.
func (s *scene) who(name string) int { return slices.Index(s.clients, name) }

// event shows event i, if there is something to see.
func (s *scene) event(i int, e *history.Event) {
	switch e.Kind {
	case history.Step:
		if e.Value == "acquire" || e.Value == "try" {
			s.asks(i, e)
		}
		s.program[e.Who] = e.Value == "program"
	case history.Call:
		if e.Verb == history.Acquire && s.program[e.Who] {
			s.obtains(i, e)
		}
	case history.Freed:
		s.leftover(i, e)
	case history.Fault:
		s.strikes(i, e)
	case history.Write, history.Effect:
		s.writes(e)
	}
}

// frame ends the picture with the last thing that a client did or that went wrong. What is
// still promised by then is shown to its end, where that is near.
func (s *scene) frame() {
	for i := range s.h.Events {
		switch e := &s.h.Events[i]; e.Kind {
		case history.Call, history.Return, history.Doubt, history.Write, history.Effect, history.Fault:
			s.end = max(s.end, e.At)
		}
	}
	last := s.end
	for _, l := range s.lanes {
		for i := range l.spans {
			if to := l.spans[i].to; to <= last+last/4 {
				s.end = max(s.end, to)
			}
		}
	}
	s.end = max(s.end, time.Millisecond)
}

// first is when the first thing that matters happens. A harmless write before anybody has asked for the lock does not,
// such as one of a service that is starting.
func (s *scene) first() time.Duration {
	first := s.end
	locks := slices.ContainsFunc(s.lanes, func(l *lane) bool { return l.role == client && len(l.spans) > 0 })
	for _, l := range s.lanes {
		for _, span := range l.spans {
			first = min(first, span.from)
		}
		for _, m := range l.marks {
			if m.is != accepted || !locks {
				first = min(first, m.at)
			}
		}
	}
	return first
}
