package logbook

import (
	"time"

	"locksim/internal/logs/read"
)

// Log is one or more parsed logs, merged by time.
type Log struct {
	// Start is the minute in which the log begins, from which its times count. It is zero if the
	// times are not dates; they then count from the first record.
	Start time.Time
	// Lines is the number of lock records.
	Lines int
	// Skipped is the number of records that are not about locks.
	Skipped int
	// Duplicates is the number of lock records that repeat another in time and content, and were kept.
	Duplicates int
	// Unused lists the fields of lock records that were ignored.
	Unused []string
	// ReadAs describes how the input was interpreted: its formats, field names, units and order.
	ReadAs []string
	// Warnings describe damaged records and ambiguities.
	Warnings []string
	// Unreliable reports that one of the warnings could hide a violation.
	Unreliable bool
	// InferredProcesses reports that two processes may look like one, because some records name none
	// or one name appears in several places.
	InferredProcesses bool
	// Guesses are what the reader had to assume, and an overlap may rest on.
	Guesses []Guess

	// parsed has the operations. The fields above override its own.
	parsed read.Log
}

// Guess is an assumption about a log that can make two holders appear where there was one.
type Guess struct {
	// If states it, in words that follow "if".
	If string
	// Note gives the evidence against it, and the flag that settles it.
	Note string
}

func newLog(p *read.Log) *Log {
	return &Log{
		Start: p.Start, Lines: p.Lines, Skipped: p.Skipped, Duplicates: p.Duplicates, Unused: p.Unused, ReadAs: p.ReadAs,
		Warnings: p.Warnings, Unreliable: p.Unreliable, InferredProcesses: p.InferredProcesses,
		Guesses: convert(p.Guesses, func(g read.Guess) Guess { return Guess(g) }), parsed: *p,
	}
}

// internal is the inverse of newLog. It includes the caller's changes to the exported fields.
func (l *Log) internal() *read.Log {
	p := l.parsed
	p.Start, p.Lines, p.Skipped, p.Duplicates, p.Unused, p.ReadAs = l.Start, l.Lines, l.Skipped, l.Duplicates, l.Unused, l.ReadAs
	p.Warnings, p.Unreliable, p.InferredProcesses = l.Warnings, l.Unreliable, l.InferredProcesses
	p.Guesses = convert(l.Guesses, func(g Guess) read.Guess { return read.Guess(g) })
	return &p
}

// Granted reports whether any process ever held a lock. If none did, the log proves nothing.
func (l *Log) Granted() bool { return l.parsed.Granted() }

// Termless reports whether some grant has no TTL in the log.
func (l *Log) Termless() bool { return l.parsed.Termless() }

// Contended reports whether any lock is used by more than one process.
func (l *Log) Contended() bool { return l.parsed.Contended() }

// Processes returns the number of distinct processes.
func (l *Log) Processes() int { return l.parsed.Processes() }

// ConcurrentWrites reports whether a write overlaps another access to its resource. If none does
// and there is no clock skew, Reading.Worst changes nothing.
func (l *Log) ConcurrentWrites() bool { return l.parsed.ConcurrentWrites() }

// ProcessFlag suggests a --field flag that names the process, from the fields that were ignored.
func (l *Log) ProcessFlag() string { return l.internal().ProcessFlag() }
