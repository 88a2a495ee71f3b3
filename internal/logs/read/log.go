package read

import (
	"time"

	"locksim/internal/logs/anomaly"
	"locksim/internal/logs/oplog"
)

// Log is one or more parsed logs, merged by time: the operations, and what else the reader found.
type Log struct {
	oplog.Log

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

	// Anomalies are those that were found while reading.
	Anomalies anomaly.Set
	// CutOff holds the incomplete last lines that may be grants.
	CutOff []CutOffLine
	// SkippedWaits holds the last such line of each process.
	SkippedWaits []SkippedWait
	// hasText reports that some lock record has text outside its fields.
	hasText bool
}

// Guess is an assumption about a log that can make two holders appear where there was one.
type Guess struct {
	// If states it, in words that follow "if".
	If string
	// Note gives the evidence against it, and the flag that settles it.
	Note string
}
