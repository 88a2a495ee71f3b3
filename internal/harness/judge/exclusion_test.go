package judge

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
)

// The fault holds up one request of an attempt, and the next is granted. Only a server's TTL starts afresh then.
func TestExpiryThatTheClientComputesMayBeOlderThanTheRecovery(t *testing.T) {
	t.Parallel()
	at := func(seconds int) evidence.Moment {
		return evidence.Moment{At: time.Duration(seconds) * time.Second, Seq: seconds}
	}
	for _, c := range []struct {
		expiry  evidence.Expiry
		granted int
		afresh  bool
	}{{evidence.ServerTTL, 26, true}, {evidence.StoredTimestamp, 26, false}, {evidence.StoredTimestamp, 27, true}} {
		heldUp, grant := &evidence.Request{Sent: at(1), Received: at(26)}, &evidence.Request{Sent: at(c.granted)}
		run := &Run{Log: &evidence.Log{Requests: []*evidence.Request{heldUp, grant}}, Watch: &Watch{Healed: at(15).At}}
		hold := &evidence.Hold{Claims: []*evidence.Claim{{Request: grant, Traits: evidence.Traits{Expiry: c.expiry}}}}
		require.Equal(t, c.afresh, run.BeginsAfterRecovery(hold), "%+v", c)
	}
}
