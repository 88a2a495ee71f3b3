package outcome

import (
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
)

// A counter whose every number goes into a record generates IDs. An operation that loses a race may leave a gap in it, as one that
// is rolled back does in a sequence of a database.

// learnSequences is for a repeat in which some counters have skipped numbers. It returns the twins that show what is volatile. A
// counter itself is not, and nor is its mirror, or a copy of one among the totals.
func (m *masks) learnSequences(all []twins, counters []string, totals func() map[string]bool) []twins {
	others := keep(all, func(t twins) bool { return !slices.Contains(counters, t[0].Key) })
	for _, key := range counters {
		draws := keep(all, func(t twins) bool {
			return t[0].Key == key && t[0].Increments && t[0].New != nil && t[1].New != nil && *t[0].New != *t[1].New
		})
		isCopy := func(t twins) bool { return slices.ContainsFunc(draws, t.copies) }
		switch {
		case len(draws) == 0:
		case isMirror(keep(others, isCopy)):
			others = slices.DeleteFunc(others, isCopy)
		case totals()[key]:
			others = slices.DeleteFunc(others, func(t twins) bool { return isCopy(t) && t[0].Old != nil })
		default:
			isUnused := func(draw twins) bool {
				return !slices.ContainsFunc(others, func(t twins) bool { return t.copies(draw) })
			}
			soFar, seen := m.sequences[key]
			m.sequences[key] = (soFar || !seen) && !slices.ContainsFunc(draws, isUnused)
		}
	}
	return others
}

// copies reports whether a change has the number of a draw in both runs.
func (t twins) copies(draw twins) bool {
	return t[0].stores(draw[0]) && t[1].stores(draw[1]) && !t[0].stores(draw[1])
}

// isMirror reports whether the copies of a counter only overwrite each other. An ID would name something new, and a fencing token
// comes with a lock or a condition.
func isMirror(copies []twins) bool {
	for _, t := range copies {
		c := t[0]
		sharesCell := func(other twins) bool {
			return other[0].operation != c.operation && other[0].Key == c.Key && other[0].Member == c.Member
		}
		isGuarded := slices.ContainsFunc(c.request.Effects, func(e evidence.Effect) bool { return e.Conditional || e.Appends })
		if !slices.ContainsFunc(copies, sharesCell) || isGuarded || c.operation == nil || len(c.operation.holds) > 0 {
			return false
		}
	}
	return len(copies) > 0
}

// countedDown returns the set of the keys that some operation only decrements. They hold totals, and neither IDs nor a gauge.
func (s *Spec) countedDown(logs []*evidence.Log) map[string]bool {
	keys := map[string]bool{}
	for _, log := range logs {
		for _, c := range s.Trace(log).ownChanges() {
			isOther := func(x *change) bool { return x.Key == c.Key && (addedBy(x) == nil || addedBy(x).Sign() >= 0) }
			keys[c.Key] = keys[c.Key] || !isOther(c) && !slices.ContainsFunc(c.operation.changes, isOther)
		}
	}
	return keys
}

// stores reports whether a change has the number of a draw in its name or its content.
func (c *change) stores(draw *change) bool {
	return c.New != nil && strings.Contains(c.Key+" "+c.Member+" "+*c.New, *draw.New)
}

// isUnusedID reports whether a change draws from a sequence, and its operation writes nothing before it ends or draws again. A counter
// that the user has named as data is compared in full.
func (s *Spec) isUnusedID(c *change) bool {
	if s.Declared || !s.masks.sequences[c.Key] || !c.Increments {
		return false
	}
	later := c.operation.changes[slices.Index(c.operation.changes, c)+1:]
	return len(later) == 0 || later[0].request.Signature() == c.request.Signature()
}

// gappedSequences returns the set of the places in which a run has drawn an ID in vain.
func (t *Trace) gappedSequences() map[string]bool {
	gapped := map[string]bool{}
	for _, c := range keep(t.ownChanges(), t.spec.isUnusedID) {
		gapped[c.place] = true
	}
	return gapped
}
