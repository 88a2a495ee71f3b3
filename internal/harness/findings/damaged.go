package findings

import (
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

// NoteDamage adds the data that a run has left wrong.
func (r *Report) NoteDamage(run *runner.Run) {
	for _, key := range run.DamagedKeys(run.Harms) {
		r.addDamaged(groupOf(key))
	}
}

func (r *Report) addDamaged(groups ...string) {
	r.Damaged = slices.Compact(slices.Sorted(slices.Values(slices.Concat(r.Damaged, groups))))
}

func groupOf(key string) string {
	table, _, _ := strings.Cut(key, "/")
	return evidence.Family(table)
}

// DamagedData returns those of the lock's data that were seen to go wrong, or all if that cannot be told.
func (r *Report) DamagedData() []string {
	isUnknown := func(group string) bool {
		return !slices.ContainsFunc(r.Lock.Data, func(key string) bool { return groupOf(key) == group })
	}
	if len(r.Damaged) == 0 || slices.ContainsFunc(r.Damaged, isUnknown) {
		return r.Lock.Data
	}
	return slices.DeleteFunc(slices.Clone(r.Lock.Data), func(key string) bool { return !slices.Contains(r.Damaged, groupOf(key)) })
}
