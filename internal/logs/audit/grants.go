package audit

import (
	"cmp"
	"fmt"

	"locksim/internal/logs/anomaly"
	"locksim/internal/logs/interpret"
	"locksim/internal/logs/oplog"
)

// beforeLog is earlier than every record.
const beforeLog = -interpret.StillHeld

// auditGrants looks for holders that the belief verdict does not see, or does not tell apart.
func (a *auditor) auditGrants() {
	var locks oplog.NameCensus
	isShared := map[oplog.NameID]bool{}
	for i := range a.Operations {
		if o := &a.Operations[i]; o.UsesLock() {
			if locks.Add(o.Lock); !o.IsMutex() {
				isShared[o.Lock] = true
			}
		}
	}
	lastAttempt := a.IndexByName()
	// inherited holds, by lock, the first sign of a hold that is older than the log.
	inherited := map[oplog.NameID]*oplog.Operation{}
	reacquired := map[int32]*oplog.Operation{}
	for i := range a.Operations {
		o, grant := &a.Operations[i], a.Links[i].Grant
		if a.OpensGrant(int32(i)) && o.Lock == 0 && locks.First != 0 {
			a.found.Add(anomaly.UnnamedLock, func() string {
				return fmt.Sprintf("%s's grant at %s names no lock, although other records do.%s",
					a.Names[o.Process], seconds(o.To), a.LockFieldHint())
			})
		}
		if grant != oplog.None && grant != int32(i) {
			a.auditIdentity(o, grant, reacquired)
		}
		if o.Verb == oplog.Acquire {
			lastAttempt[o.Process] = int32(i)
			a.auditOwner(o, &a.Operations[grant])
			continue
		}
		since, unlogged := a.unloggedHold(int32(i), lastAttempt[o.Process])
		// A refused release is no hold. It may only show that a lease has expired, if a rival had the lock.
		refused := o.Verb == oplog.Release && o.Outcome == oplog.Failed
		if !unlogged || refused && a.neverExpires {
			continue
		}
		lock := cmp.Or(o.Lock, locks.First)
		rival := a.rival(o.Process, lock, oplog.Exclusive, since, o.From)
		if o.Mode == oplog.Exclusive {
			rival = a.rivalInAnyMode(o.Process, lock, since, o.From)
		}
		switch first := inherited[lock]; {
		case rival != oplog.None:
			a.addMissingAcquire(o, a.describeGrant(rival))
		case since != beforeLog || isShared[lock] || refused:
		case first == nil:
			inherited[lock] = o
		case first.Process != o.Process:
			a.addMissingAcquire(o, "so does "+a.Names[first.Process]+" at "+seconds(first.From))
		}
	}
}

// unloggedHold reports whether operation i implies a hold whose grant is not in the log, and the
// earliest time at which that can have begun. attempt is the last acquire of its process, or none.
func (a *auditor) unloggedHold(i, attempt int32) (since int64, unlogged bool) {
	o, grant := &a.Operations[i], a.Links[i].Grant
	if !o.UsesLock() {
		return 0, false
	}
	if grant != oplog.None && grant != i && a.Operations[grant].Outcome != oplog.Invoked {
		end := a.Links[grant].End
		if end == oplog.None || end >= i {
			return 0, false
		}
		// The hold seemed over, but its process renews it, or has outlived its exit.
		last := &a.Operations[end]
		return last.From, o.Grants() || last.Verb == oplog.Exit && last.Process == o.Process
	}
	if attempt == oplog.None || o.Lock != 0 && a.Operations[attempt].Lock != o.Lock {
		return beforeLog, true
	}
	// A release that does not succeed is the usual cleanup after an acquire that did not.
	last := &a.Operations[attempt]
	return last.From, o.Verb == oplog.Extend || o.Outcome == oplog.Succeeded || last.Outcome == oplog.Invoked
}

func (a *auditor) addMissingAcquire(o *oplog.Operation, conflict string) {
	a.found.Add(anomaly.MissingAcquire, func() string {
		action := "releases"
		if o.Verb == oplog.Extend {
			action = "renews"
		}
		return fmt.Sprintf("%s %s %s at %s without a logged grant, and %s.",
			a.Names[o.Process], action, a.LockName(o.Lock), seconds(o.From), conflict)
	})
}

// auditOwner reports an acquire that counts as re-entrant only because of its owner.
func (a *auditor) auditOwner(o, grant *oplog.Operation) {
	if o.Process != grant.Process && o.IsMutex() {
		a.found.Add(anomaly.SharedOwner, func() string {
			return fmt.Sprintf("%s acquires %s at %s while %s holds it, both as owner %s.",
				a.Names[o.Process], a.LockName(o.Lock), seconds(o.To), a.Names[grant.Process], a.Names[cmp.Or(o.Owner, grant.Owner)])
		})
	}
}

// auditIdentity reports an operation under a grant whose owner or token is not that of the latest
// acquire, which may therefore not have been re-entrant. reacquired holds that acquire by grant.
func (a *auditor) auditIdentity(o *oplog.Operation, grant int32, reacquired map[int32]*oplog.Operation) {
	latest := reacquired[grant]
	if o.Verb == oplog.Acquire {
		latest, reacquired[grant] = cmp.Or(latest, &a.Operations[grant]), o
		if ttl := int64(a.LeaseOf(latest, grant)); ttl > 0 && o.To-latest.From >= ttl {
			return // The process may have been restarted, or have left the lock to expire.
		}
	}
	if latest != nil && latest.IsMutex() && hasOtherIdentity(o, latest) {
		a.found.Add(anomaly.SharedProcess, func() string {
			return fmt.Sprintf("%s acquires %s at %s, and uses it with another owner or token at %s.",
				a.Names[o.Process], a.LockName(latest.Lock), seconds(latest.To), seconds(o.To))
		})
	}
}

// hasOtherIdentity reports whether o gives another owner or token than an acquire. A renewal may get a new token.
func hasOtherIdentity(o, acquire *oplog.Operation) bool {
	return oplog.Differ(o.Owner, acquire.Owner) || o.Verb != oplog.Extend && oplog.Differ(o.Token, acquire.Token)
}
