package findings

import (
	"slices"

	"locksim/internal/harness/guest"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
)

// Race is the evidence that an outcome is that of no serial order.
type Race struct {
	// Steps holds the requests of the two operations that decide it, in their order.
	Steps []RaceStep `json:"steps"`
	// Outcomes holds the observed one first.
	Outcomes []rules.Outcome `json:"outcomes"`
}

// RaceStep is a request of an operation, with its line.
type RaceStep struct {
	Operation string `json:"operation"`
	guest.Site
	Text string `json:"text"`
	// Commit means that it commits an earlier step. Unrelated transactions may share its line.
	Commit bool `json:"commit,omitempty"`
}

// RaceOf returns the evidence of a violation, or nil if it is about no outcome. Usual is as for [Locate].
func RaceOf(r *runner.Run, usual []*runner.Run, v rules.Violation) *Race {
	if v.Race == nil {
		return nil
	}
	race := &Race{Steps: []RaceStep{}, Outcomes: v.Race.Outcomes}
	for _, step := range v.Race.Steps {
		text, reply := step.Request.Shown()
		commits := func(s rules.RaceStep) bool { return s.Request != step.Request && s.Request.CommittedBy == step.Request }
		shown := RaceStep{Operation: step.Operation, Text: text + " -> " + reply, Commit: slices.ContainsFunc(v.Race.Steps, commits)}
		if stack := Locate(r, usual, rules.Violation{Request: step.Request}); len(stack) > 0 {
			shown.Site = stack[0]
		}
		race.Steps = append(race.Steps, shown)
	}
	return race
}
