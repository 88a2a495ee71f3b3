package rules

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
)

// A time in whole seconds can make a rival up to one second early.
func TestLeaseIsTakenEarlyIfRoundingCannotExplainIt(t *testing.T) {
	const ttl = 10 * time.Second
	for left, want := range map[time.Duration]bool{9 * time.Second: true, 4 * time.Second: true, 900 * time.Millisecond: false} {
		claim := &evidence.Claim{Traits: evidence.Traits{Expiry: evidence.StoredTimestamp}, TTL: ttl, Expires: ttl,
			Ended: evidence.Moment{At: ttl - left}, EndedBy: &evidence.Request{}}
		require.Equal(t, want, isTakenEarly(&evidence.Hold{Claims: []*evidence.Claim{claim}}), left)
	}
}
