package testreport

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"locksim/internal/experiment"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/runner"
)

// Fault is what one kind of fault does to the program.
type Fault struct {
	ID    string `json:"fault"`
	Title string `json:"title"`
	// Row is its number in the table, or 0 if it is no limit of the design.
	Row        int  `json:"row,omitempty"`
	TwoHolders bool `json:"two_holders"`
	// Data is "overwritten", "at risk", "safe" or "not tested".
	Data string `json:"data"`
	// Repeated means that it repeats an effect that --once names.
	Repeated bool `json:"repeated,omitempty"`
	// LostCommits means that it loses protected writes after their commit.
	LostCommits bool `json:"lost_commits,omitempty"`
	// TokenTwice says which fencing token it has granted to two clients, unless it is empty.
	TokenTwice string `json:"token_twice,omitempty"`
	// ThroughBug means that it brings out a finding, and does no harm without one.
	ThroughBug bool   `json:"through_bug,omitempty"`
	Replay     string `json:"replay,omitempty"`
	// PreventedBy names the mitigations with which its harmful runs did no harm,
	// and DataSavedBy those with which they had two holders and intact data.
	PreventedBy []string `json:"prevented_by,omitempty"`
	DataSavedBy []string `json:"data_saved_by,omitempty"`
	// Unproven means that it may do more harm than was seen, because the program uses something that is not simulated.
	Unproven bool `json:"unproven,omitempty"`
	// Assumptions holds what has to be true in production for it to do no more harm than was seen.
	Assumptions []string `json:"assumptions,omitempty"`
	// Bound is the condition under which it is no worse than in its runs. It has no bearing on whether a store refuses stale writes.
	Bound string `json:"bound,omitempty"`
	// Crashed means that a copy has crashed after it, and Hung that one has waited for ever.
	Crashed bool `json:"crashed,omitempty"`
	Hung    bool `json:"hung,omitempty"`

	phrase string
	// inSession is [findings.Row.InSession].
	inSession bool
}

// addFaults builds the table of the design's limits, and lists every fault that was tested.
// Example registers a run, and returns the command that replays it.
func (r *Result) addFaults(report *findings.Report, example func(id, title string, x findings.Example) string) {
	r.table.Mitigations = mitigations(report.Rows)
	// Without data or markers, a program that works without its lock looks like one that skips its work.
	workUnseen := report.Lock.Inferred && len(report.Lock.Data) == 0
	var unseen []string
	for _, row := range report.Rows {
		if row.Tested == 0 {
			continue
		}
		f := Fault{ID: row.Fault, Title: row.Title, TwoHolders: row.TwoHolders, Data: dataOutcome(report, row),
			Repeated: row.Repeated, LostCommits: row.LostCommits, ThroughBug: row.Buggy && !row.WithoutBug,
			Bound: boundOf(report, row), Crashed: row.Crashed, Hung: row.Hung, phrase: row.Phrase(), inSession: row.InSession}
		f.qualify(report)
		if row.Reissue != nil {
			f.TokenTwice = row.Reissue.Text
		}
		if report.Lock.TTL == 0 {
			f.phrase = withoutTTL.Replace(f.phrase)
		}
		if workUnseen && !row.Any() && !row.Buggy {
			unseen = append(unseen, f.phrase)
			continue
		}
		if len(row.Untested) > 0 {
			f.phrase += " (where tested)"
		}
		if isLimit(row) {
			f.Row = len(r.table.Faults) + 1
			if f.Unproven { // Then the same holds for its runs with a mitigation.
				for _, m := range r.table.Mitigations {
					m.Effects[f.Row-1] = experiment.NotTested
				}
			}
			f.Replay = example(strconv.Itoa(f.Row), fmt.Sprintf("%d. %s", f.Row, f.headline()), row.Example)
			f.PreventedBy, f.DataSavedBy = r.mitigatedBy(f.Row, experiment.Prevented), r.mitigatedBy(f.Row, experiment.DataSafe)
			r.table.Faults = append(r.table.Faults, f.tableRow())
		}
		r.Faults = append(r.Faults, f)
	}
	if slices.ContainsFunc(r.Faults, Fault.isHarmfulRestart) {
		r.NotTested = slices.DeleteFunc(r.NotTested, func(g runner.Gap) bool { return g.What == evidence.LostInRestart })
	}
	if r.workUnseen = len(unseen) > 0; r.workUnseen {
		r.NotTested = append(r.NotTested, runner.Gap{What: "whether the program works without its lock after: " + strings.Join(unseen, ", "),
			Reason: `its work is invisible; log "lock: acquired NAME" and "lock: release NAME" around it, or name its own lines with --marker`})
	}
}

func (f Fault) isHarmfulRestart() bool {
	return f.ID == experiment.Restart.Test.ID && f.Row > 0 && f.Data != experiment.Safe
}

func (f Fault) isMitigatedSplitBrain() bool {
	return f.ID == experiment.SplitBrain.Test.ID && len(f.PreventedBy) > 0
}

// beyondFencing reports whether a store that refuses stale writes would not help against the fault.
func (f Fault) beyondFencing() bool { return f.LostCommits || f.TokenTwice != "" }

// headline is the title, with the harms that neither the table nor a timeline has a place for.
func (f Fault) headline() string {
	var harms []string
	if f.TokenTwice != "" {
		harms = append(harms, f.TokenTwice)
	}
	if f.LostCommits {
		harms = append(harms, "committed writes are lost")
	}
	if len(harms) == 0 {
		return f.Title
	}
	return f.Title + ": " + strings.Join(harms, ", and ")
}

// fencingNotes says what those faults do.
func (r *Result) fencingNotes() (notes []string) {
	for _, f := range r.Faults {
		if f.beyondFencing() {
			notes = append(notes, f.headline()+".")
		}
	}
	if len(notes) > 0 {
		notes[len(notes)-1] += " No fence prevents that. A server that loses no write does, as with synchronous replication of a logged table."
	}
	if slices.ContainsFunc(r.Faults, func(f Fault) bool { return f.TokenTwice != "" }) {
		notes[len(notes)-1] += " The counter of the tokens must not have a TTL either."
	}
	return notes
}

// withoutTTL rewords a fault for a lock that has none.
var withoutTTL = strings.NewReplacer("beyond its TTL", "for long", "beyond the TTL", "for long")

func isLimit(row findings.Row) bool { return row.Tested > 0 && row.Any() && row.WithoutBug }

// whyDataIsNotSafe returns "" if every fault was tested, and left the data safe.
func (r *Result) whyDataIsNotSafe(report *findings.Report) string {
	if len(report.Lock.Data) == 0 {
		return "the program was not seen to write any data"
	}
	var unsafe []string
	for _, row := range report.Rows {
		if outcome := dataOutcome(report, row); row.Tested == 0 || outcome == experiment.Safe && isUnprovenInAPass(report, row.Fault) {
			unsafe = append(unsafe, row.Phrase()+" ("+experiment.Unobserved+")")
		} else if outcome != experiment.Safe {
			unsafe = append(unsafe, row.Phrase()+" ("+outcome+")")
		}
	}
	return strings.Join(unsafe, ", ")
}

func dataOutcome(report *findings.Report, row findings.Row) string {
	switch {
	case row.Damaged:
		return experiment.Overwritten
	case len(report.Lock.Data) == 0:
		return experiment.Unobserved
	case row.Reissue != nil, row.TwoHolders && !row.InSession && (!report.Guarded || report.GuardFailed):
		return experiment.AtRisk
	}
	return experiment.Safe
}

func (f *Fault) tableRow() experiment.Row {
	row := experiment.Row{Number: f.Row, Text: f.Title, Anchor: strconv.Itoa(f.Row), TwoHolders: experiment.No, Data: f.Data}
	if f.TwoHolders {
		row.TwoHolders = experiment.Yes
	}
	return row
}

// mitigations returns each mitigation that was tried, by name, with its effect on each harmful row.
func mitigations(rows []findings.Row) []experiment.Mitigation {
	harmful := slices.DeleteFunc(slices.Clone(rows), func(row findings.Row) bool { return !isLimit(row) })
	tried := map[string]experiment.Harm{}
	for _, row := range harmful {
		maps.Copy(tried, row.Mitigated)
	}
	var list []experiment.Mitigation
	for _, name := range slices.Sorted(maps.Keys(tried)) {
		m := experiment.Mitigation{Name: name}
		for _, row := range harmful {
			effect := experiment.NotTested
			if remaining, ok := row.Mitigated[name]; ok {
				effect = experiment.EffectOf(row.Harm, remaining)
			}
			m.Effects = append(m.Effects, effect)
		}
		list = append(list, m)
	}
	return list
}

// mitigatedBy names the mitigations that have an effect on the row with a number.
func (r *Result) mitigatedBy(number int, effect experiment.Effect) []string {
	var names []string
	for _, m := range r.table.Mitigations {
		if m.Effects[number-1] == effect {
			names = append(names, m.Name)
		}
	}
	return names
}
