package picture

import (
	"locksim/internal/base/escape"
	"locksim/tell"
)

// wrap wraps a text to the width of a picture.
func wrap(text string, width int) []string {
	const margins = 24 // in pixels
	if text == "" {
		return nil
	}
	return tell.Wrap(escape.Line(text), max(20, int(float64(width-margins)/cell)))
}

// paragraph writes lines of text below y.
func (c *canvas) paragraph(y float64, class string, lines []string) {
	for i, text := range lines {
		c.text(12, y+float64(line*(i+1)), class, "start", text)
	}
}

// drawText draws a picture that has no run: its title and its caveat.
func (p *Picture) drawText(width int, id, ground string) string {
	c := &canvas{width: float64(width), id: id}
	title, caveat := wrap(p.Title, width), wrap(p.Caveat, width)
	c.open(float64(line*(len(title)+len(caveat)+1)), p.Title, ground)
	c.paragraph(4, "name", title)
	c.paragraph(float64(4+line*len(title)), "bad", caveat)
	c.write(`</svg>`)
	return c.String()
}
