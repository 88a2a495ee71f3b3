package testreport

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"locksim/internal/base/escape"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/rules"
	"locksim/tell"
)

// maxSteps is the length of a timeline on the screen.
const maxSteps = 18

type screen struct{ *tell.Page }

// hanging wraps text, with a prefix on its first line and an indent on the others.
func (s screen) hanging(prefix, text string) {
	for _, line := range tell.Wrap(escape.Line(text), max(s.Width-tell.Cells(prefix), 20)) {
		s.Line(prefix, line)
		prefix = strings.Repeat(" ", tell.Cells(prefix))
	}
}

func (s screen) heading(text string) {
	s.Line()
	for _, line := range tell.Wrap(escape.Line(text), s.Width) {
		s.Line(s.In(tell.Bold, line))
	}
}

func (s screen) output(lines []string) {
	for _, line := range lines {
		s.hanging("    | ", strings.TrimSpace(line))
	}
}

// WriteText writes the result for a person: the conclusion, the bugs, the limits
// of the design, and what was not tested.
func (r *Result) WriteText(w io.Writer, o tell.Options) error {
	s := screen{tell.NewPage(w, o)}
	color := map[Status]tell.Paint{Pass: tell.Green, Fail: tell.Red, Inconclusive: tell.Yellow}[r.Status]
	s.Line(s.In(color, strings.ToUpper(string(r.Status))), "  ", escape.Line(r.Summary()))
	s.lock(r.Lock)
	s.gaps("Not tested, so the test cannot pass", r.NotTested, true)
	for i := range r.Findings {
		s.finding(&r.Findings[i])
	}
	if c := r.Crash; c != nil {
		s.heading("The program crashed in " + tell.Count(c.Runs, "run") + ", each judged as a process that died")
		for _, fault := range c.Faults {
			s.hanging("  Fault:  ", fault)
		}
		s.output(c.Output)
		s.Line("  Replay: ", c.Replay)
	}
	s.table(r.Faults)
	s.mitigations(r.Faults)
	s.unaffected(r)
	s.gaps("Not tested", r.NotTested, false)
	completed := "all"
	if r.Completed < r.Runs {
		completed = strconv.Itoa(r.Completed)
	}
	s.Line()
	s.Line("Tested: ", tell.Count(r.Runs, "run"), ", ", completed, " completed.")
	return s.Err
}

// WriteExample writes what the example with an index is about.
func (r *Result) WriteExample(w io.Writer, index int, o tell.Options) error {
	s := screen{tell.NewPage(w, o)}
	if index < len(r.Findings) { // Their examples come first.
		s.finding(&r.Findings[index])
		return s.Err
	}
	s.heading(r.Examples[index].Title)
	for _, fault := range r.Examples[index].Case.Faults {
		s.hanging("  ", fault)
	}
	return s.Err
}

func (s screen) lock(lock explore.Lock) {
	if len(lock.Keys) == 0 && len(lock.Data) == 0 {
		return
	}
	text := cmp.Or(strings.Join(lock.Keys, ", "), "none seen")
	if lock.TTL > 0 {
		text += ", TTL " + rules.Duration(lock.TTL)
	}
	if lock.Inferred {
		text += " (inferred from the requests; see --lock)"
	}
	s.Line()
	s.hanging("Lock: ", text)
	if len(lock.Data) > 0 {
		s.hanging("Data: ", strings.Join(lock.Data, ", "))
	}
}

func (s screen) finding(f *Finding) {
	s.heading(f.headline())
	s.hanging("  ", "["+f.Rule+"] "+f.Detail)
	if f.Allowed {
		return
	}
	skipped := 0
	for i, step := range f.Timeline {
		if i >= maxSteps/3 && i < len(f.Timeline)-2*maxSteps/3 && !step.Blamed && !strings.HasPrefix(step.Text, "FAULT") {
			skipped++
			continue
		}
		if skipped > 0 {
			s.Line(tell.Pad("", 16), "(", tell.Count(skipped, "more step"), ")")
			skipped = 0
		}
		if step.Repeats > 0 {
			step.Text += fmt.Sprintf(" (%d\u00a0times)", step.Repeats+1)
		}
		mark := " "
		if step.Blamed {
			mark = ">"
		}
		s.hanging(fmt.Sprintf("  %s%7.3f  %-3s ", mark, step.At.Seconds(), step.Who), step.Text)
	}
	if len(f.Callers) > 0 {
		var callers []string
		for _, site := range f.Callers[:min(len(f.Callers), 3)] {
			callers = append(callers, site.String())
		}
		s.hanging("  Via:    ", strings.Join(callers, ", "))
	}
	s.hanging("  Fix:    ", f.Fix)
	s.Line("  Replay: ", f.Replay)
}

func (s screen) table(faults []Fault) {
	harmful := slices.DeleteFunc(slices.Clone(faults), func(f Fault) bool { return f.Row == 0 })
	if len(harmful) == 0 {
		return
	}
	const format = "%2s  %-47s %-12s %s"
	s.heading("Limits of this design (they do not fail the test; --show N replays a row)")
	s.Line(s.In(tell.Dim, fmt.Sprintf(format, "#", "Fault", "Two holders", "Data")))
	for _, f := range harmful {
		two := "no"
		if f.TwoHolders {
			two = "yes"
		}
		if f.ThroughBug {
			f.Title += " !"
		}
		s.Line(fmt.Sprintf(format, strconv.Itoa(f.Row), f.Title, two, f.Data))
	}
	if slices.ContainsFunc(harmful, func(f Fault) bool { return f.ThroughBug }) {
		s.hanging("    ", "! seen only together with a bug above")
	}
	if slices.ContainsFunc(harmful, func(f Fault) bool { return f.Data == "at risk" }) {
		s.hanging("    ", "at risk: intact in these runs, but the store may accept a stale write")
	}
	if slices.ContainsFunc(harmful, func(f Fault) bool { return f.Data == "overwritten" }) {
		s.hanging("    ", "No lease alone protects data: the store has to refuse stale writes, by a version check, or by a fencing token that reads raise too.")
	}
}

func (s screen) mitigations(faults []Fault) {
	rows := map[string][]string{}
	for _, f := range faults {
		for _, name := range f.PreventedBy {
			rows[name+": prevents"] = append(rows[name+": prevents"], strconv.Itoa(f.Row))
		}
		for _, name := range f.DataSavedBy {
			rows[name+": data safe in"] = append(rows[name+": data safe in"], strconv.Itoa(f.Row))
		}
	}
	if len(rows) > 0 {
		s.heading("Mitigations (re-tested on the runs behind each row)")
	}
	for _, effect := range slices.Sorted(maps.Keys(rows)) {
		s.hanging("  - ", effect+" "+strings.Join(rows[effect], ", "))
	}
}

func (s screen) unaffected(r *Result) {
	var phrases []string
	for _, f := range r.Faults {
		if f.Row == 0 && !f.ThroughBug {
			phrases = append(phrases, f.phrase)
		}
	}
	if len(phrases) > 0 {
		s.Line()
		s.hanging("", "Not affected by: "+strings.Join(phrases, ", ")+".")
	}
	if r.recovery != "" {
		s.hanging("", r.recovery)
	}
}

func (s screen) gaps(heading string, gaps []explore.Gap, blocking bool) {
	gaps = slices.DeleteFunc(slices.Clone(gaps), func(g explore.Gap) bool { return g.Blocking != blocking })
	if len(gaps) > 0 {
		s.heading(heading)
	}
	for _, g := range gaps {
		s.hanging("  - ", g.What+": "+g.Reason+".")
		s.output(g.Output)
	}
}
