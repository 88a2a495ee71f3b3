package web

import "locksim/internal/experiment"

// FaultTable is the result of simrun break for one lock, ready for display. It has a Conclusion, the
// Faults that cause a violation, Notes, the Mitigations, and a Footer that states the assumptions and
// the coverage. Its methods Legend and Footnote explain its symbols.
type FaultTable = experiment.Table

// Fault is one row of a [FaultTable]: its Number for --show, its Text, the Anchor of its
// counterexample, whether it is Inherent to every lease, and the outcome as TwoHolders and Data.
type Fault = experiment.Row

// Mitigation is one change, re-tested against every fault of the table: its Name, the Flags that
// select it, and one of Effects for each row.
type Mitigation = experiment.Mitigation

// Effect is what a mitigation does about one fault. Its method Symbol returns its cell in the matrix.
type Effect = experiment.Effect

// The effects of a mitigation.
const (
	Prevented Effect = experiment.Prevented
	DataSafe  Effect = experiment.DataSafe
	NoHelp    Effect = experiment.NoHelp
	NotTested Effect = experiment.NotTested
)
