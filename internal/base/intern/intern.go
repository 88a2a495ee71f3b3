// Package intern numbers distinct names.
//
// A log may name a million locks or processes. A map from name to number takes about 50 bytes for
// each, which the garbage collector has to scan. A [Table] adds about 16 bytes to the list of names.
package intern

import (
	"hash/maphash"
	"slices"
)

// seed decides only where a name is stored, never its number.
var seed = maphash.MakeSeed()

// Table numbers names from 0, in the order in which they are added. The zero value is empty.
type Table struct {
	names []string
	// slots is a hash table with linear probing. Its length is a power of two, and at least a
	// quarter of it is free.
	slots []slot
}

type slot struct {
	// hash spares most comparisons of names, each of which would be a cache miss.
	hash uint32
	// number is that of the name plus one, or 0 if the slot is free.
	number int32
}

// Names returns all names, indexed by number. The table still uses the slice.
func (t *Table) Names() []string { return t.names }

// Find returns the number of a name, and whether it has one.
func (t *Table) Find(name string) (int32, bool) {
	if len(t.names) == 0 {
		return -1, false
	}
	s := t.lookup(name, hashOf(name))
	return s.number - 1, s.number != 0
}

// Add returns the number of a name, and gives it the next one if it is new.
func (t *Table) Add(name string) int32 {
	if 4*len(t.names) >= 3*len(t.slots) {
		t.grow()
	}
	hash := hashOf(name)
	s := t.lookup(name, hash)
	if s.number == 0 {
		if n := len(t.names); n == cap(t.names) {
			t.names = slices.Grow(t.names, n) // Doubling copies less than append does.
		}
		t.names = append(t.names, name)
		*s = slot{hash, int32(len(t.names))}
	}
	return s.number - 1
}

// Reset empties the table and keeps its memory.
func (t *Table) Reset() {
	t.names = t.names[:0]
	clear(t.slots)
}

func hashOf(name string) uint32 { return uint32(maphash.String(seed, name)) }

// lookup returns the slot that holds name, or else the free one in which it belongs.
func (t *Table) lookup(name string, hash uint32) *slot {
	for i := hash; ; i++ {
		if s := t.slotAt(i); s.number == 0 || s.hash == hash && t.names[s.number-1] == name {
			return s
		}
	}
}

func (t *Table) slotAt(i uint32) *slot { return &t.slots[i&uint32(len(t.slots)-1)] }

func (t *Table) grow() {
	old := t.slots
	t.slots = make([]slot, max(8, 2*len(old)))
	for _, s := range old {
		if s.number == 0 {
			continue
		}
		i := s.hash
		for t.slotAt(i).number != 0 {
			i++
		}
		*t.slotAt(i) = s
	}
}
