package tell

import (
	"slices"
	"strings"
	"time"

	"locksim/check"
	"locksim/internal/base/escape"
)

// lanes are the columns that show who believes: one for each client.
type lanes struct {
	lanes   []lane
	clients int // how many there are, with lanes or without
	beliefs []check.Believer
	windows []check.Window
}

// lane is one client's.
type lane struct {
	client  string
	beliefs []check.Believer
	shared  []check.Window // in which another believes too
}

// mostLanes is how many clients have one. More than a screen is wide tell nobody anything.
const mostLanes = 24

// newLanes takes from a run who believes when. The windows in which two do are those
// of the verdict. Where there are many clients, those have lanes that believe with another.
func newLanes(r *run) *lanes {
	clients := r.Clients()
	l := &lanes{clients: len(clients), beliefs: r.Believers(), windows: check.Verdict(r.h).Belief.Windows}
	if len(clients) > mostLanes && len(l.windows) > 0 {
		most := slices.MaxFunc(l.windows, func(v, w check.Window) int { return len(v.Holders) - len(w.Holders) })
		clients = slices.DeleteFunc(clients, func(c string) bool { return !slices.Contains(most.Holders, c) })
	}
	for _, c := range clients[:min(mostLanes, len(clients))] {
		one := lane{client: c}
		for _, b := range l.beliefs {
			if b.Client == c {
				one.beliefs = append(one.beliefs, b)
			}
		}
		for _, w := range l.windows {
			if _, in := slices.BinarySearch(w.Holders, c); in {
				one.share(w)
			}
		}
		l.lanes = append(l.lanes, one)
	}
	return l
}

// share adds a window to those before it: it may go on from the last.
func (l *lane) share(w check.Window) {
	if n := len(l.shared); n > 0 && l.shared[n-1].Lock == w.Lock && l.shared[n-1].To == w.From {
		l.shared[n-1].To = w.To
		return
	}
	l.shared = append(l.shared, w)
}

// What a lane shows. Two believers at once fill their lanes.
const (
	idle    = "·"
	holds   = "│"
	expired = "╎" // holds, and its term is over
	full    = "█"
	shade   = "▒" // holds with another, and its term is over
)

// after is what the client believes after the event at pos, at instant at.
func (l *lane) after(pos int, at time.Duration) string {
	believes, over, shared := false, false, false
	for i := range l.beliefs {
		b := &l.beliefs[i]
		if pos < b.From || pos >= b.To {
			continue
		}
		believes = true
		// A client that stops in the very instant in which its term ends is in time.
		end, _ := b.Term(pos)
		over = over || at > end || at == end && b.Ended > at
		shared = shared || slices.ContainsFunc(l.shared, func(w check.Window) bool {
			return w.Lock == b.Lock && w.From <= at && at < w.To
		})
	}
	switch {
	case shared && over:
		return shade
	case shared:
		return full
	case believes && over:
		return expired
	case believes:
		return holds
	}
	return idle
}

// labels are the heads of the lanes: the clients' names or, where they take too much room,
// the last letter of each before the ending that all share.
func (l *lanes) labels() []string {
	const most = 24
	width := 0
	labels := make([]string, len(l.lanes))
	for i := range l.lanes {
		labels[i] = escape.Line(l.lanes[i].client)
		width += Cells(labels[i]) + 1
	}
	if width <= most {
		return labels
	}
	suffix := commonSuffix(labels)
	for i, c := range labels {
		r := []rune(strings.TrimSuffix(c, suffix))
		labels[i] = string(r[len(r)-1])
	}
	return labels
}

// commonSuffix returns the longest ending of all names that leaves something of each.
func commonSuffix(names []string) string {
	for at := range names[0] {
		suffix := names[0][at:]
		if len(names) > 1 && !slices.ContainsFunc(names, func(name string) bool { return name == suffix || !strings.HasSuffix(name, suffix) }) {
			return suffix
		}
	}
	return ""
}

// row is all lanes after the event at pos, at instant at.
func (l *lanes) row(p *Page, labels []string, pos int, at time.Duration) string {
	row := make([]string, len(l.lanes))
	for i := range l.lanes {
		width := Cells(labels[i])
		switch lane := l.lanes[i].after(pos, at); lane {
		case full, shade:
			row[i] = p.In(Red, strings.Repeat(lane, width))
		default:
			row[i] = p.In(map[string]Paint{expired: Yellow, holds: Green, idle: Dim}[lane], Pad(lane, width))
		}
	}
	return strings.Join(row, " ")
}
