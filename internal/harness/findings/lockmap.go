package findings

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/outcome"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
)

// LockMap says which locks each operation holds where it uses some data. It comes from the discovery, so all shards have the same.
type LockMap struct {
	Operations []string
	Data       []Datum
}

// Datum is a table, or a family of keys.
type Datum struct {
	// ID is its [TableID] or [DataID].
	ID, Name string
	Accesses []Access
	// Mark is empty if its writers agree on a lock, or none of them has any.
	Mark Mark `json:",omitempty"`
	// Pairs holds the [PairID] of each two operations that disagree.
	Pairs []string `json:",omitempty"`
	// Unobservable means that a race of some pair could not show harm: they write different records, or values that are not compared.
	Unobservable bool `json:",omitempty"`
}

// Mark is why the locks do not keep two writes apart.
type Mark string

// The marks.
const (
	Unlocked       Mark = "unlocked"
	DifferentLocks Mark = "different-locks"
	SharedLock     Mark = "shared-lock"
)

// Access is one way in which an operation uses a [Datum].
type Access struct {
	Operation string         `json:"operation"`
	Kind      AccessKind     `json:"kind"`
	Locks     []outcome.Lock `json:"locks"`
}

// AccessKind is what an access does.
type AccessKind string

// The kinds of access.
const (
	Write  AccessKind = "write"
	Insert AccessKind = "insert"
	Read   AccessKind = "read"
)

// DataID is the same for the places that differ only in a number or a generated part.
func DataID(place string) string { return digest(evidence.Family(strings.ReplaceAll(place, "*", "0"))) }

// TableID identifies a table, whose digits are part of its name.
func TableID(name string) string { return digest("table\x00" + name) }

// PairID identifies two operations by their names, in either order.
func PairID(a, b string) string { return digest(min(a, b) + "\x00" + max(a, b)) }

// digest keeps the credentials that a key or a request may have out of the shards.
func digest(text string) string { return fmt.Sprintf("%.8x", sha256.Sum256([]byte(text))) }

// NoteRaces adds the operations that are at work together in a judged run without faults.
func (r *Report) NoteRaces(run *runner.Run) {
	if !run.IsWhole() || !run.Faultless() {
		return
	}
	beginsBefore := func(a, b *outcome.Operation) bool {
		return len(a.Requests) > 0 && len(b.Requests) > 0 && a.Requests[0].Sent.Before(b.Requests[len(b.Requests)-1].Executed)
	}
	operations := run.Trace().Operations
	for i, a := range operations {
		for _, b := range operations[:i] {
			if beginsBefore(a, b) && beginsBefore(b, a) {
				r.addRace(PairID(a.Name(), b.Name()), !run.Comparison.Unresolved)
			}
		}
	}
}

func (r *Report) addRace(pair string, compared bool) {
	if r.Raced == nil {
		r.Raced = map[string]bool{}
	}
	always, known := r.Raced[pair]
	r.Raced[pair] = compared && (always || !known)
}

// HarmedBy returns the IDs of each place that a violation shows to be harmed by a race. Only the map knows whether it is a table.
func HarmedBy(v rules.Violation) (data []string) {
	if v.Scene == nil || v.Limit {
		return nil
	}
	for _, place := range v.Scene.Places {
		data = append(data, DataID(place), TableID(place))
	}
	return union(data, nil)
}

// AddHarm adds the data of a finding to the one that stands for it, if there is one. One line may harm the data of many operations.
func (r *Report) AddHarm(f *Finding) {
	for i := range r.Findings {
		if known := &r.Findings[i]; known.Same(f) {
			known.Harmed = union(known.Harmed, f.Harmed)
		}
	}
}

func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}
