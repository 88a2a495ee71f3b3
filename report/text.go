package report

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"locksim/internal/simulator/linearizability"
	"locksim/internal/simulator/steps"
	"locksim/scenarios"
	"locksim/tell"
)

// Text writes the whole report on a run: what was run, what happened, the verdicts, and the
// command that makes it again.
func Text(w io.Writer, r *Run, o Options) error {
	p := newPage(w, o)
	p.paragraph(tell.Bold, strings.TrimSuffix(r.Scenario.Name+": "+r.Scenario.Claim, ": "))
	p.paragraph(tell.Dim, r.settings())
	p.Line()
	p.Timeline(r.Result.History)
	p.Line()
	p.verdicts(r)
	return p.Err
}

// settings are all parameters and the seed.
func (r *Run) settings() string {
	var words []string
	for i := range r.Scenario.Params {
		q := &r.Scenario.Params[i]
		words = append(words, q.Name+"="+r.Scenario.Value(q))
	}
	words = append(words, fmt.Sprintf("seed=%d", r.Seed))
	if r.Schedule != "" {
		words = append(words, "schedule="+r.Schedule+" (replaces the scenario's faults)")
	}
	return strings.Join(words, " ")
}

// verdicts writes the four verdicts with figures, cause and blame, what was
// expected, what the control showed, the anchors that were never reached, and
// last the command that makes the run again.
func (p *page) verdicts(r *Run) {
	r.Result.Explain()
	p.Verdicts(r.Result.History, &r.Result.Verdicts)
	if short := r.TooShort(); short != "" {
		p.Entry("note", tell.Yellow, short, "")
	}
	p.Line()
	told := r.told()
	if told != nil {
		p.Entry("symptom", tell.NoPaint, "", told.Seen)
	}
	p.expected(r)
	if told != nil {
		p.Entry("fix", tell.NoPaint, "", fmt.Sprintf("by the %s, %s: %s", told.By, told.Cure, told.Means))
	}
	if c := r.Control; c != nil {
		p.control(c)
	}
	for _, step := range r.Result.Skipped {
		p.Entry("skipped", tell.Yellow, "did not run", ": "+step)
	}
	if len(r.Result.Missed) > 0 {
		p.Entry("missed", tell.Yellow, "never reached", ": "+steps.Explain(r.Result.Missed, r.Result.History))
	}
	p.Line(p.In(tell.Dim, tell.Pad("replay", tell.Label)), r.Command())
}

// control writes the outcome of the control run, with porcupine's result for a single run.
func (p *page) control(c *Run) {
	text := ": " + c.outcome()
	if c.Err == nil && c.share() == nil {
		result, err := c.linearizability()
		p.Err = cmp.Or(p.Err, err)
		if result != linearizability.None {
			text += "; " + unbroken("porcupine: "+string(result))
		}
	}
	p.Entry("control", tell.NoPaint, c.title(), text)
}

func (p *page) expected(r *Run) {
	e := r.Expected
	switch {
	case e == nil && r.Schedule == "" && r.Scenario.Point == "":
		return // a file of one's own that says nothing of it
	case e == nil && r.Schedule != "":
		p.Entry("expected", tell.NoPaint, "nothing", ": the run uses a custom fault schedule")
		return
	case e == nil:
		p.Entry("expected", tell.NoPaint, "nothing", ": the scenario has no expectation for these settings")
		return
	case e.Share != nil:
		p.Entry("expected", tell.NoPaint, "nothing", " of a single run: the outcome depends on the seed, so runs are judged as a batch")
		return
	}
	switch r.Judgement() {
	case AsExpected:
		if len(r.Result.Missed) > 0 {
			p.Entry("expected", tell.Yellow, "yes", ", but a fault was never injected. "+e.Because)
		} else {
			p.Entry("expected", tell.Green, "yes", ". "+e.Because)
		}
		return
	case Undecided:
		reason := ""
		if !scenarios.Undecided(r.Result) {
			reason = " because a fault was never injected"
		}
		p.Entry("expected", tell.Yellow, "UNDECIDED", reason+", wanted "+wanted(e))
	default:
		p.Entry("expected", tell.Red, "NOT as expected", "")
		for _, d := range e.Differences(r.Result) {
			p.Entry("", tell.Red, d, "")
		}
	}
	p.More(e.Because)
}

// wanted is an expectation in words.
func wanted(e *scenarios.Expectation) string {
	parts := make([]string, len(e.Lines))
	for i, l := range e.Lines {
		parts[i] = l.Of + " " + l.Want
	}
	return strings.Join(parts, "; ")
}

// Share writes what many runs showed together, what was expected, and whether that fits.
func Share(w io.Writer, r *Run, o Options) error {
	p := newPage(w, o)
	p.Entry("share", tell.Bold, r.percent(), fmt.Sprintf(" of %s: %s", tell.Count(r.Runs, "run"), r.share().Of()))
	because := ": " + r.share().String() + ". " + r.Expected.Because
	switch r.Together() {
	case AsExpected:
		p.Entry("expected", tell.Green, "as expected", because)
	case NotAsExpected:
		p.Entry("expected", tell.Red, "NOT as expected", because)
	default:
		p.Entry("expected", tell.NoPaint, "too few runs to judge", because)
	}
	return p.Err
}
