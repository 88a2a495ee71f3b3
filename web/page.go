// Package web renders runs as HTML: a summary, the picture, the four verdicts, the text
// timeline and the replay command.
//
// A [Page] is one self-contained file without scripts. A [Live] page has a slider for each
// parameter and queries simrun serve. A [Drawn] page embeds precomputed results, for a
// static site.
package web

import (
	"embed"
	"html/template"
	"io"
	"strings"
	"time"

	"locksim/check"
	"locksim/history"
	"locksim/picture"
	"locksim/tell"
)

// Page is one file.
type Page struct {
	Title string
	// Home is the address of the page that leads here; empty for none.
	Home string
	// Says is what the page comes to, in a sentence or two; empty for none.
	Says string
	// Caveat says what the whole result leaves untested; empty for nothing.
	Caveat string
	// Lead is a text above the runs, as a terminal would show it; empty for none.
	Lead string
	// Faults is a table above the runs whose rows link to them; nil for none.
	Faults *FaultTable
	Runs   []Run
	// Body is shown instead of the caveat, the lead, the table and the runs, unless it is empty.
	// [Run.Figure] draws a run for it.
	Body template.HTML
}

// Run is a run on a page.
type Run struct {
	// Anchors are what links to it can be called.
	Anchors []string
	// Over is a line above it; empty for none.
	Over     string
	Picture  *picture.Picture
	Verdicts *check.Verdicts
	// Text tells the same as a terminal would.
	Text string
	// Again is the command that makes it again; empty for none.
	Again string
	// History is what the run recorded. It may be nil.
	History *history.History
}

// Figure returns the run's picture, its verdicts and its timeline as a part of a page.
func (r *Run) Figure() (template.HTML, error) {
	var text strings.Builder
	err := pages.ExecuteTemplate(&text, "figure", r)
	return template.HTML(text.String()), err
}

// Write writes the page.
func (p *Page) Write(w io.Writer) error { return render(w, "page", p) }

//go:embed *.html *.css *.js
var files embed.FS

var pages = template.Must(template.New("").Funcs(template.FuncMap{
	"answers":  answers,
	"controls": controls,
	"stops":    stops,
	"script":   func(name string) template.JS { return template.JS(file(name + ".js")) },
	"style":    style,
	"svg":      func(p *picture.Picture, width int) template.HTML { return template.HTML(p.Part(width)) },
}).ParseFS(files, "*.html"))

// stops are the places of a slider, as the page's script reads them.
func stops(sizes []time.Duration) string {
	list := make([]string, len(sizes))
	for i, size := range sizes {
		list[i] = tell.Brief(size)
	}
	return strings.Join(list, "|")
}

// style is a file of styles. Every page has that called page, and with it the pictures'.
func style(name string) template.CSS {
	if name == "page" {
		return template.CSS(file("page.css") + picture.Style)
	}
	return template.CSS(file(name + ".css"))
}

func file(name string) string {
	text, err := files.ReadFile(name)
	if err != nil {
		panic(err) // it is embedded
	}
	return string(text)
}
