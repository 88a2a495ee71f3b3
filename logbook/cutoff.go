package logbook

import (
	"strings"

	"locksim/internal/logs/logfile"
)

// cutOffLine is the incomplete last line of a file, whose remains may be those of a grant.
type cutOffLine struct {
	position string
	// previous is the index of the entry before it, and after is the time of that entry.
	previous int
	after    int64
}

func (r *reader) noteCutOffLine(record *logfile.Record) {
	lower := strings.ToLower(record.Text)
	if strings.Contains(lower, "acquire") && !(stems{"invoke", "fail"}).occurIn(lower) {
		r.log.cutOff = append(r.log.cutOff, cutOffLine{position: r.position(r.source, record.Line), previous: len(r.entries) - 1})
	}
}

// placeCutOffLines gives the lines a time. It needs the entries in the order in which they were read.
func (r *reader) placeCutOffLines() {
	for i := range r.log.cutOff {
		line := &r.log.cutOff[i]
		line.after = r.entries[line.previous].at
	}
}

// auditCutOffLines reports the lines that may have been written while a lock was held.
func (a *auditor) auditCutOffLines() {
	if len(a.cutOff) == 0 {
		return
	}
	last := none
	for i := range a.operations {
		if a.opensGrant(int32(i)) && (last == none || a.endOf(int32(i)) > a.endOf(last)) {
			last = int32(i)
		}
	}
	for _, line := range a.cutOff {
		if last != none && a.endOf(last) > line.after {
			a.found.add(cutOffRecord, func() string { return line.position + " mentions an acquire, and " + a.describeGrant(last) + "." })
		}
	}
}
