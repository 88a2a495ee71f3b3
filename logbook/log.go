// Package logbook reads application logs about a lock and turns them into a history to judge.
//
// A log has a record for the end of each operation, and ideally one for its start:
//
//	{"time":"2026-01-31T02:13:07.100Z","process":"w3","type":"invoke","f":"acquire","lock":"invoices"}
//	{"time":"2026-01-31T02:13:07.104Z","process":"w3","type":"ok","f":"acquire","lock":"invoices","term":"30s"}
//
// The fields are those of Jepsen histories. docs/HISTORIES.md lists them, with the file formats,
// field names and time formats that are recognized.
//
// [Read] parses logs, [Log.History] interprets them under a [Reading], [Judge] gives the verdicts,
// and [Incidents] groups what they found. For a long log, [Log.Events], [JudgeRecord] and [IncidentsOf]
// give the same results in a fraction of the memory. Clean verdicts are a pass only if the log is not
// [Log.Unreliable] and has no [Log.Anomalies].
package logbook

import (
	"slices"
	"strings"
	"time"

	"locksim/internal/base/escape"
	"locksim/internal/base/intern"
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

	names []string
	// operations are ordered by start. In a history, the one at index i has Op and Grant i+1.
	operations []operation
	faults     []fault
	// countedLinks and plainLinks are the links with and without Reading.Counts. Usually they are one slice.
	countedLinks, plainLinks []link
	// anomalies are those that were found while reading.
	anomalies anomalySet
	cutOff    []cutOffLine
	// skippedWaits holds the last such line of each process.
	skippedWaits []skippedWait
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

// nameID is an index into Log.names. Zero is the empty name. Using it keeps a long log compact and
// free of pointers.
type nameID int32

// indexByName returns a table with the index of an operation for each name. All start as none.
func (l *Log) indexByName() []int32 { return slices.Repeat([]int32{none}, len(l.names)) }

// nameTable interns the names of a log as it spells them.
type nameTable struct{ intern.Table }

func newNameTable() nameTable {
	var t nameTable
	t.Add("")
	return t
}

func (t *nameTable) intern(name string) nameID {
	if name == "" {
		return 0
	}
	id, known := t.Find(name)
	if !known {
		id = t.Add(strings.Clone(name))
	}
	return nameID(id)
}

// escaped returns the names with their control characters escaped, once for every output.
func (t *nameTable) escaped() []string {
	names := make([]string, len(t.Names()))
	for i, name := range t.Names() {
		names[i] = escape.Line(name)
	}
	return names
}

// verb is the f of a record.
type verb uint8

const (
	acquire verb = iota + 1
	extend
	release
	read
	write
	exit
	// injectFault is any record of the nemesis. Its description is stored as the resource.
	injectFault
)

// nemesis is the process whose records are faults.
const nemesis = "nemesis"

// outcome is the type of a record, and the state of an operation after its last record.
type outcome uint8

const (
	invoked outcome = iota + 1
	succeeded
	failed
	indeterminate
)

// lockMode is the mode of a read-write lock. Zero means that the record gives none.
type lockMode uint8

const (
	exclusive lockMode = iota + 1
	shared
)

// details are what a record says about an operation, apart from its time.
type details struct {
	ttl                            time.Duration
	token                          int64
	process, owner, lock, resource nameID
	permits                        int32
	verb                           verb
	outcome                        outcome
	mode                           lockMode
	// zeroToken reports an explicit token of 0, which may be a counter's first value or mean "none".
	zeroToken bool
}

// operation is an invocation merged with its completion.
type operation struct {
	details
	// from and to are nanoseconds since Log.Start. They are equal if only one record was logged.
	from, to int64
}

type fault struct {
	at          int64
	description nameID
}

func (d *details) acquired() bool { return d.verb == acquire && d.outcome == succeeded }

func (o *operation) grants() bool {
	return (o.verb == acquire || o.verb == extend) && o.outcome == succeeded
}

func (d *details) usesLock() bool   { return d.verb == acquire || d.verb == extend || d.verb == release }
func (o *operation) accesses() bool { return o.verb == read || o.verb == write }

// isMutex reports whether the acquire o excludes every other holder.
func (o *operation) isMutex() bool { return o.mode != shared && o.permits <= 1 }

// Granted reports whether any process ever held a lock. If none did, the log proves nothing.
func (l *Log) Granted() bool {
	return slices.ContainsFunc(l.operations, func(o operation) bool { return o.grants() })
}

func (l *Log) has(v verb) bool {
	return slices.ContainsFunc(l.operations, func(o operation) bool { return o.verb == v })
}

// Termless reports whether some grant has no TTL in the log.
func (l *Log) Termless() bool {
	return slices.ContainsFunc(l.operations, func(o operation) bool { return o.acquired() && o.ttl == 0 })
}

// Contended reports whether any lock is used by more than one process.
func (l *Log) Contended() bool {
	userOf := make([]nameID, len(l.names))
	for i := range l.operations {
		if o := &l.operations[i]; o.verb == acquire || o.grants() {
			if differ(userOf[o.lock], o.process) {
				return true
			}
			userOf[o.lock] = o.process
		}
	}
	return false
}

// Processes returns the number of distinct processes.
func (l *Log) Processes() int {
	seen, count := make([]bool, len(l.names)), 0
	for i := range l.operations {
		if process := l.operations[i].process; !seen[process] {
			seen[process] = true
			count++
		}
	}
	return count
}
