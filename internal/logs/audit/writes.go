package audit

import (
	"cmp"
	"fmt"

	"locksim/internal/logs/anomaly"
	"locksim/internal/logs/oplog"
)

// auditWrites looks for writes outside a critical section that conflict with another's hold. The
// damage verdict compares writes by their grants, and only those that are known to have succeeded.
func (a *auditor) auditWrites() {
	if !a.Has(oplog.Write) {
		return
	}
	guards, soleResource := a.firstGuards()
	// These hold, by process, its last acquire and the grant so far that it keeps longest.
	lastAttempt, longest := a.IndexByName(), a.IndexByName()
	for i := range a.Operations {
		o, grant := &a.Operations[i], a.Links[i].Grant
		if o.Verb == oplog.Acquire {
			lastAttempt[o.Process] = int32(i)
		}
		if a.OpensGrant(int32(i)) && (longest[o.Process] == oplog.None || a.EndOf(grant) > a.EndOf(longest[o.Process])) {
			longest[o.Process] = grant
		}
		switch {
		case o.Verb != oplog.Write || o.Outcome == oplog.Failed:
		case a.covers(grant, o):
			guards[o.Resource] = grant
		case o.Lock != 0:
			a.auditWrite(o, grant, int32(i))
		case a.covers(longest[o.Process], o): // It has left only an inner critical section.
		case guards[o.Resource] != oplog.None || soleResource:
			a.auditWrite(o, grant, guards[o.Resource], lastAttempt[o.Process])
		}
	}
}

// firstGuards returns, by resource, the first grant under which it was accessed. It also reports
// whether the log has only one resource, which the locks must then be there to guard.
func (a *auditor) firstGuards() (guards []int32, soleResource bool) {
	var resources oplog.NameCensus
	guards = a.IndexByName()
	for i := range a.Operations {
		if o := &a.Operations[i]; o.Accesses() {
			if resources.Add(o.Resource); guards[o.Resource] == oplog.None && a.covers(a.Links[i].Grant, o) {
				guards[o.Resource] = a.Links[i].Grant
			}
		}
	}
	return guards, !resources.Several
}

// covers reports whether a grant was held for the whole of o.
func (a *auditor) covers(grant int32, o *oplog.Operation) bool {
	return grant != oplog.None && a.OpensGrant(grant) && a.Operations[grant].To <= o.From && o.To <= a.EndOf(grant)
}

// auditWrite checks a write that its grant does not cover against the locks of the given operations.
func (a *auditor) auditWrite(o *oplog.Operation, grant int32, guards ...int32) {
	since, outcome := o.From, ""
	if o.Outcome != oplog.Succeeded {
		outcome = " with an unknown outcome,"
		if grant != oplog.None { // If it was applied, it is stale after any newer grant.
			since = min(since, a.EndOf(grant))
		}
	}
	for _, guard := range guards {
		if guard == oplog.None {
			continue
		}
		lock := a.Operations[guard].Lock
		if rival := a.rivalInAnyMode(o.Process, lock, since, o.To); rival != oplog.None {
			a.found.Add(anomaly.UnlockedWrite, func() string {
				return fmt.Sprintf("%s writes %s at %s%s without holding %s, and %s.", a.Names[o.Process],
					cmp.Or(a.Names[o.Resource], "the data"), seconds(o.To), outcome, a.LockName(lock), a.describeGrant(rival))
			})
			return
		}
	}
}
