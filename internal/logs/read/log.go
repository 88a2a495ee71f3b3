package read

import (
	"time"

	"locksim/internal/logs/anomaly"
	"locksim/internal/logs/oplog"
)

// Log is one or more parsed logs, merged by time: the operations, and what else the reader found.
type Log struct {
	oplog.Log

	// These are the exported fields of logbook.Log, which documents them.
	Start             time.Time
	Lines             int
	Skipped           int
	Duplicates        int
	Unused            []string
	ReadAs            []string
	Warnings          []string
	Unreliable        bool
	InferredProcesses bool
	Guesses           []Guess

	// Anomalies are those that were found while reading.
	Anomalies anomaly.Set
	// CutOff holds the incomplete last lines that may be grants.
	CutOff []CutOffLine
	// SkippedWaits holds the last such line of each process.
	SkippedWaits []SkippedWait
	// FromLibrary reports that the records are the fixed messages of a known library.
	FromLibrary bool
	// SilentExits reports that every holder whom a grant overtakes may have been shut down before.
	SilentExits bool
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
