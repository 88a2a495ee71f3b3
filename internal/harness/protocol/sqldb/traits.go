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

// leaseRowTraits describes a lease in a row of a table.
var leaseRowTraits = evidence.Traits{
	Expiry:         evidence.StoredTimestamp,
	Quorum:         evidence.IndependentVotes,
	DriftAllowance: protocol.StandardDriftAllowance,
	Fixes: map[string]string{
		"never-expires": "store an expiry in the row, and let the acquire take over a row whose expiry has passed.",
	},
}
