package redis

import (
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
)

// keyTraits describes a lock in a key, on one server or on several as with Redlock.
var keyTraits = evidence.Traits{
	Expiry:         evidence.ServerTTL,
	Quorum:         evidence.IndependentVotes,
	DriftAllowance: protocol.StandardDriftAllowance,
	TTLMayOutlast:  true,
	Fixes: map[string]string{
		"never-expires": "set the key and its TTL in one command (SET NX PX), and keep the TTL in every later write.",
		"overlap-without-fault": "acquire in one atomic step (SET NX PX), and make the TTL outlast the work or renew it. " +
			"Check the TTL's unit.",
		"releases-foreign-lock": "use a unique token, and compare and delete in one atomic step " +
			"(a Lua script, DELEX IFEQ from Redis 8.4 on, or a condition on the owner).",
		"renews-foreign-lock": "use a unique token, and compare and renew in one atomic step " +
			"(a Lua script, SET IFEQ from Redis 8.4 on, or a condition on the owner).",
	},
}
