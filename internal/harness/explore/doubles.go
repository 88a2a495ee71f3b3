package explore

import (
	"slices"

	"locksim/internal/harness/discover"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/plan"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
)

// raceDoubleSubmit interleaves a scene once more, with a single user, if its callers have kept to their own records.
// That can show a bug, but clears nothing: it has neither faults nor two users on one record.
func (e *explorer) raceDoubleSubmit(scene *discover.Profile, sharing *plan.Sharing, report *findings.Report) {
	e.Profile = scene
	double := e.planner().DoubleSubmit(sharing)
	if double == nil {
		return
	}
	var own findings.Report
	e.Profile = double
	e.interleave(meetings{}, &own)
	e.Profile = scene
	for _, f := range own.Findings {
		report.AddFinding(f)
	}
	report.Runs += own.Runs - own.Incomplete
	report.Interleavings += own.Interleavings
}

// violationsIn explains the harms of a run. Of a double submit only the damage counts, since a lock may take the user for its owner.
func violationsIn(r *runner.Run, harms judge.Harms) []rules.Violation {
	all := rules.Explain(r.Run, harms)
	if !r.Case.Preparation.OneUser {
		return all
	}
	all = slices.DeleteFunc(all, func(v rules.Violation) bool { return v.Lint || v.Verdict != judge.Damage })
	for i := range all {
		v := &all[i]
		v.Detail += " Here all callers use the login and the IDs of the first, as in a double submit."
		if r.Case.Preparation.Advisory && v.Level == rules.Error {
			v.Level = rules.Warning
			v.Detail += " Your requests keep them apart, so it is only a warning."
		}
	}
	return all
}
