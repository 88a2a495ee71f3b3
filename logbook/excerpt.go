package logbook

import (
	"slices"

	"locksim/check"
	"locksim/history"
)

// maxShown is the number of operations that fit a timeline.
const maxShown = 200

// Around returns the part of a long log around the first incident in v, the verdicts on its history
// h. It returns a short log whole, and nil for a long log without an incident.
func (l *Log) Around(h *history.History, v *check.Verdicts) *Log {
	if l.Short() {
		return l
	}
	incidents := Incidents(h, v)
	if len(incidents) == 0 {
		return nil
	}
	return l.Excerpt(&incidents[0], Reading{})
}

// Short reports whether the whole log fits a timeline.
func (l *Log) Short() bool { return len(l.operations) <= maxShown }

// Excerpt returns the operations that show an incident under r, or the start of the log if in is
// nil. It is meant for display: only the verdicts on the whole log are complete.
func (l *Log) Excerpt(in *Incident, r Reading) *Log {
	links := l.linksFor(r)
	selected := l.selectOperations(in, links, int64(r.Clocks))
	// A grant that lacked its acquire or its end would look like a violation.
	for _, i := range selected {
		if grant := links[i].grant; grant != none {
			selected = append(selected, grant, max(grant, links[grant].end))
		}
	}
	slices.Sort(selected)
	part := *l
	part.operations, part.faults = nil, nil
	var end int64
	for _, i := range slices.Compact(selected) {
		part.operations, end = append(part.operations, l.operations[i]), max(end, l.operations[i].to)
	}
	for _, f := range l.faults {
		if len(part.operations) > 0 && part.operations[0].from <= f.at && f.at <= end && len(part.faults) < maxShown {
			part.faults = append(part.faults, f)
		}
	}
	part.linkOperations()
	return &part
}

// selectOperations picks a bounded number of relevant operations on each side of an incident's start.
func (l *Log) selectOperations(in *Incident, links []link, skew int64) []int32 {
	const perSide = maxShown / 5
	var before, after []int32
	for i := 0; i < len(l.operations) && len(after) < perSide; i++ {
		o := &l.operations[i]
		if in == nil {
			after = append(after, int32(i))
			continue
		}
		if o.to < int64(in.causedAt)-skew || o.from > int64(in.To)+skew {
			continue
		}
		lock := o.lock
		if grant := links[i].grant; grant != none {
			lock = l.operations[grant].lock
		}
		_, involved := slices.BinarySearch(in.Processes, l.names[o.process])
		switch {
		case l.names[lock] != in.Lock && !(involved && o.verb == write), !involved && o.outcome == failed:
		case o.to < int64(in.From):
			before = append(before, int32(i))
		default:
			after = append(after, int32(i))
		}
	}
	if in == nil {
		return after
	}
	return slices.Concat(in.grants, before[max(0, len(before)-perSide):], after)
}
