package explore

import (
	"locksim/internal/harness/discover"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/runner"
)

// runEarly runs the experiments that find most bugs ahead of their turn, and reports whether the test ends with them. They count
// only if it does. When their turn comes, the runtime has their processes cached.
func (t *testbed) runEarly(solo *runner.Run, report *findings.Report) (enough bool) {
	mayNotGetTheirTurn := t.Budget > 0 && t.Budget < DefaultBudget/10 // The report would lack what they have announced.
	if t.Found == nil && !t.FailFast && t.Time == nil || t.First != nil || t.onlySearches() || mayNotGetTheirTurn {
		return false
	}
	w := t.newWorker()
	defer w.runner.Close()
	w.assess(new(*solo))
	report.Merge(&w.result.Report)
	if t.failsFast(report) {
		return true
	}
	likeliest := t.planner().Likeliest()
	results := make([]result, len(likeliest))
	t.runWave(likeliest, results, 1, 1, nil)
	for i := range results {
		report.Merge(&results[i].Report)
	}
	return t.failsFast(report)
}

// runLikeliest is runEarly for a test that may run out of time, and whose discovery has had no preview.
func (s *session) runLikeliest(found discover.Result, report *findings.Report) {
	for _, profile := range found.Faulted() {
		if len(profile.Solo.Holds) > 0 {
			(&testbed{session: s, Profile: profile}).runEarly(profile.Solo, report)
		}
	}
}

func (t *testbed) isPremature(h judge.Harm) bool {
	_, isLostUpdate := h.Fact.(judge.LostUpdate)
	return t.isDraft && isLostUpdate
}
