package explore

import (
	"maps"
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/plan"
	"locksim/internal/harness/runner"
)

// meetings says of each program that was to be interleaved with another whether that has ever worked.
// The planner only predicts when a program gets to its work, and one that keeps its own time may always miss.
type meetings map[string]bool

func (m meetings) add(interleavings []plan.Outcome) {
	for _, x := range interleavings {
		for _, r := range x.Runs {
			if !r.IsWhole() {
				continue
			}
			for _, p := range r.Processes {
				if slices.ContainsFunc(r.Processes, func(other *evidence.Process) bool { return other.Program != p.Program }) {
					m[p.Program] = m[p.Program] || r.Contended
				}
			}
		}
	}
}

func (m meetings) describe(report *findings.Report) {
	missed := slices.DeleteFunc(slices.Sorted(maps.Keys(m)), func(title string) bool { return m[title] })
	if len(missed) > 0 {
		report.AddGap(runner.Gap{What: "the interleavings of " + strings.Join(missed, " and "), Blocking: true,
			Reason: "no other program was at work at the same time; if one waits for a certain time, name a command that works at once"})
	}
}
