package read

import (
	"cmp"
	"time"

	"locksim/internal/logs/oplog"
)

// operationKey pairs an invocation with its completion. A process may have several under way.
type operationKey struct {
	process, lock, resource oplog.NameID
	verb                    int32
}

func keyOf(d *oplog.Details) operationKey {
	return operationKey{d.Process, d.Lock, d.Resource, int32(d.Verb)}
}

// pairEntries turns the sorted entries into operations. A completion without an invocation is an
// operation that took no time.
func (r *reader) pairEntries() {
	l, origin := r.log, r.entries[0].at
	if date := time.Unix(0, origin).UTC(); date.Year() > 2000 {
		l.Start = date.Truncate(time.Minute)
		origin = l.Start.UnixNano()
	}
	l.Lines, l.Names = l.Lines+len(r.entries), r.names.escaped()
	for i := range l.CutOff {
		l.CutOff[i].After -= origin
	}
	for i := range l.SkippedWaits {
		l.SkippedWaits[i].At = r.onLogScale(l.SkippedWaits[i].stamp) - origin
	}
	l.Operations = make([]oplog.Operation, 0, r.estimateOperations())
	pending := map[operationKey]int32{}
	lastInvoked := l.IndexByName()
	for i := range r.entries {
		e := &r.entries[i]
		at := e.at - origin
		switch {
		case e.Verb == oplog.InjectFault:
			l.Faults = append(l.Faults, oplog.Fault{At: at, Description: e.Resource})
			continue
		case e.Outcome == oplog.Invoked:
			pending[keyOf(&e.Details)], lastInvoked[e.Process] = int32(len(l.Operations)), int32(len(l.Operations))
		default:
			index, exact := pending[keyOf(&e.Details)]
			if !exact {
				index = lastInvoked[e.Process]
			}
			if index != oplog.None && awaits(&l.Operations[index], &e.Details) {
				delete(pending, keyOf(&l.Operations[index].Details))
				complete(&l.Operations[index], &e.Details, at)
				continue
			}
		}
		l.Operations = append(l.Operations, oplog.Operation{Details: e.Details, From: at, To: at})
	}
	r.entries = nil
}

// estimateOperations is exact unless the log lacks both some invocations and some completions.
func (r *reader) estimateOperations() int {
	invocations := 0
	for i := range r.entries {
		if r.entries[i].Outcome == oplog.Invoked {
			invocations++
		}
	}
	return max(invocations, len(r.entries)-invocations)
}

// awaits reports whether end can complete o. Either record may leave out the lock or the resource.
func awaits(o *oplog.Operation, end *oplog.Details) bool {
	return o.Outcome == oplog.Invoked && o.Verb == end.Verb && !oplog.Differ(o.Lock, end.Lock) && !oplog.Differ(o.Resource, end.Resource)
}

func complete(o *oplog.Operation, end *oplog.Details, at int64) {
	o.To, o.Outcome = at, end.Outcome
	o.Lock, o.Resource = cmp.Or(end.Lock, o.Lock), cmp.Or(end.Resource, o.Resource)
	o.TTL, o.Token = max(o.TTL, end.TTL), cmp.Or(end.Token, o.Token)
	o.ZeroToken = o.Token == 0 && (o.ZeroToken || end.ZeroToken)
	o.Owner, o.Mode, o.Permits = cmp.Or(end.Owner, o.Owner), cmp.Or(end.Mode, o.Mode), cmp.Or(end.Permits, o.Permits)
}
