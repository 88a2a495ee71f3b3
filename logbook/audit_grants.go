package logbook

import (
	"cmp"
	"fmt"
)

// beforeLog is earlier than every record.
const beforeLog = -stillHeld

// auditGrants looks for holders that the belief verdict does not see, or does not tell apart.
func (a *auditor) auditGrants() {
	var locks nameCensus
	isShared := map[nameID]bool{}
	for i := range a.operations {
		if o := &a.operations[i]; o.usesLock() {
			if locks.add(o.lock); !o.isMutex() {
				isShared[o.lock] = true
			}
		}
	}
	lastAttempt := a.indexByName()
	// inherited holds, by lock, the first sign of a hold that is older than the log.
	inherited := map[nameID]*operation{}
	reacquired := map[int32]*operation{}
	for i := range a.operations {
		o, grant := &a.operations[i], a.links[i].grant
		if a.opensGrant(int32(i)) && o.lock == 0 && locks.first != 0 {
			a.found.add(unnamedLock, func() string {
				return fmt.Sprintf("%s's grant at %s names no lock, although other records do.%s", a.names[o.process], seconds(o.to), a.lockFieldHint())
			})
		}
		if grant != none && grant != int32(i) {
			a.auditIdentity(o, grant, reacquired)
		}
		if o.verb == acquire {
			lastAttempt[o.process] = int32(i)
			a.auditOwner(o, &a.operations[grant])
			continue
		}
		since, unlogged := a.unloggedHold(int32(i), lastAttempt[o.process])
		if !unlogged {
			continue
		}
		lock := cmp.Or(o.lock, locks.first)
		rival := a.rival(o.process, lock, exclusive, since, o.from)
		if o.mode == exclusive {
			rival = a.rivalInAnyMode(o.process, lock, since, o.from)
		}
		switch first := inherited[lock]; {
		case rival != none:
			a.addMissingAcquire(o, a.describeGrant(rival))
		case since != beforeLog || isShared[lock]:
		case first == nil:
			inherited[lock] = o
		case first.process != o.process:
			a.addMissingAcquire(o, "so does "+a.names[first.process]+" at "+seconds(first.from))
		}
	}
}

// unloggedHold reports whether operation i implies a hold whose grant is not in the log, and the
// earliest time at which that can have begun. attempt is the last acquire of its process, or none.
func (a *auditor) unloggedHold(i, attempt int32) (since int64, unlogged bool) {
	o, grant := &a.operations[i], a.links[i].grant
	if !o.usesLock() {
		return 0, false
	}
	if grant != none && grant != i && a.operations[grant].outcome != invoked {
		end := a.links[grant].end
		if end == none || end >= i {
			return 0, false
		}
		// The hold seemed over, but its process renews it, or has outlived its exit.
		last := &a.operations[end]
		return last.from, o.grants() || last.verb == exit && last.process == o.process
	}
	if attempt == none || o.lock != 0 && a.operations[attempt].lock != o.lock {
		return beforeLog, true
	}
	// A release that does not succeed is the usual cleanup after an acquire that did not.
	last := &a.operations[attempt]
	return last.from, o.verb == extend || o.outcome == succeeded || last.outcome == invoked
}

func (a *auditor) addMissingAcquire(o *operation, conflict string) {
	a.found.add(missingAcquire, func() string {
		action := "releases"
		if o.verb == extend {
			action = "renews"
		}
		return fmt.Sprintf("%s %s %s at %s without a logged grant, and %s.", a.names[o.process], action, a.lockName(o.lock), seconds(o.from), conflict)
	})
}

// auditOwner reports an acquire that counts as re-entrant only because of its owner.
func (a *auditor) auditOwner(o, grant *operation) {
	if o.process != grant.process && o.isMutex() {
		a.found.add(sharedOwner, func() string {
			return fmt.Sprintf("%s acquires %s at %s while %s holds it, both as owner %s.",
				a.names[o.process], a.lockName(o.lock), seconds(o.to), a.names[grant.process], a.names[cmp.Or(o.owner, grant.owner)])
		})
	}
}

// auditIdentity reports an operation under a grant whose owner or token is not that of the latest
// acquire, which may therefore not have been re-entrant. reacquired holds that acquire by grant.
func (a *auditor) auditIdentity(o *operation, grant int32, reacquired map[int32]*operation) {
	latest := reacquired[grant]
	if o.verb == acquire {
		latest, reacquired[grant] = cmp.Or(latest, &a.operations[grant]), o
		if ttl := int64(a.leaseOf(latest, grant)); ttl > 0 && o.to-latest.from >= ttl {
			return // The process may have been restarted, or have left the lock to expire.
		}
	}
	if latest != nil && latest.isMutex() && (differ(o.owner, latest.owner) || o.verb != extend && differ(o.token, latest.token)) {
		a.found.add(sharedProcess, func() string {
			return fmt.Sprintf("%s acquires %s at %s, and uses it with another owner or token at %s.", a.names[o.process], a.lockName(latest.lock), seconds(latest.to), seconds(o.to))
		})
	}
}

// differ reports whether two optional values are both given and are not equal.
func differ[T nameID | int64](a, b T) bool { return a != 0 && b != 0 && a != b }
