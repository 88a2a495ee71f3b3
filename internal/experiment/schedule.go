package experiment

import (
	"locksim/faults"
	"locksim/internal/fault"
)

// Compile returns a planner's schedule in the form that a spec holds. It goes through the text, so
// that whatever is run has passed the parser's checks, and can be saved and replayed.
func Compile(s fault.Schedule) (faults.Schedule, error) { return faults.Parse(s.String()) }

// Decompile is the inverse of [Compile].
func Decompile(s faults.Schedule) (fault.Schedule, error) {
	lines, err := fault.ParseLines(s.String())
	var typed fault.Schedule
	for _, line := range lines {
		typed = append(typed, line.Fault)
	}
	return typed, err
}
