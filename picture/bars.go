package picture

import (
	"fmt"
	"strings"

	"locksim/internal/base/escape"
	"locksim/tell"
)

// colours is how many clients have a colour of their own; then they come again.
const colours = 4

// colour is the class of what is a client's.
func colour(client int) string { return fmt.Sprint("k", max(client, 0)%colours) }

// spans draws what lasts on a lane, each in its own shape.
func (c *canvas) spans(r *row) {
	var ends [3]float64 // of the last bar in each track
	r.tops = make([]float64, len(r.spans))
	for i, s := range r.spans {
		x, y, height := c.x(s.from), r.y, r.height/float64(r.tracks)
		width := max(c.x(s.to)-x, 1.5)
		if s.is == waits && width < 4 || s.is >= paused && s.is <= hurry {
			continue // nobody sees that, or it is drawn over the bars
		}
		track := 0
		for track < r.tracks-1 && ends[track] > x+.5 {
			track++
		}
		if r.role == promise {
			y += float64(track) * height
			ends[track] = max(ends[track], x+width)
		}
		r.tops[i] = y
		c.write(`<g class="%s"><title>%s</title>`, colour(s.client), escape.XML(fmt.Sprintf("%s: %s, %s to %s", r.name, s.texts[0], tell.Brief(s.from), tell.Brief(s.to))))
		switch s.is {
		case holds:
			c.write(`<rect x="%.1f" y="%.1f" width="%.1f" height="%.1f" rx="4" fill="var(--k)"/>`, x, y, width, height)
			c.inside(r, &s, x+7, y+height/2, width, "on")
		case outlived:
			c.write(`<rect x="%.1f" y="%.1f" width="%.1f" height="%.1f" rx="4" fill="var(--bg)" stroke="var(--k)" stroke-width="1.5" stroke-dasharray="4 3"/>`, x, y+.8, width, height-1.6)
			c.inside(r, &s, x+7, y+height/2, width, "")
		case waits:
			c.write(`<path d="M%.1f %.1fh%.1f" stroke="var(--k)" stroke-width="2" stroke-dasharray="1 5" stroke-linecap="round"/>`, x, y+height/2, width)
			c.inside(r, &s, x, y+height/2, width, "mute")
		case promised, keyed:
			c.write(`<rect x="%.1f" y="%.1f" width="%.1f" height="%.1f" rx="3" fill="var(--k)" fill-opacity=".28"/><path d="M%.1f %.1fv%.1f" stroke="var(--k)" stroke-width="2"/>`, x, y+.5, width, height-1, x+1, y+.5, height-1)
			c.inside(r, &s, x+7, y+height/2, width, "own")
		}
		c.write(`</g>`)
	}
}

// inside takes down the longest text of a span that has room on it, to be written over all
// bars. What is hatched has none.
func (c *canvas) inside(r *row, s *span, x, y, width float64, class string) {
	for _, p := range r.spans {
		if at := c.x(p.from); p.is == paused && at > x-8 && at < x+width && s.is != waits {
			width = at - x + 7
		}
	}
	for _, text := range s.texts {
		if wide(text)+10 < width {
			c.inner = append(c.inner, label{x, y + 4.2, strings.TrimSpace(class + " " + colour(s.client)), text})
			return
		}
	}
}

// stops draws what strikes: hatching for as long as a machine stands still or is off, and a
// stroke for what is over at once. Renewals are small notches in a promise.
func (c *canvas) stops(r *row) {
	for _, s := range r.spans {
		x := c.x(s.from)
		width := max(c.x(s.to)-x, 1.5)
		switch s.is {
		case paused:
			c.write(`<rect x="%.1f" y="%.1f" width="%.1f" height="%.1f" fill="url(#%s-still)"/><path d="M%.1f %.1fv%.1fM%.1f %.1fv%.1f" stroke="var(--ink)" stroke-width="1.5"/>`,
				x, r.y, width, r.height, c.id, x, r.y-3, r.height+6, x+width, r.y-3, r.height+6)
		case off:
			c.write(`<rect x="%.1f" y="%.1f" width="%.1f" height="%.1f" fill="url(#%s-off)" stroke="var(--mute)"/>`, x, r.y, width, r.height, c.id)
		case cut: // below the bar, which goes on
			c.write(`<rect x="%.1f" y="%.1f" width="%.1f" height="5" fill="url(#%s-off)" stroke="var(--mute)"/>`, x, r.y+r.height, width, c.id)
		case hurry:
			c.write(`<path class="%s" d="M%.1f %.1fh%.1f" stroke="var(--k)" stroke-width="5" stroke-dasharray="1 1.5"/>`, colour(s.client), x, r.y+r.height+3, width)
		}
	}
	notch := -1.0 // the last one
	for _, m := range r.marks {
		switch m.is {
		case injected:
			c.write(`<path d="M%.1f %.1fv%.1f" stroke="var(--bad)" stroke-width="2.5"/>`, c.x(m.at), r.y-4, r.height+8)
		case blamed:
			c.write(`<path d="M%.1f %.1fv%.1fl-5 -9h10l-5 9" fill="var(--bad)" stroke="var(--bad)" stroke-width="2" stroke-linejoin="round"/>`,
				c.x(m.at), r.y+r.height, -r.height-2)
		case denied:
			c.write(`<path class="%s" d="M%.1f %.1fl8 8m0 -8l-8 8" stroke="var(--k)" stroke-width="2"/>`, colour(m.client), c.x(m.at)-4, r.y+r.height/2-4)
		case renewed:
			if c.x(m.at) < notch+1 {
				continue // there is one already
			}
			notch = c.x(m.at)
			c.write(`<path class="%s" d="M%.1f %.1fv5" stroke="var(--k)" stroke-width="1.5"/>`, colour(m.client), c.x(m.at), r.top(&m))
		}
	}
}

// top is where the bar begins that a mark of its client's stands on.
func (r *row) top(m *mark) float64 {
	for i, s := range r.spans {
		if s.client == m.client && s.from <= m.at && m.at <= s.to {
			return r.tops[i]
		}
	}
	return r.y
}

// writes draws what reaches a resource: a line down from its client, and what became of it.
func (c *canvas) writes(rows []*row) {
	for _, r := range rows {
		for _, m := range r.marks {
			x, y := c.x(m.at), r.y+r.height/2
			stroke, dash := "var(--k)", ""
			switch m.is {
			case accepted:
			case harmful:
				stroke = "var(--bad)"
			case refused:
				stroke, dash = "var(--good)", ` stroke-dasharray="3 3"`
			default:
				continue
			}
			c.write(`<g class="%s">`, colour(m.client))
			if m.client >= 0 && m.client < len(rows) {
				from := rows[m.client].y + rows[m.client].height
				c.write(`<path d="M%.1f %.1fV%.1f" stroke="var(--bg)" stroke-width="5" opacity=".75"/><path d="M%.1f %.1fV%.1f" stroke="%s" stroke-width="1.5"%s/>`,
					x, from, y-8, x, from, y-8, stroke, dash)
			}
			switch m.is {
			case accepted:
				c.write(`<circle cx="%.1f" cy="%.1f" r="6" fill="var(--k)"/>`, x, y)
			case harmful:
				c.write(`<path d="M%.1f %.1fl9 9l-9 9l-9 -9z" fill="var(--bad)"/><path d="M%.1f %.1fl6 6m0 -6l-6 6" stroke="var(--on)" stroke-width="2"/>`, x, y-9, x-3, y-3)
			case refused:
				c.write(`<circle cx="%.1f" cy="%.1f" r="7" fill="var(--bg)" stroke="var(--good)" stroke-width="2.2"/><path d="M%.1f %.1fh6" stroke="var(--good)" stroke-width="2.4"/>`, x, y, x-3, y)
			}
			c.write(`</g>`)
		}
	}
}
