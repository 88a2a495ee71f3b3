package explore

import (
	"slices"

	"locksim/internal/experiment"
	"locksim/internal/harness/discover"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/lockmap"
	"locksim/internal/harness/runner"
)

// addLockMap also names the marked data that is read. No lock keeps its writers apart, so a race that does no harm says so only
// for the values that it has met.
func addLockMap(found discover.Result, report *findings.Report) {
	report.LockMap = lockMapOf(found)
	if report.LockMap == nil {
		return
	}
	for _, d := range report.LockMap.Data {
		if d.Mark != "" && slices.ContainsFunc(d.Accesses, func(a findings.Access) bool { return a.Kind == findings.Read }) {
			report.AddGap(runner.Gap{What: "other values of " + d.Name,
				Reason: "its writers have no lock in common, so other values may show a race that these hide; vary them with --setup",
				Faults: []string{experiment.Contention.Test.ID}, Assumption: "an outdated read does no harm"})
		}
	}
}

// lockMapOf returns nil unless the discovery has got far enough to tell the locks from the data.
func lockMapOf(found discover.Result) *findings.LockMap {
	if !found.Finished || !found.Testable {
		return nil
	}
	operations := slices.Concat(found.Operations, found.Collected)
	if len(operations) == 0 {
		operations = []discover.Operation{{Alone: found.Solo}}
	}
	return lockmap.Of(operations, &found.Baseline.Spec)
}
