package sqldb

import (
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
)

// advisoryTraits describes a lock that ends with its session: one that has a name, or that on a row.
var advisoryTraits = evidence.Traits{
	Expiry:         evidence.SessionEnd,
	Quorum:         evidence.IndependentVotes,
	DriftAllowance: protocol.StandardDriftAllowance,
}

// pooledTraits describes a lock that outlasts its transaction, in a session that a pooler lends.
var pooledTraits = evidence.Traits{
	Expiry:         evidence.SessionEnd,
	Quorum:         evidence.IndependentVotes,
	DriftAllowance: protocol.StandardDriftAllowance,
	Pooled:         true,
	Fixes: map[string]string{
		"overlap-without-fault": pooledFix, "overlap-after-fault": pooledFix, "releases-on-wrong-connection": pooledFix,
		"releases-foreign-lock": pooledFix, "stranded-lock": pooledFix, "never-expires": pooledFix, "no-recovery": pooledFix,
		"stalled-waiter": pooledFix, "works-after-reconnect": pooledFix, "release-not-sent": pooledFix,
	},
}

const pooledFix = "behind a pooler in transaction mode, such as PgBouncer, use pg_advisory_xact_lock and work in that transaction, " +
	"or a lease row. A session's lock needs a connection that bypasses the pooler."

// leaseRowTraits describes a lease in a row of a table.
var leaseRowTraits = evidence.Traits{
	Expiry:         evidence.StoredTimestamp,
	Quorum:         evidence.IndependentVotes,
	DriftAllowance: protocol.StandardDriftAllowance,
	Fixes: map[string]string{
		"never-expires":         "store an expiry in the row, and let the acquire take over a row whose expiry has passed.",
		"releases-foreign-lock": "store a unique token in the row, and make that a condition of the release.",
		"renews-foreign-lock":   "store a unique token in the row, and make that a condition of every later update. An ORM's save has none.",
		"overlap-without-fault": "take the lease, and take it back after a timeout, only with an update whose own condition is that " +
			"it is free or has expired. Make the expiry outlast the work, or renew it.",
	},
}
