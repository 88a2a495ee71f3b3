package web

import (
	"io"
	"slices"
	"strings"

	"locksim/scenarios"
)

// Live is a run whose settings can be moved.
type Live struct {
	Scenario *scenarios.Scenario
	Run      Run
	// Problem is why there is no run; empty where there is one.
	Problem string
}

// Points are the questions to choose from.
func (*Live) Points() []scenarios.Point { return scenarios.Points() }

// Runs are the scenarios about the same question.
func (l *Live) Runs() []*scenarios.Scenario {
	return slices.DeleteFunc(scenarios.All(), func(s *scenarios.Scenario) bool { return s.Point != l.Scenario.Point })
}

// Page writes the page that asks for everything else.
func (l *Live) Page(w io.Writer) error { return render(w, "live", l) }

// Parts are what the page puts in the place of its answer and of its form.
func (l *Live) Parts() (answer, form string, err error) {
	var a, f strings.Builder
	if err = render(&a, "answer", l); err == nil {
		err = render(&f, "form", l)
	}
	return a.String(), f.String(), err
}
