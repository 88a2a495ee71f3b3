package tell

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"locksim/history"
	"locksim/internal/base/escape"
	"locksim/internal/fault"
)

// mark is the sign in front of a line.
type mark uint8

const (
	noMark mark = iota
	struck      // a fault begins
	healed      // a fault is over
	both        // two believe from here on
)

// text is the mark as it is printed, one column.
func (m mark) text(p *Page) string {
	switch m {
	case struck:
		return p.In(Red, "!")
	case healed:
		return p.In(Green, "+")
	}
	return " "
}

// line is one line of the story.
type line struct {
	at time.Duration
	// pos is the event after which the lanes are shown.
	pos       int
	mark      mark
	who, what string
}

// paint is the colour of what a line says.
func (ln *line) paint() Paint {
	switch ln.mark {
	case struck, both:
		return Red
	case healed:
		return Green
	}
	return NoPaint
}

// story turns events into lines. An event that belongs to another's line is marked as told.
type story struct {
	*run
	lines []line
	told  []bool
	// back has the nodes on which a failed acquire deleted its own key again, by its operation.
	back map[int32][]string
	// stored has the client whose write each object holds now, or whose effect was performed.
	stored map[string]string
}

// tell is the story of r, in order of time.
func tell(r *run, l *lanes) []line {
	s := &story{run: r, told: make([]bool, len(r.h.Events)), back: map[int32][]string{}, stored: map[string]string{}}
	for i := range r.h.Events {
		if !s.told[i] {
			s.event(i, &r.h.Events[i])
		}
	}
	s.ending()
	return s.merge(s.remarks(l))
}

// event tells event i, unless nobody needs to know.
func (s *story) event(i int, e *history.Event) {
	switch e.Kind {
	case history.Call:
		s.call(i, e)
	case history.Return:
		s.returned(i, e)
	case history.Doubt:
		s.doubt(i, e)
	case history.Freed:
		s.freed(i, e)
	case history.Write, history.Effect:
		s.stores(i, e)
	case history.Fault:
		s.fault(i, e)
	case history.Heal:
		s.add(i, s.says(i)).mark = healed
	case history.Drop: // those that a partition or a dead server swallows are the rule while it lasts
		if kind := fault.Recorded(e.Why).Kind; kind == fault.KindDrop || kind == fault.KindLoseReply {
			s.add(i, s.says(i))
		}
	case history.Believe, history.Strayed, history.Prolonged, history.Elected, history.SteppedDown, history.Mint, history.Violated:
		s.add(i, s.says(i))
	}
}

// add adds the line of event i.
func (s *story) add(i int, what string) *line {
	s.told[i] = true
	s.lines = append(s.lines, line{at: s.h.Events[i].At, pos: i, who: few(escape.Line(s.h.Events[i].Who)), what: what})
	return &s.lines[len(s.lines)-1]
}

// few is a list of machines as it fits into a column.
func few(who string) string {
	const most = 24
	if i := strings.LastIndexByte(who[:min(most, len(who))], ','); i > 0 && len(who) > most {
		return who[:i+1] + "…"
	}
	return who
}

// ending says why the run ended, if not because all was over.
func (s *story) ending() {
	what := ""
	switch s.h.Stopped {
	case history.Horizon:
		what = "the run ends at its horizon"
	case history.Bound:
		what = "the run hits its event limit: open verdicts are unknown"
	default:
		return
	}
	s.lines = append(s.lines, line{at: s.h.End, pos: len(s.h.Events) - 1, what: what})
}

// remarks are the lines that stand for no event: where a term ends under a client
// that goes on believing, and where two begin to believe.
func (s *story) remarks(l *lanes) []line {
	var list []line
	for i := range l.beliefs {
		b := &l.beliefs[i]
		// One that began after its term is told where it begins.
		if end, session := b.Term(b.To); b.Ended > end && end > s.h.Events[b.From].At {
			what, pos := "its lease", s.before(end)-1
			if session >= 0 {
				what, pos = "its "+s.h.Events[session].Why, session // behind what ended it
			}
			list = append(list, line{at: end, pos: pos, who: escape.Line(b.Client),
				what: what + s.of(b.Lock) + " has ended; it still acts as holder"})
		}
	}
	for _, w := range l.windows {
		many := "TWO HOLDERS"
		if len(w.Holders) > 2 {
			many = "MULTIPLE HOLDERS"
		}
		list = append(list, line{at: w.From, pos: s.before(w.From+1) - 1, mark: both, what: fmt.Sprintf(
			"%s: %s%s, for %s, until %s", many, and(w.Holders), s.of(w.Lock), Span(w.To-w.From), seconds(w.To))})
	}
	return list
}

// before is how many events there are before instant t.
func (s *story) before(t time.Duration) int {
	n, _ := slices.BinarySearchFunc(s.h.Events, t, func(e history.Event, t time.Duration) int {
		return cmp.Compare(e.At, t)
	})
	return n
}

// merge puts the remarks among the lines: the end of a term before what happens
// at its instant, the begin of an overlap behind.
func (s *story) merge(remarks []line) []line {
	all := append(s.lines, remarks...)
	slices.SortStableFunc(all, func(a, b line) int {
		return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.pos, b.pos))
	})
	return all
}
