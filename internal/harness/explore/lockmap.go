package explore

import (
	"slices"

	"locksim/internal/harness/discover"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/lockmap"
)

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
