package read

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"locksim/internal/logs/oplog"
)

// Order says what to trust where the times of a process go backwards within a file. The zero value
// picks the order in which the operations of the process are more consistent.
type Order string

const (
	// ByTime sorts the records: the file was shuffled.
	ByTime Order = "time"
	// ByLine keeps the order of the lines: the clock of the process jumped back.
	ByLine Order = "line"
)

// smallClockJump is the largest step back that is put down to a clock without further doubt.
const smallClockJump = time.Second

func byTime(a, b entry) int { return cmp.Compare(a.at, b.at) }

// sortEntries puts all entries in order of time. Those of one instant keep the order of their file.
func (r *reader) sortEntries() {
	if slices.IsSortedFunc(r.entries, byTime) {
		return
	}
	for rest := r.entries; len(rest) > 0; {
		end := slices.IndexFunc(rest, func(e entry) bool { return e.source != rest[0].source })
		if end < 0 {
			end = len(rest)
		}
		r.orderFile(rest[:end])
		rest = rest[end:]
	}
	for i := range r.entries {
		r.entries[i].line = int32(i) // As a tie-break, this is much faster than a stable sort.
	}
	slices.SortFunc(r.entries, func(a, b entry) int { return cmp.Or(byTime(a, b), cmp.Compare(a.line, b.line)) })
}

func (r *reader) orderFile(entries []entry) {
	if r.Order != ByLine && isNewestFirst(entries) {
		r.describe("newest first")
		slices.Reverse(entries)
	}
	if slices.IsSortedFunc(entries, byTime) {
		return
	}
	r.unsorted[entries[0].source] = true
	byProcess := map[oplog.NameID][]*entry{}
	for i := range entries {
		if e := &entries[i]; e.Verb != oplog.InjectFault {
			byProcess[e.Process] = append(byProcess[e.Process], e)
		}
	}
	for _, process := range slices.Sorted(maps.Keys(byProcess)) {
		r.orderProcess(byProcess[process])
	}
}

// isNewestFirst reports whether time runs backwards in most steps from one line to the next, both
// in the file and within its processes.
func isNewestFirst(entries []entry) bool {
	inFile, inProcesses, previous := 0, 0, map[oplog.NameID]int64{}
	for i, e := range entries {
		inFile += byTime(e, entries[max(0, i-1)])
		if at, ok := previous[e.Process]; ok {
			inProcesses += cmp.Compare(e.at, at)
		}
		previous[e.Process] = e.at
	}
	return inFile < 0 && inProcesses <= 0
}

// orderProcess handles a process whose times go backwards. If the order of its lines is right, it
// holds the clock still until it has caught up.
func (r *reader) orderProcess(lines []*entry) {
	earlier := func(a, b *entry) int { return cmp.Compare(a.at, b.at) }
	if slices.IsSortedFunc(lines, earlier) {
		return
	}
	name, sorted := r.names.Names()[lines[0].Process], slices.SortedStableFunc(slices.Values(lines), earlier)
	if r.Order == ByTime || r.Order != ByLine && inconsistencies(sorted) <= inconsistencies(lines) {
		r.describe("sorted by time")
		if r.Order != ByTime && hasTies(sorted) && inconsistencies(sorted) > 0 {
			r.log.Unreliable = true
			r.warn("The records of %s are out of order and some have equal times, so their sequence is uncertain. "+
				"Pass --order time or --order line.", name)
		}
		return
	}
	var jump time.Duration
	for i, e := range lines[1:] {
		jump = max(jump, time.Duration(lines[i].at-e.at))
		e.at = max(e.at, lines[i].at)
	}
	if r.Order != ByLine {
		r.log.Unreliable = r.log.Unreliable || jump > smallClockJump
		r.warn("The times of %s go back by %s. This was taken as a clock jump (--order line). "+
			"If the lines are out of order, pass --order time.", name, jump)
	}
}

func hasTies(sorted []*entry) bool {
	for i, e := range sorted[1:] {
		if e.at == sorted[i].at {
			return true
		}
	}
	return false
}

// inconsistencies counts the records of one process that make no sense in this order: invocations
// that never complete, acquires of a held lock, and other operations without one.
func inconsistencies(entries []*entry) int {
	count, pending, held := 0, map[operationKey]bool{}, map[oplog.NameID]bool{}
	for _, e := range entries {
		odd := false
		switch {
		case e.Outcome == oplog.Invoked:
			odd, pending[keyOf(&e.Details)] = pending[keyOf(&e.Details)], true
		case e.Verb == oplog.Acquire && e.Outcome == oplog.Succeeded:
			odd, held[e.Lock] = held[e.Lock], true
		case e.Verb == oplog.Release:
			odd = !held[e.Lock]
			delete(held, e.Lock)
		case e.Verb == oplog.Extend || e.Verb == oplog.Write:
			odd = len(held) == 0
		}
		if e.Outcome != oplog.Invoked {
			delete(pending, keyOf(&e.Details))
		}
		if odd {
			count++
		}
	}
	return count + len(pending)
}
