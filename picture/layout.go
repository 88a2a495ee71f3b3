package picture

import (
	"slices"
	"time"

	"locksim/tell"
)

// most is how many lanes a picture has: more is none.
const most = 14

// row is a lane with its place.
type row struct {
	*lane
	y, height float64 // of its bar
	tracks    int     // how many lines of bars it has: one for each promise that stands at once
	notes     []note
	tops      []float64 // of the bars, by their spans
}

// note is a caption above a bar.
type note struct {
	x, width    float64
	line        int // above the bar, from 0
	class, text string
}

// line is the height of a line of notes.
const line = 15

// heights are those of the bars.
var heights = map[role]float64{client: 26, promise: 17, server: 15, resource: 22}

// layout gives each lane its place, and says how high the picture is.
func (c *canvas) layout(s *scene) (rows []*row, height float64) {
	y := 6.0
	if len(s.v.Belief.Windows) > 0 {
		y = 26 // for what stands above them
	}
	for i, l := range s.lanes[:min(most, len(s.lanes))] {
		shown := *l
		shown.marks = slices.DeleteFunc(slices.Clone(l.marks), func(m mark) bool { return m.at < c.start })
		r := &row{lane: &shown, height: heights[l.role], tracks: 1}
		if l.role == promise {
			r.tracks = l.together()
			r.height *= float64(r.tracks)
		}
		if c.left < 10 { // there is no room for names on the left
			r.notes = append(r.notes, note{c.left, wide(l.name) + 14, 0, "name", l.name})
		}
		c.notes(r)
		lines := 0
		for _, n := range r.notes {
			lines = max(lines, n.line+1)
		}
		if i > 0 && l.role != s.lanes[i-1].role {
			y += 8
		}
		r.y = y + float64(line*lines)
		y = r.y + r.height + 8
		if l.role == server {
			y -= 5
		}
		rows = append(rows, r)
	}
	y += 24 // for the axis
	if len(s.lanes) > most {
		y += line
	}
	return rows, y
}

// together is how many spans of a lane stand at once; three at most.
func (l *lane) together() int {
	n := 1
	for i, a := range l.spans {
		with := 1
		for _, b := range l.spans[:i] {
			if b.to > a.from {
				with++
			}
		}
		n = max(n, with)
	}
	return min(n, 3)
}

// twice is when a lock was promised to another while it still was to the one before.
func (l *lane) twice() (at time.Duration, yes bool) {
	for i, a := range l.spans {
		for _, b := range l.spans[:i] {
			if a.is == promised && b.to > a.from {
				return a.from, true
			}
		}
	}
	return 0, false
}

// notes places what is said of faults, writes and refusals.
func (c *canvas) notes(r *row) {
	for _, m := range r.marks { // It comes first, so that it always has room.
		if m.is == blamed {
			c.note(r, c.x(m.at)+8, m.text, "bad blamed")
		}
	}
	for _, s := range r.spans {
		if s.is == paused || s.is == off || s.is == cut || s.is == hurry {
			c.note(r, c.x(s.from), s.texts[0], "what")
		}
	}
	if at, twice := r.twice(); twice {
		c.note(r, c.x(at), "double grant", "bad")
	}
	for _, s := range r.spans {
		if s.is == waitsToo {
			c.note(r, c.x(s.from), s.texts[0], "mute")
		}
	}
	for _, m := range r.marks {
		switch m.is {
		case injected:
			c.note(r, c.x(m.at)-4, "⚡ "+m.text, "bad")
		case harmful:
			c.note(r, c.x(m.at)+6, m.text, "bad")
		case refused:
			c.note(r, c.x(m.at)+6, m.text, "good")
		case accepted:
			c.note(r, c.x(m.at)+6, m.text, "own "+colour(m.client))
		case denied:
			c.note(r, c.x(m.at)+6, m.text, "mute")
		}
	}
}

// note puts a text above a bar near x, in the first line that has room; a fourth line is none.
func (c *canvas) note(r *row, x float64, text, class string) {
	width := wide(text) + 8
	x = max(x, 1)
	if x > c.width-width { // to the left of its mark
		x = max(c.left, x-width-8)
	}
	for line := range 3 {
		free := true
		for _, o := range r.notes {
			free = free && (o.line != line || x >= o.x+o.width || x+width <= o.x)
		}
		if free {
			r.notes = append(r.notes, note{x, width, line, class, text})
			return
		}
	}
}

// cell is the mean width of a character in pixels, in bold DejaVu Sans, the widest of the usual fonts.
const cell = 7.4

// wide is about how many pixels a text takes at most.
func wide(text string) float64 { return cell * float64(tell.Cells(text)) }

// x is where an instant stands.
func (c *canvas) x(at time.Duration) float64 {
	return c.left + (c.width-c.left-c.right)*float64(min(max(at, c.start), c.end)-c.start)/float64(c.end-c.start)
}
