package kubernetes

import (
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
)

// electorTraits describes a Lease that client-go's LeaderElector holds. Its fixes also have to suit an elector that is written by hand.
var electorTraits = evidence.Traits{
	Expiry:          evidence.ObservedTTL,
	Quorum:          evidence.Consensus,
	DriftAllowance:  protocol.StandardDriftAllowance,
	LibraryRenews:   true,
	RetriesRefusal:  true,
	OptionalRelease: true,
	Fixes: map[string]string{
		"never-expires": "set leaseDurationSeconds, and take over a Lease that has not been renewed for that long.",
		"outlives-lease": "stop the work before a lease duration has passed without a confirmed renewal. " +
			"With client-go, stop when the context of OnStartedLeading ends, and turn ReleaseOnCancel off: " +
			"it delays that context during an outage, and does not wait for the work.",
		"releases-foreign-lock": "give each candidate its own identity, and release only with a resourceVersion at which you " +
			"were the holder. With client-go, turn ReleaseOnCancel off: a former leader can clear its successor's lease.",
		"overlap-without-fault": "give each candidate its own identity, take over only a Lease that has expired, " +
			"send the resourceVersion that you have checked, and finish the work before the release.",
		"expires-by-client-clock": "take over a Lease only once you have seen it unchanged for its duration, as client-go does.",
	},
}
