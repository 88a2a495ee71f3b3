package outcome

import (
	"maps"
	"regexp"
	"slices"

	"locksim/internal/harness/evidence"
)

// A field may be steady for the first operation, and volatile for the next: the tokens that a bucket has gained since, or the hash of
// the previous entry. The first one's value is still compared, since it shows that two have each taken themselves for the first.

// MayInherit reports whether an operation of a serial run reads a record with a volatile part that another has written, and stores
// a value that no solo run has. A whole number that is small is taken for a count.
func (s *Spec) MayInherit(samples Samples, serial *evidence.Log) bool {
	if len(s.masks.repeated) == 0 { // It is a draft without masks.
		s = &Spec{Scope: s.Scope, masks: newMasks(), scans: s.scans}
		s.learnMasks(samples)
	}
	changes := s.Trace(serial).changesOfHeirs()
	if len(changes) == 0 {
		return false
	}
	known := map[string]bool{}
	addsValue := func(c *change) (isNew bool) {
		value := s.masks.valueOf(c.Change, c.New)
		walkTwins("", value, value, func(_ string, leaf, _ any, isLeaf bool) {
			if isLeaf && !known[plainText(leaf)] && !smallNumber.MatchString(plainText(leaf)) {
				known[plainText(leaf)], isNew = true, true
			}
		})
		return isNew
	}
	for _, log := range samples.Solo {
		for _, c := range s.Trace(log).changes {
			addsValue(c)
		}
	}
	return slices.ContainsFunc(changes, addsValue)
}

// changesOfHeirs returns the changes of the operations that read a place in which another was the first to store something volatile.
func (t *Trace) changesOfHeirs() []*change {
	firstWriter, inherits := map[string]*Operation{}, map[*Operation]bool{}
	for _, c := range t.ownChanges() {
		if firstWriter[c.place] == nil && len(t.spec.masks.volatileParts(c.Change, c.New)) > 0 {
			firstWriter[c.place] = c.operation
		}
	}
	for _, a := range t.accesses() {
		if writer := firstWriter[a.Place]; !a.Writes && writer != nil && writer != a.Operation {
			inherits[a.Operation] = true
		}
	}
	return keep(t.ownChanges(), func(c *change) bool { return inherits[c.operation] })
}

var smallNumber = regexp.MustCompile(`^-?\d{1,4}(\.0+)?$`)

// learnInherited needs all other masks.
func (m *masks) learnInherited(all []twins) {
	usual := maps.Clone(m.fields)
	for _, t := range all {
		walkTwins(m.classOf(t[0].Change), decode(t[0].New), decode(t[1].New), func(path string, a, b any, isLeaf bool) {
			switch {
			case !isLeaf || usual[path] != nil:
			case format(a) == format(b):
				m.initial[path] = append(m.initial[path], format(a))
			default:
				m.fields[path] = wordMasks{}
			}
		})
	}
}

func (m *masks) isInitial(path string, value any) bool {
	return len(m.initial[path]) > 0 && slices.Contains(m.initial[path], format(value))
}
