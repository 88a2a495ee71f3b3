package main

import (
	"bufio"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"locksim/check"
	"locksim/history"
	"locksim/internal/simulator/linearizability"
	"locksim/logbook"
	"locksim/picture"
	"locksim/tell"
	"locksim/web"
)

// checkOutcome is the overall result of simrun check, in order of severity.
type checkOutcome int

const (
	checkPassed checkOutcome = iota
	checkInconclusive
	checkFailed
)

func (o checkOutcome) String() string { return [...]string{"pass", "inconclusive", "fail"}[o] }

// checkResult is what simrun check found in its whole input.
type checkResult struct {
	outcome checkOutcome
	// log is nil for a trace.
	log      *logbook.Log
	reading  logbook.Reading
	history  history.Source
	verdicts check.Verdicts
	// record is the history as the checkers see it. finish replaces it with the next two fields.
	record    *check.Record
	porcupine check.Status
	incidents []logbook.Incident
	anomalies []logbook.Anomaly
	// assumptions are what must be true for the verdicts to hold, if they are only possible.
	assumptions []string
	// withheld says why a result without violations is not a pass.
	withheld string
	// uncontended reports that no two processes ask for one lock, so a pass says little.
	uncontended bool
	notes       []string
}

func (r *checkResult) note(format string, args ...any) {
	r.notes = append(r.notes, fmt.Sprintf(format, args...))
}

// withholdPass makes a pass inconclusive and its safety verdicts unknown.
func (r *checkResult) withholdPass(reason string) {
	if r.outcome == checkPassed {
		r.outcome, r.withheld = checkInconclusive, reason
		r.verdicts.Promise.Status, r.verdicts.Belief.Status, r.verdicts.Damage.Status = check.Unknown, check.Unknown, check.Unknown
	}
}

// finish has porcupine confirm the final promise verdict, and groups the violations.
func (r *checkResult) finish() (err error) {
	if r.porcupine, err = linearizability.Confirm(r.record, r.verdicts.Promise.Status); err != nil {
		return failed("the simulator failed: %v", err)
	}
	r.record = nil // It is most of the memory of a long log.
	r.incidents = logbook.IncidentsOf(r.history, &r.verdicts)
	return nil
}

func (r *checkResult) conclusion() string {
	switch {
	case r.outcome == checkPassed && r.uncontended:
		return "no violation found, but no two processes contend for a lock"
	case r.outcome == checkPassed:
		return "no violation found"
	case r.outcome == checkFailed:
		return tell.Count(len(r.incidents), "incident")
	}
	return cmp.Or(r.withheld, tell.Count(len(r.incidents), "possible incident")+", if "+strings.Join(r.assumptions, " and "))
}

// present prints the result, writes the requested files, and returns the exit status.
func (c *checkCommand) present(r *checkResult) error {
	if c.incident > len(r.incidents) {
		return usage("--incident %d: %s has %s", c.incident, c.title(), tell.Count(len(r.incidents), "incident"))
	}
	var err error
	out := bufio.NewWriter(c.out)
	if c.format == json {
		err = c.writeJSON(out, r)
	} else {
		err = c.writeText(tell.NewPage(out, c.layout()), r)
	}
	if err = cmp.Or(err, out.Flush()); err != nil {
		return wrote(err)
	}
	if c.wanted() {
		if err := c.savePictures(r); err != nil {
			return err
		}
	}
	switch r.outcome {
	case checkFailed:
		return &exit{code: exitUnexpected}
	case checkInconclusive:
		return &exit{code: exitUndecided}
	}
	return nil
}

// excerpt returns the part of the history to draw, with a caption unless that is all of it.
func (c *checkCommand) excerpt(r *checkResult) (h *history.History, caption string) {
	switch number := max(1, c.incident); {
	case r.log == nil || r.log.Short() && c.incident == 0:
		return history.Collect(r.history), ""
	case len(r.incidents) == 0:
		return r.log.Excerpt(nil, r.reading).History(r.reading), "The picture shows only the start of the log."
	default:
		return r.log.Excerpt(&r.incidents[number-1], r.reading).History(r.reading), fmt.Sprintf("Incident %d of %d:", number, len(r.incidents))
	}
}

func (c *checkCommand) header(r *checkResult) string {
	if r.log == nil {
		return c.title() + ": " + tell.Count(r.history.Len(), "event") + ".\nRead as a simulator trace."
	}
	return c.title() + ": " + describeLog(r.log)
}

func (c *checkCommand) writeText(p *tell.Page, r *checkResult) error {
	label := strings.ToUpper(r.outcome.String())
	color := [...]tell.Paint{tell.Green, tell.Yellow, tell.Red}[r.outcome]
	for _, line := range tell.Wrap(r.conclusion(), p.Width-len(label)-2) {
		p.Line(p.In(color, label), "  ", line)
		label = strings.Repeat(" ", len(label))
	}
	p.Line()
	writeParagraphs(p, c.header(r))
	if len(r.incidents) > 1 && c.incident == 0 {
		writeIncidents(p, r.incidents)
	}
	if r.log == nil || r.log.Short() || len(r.incidents) > 0 {
		c.writeTimeline(p, r)
	}
	p.VerdictsOf(r.history, &r.verdicts, r.porcupine)
	for _, note := range r.notes {
		p.Entry("note", tell.Yellow, "", note)
	}
	return p.Err
}

func (c *checkCommand) writeTimeline(p *tell.Page, r *checkResult) {
	h, caption := c.excerpt(r)
	if caption != "" {
		p.Line(p.In(tell.Bold, caption))
	}
	p.Timeline(h)
	p.Line()
	if c.incident > 0 {
		writeParagraphs(p, strings.Join(incidentCauses(&r.incidents[c.incident-1], tell.Causes(r.history)), "\n"))
	}
	if caption != "" {
		p.Line(p.In(tell.Bold, "Verdicts on the whole log:"))
	}
}

func incidentCauses(in *logbook.Incident, causeOf func(*check.Charge) string) []string {
	causes := make([]string, len(in.Charges))
	for i, charge := range in.Charges {
		causes[i] = causeOf(charge)
	}
	return slices.Compact(causes)
}

func writeParagraphs(p *tell.Page, paragraphs string) {
	for paragraph := range strings.SplitSeq(paragraphs, "\n") {
		for _, line := range tell.Wrap(paragraph, p.Width) {
			p.Line(line)
		}
	}
	p.Line()
}

func writeIncidents(p *tell.Page, incidents []logbook.Incident) {
	const maxProcesses, maxLockWidth = 4, 30
	lockWidth := len("Lock")
	for _, in := range incidents {
		lockWidth = min(max(lockWidth, tell.Cells(in.Lock)), maxLockWidth)
	}
	p.Line(p.In(tell.Dim, fmt.Sprintf("%4s  %10s  %s  Violations (processes)", "#", "Time", tell.Pad("Lock", lockWidth))))
	for i, in := range incidents {
		processes := strings.Join(in.Processes[:min(len(in.Processes), maxProcesses)], ", ")
		if len(in.Processes) > maxProcesses {
			processes += " and others"
		}
		p.Line(fmt.Sprintf("%4d  %10.3f  %s  %s (%s)", i+1, in.From.Seconds(), tell.Pad(cmp.Or(in.Lock, "-"), lockWidth), strings.Join(in.Kinds, ", "), processes))
	}
	writeParagraphs(p, "Open one with --incident N.")
}

// savePictures draws the excerpt, above the verdicts on the whole input.
func (c *checkCommand) savePictures(r *checkResult) error {
	h, caption := c.excerpt(r)
	drawn := r.verdicts
	if caption == "" {
		tell.Explain(h, &drawn)
	} else {
		drawn = logbook.Judge(h)
	}
	var full, list strings.Builder
	if err := c.writeText(tell.NewPage(&full, tell.Options{}), r); err != nil {
		return wrote(err)
	}
	run := web.Run{
		Over: strings.TrimSpace(c.header(r) + "\n" + caption), Picture: picture.New(h, &drawn),
		Verdicts: &r.verdicts, Text: full.String(), Again: c.replay,
	}
	if c.porcupine != "" { // Only this view needs all events at once.
		run.History = history.Collect(r.history)
	}
	switch {
	case r.outcome == checkInconclusive:
		run.Picture.Title, run.Picture.Caveat = "The result is unknown.", "Inconclusive: "+r.conclusion()+"."
	case r.outcome == checkFailed && !statusesOf(&drawn).violated():
		run.Picture.Title = "The log has " + r.conclusion() + "; this excerpt shows only part of the cause."
	}
	if len(r.incidents) > 1 {
		writeIncidents(tell.NewPage(&list, tell.Options{}), r.incidents)
	}
	return c.save(&web.Page{Title: c.title(), Says: r.conclusion(), Lead: list.String(), Runs: []web.Run{run}})
}
