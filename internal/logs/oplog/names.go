package oplog

import (
	"cmp"
	"slices"
)

// NameID is an index into Log.Names. Zero is the empty name. Using it keeps a long log compact and
// free of pointers.
type NameID int32

// IndexByName returns a table with the index of an operation for each name. All start as None.
func (l *Log) IndexByName() []int32 { return slices.Repeat([]int32{None}, len(l.Names)) }

// LockName returns the name of a lock for use in a sentence.
func (l *Log) LockName(lock NameID) string { return cmp.Or(l.Names[lock], "the lock") }

// Differ reports whether two optional values are both given and are not equal.
func Differ[T NameID | int64](a, b T) bool { return a != 0 && b != 0 && a != b }

// NameCensus counts the names that some field has, as far as none, one or several.
type NameCensus struct {
	First            NameID
	Several, Unnamed bool
}

// Add counts one use of a name, which may be the empty one.
func (c *NameCensus) Add(name NameID) {
	switch {
	case name == 0:
		c.Unnamed = true
	case c.First == 0:
		c.First = name
	case name != c.First:
		c.Several = true
	}
}
