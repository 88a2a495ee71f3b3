package read

import (
	"strings"

	"locksim/internal/logs/logfile"
)

// CutOffLine is the incomplete last line of a file, whose remains may be those of a grant.
type CutOffLine struct {
	// Position names the file and the line.
	Position string
	// previous is the index of the entry before it, and After is the time of that entry.
	previous int
	After    int64
}

func (r *reader) noteCutOffLine(record *logfile.Record) {
	lower := strings.ToLower(record.Text)
	if strings.Contains(lower, "acquire") && !(stems{"invoke", "fail"}).occurIn(lower) {
		r.log.CutOff = append(r.log.CutOff, CutOffLine{Position: r.position(r.source, record.Line), previous: len(r.entries) - 1})
	}
}

// placeCutOffLines gives the lines a time. It needs the entries in the order in which they were read.
func (r *reader) placeCutOffLines() {
	for i := range r.log.CutOff {
		line := &r.log.CutOff[i]
		line.After = r.entries[line.previous].at
	}
}
