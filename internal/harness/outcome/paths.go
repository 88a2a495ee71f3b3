package outcome

import (
	"fmt"
	"slices"

	"locksim/internal/harness/evidence"
)

// An operation that runs alone shows one path through its code. This file recognizes the others.

// HasLaterPath reports whether some serial run lets an operation change protected data by code that it does not use in this run.
func (t *Trace) HasLaterPath(o *Operation) bool {
	used := t.Writers(o)
	for signature := range t.spec.behaviourOf(o).workers {
		if !slices.Contains(used, signature) {
			return true
		}
	}
	return false
}

// Accumulates reports whether an operation adds to protected data, so that each repeat may find a new state.
func (t *Trace) Accumulates(o *Operation) bool {
	return slices.ContainsFunc(o.changes, func(c *change) bool {
		adds := func(e evidence.Effect) bool {
			return e.Kind == evidence.Write && (e.Relative || e.Appends || t.spec.Computes(Write{e, c.request}))
		}
		return t.spec.Protects(c.place) && slices.ContainsFunc(c.request.Effects, adds)
	})
}

// HasEffect reports whether an operation has a net effect on protected data, or on its own if it works beside the locks.
func (t *Trace) HasEffect(o *Operation) bool {
	return t.spec.hasEffect(o) || t.spec.isAside(o) && t.spec.wide.hasEffect(o)
}

// Writers returns the signatures with which an operation changes protected data.
func (t *Trace) Writers(o *Operation) (signatures []string) {
	for _, c := range keep(o.changes, func(c *change) bool { return t.spec.Protects(c.place) }) {
		signatures = append(signatures, c.request.Signature())
	}
	slices.Sort(signatures)
	return slices.Compact(signatures)
}

// WritingCode is Writers with the line in place of a signature that has a random key, and so may differ for each caller.
func (t *Trace) WritingCode(o *Operation) []string {
	code := t.Writers(o)
	for _, c := range keep(o.changes, func(c *change) bool { return c.Kind != evidence.Row && c.place != c.Key }) {
		if i := slices.Index(code, c.request.Signature()); i >= 0 {
			code[i] = fmt.Sprint(c.place, c.request.Caller.Stack)
		}
	}
	return code
}

// Fallbacks returns the requests with which an operation changes protected data by code that no serial run reaches.
func (t *Trace) Fallbacks(o *Operation) (writes []*evidence.Request) {
	for _, c := range o.changes {
		if t.spec.Protects(c.place) && !t.spec.behaviourOf(o).writers[c.request.Signature()] {
			writes = append(writes, c.request)
		}
	}
	return slices.Compact(writes)
}

// Setback returns the last attempt of an operation that is in vain and comes before a change of protected data, or nil.
// That is a request which fails, or a write of the serial runs which changes nothing here.
func (t *Trace) Setback(o *Operation) (setback *evidence.Request) {
	var latest *evidence.Request
	for _, q := range o.Requests {
		switch made := keep(o.changes, func(c *change) bool { return c.request == q }); {
		case slices.ContainsFunc(made, func(c *change) bool { return t.spec.Protects(c.place) }):
			setback = latest
		case q.Failed, len(made) == 0 && t.spec.behaviourOf(o).workers[q.Signature()]:
			latest = q
		}
	}
	return setback
}

// standsIn reports whether an operation does all its usual work by a fallback: it changes each protected place that it does in
// series, and a value that is computed there. To mark a record as failed is no such thing.
func (s *Spec) standsIn(o *Operation) bool {
	for place, writes := range s.behaviourOf(o).uses {
		if writes && s.Protects(place) && !slices.ContainsFunc(o.changes, func(c *change) bool { return c.place == place }) {
			return false
		}
	}
	return slices.ContainsFunc(o.changes, func(c *change) bool {
		computes := func(e evidence.Effect) bool {
			return e.Kind == evidence.Write && e.Key == c.Key && !e.Appends && s.Computes(Write{e, c.request})
		}
		return s.Protects(c.place) && !s.sampled[c.request.Signature()] && slices.ContainsFunc(c.request.Effects, computes)
	})
}

// OtherBranch returns a write that some runs make from a line which a first one never reaches, if that is protected or may be.
// Otherwise it returns nil.
func (s *Spec) OtherBranch(first *evidence.Log, others []*evidence.Log) *evidence.Request {
	lines := map[string]bool{}
	for _, q := range first.Requests {
		lines[fmt.Sprint(q.Caller.Stack)] = true
	}
	for _, log := range others {
		write := s.Trace(log).firstWriter(func(c *change) bool {
			matters := s.Protects(c.place) || !s.written[c.place] && (s.guardsNothing || isLocked(c.request))
			return matters && !isLogin(c.operation) && !lines[fmt.Sprint(c.request.Caller.Stack)]
		})
		if write != nil {
			return write
		}
	}
	return nil
}
