package outcome

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/walltime"
)

// Conduct is what a caller does in a run, apart from the values. It tells whether the age of the data makes a difference.
type Conduct struct {
	// work holds a request for each piece of code that changes data which is protected, or which no sample has.
	work map[string]*evidence.Request
	// writes also has the code that only moves a time there.
	writes map[string]*evidence.Request
	// signs is the set of its statuses, and of the code that finds no record.
	signs map[string]bool
}

// ConductOf returns that of some operations.
func (t *Trace) ConductOf(operations []*Operation) Conduct {
	s, conduct := t.spec, Conduct{map[string]*evidence.Request{}, map[string]*evidence.Request{}, map[string]bool{}}
	for _, o := range keep(operations, func(o *Operation) bool { return !isLogin(o) }) {
		for _, c := range o.changes {
			matters := s.Protects(c.place) || !s.written[c.place] || s.isAside(o) && s.wide.Protects(c.place)
			if matters {
				conduct.writes[codeOf(c.request)] = c.request
			}
			if matters && !onlyMovesTimes(c.Change) {
				conduct.work[codeOf(c.request)] = c.request
			}
		}
		for _, q := range o.Requests {
			if q.HasOn(func(key string) bool { return s.stays[evidence.Family(key)] }, evidence.Grant) {
				conduct.work[codeOf(q)], conduct.writes[codeOf(q)] = q, q
			}
			if slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool { return e.Absent }) {
				conduct.signs[codeOf(q)] = true
			}
		}
		if o.Exchange != nil {
			conduct.signs[answerClass(o)] = true
		}
	}
	return conduct
}

// onlyMovesTimes reports whether a change replaces nothing but times, as when a session is kept alive.
func onlyMovesTimes(c evidence.Change) bool {
	before, moves := fieldsOf(decode(c.Old)), false
	for name, text := range fieldsOf(decode(c.New)) {
		if text == before[name] {
			continue
		}
		if !walltime.Is(strings.Trim(text, `"`)) || !walltime.Is(strings.Trim(before[name], `"`)) {
			return false
		}
		moves = true
	}
	return moves
}

// codeOf is the signature of a request without any key, which may have a date or a random part.
func codeOf(q *evidence.Request) string {
	if _, isRow := tableOf(q, ""); isRow || len(q.Caller.Stack) == 0 {
		return q.Signature()
	}
	command, _, _ := strings.Cut(q.Shape, " ")
	return fmt.Sprint(command, q.Caller.Stack)
}

// Work is the same for two that change data by the same code.
func (c Conduct) Work() string { return strings.Join(slices.Sorted(maps.Keys(c.work)), "\n") }

// Equal reports whether two have the same work, statuses and missing records.
func (c Conduct) Equal(other Conduct) bool {
	return c.Work() == other.Work() && maps.Equal(c.signs, other.signs)
}

// Exceeds reports whether it has work that another lacks.
func (c Conduct) Exceeds(other Conduct) bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(c.work)), func(code string) bool { return other.work[code] == nil })
}

// Writes reports whether it has any work, or moves a time. That may be the deadline which a timer goes by.
func (c Conduct) Writes() bool { return len(c.writes) > 0 }

// Outdoes is Exceeds for all such writes.
func (c Conduct) Outdoes(other Conduct) bool { return c.Novelty(other) != nil }

// Novelty returns its first write by code that some others do not use, or nil.
func (c Conduct) Novelty(others ...Conduct) (first *evidence.Request) {
	for code, q := range c.writes {
		isUsual := slices.ContainsFunc(others, func(other Conduct) bool { return other.writes[code] != nil })
		if !isUsual && (first == nil || q.Sent.Before(first.Sent)) {
			first = q
		}
	}
	return first
}

// learnDueWork protects all that an operation changes once guarded data is due. If a payment overwrites the expiry of its order,
// only the stock that was put back shows that.
func (s *Spec) learnDueWork(aged Pair) {
	usual := map[string]bool{}
	for _, c := range s.Trace(aged.First).ownChanges() {
		usual[codeOf(c.request)] = true
	}
	due := keep(s.Trace(aged.Again).ownChanges(), func(c *change) bool { return c.operation.IsRound || !usual[codeOf(c.request)] })
	if slices.ContainsFunc(due, func(c *change) bool { return s.guarded[c.place] }) {
		for _, c := range due {
			s.ofJobs[c.place] = true
		}
	}
}

// MayAge reports whether the operations of a run leave anything with a TTL, or with a volatile part that may be a time.
func (t *Trace) MayAge() bool {
	expires := func(e evidence.Effect) bool { return e.TTL > 0 && (e.Claim == nil || !e.Claim.Surrendered()) }
	hasTTL := func(q *evidence.Request) bool { return t.owners[q] != nil && slices.ContainsFunc(q.Effects, expires) }
	m := &t.spec.masks
	return slices.ContainsFunc(t.log.Requests, hasTTL) || slices.ContainsFunc(fold(t.ownChanges()), func(r *record) bool {
		return r.New != nil && strings.Contains(m.nameOf(r.Change)+format(m.valueOf(r.Change, r.New)), volatile)
	})
}
