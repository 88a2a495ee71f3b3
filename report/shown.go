package report

import (
	"bytes"
	"fmt"

	"locksim/internal/simulator/steps"
	"locksim/picture"
	"locksim/tell"
	"locksim/trial"
	"locksim/web"
)

// Shown is a run as a page shows it, below a line over it, with the command that makes it again.
func Shown(over string, r *trial.Result, again string) web.Run {
	var text bytes.Buffer
	p := newPage(&text, Options{})
	p.Timeline(r.History)
	p.Line()
	r.Explain()
	p.Verdicts(r.History, &r.Verdicts)
	if p.Err != nil { // Writing to a buffer cannot fail, so the checkers disagree.
		over = "Simulator failure: " + p.Err.Error()
	}
	drawn := picture.New(r.History, &r.Verdicts)
	if len(r.Missed) > 0 {
		drawn.Title = "A fault was never injected. " + drawn.Title
		drawn.AddCaveat("Not tested: the run never reached " + steps.Explain(r.Missed, r.History) + ".")
	}
	if len(r.Skipped) > 0 {
		more := ""
		if len(r.Skipped) > 1 {
			more = "; and " + tell.Count(len(r.Skipped)-1, "more step")
		}
		drawn.AddCaveat("Did not run: " + r.Skipped[0] + more + ".")
	}
	return web.Run{Over: over, Picture: drawn, Verdicts: &r.Verdicts, Text: text.String(), Again: again, History: r.History}
}

// Shown is the run as a page shows it, below a line over it.
func (r *Run) Shown(over string) web.Run { return Shown(over, r.Result, r.Command()) }

// ArgumentPage is the argument, or one point of it, with pictures: of each of several points the
// run that shows it best, of one point all.
func ArgumentPage(points []Point) (*web.Page, error) {
	var lead bytes.Buffer
	if len(points) == 1 {
		t := &points[0]
		p := web.Page{Title: t.Question}
		for i := range t.Runs {
			p.Runs = append(p.Runs, t.Runs[i].Shown(t.Runs[i].Scenario.Claim))
		}
		err := Open(&lead, t, Options{})
		p.Lead = lead.String()
		return &p, err
	}
	p := web.Page{Title: "Kleppmann versus antirez, point by point"}
	for i := range points {
		t := &points[i]
		p.Runs = append(p.Runs, t.run(t.Point.Shown).Shown(fmt.Sprintf("%d. %s %s", t.Number, t.Question, t.Right)))
	}
	err := Argue(&lead, points, Options{})
	p.Lead = lead.String()
	return &p, err
}
