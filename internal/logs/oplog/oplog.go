// Package oplog is the data model that the stages of a log check share: the operations on locks and
// resources, in order of time, and the grant to which each belongs. It knows no file format and no
// verdict.
//
// A log may have millions of operations, so they hold no pointers. Names are indexes into one table,
// and operations refer to each other by index.
package oplog

// MaxRecords is the limit on lock records, which are all kept in memory.
const MaxRecords = 10_000_000

// Log is a sequence of operations. Whoever fills or changes it calls [Log.LinkOperations] afterwards.
type Log struct {
	// Names is indexed by [NameID]. Control characters are escaped, so a name is safe to print.
	Names []string
	// Operations are ordered by start. In a history, the one at index i has Op and Grant i+1.
	Operations []Operation
	// Faults are ordered by time.
	Faults []Fault
	// countedLinks and plainLinks are the two results of Links. Usually they are one slice.
	countedLinks, plainLinks []Link
}
