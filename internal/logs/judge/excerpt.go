package judge

import (
	"slices"

	"locksim/internal/logs/interpret"
	"locksim/internal/logs/oplog"
)

// maxShown is the number of operations that fit a timeline.
const maxShown = 200

// Short reports whether the whole log fits a timeline.
func Short(l *oplog.Log) bool { return len(l.Operations) <= maxShown }

// Excerpt returns the operations that show an incident under r, or the start of the log if in is
// nil. It is meant for display: only the verdicts on the whole log are complete.
func Excerpt(l *oplog.Log, in *Incident, r interpret.Reading) oplog.Log {
	links := l.Links(r.Counts)
	selected := selectOperations(l, in, links, int64(r.Clocks))
	// A grant that lacked its acquire or its end would look like a violation.
	for _, i := range selected {
		if grant := links[i].Grant; grant != oplog.None {
			selected = append(selected, grant, max(grant, links[grant].End))
		}
	}
	slices.Sort(selected)
	part := oplog.Log{Names: l.Names}
	var end int64
	for _, i := range slices.Compact(selected) {
		part.Operations, end = append(part.Operations, l.Operations[i]), max(end, l.Operations[i].To)
	}
	for _, f := range l.Faults {
		if len(part.Operations) > 0 && part.Operations[0].From <= f.At && f.At <= end && len(part.Faults) < maxShown {
			part.Faults = append(part.Faults, f)
		}
	}
	part.LinkOperations()
	return part
}

// selectOperations picks a bounded number of relevant operations on each side of an incident's start.
func selectOperations(l *oplog.Log, in *Incident, links []oplog.Link, skew int64) []int32 {
	const perSide = maxShown / 5
	var before, after []int32
	for i := 0; i < len(l.Operations) && len(after) < perSide; i++ {
		o := &l.Operations[i]
		if in == nil {
			after = append(after, int32(i))
			continue
		}
		if o.To < int64(in.Origin.at)-skew || o.From > int64(in.To)+skew {
			continue
		}
		lock := o.Lock
		if grant := links[i].Grant; grant != oplog.None {
			lock = l.Operations[grant].Lock
		}
		_, involved := slices.BinarySearch(in.Processes, l.Names[o.Process])
		switch {
		case l.Names[lock] != in.Lock && !(involved && o.Verb == oplog.Write), !involved && o.Outcome == oplog.Failed:
		case o.To < int64(in.From):
			before = append(before, int32(i))
		default:
			after = append(after, int32(i))
		}
	}
	if in == nil {
		return after
	}
	return slices.Concat(in.Origin.grants, before[max(0, len(before)-perSide):], after)
}
