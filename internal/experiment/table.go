package experiment

import "slices"

// Table lists the faults that do harm, and what mitigates them. Text, JSON and HTML are made from it.
// Package web has a released copy of its fields.
type Table struct {
	// Conclusion says in a sentence or two what the lock is good for.
	Conclusion string
	// Faults are those that cause a violation, the likeliest first.
	Faults []Row
	// Notes are the paragraphs below the faults.
	Notes []string
	// Mitigations are the changes that prevent at least one violation.
	Mitigations []Mitigation
	// Footer states the assumptions and the coverage of the search.
	Footer []string
}

// Row is one fault of a [Table].
type Row struct {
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

// The words of a [Row]. JSON has them too.
const (
	Yes     = "yes"
	Briefly = "briefly"
	No      = "no"

	Overwritten = "overwritten"
	// AtRisk means that the data was intact in the runs, but nothing was seen to protect it.
	AtRisk = "at risk"
	Safe   = "safe"

	// Unknown in "simrun break" and Unobserved in "simrun test" mean that the runs cannot tell.
	Unknown    = "unknown"
	Unobserved = "not tested"
)

// Mitigation is one change, with what it does about each fault of a [Table].
type Mitigation struct {
	// Name describes the change on the real system.
	Name string `json:"name"`
	// Flags select it in simrun break. They are empty if no flag does.
	Flags string `json:"flags"`
	// Effects has one entry for each row of the table, in order.
	Effects []Effect `json:"effects"`
}

// Legend explains the symbols of the mitigation matrix.
func (t *Table) Legend() []string {
	legend := []string{Prevented.Symbol() + " prevented", DataSafe.Symbol() + " two holders, but data safe", NoHelp.Symbol() + " no help"}
	if slices.ContainsFunc(t.Mitigations, func(m Mitigation) bool { return slices.Contains(m.Effects, NotTested) }) {
		legend = append(legend, NotTested.Symbol()+" not tested")
	}
	return legend
}

// Footnote explains the mark on inherent faults. It is empty if there are none.
func (t *Table) Footnote() string {
	if !slices.ContainsFunc(t.Faults, func(r Row) bool { return r.Inherent }) {
		return ""
	}
	return "* Affects every lock with a TTL, even on a perfect lock service."
}
