package testreport

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"locksim/internal/experiment"
	"locksim/internal/harness/explore"
)

// Fault is what one kind of fault does to the program.
type Fault struct {
	ID    string `json:"fault"`
	Title string `json:"title"`
	// Row is its number in the table, or 0 if it did no harm.
	Row        int  `json:"row,omitempty"`
	TwoHolders bool `json:"two_holders"`
	// Data is "overwritten", "at risk", "safe" or "not tested".
	Data string `json:"data"`
	// ThroughBug means that it brings out a finding, and does no harm without one.
	ThroughBug bool   `json:"through_bug,omitempty"`
	Replay     string `json:"replay,omitempty"`
	// PreventedBy names the mitigations with which its harmful runs did no harm,
	// and DataSavedBy those with which they had two holders and intact data.
	PreventedBy []string `json:"prevented_by,omitempty"`
	DataSavedBy []string `json:"data_saved_by,omitempty"`

	phrase string
}

// bugMark follows the text of a row that does harm only through a bug.
const bugMark = "!"

// addFaults builds the table of the harmful faults, and lists every fault that was tested.
// Example registers a run, and returns the command that replays it.
func (r *Result) addFaults(report *explore.Report, example func(id, title string, c explore.Case) string) {
	r.table.Mitigations = mitigations(report.Rows)
	for _, row := range report.Rows {
		if row.Tested == 0 {
			continue
		}
		f := Fault{ID: row.Fault, Title: row.Title, TwoHolders: row.TwoHolders, Data: dataOutcome(report, row),
			ThroughBug: row.Buggy && !row.WithoutBug, phrase: row.Phrase()}
		if len(row.Untested) > 0 {
			f.phrase += " (where tested)"
		}
		if row.Any() {
			f.Row = len(r.table.Faults) + 1
			f.Replay = example(strconv.Itoa(f.Row), fmt.Sprintf("%d. %s", f.Row, f.Title), row.Case)
			f.PreventedBy, f.DataSavedBy = r.mitigatedBy(f.Row, experiment.Prevented), r.mitigatedBy(f.Row, experiment.DataSafe)
			r.table.Faults = append(r.table.Faults, f.tableRow())
		}
		r.Faults = append(r.Faults, f)
	}
}

func dataOutcome(report *explore.Report, row explore.Row) string {
	switch {
	case row.Damaged:
		return experiment.Overwritten
	case len(report.Lock.Data) == 0:
		return experiment.Unobserved
	case row.TwoHolders && (!report.Guarded || report.GuardFailed):
		return experiment.AtRisk
	}
	return experiment.Safe
}

func (f *Fault) tableRow() experiment.Row {
	row := experiment.Row{Number: f.Row, Text: f.Title, Anchor: strconv.Itoa(f.Row), TwoHolders: experiment.No, Data: f.Data}
	if f.TwoHolders {
		row.TwoHolders = experiment.Yes
	}
	if f.ThroughBug {
		row.Text += "\u00a0" + bugMark
	}
	return row
}

// mitigations returns each mitigation that was tried, by name, with its effect on each harmful row.
func mitigations(rows []explore.Row) []experiment.Mitigation {
	harmful := slices.DeleteFunc(slices.Clone(rows), func(row explore.Row) bool { return row.Tested == 0 || !row.Any() })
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
