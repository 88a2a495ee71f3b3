package process

import (
	"slices"

	"locksim/history"
	"locksim/internal/harness/evidence"
	"locksim/sim"
)

// dataLog holds the reads and writes of a run's keys, for the servers that do
// not record their writes themselves.
type dataLog struct{ keys map[[2]string]*dataKey }

type dataKey struct {
	// lastRead is each client's last request that read each field, or the whole key.
	lastRead map[reader]*evidence.Request
	// shownTo is the set of the clients that have been given a value.
	shownTo map[string]bool
	// writes holds the requests that wrote each field.
	writes map[string][]*evidence.Request
}

type reader struct{ client, field string }

// readOf returns the last request with which a client has seen a field, or nil.
func (k *dataKey) readOf(client, field string) *evidence.Request {
	part, whole := k.lastRead[reader{client, field}], k.lastRead[reader{client, ""}]
	if part == nil || whole != nil && part.Executed.Before(whole.Executed) {
		return whole
	}
	return part
}

func (d *dataLog) key(service, name string) *dataKey {
	if d.keys == nil {
		d.keys = map[[2]string]*dataKey{}
	}
	id := [2]string{service, name}
	if d.keys[id] == nil {
		d.keys[id] = &dataKey{map[reader]*evidence.Request{}, map[string]bool{}, map[string][]*evidence.Request{}}
	}
	return d.keys[id]
}

func (h *host) Protects(key string) bool {
	return h.program.Judges(key) && (len(h.program.Data) > 0 || !h.program.Helpers.Match(key))
}

func (h *host) Writer(r *evidence.Request) *evidence.Hold {
	if r.Hold != nil {
		return r.Hold
	}
	// A program that writes after its release still acts on its last grant.
	for _, hold := range slices.Backward(h.log.Holds) {
		if hold.Client == r.Client && hold.From.Before(r.Sent) {
			return hold
		}
	}
	return nil
}

// isData reports whether a write changes application data, and not the lock or
// a helper key such as a wait queue or a fencing counter.
func (h *host) isData(r *evidence.Request, write evidence.Effect) bool {
	switch {
	case h.locks.isLockKey(write.Key) || !h.Protects(write.Key):
		return false
	case len(h.program.Data) > 0:
		return true
	case r.Phase != evidence.Acquiring && !r.HasOn(h.locks.isLockKey, evidence.Grant) && h.updatesOwnRead(r, write):
		return true // A holder may store its result and release in one step.
	case r.Phase == evidence.Acquiring || r.Phase == evidence.Releasing:
		return false
	}
	return !slices.ContainsFunc(r.Effects, func(e evidence.Effect) bool {
		return (e.Kind == evidence.Grant || e.Kind == evidence.Remove) && h.locks.isLockKey(e.Key)
	})
}

// updatesOwnRead reports whether a write replaces a value that its client has fetched for itself, and not on the way to its lock.
func (h *host) updatesOwnRead(r *evidence.Request, write evidence.Effect) bool {
	if write.Relative || write.Appends || write.Deletes {
		return false
	}
	if write.Basis != nil {
		return r.BasedOn(write) != nil
	}
	read := sim.PerRun[dataLog](h.p.World()).key(r.Service, write.Key).readOf(r.Client, write.Field)
	return read != nil && read != r && !read.UsesLock(h.locks.isLockKey)
}

// recordData adds the data writes of an executed request to the history.
func (h *host) recordData(r *evidence.Request) {
	if h.locks.preludes[r] {
		return
	}
	w := h.p.World()
	data := sim.PerRun[dataLog](w)
	for i := range r.Effects {
		e := &r.Effects[i]
		if e.Kind == evidence.Write && !e.Recorded && h.isData(r, *e) {
			e.Data, e.Recorded = true, true
			w.Machine(r.Server).Server().Record(data.key(r.Service, e.Key).write(r, *e, h.Writer(r)))
		}
		e.Declared = e.Declared || e.Data && len(h.program.Data) > 0
	}
	if r.WritesData() {
		return // What a script reads on the way to a write does not reach the client.
	}
	for _, e := range r.Effects {
		if e.Kind == evidence.Read {
			k := data.key(r.Service, e.Key)
			k.lastRead[reader{r.Client, e.Field}], k.shownTo[r.Client] = r, k.shownTo[r.Client] || !e.Blind
		}
	}
}

// write notes a write and returns its event.
func (k *dataKey) write(r *evidence.Request, e evidence.Effect, hold *evidence.Hold) history.Event {
	earlier := k.writes[e.Field]
	k.writes[e.Field] = append(earlier, r)
	event := history.Event{Kind: history.Write, Outcome: history.OK, Peer: r.Client, Lock: e.Key, Version: int64(len(earlier)) + 1, Base: -1}
	if e.Field != "" {
		event.Lock += "." + e.Field
	}
	if hold != nil {
		event.Grant = hold.Grant
	} else if e.Basis == nil {
		return event
	}
	switch read := k.readOf(r.Client, e.Field); {
	case e.Relative:
		event.Base = event.Version - 1
	case r.BasedOn(e) != nil:
		if event.Base = event.Version - 1; e.Basis.Outdated {
			event.Base = max(0, event.Base-1)
		}
	case e.Basis != nil: // It is known to be a blind write.
	case read != nil && e.Conditional && !k.shownTo[r.Client]: // It has only been refused, so its own check has decided.
		event.Base = event.Version - 1
	case read != nil && (read.Hold == hold || read.Hold == nil && r.Caller.Continues(read.Caller)):
		// The write is based on the version before the other clients' latest
		// writes, as far as they came after the read.
		event.Base = event.Version - 1
		for ; event.Base > 0; event.Base-- {
			if other := earlier[event.Base-1]; other.Client == r.Client || other.Executed.Before(read.Executed) {
				break
			}
		}
	case slices.ContainsFunc(r.Effects, func(other evidence.Effect) bool { return other.Kind == evidence.Read && other.Key == e.Key }):
		event.Base = event.Version - 1 // It read and wrote in one atomic step.
	}
	return event
}
