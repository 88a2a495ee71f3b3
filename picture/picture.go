package picture

import (
	_ "embed"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"locksim/check"
	"locksim/history"
	"locksim/internal/base/escape"
	"locksim/tell"
)

// Style is the colours and the type of all pictures, for light and for dark. A page that
// holds a [Picture.Part] has it once.
//
//go:embed style.css
var Style string

// Picture is a run to be drawn. One that was not made by [New] shows only its title and caveat.
type Picture struct {
	// Title says in one sentence what happened.
	Title string
	// Caveat says what the run leaves untested or undecided. It is empty if there is nothing.
	Caveat string

	scene *scene
}

// New reads a run and its verdicts.
func New(h *history.History, v *check.Verdicts) *Picture {
	p := &Picture{Title: tell.Sentence(h, v), scene: newScene(h, v)}
	if h.Stopped == history.Bound {
		p.AddCaveat("The run hit its event limit.")
	}
	if slices.Contains([]check.Status{v.Promise.Status, v.Belief.Status, v.Damage.Status, v.Progress.Status}, check.Unknown) {
		p.AddCaveat("At least one verdict is unknown.")
	}
	return p
}

// AddCaveat appends a sentence, which may be empty, to the caveat.
func (p *Picture) AddCaveat(sentence string) {
	p.Caveat = strings.TrimSpace(p.Caveat + " " + sentence)
}

// Blame points at what a client did at an instant, and names it. A long name is cut to fit a phone.
func (p *Picture) Blame(name string, at time.Duration, what string) {
	const longest = 42
	if p.scene == nil {
		return
	}
	if runes := []rune(escape.Line(what)); len(runes) > longest {
		what = string(runes[:longest-1]) + "…"
	}
	if who := p.scene.who(name); who >= 0 {
		p.scene.lane(client, name).mark(blamed, at, who, what)
		p.scene.end = max(p.scene.end, at)
	}
}

// PageWidth is how many pixels wide GitHub shows a page.
const PageWidth = 860

// SVG is a file that stands alone, so many pixels wide, on a ground of its own. It includes the caveat.
func (p *Picture) SVG(width int) string {
	ground := fmt.Sprintf(`<style>%s</style><rect width="100%%" height="100%%" rx="8" fill="var(--bg)"/>`, strings.TrimSpace(Style))
	return p.draw(width, fmt.Sprint("w", width), ground, wrap(p.Caveat, width))
}

// Part is the picture in a page that has the [Style] and shows the caveat.
func (p *Picture) Part(width int) string {
	// Pictures must not share IDs: a browser would use the first one's title and patterns, even if that is hidden.
	content := crc32.ChecksumIEEE([]byte(p.draw(width, "", "", nil)))
	return p.draw(width, fmt.Sprintf("w%d-%x", width, content), "", nil)
}

// narrow is up to where names stand above their lanes: on a phone.
const narrow = 560

func (p *Picture) draw(width int, id, ground string, caveat []string) string {
	if p.scene == nil {
		return p.drawText(width, id, ground)
	}
	c := &canvas{width: float64(width), left: 92, right: 18, id: id}
	if width < narrow {
		c.left, c.right = 2, 10
	}
	c.scale(p.scene.first(), p.scene.end)
	rows, height := c.layout(p.scene)
	total := height
	if len(caveat) > 0 {
		total += float64(line*len(caveat) + 10)
	}
	c.open(total, p.Title, ground)
	c.paragraph(height, "bad", caveat)
	c.patterns()
	c.axis(height)
	c.grounds(rows)
	c.shared(p.scene, rows)
	for _, r := range rows {
		c.spans(r)
		c.stops(r)
	}
	c.writes(rows)
	c.captions(rows)
	if more := len(p.scene.lanes) - len(rows); more > 0 {
		c.text(c.left, height-5, "mute", "start", fmt.Sprintf("and %d more lanes", more))
	}
	c.write(`</svg>`)
	return c.String()
}
