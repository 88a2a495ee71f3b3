package picture

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"locksim/internal/base/escape"
	"locksim/tell"
)

// canvas is an SVG while it is written.
type canvas struct {
	strings.Builder
	width, left, right float64       // and the margins beside the bars
	start, end, step   time.Duration // of the axis
	id                 string        // what its patterns are called by: two pictures of a page must not share them
	inner              []label
}

// label is a text on a bar.
type label struct {
	x, y        float64
	class, text string
}

func (c *canvas) write(format string, args ...any) { fmt.Fprintf(c, format, args...) }

// open begins the SVG element.
func (c *canvas) open(height float64, title, ground string) {
	c.write(`<svg class="ls" xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %.0f %.0f" width="%.0f" height="%.0f" role="img" aria-labelledby="%s-t"><title id="%s-t">%s</title>%s`,
		c.width, height, c.width, height, c.id, c.id, escape.XML(title), ground)
}

func (c *canvas) text(x, y float64, class, anchor, text string) {
	if anchor != "start" {
		anchor = `" text-anchor="` + anchor
	} else {
		anchor = ""
	}
	c.write(`<text x="%.1f" y="%.1f" class="%s%s">%s</text>`, x, y, class, anchor, escape.XML(text))
}

// patterns are what is drawn over a machine that stands still, and over one that is off.
func (c *canvas) patterns() {
	const stripes = `<pattern id="%s-%s" width="7" height="7" patternUnits="userSpaceOnUse" patternTransform="rotate(45)"><rect width="%s" height="7" fill="var(--%s)" opacity="%s"/></pattern>`
	c.write(`<defs>`+stripes+stripes+`</defs>`, c.id, "still", "2.4", "bg", ".62", c.id, "off", "1.6", "mute", ".55")
}

// scale fits the axis to a period. It begins at the last round figure before that.
func (c *canvas) scale(first, last time.Duration) {
	// The figures of an axis that begins late have more digits.
	const room, lateRoom = 62, 100
	c.end = last + last/40
	if c.step = c.roundStep(c.end, room); first < c.step {
		return
	}
	length := max(last-first, time.Millisecond)
	c.step = c.roundStep(length, lateRoom)
	c.start, c.end = first.Truncate(c.step), first+length+length/40
}

// roundStep is the shortest step of 1, 2 or 5 times a power of ten that gets some pixels on an axis of some length.
func (c *canvas) roundStep(length time.Duration, pixels float64) time.Duration {
	step := time.Nanosecond
	for i := 0; float64(length)/float64(step) > (c.width-c.left)/pixels; i++ {
		step = step * []time.Duration{2, 5, 2}[i%3] / []time.Duration{1, 2, 1}[i%3]
	}
	return step
}

// axis draws the time, with a round figure at each line.
func (c *canvas) axis(height float64) {
	unit, name := time.Second, " s"
	if c.end < 2*time.Second {
		unit, name = time.Millisecond, " ms"
	}
	bottom := height - 24
	for t := c.start; t <= c.end; t += c.step {
		x := c.x(t)
		c.write(`<path d="M%.1f 4V%.0f" stroke="var(--grid)"/>`, x, bottom+2)
		figure := strconv.FormatFloat(float64(t)/float64(unit), 'f', -1, 64)
		if t == c.start {
			c.text(x, bottom+17, "mute", "start", figure+name)
			continue
		}
		c.text(x, bottom+17, "mute", "middle", figure)
	}
}

// grounds are the lanes while nothing happens on them, with their names.
func (c *canvas) grounds(rows []*row) {
	for _, r := range rows {
		c.write(`<rect x="%.1f" y="%.1f" width="%.1f" height="%.1f" rx="3" fill="var(--lane)"/>`, c.left, r.y, c.width-c.left-c.right, r.height)
		if c.left < 10 {
			continue
		}
		class, name := "mute", []rune(r.name)
		if r.role == client {
			class = "name"
		}
		if len(name) > 12 {
			name = append(name[:10], '…')
		}
		c.text(c.left-10, r.y+r.height/2+4, class, "end", string(name))
	}
}

// shared marks when two clients believe at once.
func (c *canvas) shared(s *scene, rows []*row) {
	bottom := 0.0
	for _, r := range rows {
		if r.role == client {
			bottom = r.y + r.height + 4
		}
	}
	for i, w := range s.v.Belief.Windows {
		from, to := c.x(w.From), c.x(w.To)
		to = max(to, from+2)
		c.write(`<rect x="%.1f" y="21" width="%.1f" height="%.1f" fill="var(--shared)"/><path d="M%.1f 26V21H%.1fV26" fill="none" stroke="var(--bad)" stroke-width="2"/>`,
			from, to-from, bottom-21, from, to)
		if i > 0 {
			continue
		}
		text := "two holders · " + tell.Brief(s.v.Belief.Total)
		if len(w.Holders) > 2 {
			text = strconv.Itoa(len(w.Holders)) + " believe · " + tell.Brief(s.v.Belief.Total)
		}
		c.text(min(max((from+to)/2, c.left+wide(text)/2), c.width-wide(text)/2-4), 14, "bad", "middle", text)
	}
}

// captions writes what stands on the bars and above them.
func (c *canvas) captions(rows []*row) {
	for _, l := range c.inner {
		c.text(l.x, l.y, l.class, "start", l.text)
	}
	for _, r := range rows {
		for _, n := range r.notes {
			c.text(n.x, r.y-float64(line*n.line)-4, n.class, "start", n.text)
		}
	}
}
