package judge

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"locksim/history"
	"locksim/internal/harness/evidence"
)

func TestHolderThatWaitsForARowHasNotWalkedAway(t *testing.T) {
	at := func(seconds int) evidence.Moment {
		return evidence.Moment{At: time.Duration(seconds) * time.Second, Seq: seconds}
	}
	acquire := &evidence.Request{Client: "c1", Service: "postgres", Sent: at(1), Executed: at(1)}
	claim := &evidence.Claim{Key: "lock", Request: acquire, Refresh: acquire, Expires: history.Forever,
		Traits: evidence.Traits{Expiry: evidence.SessionEnd}}
	for name, c := range map[string]struct {
		next      evidence.Request
		walksAway bool
	}{
		"waits for a row":        {evidence.Request{Service: "postgres"}, false},
		"has just got it":        {evidence.Request{Service: "postgres", Executed: at(60)}, false},
		"has long had it":        {evidence.Request{Service: "postgres", Executed: at(3)}, true},
		"waits for its own lock": {evidence.Request{Service: "postgres", Keys: []string{"lock"}}, true},
		"waits for the next job": {evidence.Request{Service: "redis"}, true},
	} {
		c.next.Client, c.next.Sent, c.next.Blocked = "c1", at(2), at(2)
		log := &evidence.Log{Requests: []*evidence.Request{acquire, &c.next}}
		assert.Equal(t, c.walksAway, new(Reference).walkedAway(log, claim, time.Minute, time.Second), name)
	}
}
