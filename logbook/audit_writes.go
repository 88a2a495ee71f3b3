package logbook

import (
	"cmp"
	"fmt"
)

// auditWrites looks for writes outside a critical section that conflict with another's hold. The
// damage verdict compares writes by their grants, and only those that are known to have succeeded.
func (a *auditor) auditWrites() {
	if !a.has(write) {
		return
	}
	guards, soleResource := a.firstGuards()
	// These hold, by process, its last acquire and the grant so far that it keeps longest.
	lastAttempt, longest := a.indexByName(), a.indexByName()
	for i := range a.operations {
		o, grant := &a.operations[i], a.links[i].grant
		if o.verb == acquire {
			lastAttempt[o.process] = int32(i)
		}
		if a.opensGrant(int32(i)) && (longest[o.process] == none || a.endOf(grant) > a.endOf(longest[o.process])) {
			longest[o.process] = grant
		}
		switch {
		case o.verb != write || o.outcome == failed:
		case a.covers(grant, o):
			guards[o.resource] = grant
		case o.lock != 0:
			a.auditWrite(o, grant, int32(i))
		case a.covers(longest[o.process], o): // It has left only an inner critical section.
		case guards[o.resource] != none || soleResource:
			a.auditWrite(o, grant, guards[o.resource], lastAttempt[o.process])
		}
	}
}

// firstGuards returns, by resource, the first grant under which it was accessed. It also reports
// whether the log has only one resource, which the locks must then be there to guard.
func (a *auditor) firstGuards() (guards []int32, soleResource bool) {
	var resources nameCensus
	guards = a.indexByName()
	for i := range a.operations {
		if o := &a.operations[i]; o.accesses() {
			if resources.add(o.resource); guards[o.resource] == none && a.covers(a.links[i].grant, o) {
				guards[o.resource] = a.links[i].grant
			}
		}
	}
	return guards, !resources.several
}

// covers reports whether a grant was held for the whole of o.
func (a *auditor) covers(grant int32, o *operation) bool {
	return grant != none && a.opensGrant(grant) && a.operations[grant].to <= o.from && o.to <= a.endOf(grant)
}

// auditWrite checks a write that its grant does not cover against the locks of the given operations.
func (a *auditor) auditWrite(o *operation, grant int32, guards ...int32) {
	since, outcome := o.from, ""
	if o.outcome != succeeded {
		outcome = " with an unknown outcome,"
		if grant != none { // If it was applied, it is stale after any newer grant.
			since = min(since, a.endOf(grant))
		}
	}
	for _, guard := range guards {
		if guard == none {
			continue
		}
		lock := a.operations[guard].lock
		if rival := a.rivalInAnyMode(o.process, lock, since, o.to); rival != none {
			a.found.add(unlockedWrite, func() string {
				return fmt.Sprintf("%s writes %s at %s%s without holding %s, and %s.", a.names[o.process],
					cmp.Or(a.names[o.resource], "the data"), seconds(o.to), outcome, a.lockName(lock), a.describeGrant(rival))
			})
			return
		}
	}
}
