package read

import (
	"fmt"
	"slices"

	"locksim/internal/logs/oplog"
)

// findDuplicates counts or drops the sorted entries that repeat another of the same instant. They are
// not dropped unasked, because a re-entrant acquire or a second thread can look the same.
func (r *reader) findDuplicates() {
	const reusable = 64 // Clearing a map takes time in proportion to its largest size.
	seen, count := map[oplog.Details]bool{}, 0
	first := entry{at: r.entries[0].at - 1}
	r.entries = slices.DeleteFunc(r.entries, func(e entry) bool {
		if e.at != first.at {
			if first = e; len(seen) > reusable {
				seen = map[oplog.Details]bool{}
			}
			clear(seen)
			return false
		}
		if e.Details != first.Details && !seen[e.Details] {
			seen[e.Details] = true
			return false
		}
		count++
		return r.DropDuplicates
	})
	if r.DropDuplicates {
		r.describe(fmt.Sprintf("duplicates dropped: %d", count))
	} else {
		r.log.Duplicates = count
	}
}
