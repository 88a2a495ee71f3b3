package web

import "locksim/internal/experiment"

// FaultTable is the result of simrun break for one lock, ready for display.
type FaultTable struct {
	// Conclusion says in a sentence or two what the lock is good for.
	Conclusion string
	// Faults are those that cause a violation, the likeliest first.
	Faults []Fault
	// Notes are the paragraphs below the faults.
	Notes []string
	// Mitigations are the changes that prevent at least one violation.
	Mitigations []Mitigation
	// Footer states the assumptions and the coverage of the search.
	Footer []string
}

// Fault is one row of a [FaultTable].
type Fault struct {
	// Number counts from 1 and is the argument of --show.
	Number int
	// Text describes the fault and its threshold.
	Text string
	// Anchor identifies the counterexample on the same page.
	Anchor string
	// Inherent reports that the fault breaks an ideal lease too.
	Inherent bool
	// TwoHolders and Data are the outcome in a word or two each.
	TwoHolders, Data string
}

// Mitigation is one change, re-tested against every fault of the table.
type Mitigation struct {
	// Name describes the change on the real system.
	Name string `json:"name"`
	// Flags select it in simrun break. They are empty if no flag does.
	Flags string `json:"flags"`
	// Effects has one entry for each row of the table, in order.
	Effects []Effect `json:"effects"`
}

// Effect is what a mitigation does about one fault.
type Effect string

// The effects of a mitigation.
const (
	Prevented Effect = "prevented"
	DataSafe  Effect = "data-safe"
	NoHelp    Effect = "no-help"
	NotTested Effect = "not-tested"
)

// Symbol returns the cell for e in the mitigation matrix.
func (e Effect) Symbol() string { return experiment.Effect(e).Symbol() }

// Legend explains the symbols of the mitigation matrix.
func (t *FaultTable) Legend() []string { return t.model().Legend() }

// Footnote explains the mark on inherent faults. It is empty if there are none.
func (t *FaultTable) Footnote() string { return t.model().Footnote() }

// model returns the rows and effects in the form that all outputs share.
func (t *FaultTable) model() *experiment.Table {
	var model experiment.Table
	for _, f := range t.Faults {
		model.Faults = append(model.Faults, experiment.Row(f))
	}
	for _, m := range t.Mitigations {
		var effects []experiment.Effect
		for _, effect := range m.Effects {
			effects = append(effects, experiment.Effect(effect))
		}
		model.Mitigations = append(model.Mitigations, experiment.Mitigation{Effects: effects})
	}
	return &model
}
