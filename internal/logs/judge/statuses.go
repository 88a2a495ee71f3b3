package judge

import (
	"slices"
	"strings"

	"locksim/check"
)

// verdictStatuses are the statuses of promise, belief, damage and progress.
type verdictStatuses [4]check.Status

func statusesOf(v *check.Verdicts) verdictStatuses {
	return verdictStatuses{v.Promise.Status, v.Belief.Status, v.Damage.Status, v.Progress.Status}
}

func isViolation(s check.Status) bool {
	return s == check.Broken || s == check.Overlapping || s == check.Damaged || s == check.Deadlocked || s == check.Stalled
}

func (s verdictStatuses) violated() bool { return slices.ContainsFunc(s[:], isViolation) }

// unlike lists the statuses that differ from those in other, as in "promise broken".
func (s verdictStatuses) unlike(other verdictStatuses) string {
	var list []string
	for i, name := range []string{"promise", "belief", "damage", "progress"} {
		if s[i] != other[i] {
			list = append(list, name+" "+string(s[i]))
		}
	}
	return strings.Join(list, ", ")
}
