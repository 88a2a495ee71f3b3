package report

import (
	"fmt"
	"io"
	"strings"

	"locksim/models"
	"locksim/search"
	"locksim/tell"
	"locksim/trial"
)

// Row is what a row of the table of [Breaks] is about.
type Row struct {
	Title   string // what it says goes wrong, as a sentence
	Dangers []string
	Spec    trial.Spec // a run that shows it, for search.Story
}

// Rows are those of the table.
func Rows(t *search.Table, about models.About) []Row {
	var list []Row
	for _, r := range newBreaks(t, about).rows {
		list = append(list, Row{capitalize(r.text) + ".", r.dangers, r.Worst.Spec})
	}
	return list
}

// Story writes what happened in a run that a search has found, below a text about it. Again is
// the command that shows it once more; empty for none.
func Story(w io.Writer, text string, r *trial.Result, again string, o Options) error {
	p := newPage(w, o)
	for line := range strings.SplitSeq(text, "\n") {
		p.wrapped(line)
	}
	p.Timeline(r.History)
	p.Line()
	r.Explain()
	p.Verdicts(r.History, &r.Verdicts)
	if again != "" {
		p.Line(p.In(tell.Dim, tell.Pad("replay", tell.Label)), again)
	}
	return p.Err
}

// Found summarizes a search under a profile: its violations and its coverage.
func Found(w io.Writer, r *search.Report, profile string, o Options) error {
	p := newPage(w, o)
	text := "No violation"
	if len(r.Finds) > 0 {
		text = tell.Count(len(r.Finds), "violation")
	}
	text = fmt.Sprintf("%s found under profile %q.", text, profile)
	if reason := r.Inconclusive(); reason != "" {
		text = fmt.Sprintf("Inconclusive under profile %q: %s.", profile, reason)
	}
	p.paragraph(tell.Bold, text)
	coverage := "every single fault and every pair, at every point of the run"
	switch {
	case !r.Exhaustive():
		coverage = "the search is incomplete, even for single faults"
	case r.Complete == 1:
		coverage = "every single fault at every point of the run, and some combinations"
	case r.Complete == 3:
		coverage = "every schedule of up to three faults, at every point of the run"
	}
	tested := r.Runs
	for _, untested := range r.Coverage.Untested {
		tested -= untested.Runs
	}
	if r.Coverage.Tested == 0 && len(r.Coverage.Untested) > 0 {
		tested = 0 // The others only observed the file's own run.
	}
	p.paragraph(tell.NoPaint, fmt.Sprintf("Tested: %s; %s. Violations inherent to every lease are omitted.", tell.Count(tested, "run"), coverage))
	if gaps := r.Coverage.Gaps(); gaps != "" {
		p.paragraph(tell.NoPaint, "Not tested: "+gaps+".")
	}
	return p.Err
}
