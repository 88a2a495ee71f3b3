package etcd

import (
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
)

// keyTraits describes a lock in a key whose lease, if it has one, nobody keeps alive.
var keyTraits = evidence.Traits{
	Expiry:         evidence.ServerTTL,
	Quorum:         evidence.Consensus,
	DriftAllowance: protocol.StandardDriftAllowance,
	Fixes:          map[string]string{"never-expires": keepLease},
}

// sessionTraits describes a lock under a concurrency.Session of etcd's client.
var sessionTraits = evidence.Traits{
	Expiry:         evidence.ServerTTL,
	Quorum:         evidence.Consensus,
	DriftAllowance: protocol.StandardDriftAllowance,
	LibraryRenews:  true,
	NoticeDelay:    time.Second, // The client looks for expired leases once a second.
	Fixes: map[string]string{
		"never-expires":        keepLease,
		"outlives-lease":       heedSession,
		"ignores-lost-lock":    heedSession,
		"renews-after-release": "close the session when Unlock or Resign fails.",
	},
}

const heedSession = "stop the work when Session.Done is closed, and guard each write with Mutex.IsOwner."

const keepLease = "attach the key to a lease in each put (WithLease), or use concurrency.Mutex and leave its key alone."
