package testreport

import (
	"cmp"
	_ "embed"
	"fmt"
	"html"
	"html/template"
	"slices"
	"strings"

	"locksim/internal/base/escape"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/rules"
)

//go:embed picture.css
var pictureStyle string

// The measures of a race's picture, in pixels. Time runs down, so that a long statement can wrap in its lane.
const (
	// cellWidth is that of a character in the widest usual monospace font.
	cellWidth  = 7.3
	lineHeight = 16
	padding    = 6
	// nesting is how far a band lies within the one around it.
	nesting = 3
	// narrowPicture is the width below which the outcomes are stacked.
	narrowPicture = 560
)

// maxLines is how many lines one text may take. The tables below the picture have all of it.
const maxLines = 7

type box struct{ x, y, width, height int }

func (b box) bottom() int { return b.y + b.height }

// label is a line of text with its CSS class.
type label struct{ class, text string }

// drawing is an SVG that grows downwards. What lies behind the text is only known once that is laid out.
type drawing struct {
	*findings.Picture
	width, margin, gutter, y int
	back, front              strings.Builder
}

// SVG draws the race of a finding that has a picture. The result can also stand alone as a file.
func (f *Finding) SVG(width int) template.HTML {
	d := &drawing{Picture: f.Picture, width: width, margin: 2 * padding, gutter: 9 * padding}
	if width < narrowPicture {
		d.margin, d.gutter = 1, 4*padding
	}
	d.y = d.margin
	d.lanes()
	legend := "Time runs down."
	if len(d.Holds) > 0 {
		legend += " A band is a held lock."
	}
	if len(d.Conflicts) > 0 {
		legend += " Arrows join conflicting requests, in the order of their effects."
	}
	d.y = d.write(box{x: d.margin, y: d.y}, labels("mute", legend, width-2*d.margin)).bottom()
	if f.Race != nil {
		d.outcomes(f.Race.Outcomes)
	}
	const frame = `<svg class="race" xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" width="%[1]d" height="%[2]d" role="img" aria-label="%s">
<style>%s</style>
<rect class="ground" width="100%%" height="100%%" rx="8"/>
%s%s</svg>`
	return template.HTML(fmt.Sprintf(frame, width, d.y+d.margin, html.EscapeString(escape.Line(f.Detail)), pictureStyle, &d.back, &d.front))
}

// column returns the place of one of some columns, at the current height.
func (d *drawing) column(i, of, gap int) box {
	width := (d.width - 2*d.margin - (of-1)*gap) / of
	return box{x: d.margin + i*(width+gap), y: d.y, width: width}
}

// lane returns the place of a lane without some pixels on each side.
func (d *drawing) lane(i, inset int) box {
	b := d.column(i, len(d.Lanes), d.gutter)
	b.x, b.width = b.x+inset, b.width-2*inset
	return b
}

func (d *drawing) lanes() {
	depths, deepest := d.depths()
	inset, top, below := nesting*(deepest+2), d.y, d.y
	for i, name := range d.Lanes {
		b := d.lane(i, inset)
		lines := labels("strong", name, b.width)
		if !slices.ContainsFunc(d.Holds, func(h findings.Band) bool { return d.Events[h.From].Lane == i }) {
			lines = append(lines, labels("mute", "holds no lock", b.width)...)
		}
		below = max(below, d.write(b, lines).bottom())
	}
	d.y = below + nesting
	var events []box
	for i, e := range d.Events {
		events = append(events, d.event(e, d.lane(e.Lane, inset)))
		d.y = events[i].bottom() + padding
		if slices.ContainsFunc(d.Holds, func(h findings.Band) bool { return h.To == i }) {
			d.y += nesting
		}
	}
	for i := range d.Lanes {
		b := d.lane(i, 0)
		d.rectangle("lane", box{b.x, top, b.width, d.y - top})
	}
	for i, h := range d.Holds {
		b, class := d.lane(d.Events[h.From].Lane, nesting*(depths[i]+1)), "hold"
		b.y = events[h.From].y - nesting
		b.height = events[min(h.To, len(events)-1)].bottom() + nesting - b.y
		if h.Shared {
			class += " shared"
		}
		d.rectangle(class, b)
	}
	for i, e := range d.Events {
		if e.Request != "" {
			d.rectangle("card", events[i])
		}
	}
	for i, pair := range d.Conflicts {
		d.arrow(events[pair[0]], events[pair[1]], inset, i)
	}
}

// depths returns for each hold how many earlier ones of its lane are open when it begins, and the greatest of those numbers.
func (d *drawing) depths() (depths []int, deepest int) {
	for i, h := range d.Holds {
		depth := 0
		for _, outer := range d.Holds[:i] {
			if d.Events[outer.From].Lane == d.Events[h.From].Lane && outer.To > h.From {
				depth++
			}
		}
		depths, deepest = append(depths, depth), max(deepest, depth)
	}
	return depths, deepest
}

func (d *drawing) event(e findings.Event, b box) box {
	if e.Request == "" {
		return d.write(b, labels("lock", e.Action, b.width))
	}
	request := e.Request
	if len(labels("", request, b.width)) > maxLines/2 {
		request = selectList.ReplaceAllString(request, "SELECT … FROM")
	}
	reply := "-> " + e.Reply
	if len(labels("", request+" "+reply, b.width)) == 1 {
		request, reply = request+" "+reply, ""
	}
	return d.write(b, slices.Concat(labels("strong", e.Action, b.width), labels("", request, b.width), labels("", reply, b.width),
		labels("mute", e.Source, b.width)))
}

// arrow joins two events through the gutter beside the first. Each of the two arrows has a track of its own.
func (d *drawing) arrow(from, to box, inset, track int) {
	const tip = 8
	start, end, direction := from.x+from.width, to.x, 1
	if to.x < from.x {
		start, end, direction = from.x, to.x+to.width, -1
	}
	bend := start + direction*(inset+d.gutter/2) + (2*track-1)*d.gutter/6
	leaves, arrives := from.y+from.height*2/3, to.y+to.height/3
	fmt.Fprintf(&d.front, `<path class="conflict" d="M%d %dH%dV%dH%d"/><path class="tip" d="M%d %[4]dl%[7]d -5v10z"/>`+"\n",
		start, leaves, bend, arrives, end-direction*tip, end, -direction*tip)
}

// outcomes puts the observed one beside the first serial ones, or above them in a narrow picture.
func (d *drawing) outcomes(all []rules.Outcome) {
	shown := all[:min(len(all), briefOutcomes)]
	columns := max(1, len(shown))
	if d.width < narrowPicture {
		columns = 1
	}
	for row := range slices.Chunk(shown, columns) {
		d.y += padding
		height := 0
		for i, o := range row {
			b := d.column(i, columns, 2*padding)
			height = max(height, d.write(b, outcomeLabels(o, all, b.width)).height)
		}
		for i, o := range row {
			b, class := d.column(i, columns, 2*padding), "card"
			if len(o.Order) == 0 {
				class += " observed"
			}
			d.rectangle(class, box{b.x, b.y, b.width, height})
		}
		d.y += height
	}
}

func outcomeLabels(o rules.Outcome, all []rules.Outcome, width int) []label {
	class, title := "strong", "In series"
	if len(o.Order) == 0 {
		class, title = "wrong", "Observed"
	}
	lines := labels(class, title, width)
	_, parts, _ := headingOf(o)
	for i, part := range parts {
		if len(o.Order) > 0 {
			part = fmt.Sprint(i+1, ". ", part)
		}
		lines = append(lines, labels("mute", part, width)...)
	}
	if slices.ContainsFunc(all, func(other rules.Outcome) bool { return len(other.Data) > 0 }) {
		lines = append(lines, labels(class, outcomeText(o, all, true), width)...)
	}
	return lines
}

// write puts lines into a box, and returns that with the height which they need. All text gets into the picture through it.
func (d *drawing) write(b box, lines []label) box {
	for i, line := range lines {
		fmt.Fprintf(&d.front, `<text class="%s" x="%d" y="%d">%s</text>`+"\n",
			cmp.Or(line.class, "plain"), b.x+padding, b.y+(i+1)*lineHeight, html.EscapeString(line.text))
	}
	b.height = len(lines)*lineHeight + lineHeight/2
	return b
}

func (d *drawing) rectangle(class string, b box) {
	fmt.Fprintf(&d.back, `<rect class="%s" x="%d" y="%d" width="%d" height="%d" rx="5"/>`+"\n", class, b.x, b.y, b.width, b.height)
}

// labels wraps a text for a box. A long one loses its middle, since a statement ends with its condition.
func labels(class, text string, width int) (all []label) {
	lines := fold(text, int(float64(width-2*padding)/cellWidth))
	if len(lines) > maxLines {
		lines = slices.Replace(lines, maxLines/2, len(lines)-maxLines/2, "…")
	}
	for _, line := range lines {
		all = append(all, label{class, line})
	}
	return all
}

// fold wraps a text to some columns: at a space, or else within a path or a key, or else anywhere.
func fold(text string, columns int) (lines []string) {
	rest := escape.Line(strings.Join(strings.Fields(text), " "))
	for rest != "" {
		end := fitting(rest, columns)
		if end < len(rest) {
			space := strings.LastIndexByte(rest[:end+1], ' ') + 1
			if word, _, _ := strings.Cut(rest[space:], " "); fitting(word, columns) < len(word) {
				space = 0 // The next word has to be broken anyway.
			}
			end = cmp.Or(space, strings.LastIndexAny(rest[:end], " /:,.?&_-")+1, end)
		}
		lines, rest = append(lines, strings.TrimSpace(rest[:end])), strings.TrimSpace(rest[end:])
	}
	return lines
}

// fitting returns how many bytes of a text fit into some columns, but at least those of one character.
func fitting(text string, columns int) int {
	const firstWide = '\u2600' // Emoji and the East Asian scripts take two.
	for i, r := range text {
		columns--
		if r >= firstWide {
			columns--
		}
		if columns < 0 && i > 0 {
			return i
		}
	}
	return len(text)
}
