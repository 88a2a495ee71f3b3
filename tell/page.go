package tell

import (
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode/utf8"

	"locksim/internal/base/escape"
)

// Options are how a text is laid out. The zero value is plain text.
type Options struct {
	// Color lets the text carry ANSI colours. Without them it is the same text.
	Color bool
	// Width is how many columns a line may take; 0 means [StandardWidth].
	Width int
}

// DefaultWidth is the widest that simrun lays out text on a wide terminal.
const DefaultWidth = 100

// StandardWidth is the line width where none is given, as in a pipe or a file.
// Only a single longer word can exceed it.
const StandardWidth = 80

// Paint is a colour as the number of an ANSI escape.
type Paint int

// The colours.
const (
	NoPaint Paint = 0
	Bold    Paint = 1
	Dim     Paint = 2
	Red     Paint = 31
	Green   Paint = 32
	Yellow  Paint = 33
)

// Page is the writer of a text. It keeps the first error, so that one check at the end is enough.
type Page struct {
	Width int
	Err   error

	w     io.Writer
	color bool
}

// NewPage is an empty page.
func NewPage(w io.Writer, o Options) *Page {
	p := &Page{w: w, color: o.Color, Width: o.Width}
	if p.Width == 0 {
		p.Width = StandardWidth
	}
	return p
}

// In is text in a colour.
func (p *Page) In(c Paint, text string) string {
	if !p.color || c == NoPaint || text == "" {
		return text
	}
	return fmt.Sprintf("\x1b[%dm%s\x1b[0m", int(c), text)
}

// Line writes the pieces as one line, without blanks at its end.
func (p *Page) Line(pieces ...string) {
	if p.Err == nil {
		_, p.Err = io.WriteString(p.w, p.printable(strings.TrimRight(strings.Join(pieces, ""), " "))+"\n")
	}
}

// paintCode matches the escape sequences that [Page.In] writes.
var paintCode = regexp.MustCompile(`\x1b\[(0|1|2|31|32|33)m`)

// printable escapes the control characters in line, except for the page's own colours.
func (p *Page) printable(line string) string {
	if !p.color {
		return escape.Text(line)
	}
	var b strings.Builder
	start := 0
	for _, code := range paintCode.FindAllStringIndex(line, -1) {
		b.WriteString(escape.Text(line[start:code[0]]) + line[code[0]:code[1]])
		start = code[1]
	}
	return b.String() + escape.Text(line[start:])
}

// Label is how wide the first column of the verdicts is.
const Label = 10

// Entry writes a name, and beside it a text that begins with a word in a colour.
func (p *Page) Entry(name string, c Paint, word, text string) {
	if Cells(name) >= Label { // It would run into the text.
		p.Line(p.In(Dim, name))
		name = ""
	}
	for i, line := range Wrap(word+text, max(p.Width-Label, 20)) {
		if rest, ok := strings.CutPrefix(line, word); ok && i == 0 {
			line = p.In(c, word) + rest
		}
		p.Line(p.In(Dim, Pad(name, Label)), line)
		name = ""
	}
}

// More writes what belongs to the entry before.
func (p *Page) More(text string) { p.Entry("", NoPaint, "", text) }

// Wrap breaks text between words into lines of at most width columns. A no-break space
// (U+00A0) keeps two words together. Control characters are escaped.
func Wrap(text string, width int) []string {
	var lines []string
	line := ""
	for word := range strings.FieldsFuncSeq(escape.Text(text), func(r rune) bool { return r == ' ' || r == '\n' }) {
		if line != "" && Cells(line)+1+Cells(word) > width {
			lines = append(lines, line)
			line = ""
		}
		if line != "" {
			line += " "
		}
		line += word
	}
	lines = append(lines, line)
	for i := range lines {
		lines[i] = strings.ReplaceAll(lines[i], "\u00a0", " ")
	}
	return lines
}

// Cells is how many columns s takes: one a rune, in all that is printed here.
func Cells(s string) int { return utf8.RuneCountInString(s) }

// Pad fills s with blanks up to n columns.
func Pad(s string, n int) string {
	return s + strings.Repeat(" ", max(0, n-Cells(s)))
}
