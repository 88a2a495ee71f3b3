package explore_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/explore"
	"locksim/internal/testing/thorough"
)

// The job retries its mark, so a single error repeats the POST only if it hits a renewal between the two.
func TestErrorAtARepeatedRenewalLeavesWorkHalfDone(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	repeats := func(steps ...string) bool {
		job := drawnJob{ttl: 10 * time.Second, timeout: time.Second, retries: 2, steps: steps, once: true, unmarked: true, servers: 1}
		report, err := explore.Test(t.Context(), job.target(), explore.Options{})
		require.NoError(t, err)
		return outcomeOf(t, report).fault(t, "server-error").Repeated
	}
	require.True(t, repeats("renew", "new?", "post", "renew", "mark"))
	require.False(t, repeats("renew", "new?", "renew", "post", "mark", "renew"))
}

// Each round of renewals asks three servers in turn. With a timeout of 20 s for one that hangs, the next round comes after the TTL.
func TestOneHungVoterDelaysTheRenewalsOnTheOthers(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for timeout, overlaps := range map[time.Duration]bool{20 * time.Second: true, 50 * time.Millisecond: false} {
		job := drawnJob{ttl: 30 * time.Second, timeout: timeout, steps: strings.Fields("work renew read work long work held? write"), servers: 3}
		report, err := explore.Test(t.Context(), job.target(), explore.Options{})
		require.NoError(t, err)
		require.Equal(t, overlaps, outcomeOf(t, report).fault(t, "hang").TwoHolders, timeout)
	}
}
