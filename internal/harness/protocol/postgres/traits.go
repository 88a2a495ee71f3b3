package postgres

import (
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
)

// advisoryTraits describes an advisory lock.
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
}
