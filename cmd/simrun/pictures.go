package main

import (
	"bytes"

	"github.com/spf13/pflag"

	"locksim/internal/base/outfile"
	"locksim/picture"
	"locksim/web"
)

// pictures are the names of the graphical outputs of a command.
type pictures struct{ html, svg, porcupine string }

func (p *pictures) flags(f *pflag.FlagSet) {
	f.StringVar(&p.html, "html", "", "write a self-contained HTML page to `FILE`")
	f.StringVar(&p.svg, "svg", "", "write the timeline as SVG to `FILE`")
	f.StringVar(&p.porcupine, "porcupine", "", "write porcupine's HTML view of the linearizability check to `FILE`")
}

// wanted reports whether any of the files was requested.
func (p *pictures) wanted() bool { return p.html != "" || p.svg != "" || p.porcupine != "" }

// save writes the files. The SVG shows the page's first run.
func (p *pictures) save(of *web.Page) error {
	if p.html != "" {
		var text bytes.Buffer
		if err := of.Write(&text); err != nil {
			return failed("%v", err)
		}
		if err := outfile.Write(p.html, text.Bytes()); err != nil {
			return usage("--html: %v", err)
		}
	}
	if p.svg != "" {
		if err := outfile.Write(p.svg, []byte(standalone(of, 0).SVG(picture.PageWidth))); err != nil {
			return usage("--svg: %v", err)
		}
	}
	return savePorcupine(p.porcupine, of)
}

// standalone returns the picture of a page's i-th run, with the page's caveat. If the page has no
// runs, the picture says so.
func standalone(page *web.Page, i int) *picture.Picture {
	drawn := picture.Picture{Title: page.Title + ": there is no counterexample to draw."}
	if len(page.Runs) > 0 {
		drawn = *page.Runs[i].Picture
	}
	drawn.AddCaveat(page.Caveat)
	return &drawn
}
