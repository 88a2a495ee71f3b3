package outcome

import (
	"maps"
	"slices"

	"locksim/internal/harness/evidence"
)

// A program that flushes a batch at ten items is as right if a race makes that eleven, although no serial run does. So at a
// threshold, a different outcome is an error only with a change that is lost or work that is doubled.

// movesThreshold reports whether a difference may be only in where one batch ends and the next begins.
func (c *comparison) movesThreshold(found Comparison) bool {
	crossers := keep(c.Operations, func(o *Operation) bool {
		return !slices.Contains(found.Earlier, o) && slices.ContainsFunc(o.changes, c.isAtThreshold)
	})
	isComputed := func(u LostUpdate) bool { return u.Computed && u.Protected }
	return len(crossers) > 0 && found.Surplus == nil && len(found.Extra) == 0 &&
		!slices.ContainsFunc(crossers, c.destroysUnseen) && !slices.ContainsFunc(c.LostUpdates(), isComputed)
}

// isAtThreshold reports whether a change is made by code that takes more callers than the samples have, and no race.
func (c *comparison) isAtThreshold(x *change) bool {
	signature := x.request.Signature()
	return !c.spec.sampled[signature] && slices.ContainsFunc(c.references, func(r reference) bool {
		return slices.ContainsFunc(r.changes, func(serial *change) bool { return serial.request.Signature() == signature })
	})
}

// destroysUnseen reports whether an operation replaces protected data that a rival has changed since it last used that.
func (c *comparison) destroysUnseen(o *Operation) bool {
	for _, x := range keep(o.changes, func(x *change) bool { return c.spec.Protects(x.place) && isBlind(x) }) {
		uses := keep(o.Requests, func(q *evidence.Request) bool {
			return q.Sent.Before(x.request.Sent) && q.HasOn(func(key string) bool { return key == x.Key }, evidence.Read, evidence.Write)
		})
		if len(uses) > 0 && slices.ContainsFunc(c.changes, func(missed *change) bool {
			at := missed.request.Visible()
			return missed.operation != o && missed.Key == x.Key && missed.Member == x.Member &&
				uses[len(uses)-1].Executed.Before(at) && at.Before(x.request.Executed)
		}) {
			return true
		}
	}
	return false
}

// isBlind reports whether neither the server nor the sender of a change looks at the value that it replaces.
func isBlind(x *change) bool {
	return !slices.ContainsFunc(x.request.Effects, func(e evidence.Effect) bool {
		return e.Key == x.Key && (e.Kind == evidence.Read && !e.Blind || e.Relative || e.Appends || e.Conditional || e.Saves)
	})
}

// withUnknownFieldsMasked returns the trace, but compares of some fields only whether they are set: those that are empty in all
// repeats, and that code fills which no sample reaches. Nothing has shown whether they vary, as the time of a lockout does.
func (t *Trace) withUnknownFieldsMasked() *Trace {
	m, unknown := &t.spec.masks, map[string]wordMasks{}
	for _, c := range t.changes {
		if t.spec.sampled[c.request.Signature()] {
			continue
		}
		before, _ := decode(c.Old).(map[string]any) // Any other value has no fields.
		after, _ := decode(c.New).(map[string]any)
		for name, value := range after {
			if path := m.classOf(c.Change) + "." + name; value != nil && before[name] == nil && !m.filled[path] {
				unknown[path] = wordMasks{}
			}
		}
	}
	if len(unknown) == 0 {
		return t
	}
	maps.Copy(unknown, m.fields)
	spec, masked := *t.spec, *t
	spec.masks.fields, masked.spec = unknown, &spec
	return &masked
}
