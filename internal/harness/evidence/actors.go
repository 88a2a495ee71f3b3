package evidence

import (
	"slices"

	"locksim/internal/harness/guest"
)

// Continues reports whether a request comes from the actor that sent an earlier one, or from work that
// descends from that request. An actor is a goroutine, a thread or an asynchronous task. Where the
// lineage is unknown, the process is the actor.
func (l *Log) Continues(later, earlier *Request) bool {
	return later.Client == earlier.Client && later.Caller.Continues(earlier.Caller)
}

// Includes reports whether a call of the holder's process comes from the actor that acquired the lock,
// or from work that descends from the acquire.
func (h *Hold) Includes(from guest.Caller) bool {
	return slices.ContainsFunc(h.Acquirers, from.Continues)
}

// IsHeldBy is Includes, but also for an actor that has left the acquire to a thread of its own, and goes on to release the lock.
// Most runtimes do not show that it has waited for that thread. It needs the rest of the run.
func (h *Hold) IsHeldBy(from guest.Caller) bool {
	return h.Includes(from) || slices.ContainsFunc(h.Claims, func(c *Claim) bool {
		return from.Thread != 0 && c.Request.Caller.Parent == from.Thread && c.Surrendered() && c.EndedBy.Caller.Continues(from)
	})
}

// NestedIn reports whether a hold was acquired by the holder of another, or by work that descends from
// it. Any other job of the same process is a rival.
func (h *Hold) NestedIn(outer *Hold) bool {
	if h.Client != outer.Client {
		return false
	}
	if len(h.Acquirers) == 0 || len(outer.Acquirers) == 0 {
		return h.Thread == outer.Thread
	}
	return slices.ContainsFunc(h.Acquirers, outer.Includes)
}
