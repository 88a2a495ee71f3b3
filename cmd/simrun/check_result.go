package main

import (
	"bufio"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"locksim/check"
	"locksim/history"
	"locksim/logbook"
	"locksim/picture"
	"locksim/tell"
	"locksim/web"
)

// checkResult is what simrun check prints.
type checkResult struct {
	*logbook.Result
	// log is nil for a trace.
	log *logbook.Log
}

// present prints the result, writes the requested files, and returns the exit status.
func (c *checkCommand) present(r *checkResult) error {
	if c.incident > len(r.Incidents) {
		return usage("--incident %d: %s has %s", c.incident, c.title(), tell.Count(len(r.Incidents), "incident"))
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
	switch r.Outcome {
	case logbook.Fail:
		return &exit{code: exitUnexpected}
	case logbook.Inconclusive:
		return &exit{code: exitUndecided}
	}
	return nil
}

// excerpt returns the part of the history to draw, with a caption unless that is all of it.
func (c *checkCommand) excerpt(r *checkResult) (h *history.History, caption string) {
	switch number := max(1, c.incident); {
	case r.log == nil || r.log.Short() && c.incident == 0:
		return history.Collect(r.Events), ""
	case len(r.Incidents) == 0:
		return r.log.Excerpt(nil, r.Reading).History(r.Reading), "The picture shows only the start of the log."
	default:
		part := r.log.Excerpt(&r.Incidents[number-1], r.Reading)
		return part.History(r.Reading), fmt.Sprintf("Incident %d of %d:", number, len(r.Incidents))
	}
}

func (c *checkCommand) header(r *checkResult) string {
	if r.log == nil {
		return c.title() + ": " + tell.Count(r.Events.Len(), "event") + ".\nRead as a simulator trace."
	}
	return c.title() + ": " + describeLog(r.log)
}

func describeLog(log *logbook.Log) string {
	processes := fmt.Sprintf("%d processes", log.Processes())
	if log.Processes() == 1 {
		processes = "1 process"
	}
	summary := tell.Count(log.Lines, "lock record") + " from " + processes
	if log.Skipped > 0 {
		summary += ", " + tell.Count(log.Skipped, "unrelated line") + " skipped"
	}
	summary += ".\nRead as " + strings.Join(log.ReadAs, ", ") + "."
	if !log.Start.IsZero() {
		summary += " Seconds count from " + log.Start.Format("2006-01-02 15:04") + " UTC."
	}
	return summary
}

func (c *checkCommand) writeText(p *tell.Page, r *checkResult) error {
	label := strings.ToUpper(string(r.Outcome))
	color := map[logbook.Outcome]tell.Paint{logbook.Pass: tell.Green, logbook.Inconclusive: tell.Yellow, logbook.Fail: tell.Red}[r.Outcome]
	for _, line := range tell.Wrap(r.Summary, p.Width-len(label)-2) {
		p.Line(p.In(color, label), "  ", line)
		label = strings.Repeat(" ", len(label))
	}
	p.Line()
	writeParagraphs(p, c.header(r))
	if len(r.Incidents) > 1 && c.incident == 0 {
		writeIncidents(p, r.Incidents)
	}
	if r.log == nil || r.log.Short() || len(r.Incidents) > 0 {
		c.writeTimeline(p, r)
	}
	p.VerdictsOf(r.Events, r.Verdicts, r.Porcupine)
	for _, note := range r.Notes {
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
		writeParagraphs(p, strings.Join(incidentCauses(&r.Incidents[c.incident-1], tell.Causes(r.Events)), "\n"))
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
	const maxIncidents, maxProcesses, maxLockWidth = 20, 4, 30
	advice := "Open one with --incident N."
	if len(incidents) > maxIncidents {
		advice = fmt.Sprintf("And %d more, which --format json lists. %s", len(incidents)-maxIncidents, advice)
		incidents = incidents[:maxIncidents]
	}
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
		lock := tell.Pad(cmp.Or(in.Lock, "-"), lockWidth)
		p.Line(fmt.Sprintf("%4d  %10.3f  %s  %s (%s)", i+1, in.From.Seconds(), lock, strings.Join(in.Kinds, ", "), processes))
	}
	writeParagraphs(p, advice)
}

// savePictures draws the excerpt, above the verdicts on the whole input.
func (c *checkCommand) savePictures(r *checkResult) error {
	h, caption := c.excerpt(r)
	drawn := *r.Verdicts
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
		Verdicts: r.Verdicts, Text: full.String(), Again: c.replay,
	}
	if c.porcupine != "" { // Only this view needs all events at once.
		run.History = history.Collect(r.Events)
	}
	switch {
	case r.Outcome == logbook.Inconclusive:
		run.Picture.Title, run.Picture.Caveat = "The result is unknown.", "Inconclusive: "+r.Summary+"."
	case r.Outcome == logbook.Fail && caption != "" && len(logbook.Incidents(h, &drawn)) == 0:
		run.Picture.Title = "The log has " + r.Summary + "; this excerpt shows only part of the cause."
	}
	if len(r.Incidents) > 1 {
		writeIncidents(tell.NewPage(&list, tell.Options{}), r.Incidents)
	}
	return c.save(&web.Page{Title: c.title(), Says: r.Summary, Lead: list.String(), Runs: []web.Run{run}})
}
