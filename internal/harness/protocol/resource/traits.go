package resource

import (
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
)

// objectTraits describes a lock in an object. It has no TTL: whether rivals take over an old one is found by experiment.
var objectTraits = evidence.Traits{
	Expiry:         evidence.ServerTTL,
	Quorum:         evidence.IndependentVotes,
	DriftAllowance: protocol.StandardDriftAllowance,
	MayBeData:      true,
	Fixes: map[string]string{
		"never-expires": "store an expiry with the first write, and take over an expired object with If-Match. " +
			"If an operator or a lifecycle rule removes it, pass --allow never-expires.",
		"releases-foreign-lock": "put a unique token into the body, and release with If-Match and the ETag of your own write.",
		"renews-foreign-lock":   "put a unique token into the body, and renew with If-Match and the ETag of your own write.",
		"overlap-without-fault": "acquire with If-None-Match: *, and make the expiry outlast the work, or renew it with a new body.",
		"expires-by-client-clock": "take an object over only if its ETag has stayed the same for a whole TTL on a monotonic clock. " +
			"Each renewal has to change the body, or the ETag stays.",
	},
}
