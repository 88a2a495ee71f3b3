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
// a value that no repeat has had. A whole number that is small is taken for a count.
func (s *Spec) MayInherit(samples Samples, serial *evidence.Log) bool {
	draft := &Spec{Scope: s.Scope, masks: newMasks(), scans: s.scans}
	draft.learnMasks(samples)
	known := map[string]bool{}
	addsValue := func(c *change) (isNew bool) {
		value := draft.masks.valueOf(c.Change, c.New)
		walkTwins("", value, value, func(_ string, leaf, _ any, isLeaf bool) {
			if text := plainText(leaf); isLeaf && !known[text] && !smallNumber.MatchString(text) {
				known[text], isNew = true, true
			}
		})
		return isNew
	}
	for _, log := range samples.Solo {
		for _, c := range draft.Trace(log).changes {
			addsValue(c)
		}
	}
	t, firstWriter, inherits := draft.Trace(serial), map[string]*Operation{}, map[*Operation]bool{}
	for _, c := range t.ownChanges() {
		if firstWriter[c.place] == nil && len(draft.masks.volatileParts(c.Change, c.New)) > 0 {
			firstWriter[c.place] = c.operation
		}
	}
	for _, a := range t.accesses() {
		if writer := firstWriter[a.Place]; !a.Writes && writer != nil && writer != a.Operation {
			inherits[a.Operation] = true
		}
	}
	return slices.ContainsFunc(t.ownChanges(), func(c *change) bool { return inherits[c.operation] && addsValue(c) })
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
