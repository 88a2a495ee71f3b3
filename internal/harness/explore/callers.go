package explore

import (
	"slices"

	"locksim/internal/experiment"
	"locksim/internal/harness/discover"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/plan"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
)

// Whether a race shows depends on what its callers have in common. So the operations are interleaved once more with callers who are
// more alike than the user's requests say, or less, or who are the first to need a record. That can show a bug, but clears nothing: it has
// no faults.

// raceVariant does so for one scene, and adds its gap unless the races have all been run and were harmless.
func (e *explorer) raceVariant(v plan.Variant, report *findings.Report) {
	own := e.raceVaried(v.Profile, v.OneSwitch, report)
	isOpen := len(own.Findings) > 0 || own.Incomplete > 0
	for _, gap := range own.Gaps {
		isOpen = isOpen || leavesRaceOpen(gap)
		if gap.What == discover.OtherData {
			report.AddGap(gap)
		}
	}
	if len(own.Findings) > 0 {
		v.Gap.What = "faults with " + v.Gap.What
	}
	if isOpen {
		report.AddGap(v.Gap)
	}
}

// leavesRaceOpen reports whether a gap means that some interleaving was not run, or not compared.
func leavesRaceOpen(gap runner.Gap) bool {
	return gap.Blocking || gap.Assumption == "" && findings.Concerns(gap, experiment.Contention.Test.ID)
}

// raceVaried interleaves a scene with varied callers, adds its findings and runs to a report, and returns its own.
func (e *explorer) raceVaried(scene *discover.Profile, oneSwitch bool, report *findings.Report) (own findings.Report) {
	if e.isOver(report) {
		return own
	}
	defer func(usual *discover.Profile) { e.Profile = usual }(e.Profile)
	e.Profile = scene
	if oneSwitch {
		e.runSecond(e.planner().Interleavings(func(int, []plan.Experiment) {}), 1, &own)
	} else {
		e.interleave(meetings{}, &own)
	}
	for _, f := range own.Findings {
		report.AddFinding(f)
		if f.Level == rules.Error { // The result must not call contention harmless then.
			report.AddRow(findings.Row{Fault: experiment.Contention.Test.ID, Title: experiment.Contention.Test.Title, Buggy: true})
		}
	}
	report.Runs += own.Runs - own.Incomplete
	report.Interleavings += own.Interleavings
	return own
}

// violationsIn explains the harms of a run. With varied callers only the damage counts, since a lock may take the user for its owner.
func violationsIn(r *runner.Run, harms judge.Harms) []rules.Violation {
	all, callers := rules.Explain(r.Run, harms), r.Case.Callers
	if !callers.AreVaried() {
		return all
	}
	all = slices.DeleteFunc(all, func(v rules.Violation) bool {
		if callers.AreFirst() { // The usual races cannot have shown its lesser harms.
			return v.Lint || v.Verdict != judge.Damage && (v.Rule.Name != rules.FailsUnderContention || v.Level != rules.Error)
		}
		return v.Lint || v.Verdict != judge.Damage || callers.Advisory && v.Level != rules.Error
	})
	for i := range all {
		v := &all[i]
		v.Detail += callers.Sentence()
		if callers.Advisory && v.Level == rules.Error {
			v.Level = rules.Warning
			v.Detail += " It is only a warning, since you have not asked for that; to make it an error, " + callers.HowToRequire() + "."
		}
	}
	return all
}
