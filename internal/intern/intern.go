// Package intern numbers distinct names.
//
// A log may name a million locks or processes. A map from name to number takes about 50 bytes for
// each, which the garbage collector has to scan. A [Table] adds about 8 bytes to the list of names.
package intern

import "hash/maphash"

// seed decides only where a name is stored, never its number.
var seed = maphash.MakeSeed()

// Table numbers names from 0, in the order in which they are added. The zero value is empty.
type Table struct {
	names []string
	// slots is a hash table with linear probing. A slot holds the number of a name plus one, or 0.
	// The length is a power of two, and at least a quarter of the slots are free.
	slots []int32
}

// Names returns all names, indexed by number. The table still uses the slice.
func (t *Table) Names() []string { return t.names }

// Find returns the number of a name, and whether it has one.
func (t *Table) Find(name string) (int32, bool) {
	if len(t.names) == 0 {
		return -1, false
	}
	stored := *t.slot(name)
	return stored - 1, stored != 0
}

// Add returns the number of a name, and gives it the next one if it is new.
func (t *Table) Add(name string) int32 {
	if 4*len(t.names) >= 3*len(t.slots) {
		t.grow()
	}
	slot := t.slot(name)
	if *slot == 0 {
		t.names = append(t.names, name)
		*slot = int32(len(t.names))
	}
	return *slot - 1
}

// Reset empties the table and keeps its memory.
func (t *Table) Reset() {
	t.names = t.names[:0]
	clear(t.slots)
}

// slot returns the slot that holds name, or else the free one in which it belongs.
func (t *Table) slot(name string) *int32 {
	mask := uint64(len(t.slots) - 1)
	for i := maphash.String(seed, name); ; i++ {
		if slot := &t.slots[i&mask]; *slot == 0 || t.names[*slot-1] == name {
			return slot
		}
	}
}

func (t *Table) grow() {
	t.slots = make([]int32, max(8, 2*len(t.slots)))
	for i, name := range t.names {
		*t.slot(name) = int32(i + 1)
	}
}
