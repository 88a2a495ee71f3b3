package lockmap

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/outcome"
)

// Writes are compared in pairs, since three writers can exclude each other without a lock that all of them hold.
// Two writes of one record need the very same key. Those of two records need keys that are built alike.

// write is a use with the names by which its locks are compared.
type write struct {
	use
	locks []outcome.Lock
}

// gravity orders the marks. Data has the gravest of its pairs.
var gravity = []findings.Mark{"", findings.SharedLock, findings.DifferentLocks, findings.Unlocked}

// mark says of some data whether its writers disagree, and which.
func mark(d *findings.Datum, uses []use) {
	// observable says of each pair of operations that disagree whether their race could show harm.
	observable := map[[2]string]bool{}
	compare := func(writes []write, oneRecord bool) {
		writes = distinct(writes)
		for i, a := range writes {
			for _, b := range writes[:i+1] {
				found := disagreement(a, b)
				if found == "" {
					continue
				}
				d.Mark = gravity[max(slices.Index(gravity, d.Mark), slices.Index(gravity, found))]
				x, y := a.Operation.Name(), b.Operation.Name()
				pair := [2]string{min(x, y), max(x, y)}
				observable[pair] = observable[pair] || (oneRecord || a.Adds) && a.Compared && b.Compared
			}
		}
	}
	type record struct {
		key string
		// run is nil for all runs together, in which one ID may have been generated differently.
		run *outcome.Trace
	}
	var all []write
	records := map[record][]write{}
	for _, u := range uses {
		all = append(all, write{u, append(u.families(), renamed(u.Locks, u.template)...)})
		if !u.Adds {
			inRun, anywhere := record{u.Key, u.run}, record{key: u.Key}
			records[inRun] = append(records[inRun], write{u, u.Locks})
			records[anywhere] = append(records[anywhere], write{u, renamed(u.Locks, withoutTokens)})
		}
	}
	compare(all, false)
	for _, writes := range records {
		compare(writes, true)
	}
	for pair := range observable {
		d.Pairs = append(d.Pairs, findings.PairID(pair[0], pair[1]))
	}
	slices.Sort(d.Pairs)
	d.Unobservable = slices.Contains(slices.Collect(maps.Values(observable)), false)
}

// distinct leaves out the repeats of a loop and of other runs.
func distinct(writes []write) []write {
	seen := map[string]bool{}
	return slices.DeleteFunc(writes, func(w write) bool {
		id := fmt.Sprint(w.Operation.Name(), w.locks, w.Adds, w.FollowsRead, w.Compared, w.locksItsRow())
		repeats := seen[id]
		seen[id] = true
		return repeats
	})
}

// disagreement returns why the locks of two writes do not keep them apart, or "" if they do, or need not.
func disagreement(a, b write) findings.Mark {
	switch {
	case len(a.locks) == 0 && len(b.locks) == 0:
		return ""
	case (a.Adds || b.Adds) && !(a.Adds && b.Adds && (a.checksUnderLock() || b.checksUnderLock())):
		return "" // Nobody else has a new record. It only conflicts with another that is added for the lack of one.
	case !a.Adds && (a.locksItsRow() && !b.FollowsRead || b.locksItsRow() && !a.FollowsRead):
		return "" // An UPDATE takes the row's lock by itself.
	case len(a.locks) == 0 || len(b.locks) == 0:
		return findings.Unlocked
	}
	found := findings.DifferentLocks
	for _, own := range a.locks {
		for _, other := range b.locks {
			if own.Key != other.Key {
				continue
			}
			if !own.Shared || !other.Shared {
				return ""
			}
			found = findings.SharedLock
		}
	}
	return found
}

func (u use) checksUnderLock() bool { return u.FollowsRead && len(u.Locks) > 0 }

func (u use) locksItsRow() bool {
	return slices.Contains(u.Locks, outcome.Lock{Key: evidence.RowLock + u.Key})
}

var (
	// token matches what may be a generated ID. The shortest usual one, a Nano ID, has 21 characters, and a time in ms has 13.
	token = regexp.MustCompile(`[\w-]{13,}`)
	// lastPart matches the part of a key that usually names its record.
	lastPart = regexp.MustCompile(`[:/][^:/]+$`)
)

// withoutTokens leaves the long names that end in a number, such as product_stock_1.
func withoutTokens(key string) string {
	return token.ReplaceAllStringFunc(key, func(word string) string {
		if name := strings.TrimRight(word, "0123456789"); name != "" && !strings.ContainsAny(name, "0123456789") {
			return word
		}
		return "#"
	})
}

// template returns the key of a lock without the name of the record, as lock:# for lock:alice and the row that has that name.
func (u use) template(key string) string {
	return family(lastPart.ReplaceAllStringFunc(key, func(part string) string {
		if strings.HasSuffix(u.Key, part[1:]) || strings.Contains(u.Row, `"`+part[1:]+`"`) {
			return part[:1] + "#"
		}
		return part
	}))
}
