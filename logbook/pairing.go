package logbook

import (
	"cmp"
	"time"
)

// operationKey pairs an invocation with its completion. A process may have several under way.
type operationKey struct {
	process, lock, resource nameID
	verb                    int32
}

func (d *details) key() operationKey {
	return operationKey{d.process, d.lock, d.resource, int32(d.verb)}
}

// pairEntries turns the sorted entries into operations. A completion without an invocation is an
// operation that took no time.
func (r *reader) pairEntries() {
	l, origin := r.log, r.entries[0].at
	if date := time.Unix(0, origin).UTC(); date.Year() > 2000 {
		l.Start = date.Truncate(time.Minute)
		origin = l.Start.UnixNano()
	}
	l.Lines, l.names = l.Lines+len(r.entries), r.names.escaped()
	for i := range l.cutOff {
		l.cutOff[i].after -= origin
	}
	for i := range l.skippedWaits {
		l.skippedWaits[i].at = r.onLogScale(l.skippedWaits[i].timestamp) - origin
	}
	l.operations = make([]operation, 0, r.estimateOperations())
	pending := map[operationKey]int32{}
	lastInvoked := l.indexByName()
	for i := range r.entries {
		e := &r.entries[i]
		at := e.at - origin
		switch {
		case e.verb == injectFault:
			l.faults = append(l.faults, fault{at, e.resource})
			continue
		case e.outcome == invoked:
			pending[e.key()], lastInvoked[e.process] = int32(len(l.operations)), int32(len(l.operations))
		default:
			index, exact := pending[e.key()]
			if !exact {
				index = lastInvoked[e.process]
			}
			if index != none && l.operations[index].awaits(&e.details) {
				delete(pending, l.operations[index].key())
				l.operations[index].complete(&e.details, at)
				continue
			}
		}
		l.operations = append(l.operations, operation{e.details, at, at})
	}
	r.entries = nil
}

// estimateOperations is exact unless the log lacks both some invocations and some completions.
func (r *reader) estimateOperations() int {
	invocations := 0
	for i := range r.entries {
		if r.entries[i].outcome == invoked {
			invocations++
		}
	}
	return max(invocations, len(r.entries)-invocations)
}

// awaits reports whether end can complete o. Either record may leave out the lock or the resource.
func (o *operation) awaits(end *details) bool {
	return o.outcome == invoked && o.verb == end.verb && !differ(o.lock, end.lock) && !differ(o.resource, end.resource)
}

func (o *operation) complete(end *details, at int64) {
	o.to, o.outcome = at, end.outcome
	o.lock, o.resource = cmp.Or(end.lock, o.lock), cmp.Or(end.resource, o.resource)
	o.ttl, o.token = max(o.ttl, end.ttl), cmp.Or(end.token, o.token)
	o.zeroToken = o.token == 0 && (o.zeroToken || end.zeroToken)
	o.owner, o.mode, o.permits = cmp.Or(end.owner, o.owner), cmp.Or(end.mode, o.mode), cmp.Or(end.permits, o.permits)
}
