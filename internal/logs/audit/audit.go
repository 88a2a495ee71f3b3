// Package audit examines the operations that the verdicts leave out, such as a release without its
// acquire or a write outside any hold. None proves a violation, but each could hide one.
package audit

import (
	"fmt"
	"time"

	"locksim/internal/logs/anomaly"
	"locksim/internal/logs/interpret"
	"locksim/internal/logs/read"
)

// SuspiciousWait is how long a wait must last to be more than ordinary contention.
const SuspiciousWait = 10 * time.Second

// Anomalies returns what was found while reading l, with what the passes below find under r. It returns
// one anomaly for each kind that occurs. neverExpires states that the locks have no TTL.
func Anomalies(l *read.Log, r interpret.Reading, neverExpires bool) []anomaly.Anomaly {
	a := newAuditor(l, r)
	a.neverExpires = neverExpires
	// No two passes report the same kind, so their order does not matter.
	a.auditGrants()       // holders that the belief verdict does not see, or takes for one
	a.auditLockNames()    // concurrent holds of locks with almost the same name
	a.auditCutOffLines()  // an incomplete last line that may be a second grant
	a.auditWrites()       // writes outside a hold, while another process has the lock
	a.auditTokens()       // a fencing token that returns to 0
	a.auditWaits()        // a wait cycle that an exit ended
	a.auditSkippedWaits() // an unrecognized wait that may close a cycle
	return a.found.List()
}

// auditor holds the state of one call of Anomalies.
type auditor struct {
	*read.Log
	// Holds has the times as logged. Each question to rival is widened by skew instead.
	interpret.Holds
	skew         int64
	neverExpires bool
	found        anomaly.Set
	// index is built by the first call of rival. Most logs never need it.
	index []hold
}

func newAuditor(l *read.Log, r interpret.Reading) *auditor {
	return &auditor{Log: l, Holds: interpret.NewHolds(&l.Log, r).AsLogged(), skew: int64(r.Clocks), found: l.Anomalies}
}

func seconds(nanoseconds int64) string {
	return fmt.Sprintf("%.3f", time.Duration(nanoseconds).Seconds())
}
