package outcome

import (
	"cmp"
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
)

// This file finds the uses of data that may go wrong without a difference in the outcome.

// Borrowed returns the places in which an operation changes a record, works, and sets the record back. That is how
// a counter, a flag or a token in a list serves as a lock, without being judged as one.
func (t *Trace) Borrowed() []string {
	return t.placesOfPairs(func(first, second *change) bool {
		take, give := first.request, second.request
		isKey := func(key string) bool { return key == first.Key }
		isCandidate := first.Old == nil && second.New == nil && first.Member == "" && take.HasOn(isKey, evidence.Grant)
		worksBetween := give.Sent.At > cmp.Or(take.CommittedBy, take).Received.At
		return worksBetween && !isCandidate && second.restores(first)
	})
}

// Unordered returns the lists to which an operation adds several items, between which a rival could add its own.
func (t *Trace) Unordered() []string {
	adds := func(c *change) bool { return c.Kind == evidence.Item && c.Old == nil && len(c.request.Changes) > 0 }
	return t.placesOfPairs(func(first, second *change) bool {
		return adds(first) && adds(second) && (first.request.Hold == nil || first.request.Hold != second.request.Hold)
	})
}

// IsStepwise reports whether an operation changes two protected keys one after the other, so that a fault can come in between.
func (t *Trace) IsStepwise() bool {
	return slices.ContainsFunc(t.Operations, func(o *Operation) bool {
		changes := keep(o.changes, func(c *change) bool { return t.spec.Protects(c.place) })
		isLater := func(c *change) bool { return changes[0].request.Visible().Before(c.request.Sent) }
		isElsewhere := func(c *change) bool { return c.Key != changes[0].Key }
		return slices.ContainsFunc(changes, isLater) && slices.ContainsFunc(changes, isElsewhere)
	})
}

// placesOfPairs returns the places with two matching changes of one record by one operation, in separate steps.
func (t *Trace) placesOfPairs(matches func(first, second *change) bool) (places []string) {
	for _, o := range t.Operations {
		earlier := map[[2]string][]*change{}
		for _, second := range o.changes {
			pairs := func(first *change) bool {
				return first.request.Visible().Before(second.request.Sent) && matches(first, second)
			}
			record := [2]string{second.Key, second.Member}
			if !slices.Contains(places, second.place) && slices.ContainsFunc(earlier[record], pairs) {
				places = append(places, second.place)
			}
			earlier[record] = append(earlier[record], second)
		}
	}
	return places
}

// restores reports whether a change undoes an earlier one of its record, or of a column of that.
func (c *change) restores(first *change) bool {
	switch {
	case len(first.request.Changes) == 0: // Its server tells no old values, but a lock has to be taken on a condition.
		swaps := func(e evidence.Effect) bool { return e.Key == first.Key && e.Conditional }
		return slices.ContainsFunc(first.request.Effects, swaps) && (first.Old == nil || stateOf(c.New) == stateOf(first.Old)) &&
			stateOf(c.New) != stateOf(first.New)
	case c.Kind == evidence.Row && first.Old != nil && first.New != nil && c.New != nil:
		before, during, after := columnsOf(first.Old), columnsOf(first.New), columnsOf(c.New)
		for name, value := range during {
			if string(value) != string(before[name]) && string(after[name]) == string(before[name]) {
				return true
			}
		}
		return false
	}
	return stateOf(first.Old) != stateOf(first.New) && stateOf(c.Old) == stateOf(first.New) && stateOf(c.New) == stateOf(first.Old)
}

// stateOf returns a value, or "" for a record that is missing and for a counter or a bitmap that is as good as that.
func stateOf(value *string) string {
	if value == nil || *value == "0" || *value != "" && strings.Trim(*value, "\x00") == "" {
		return ""
	}
	return "=" + *value
}
