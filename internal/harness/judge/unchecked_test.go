package judge

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
)

func TestCheckThatClosesItsDriverStillCounts(t *testing.T) {
	then := evidence.Moment{At: 1, Seq: 1}
	why := func(server string, sent evidence.Moment) string {
		run := &Run{Log: &evidence.Log{CheckRequests: []*evidence.Request{
			{Server: "db", Effects: []evidence.Effect{{Kind: evidence.Read}}}, {Server: server, Sent: sent, Abandoned: then},
		}}}
		return run.WhyUnchecked(&evidence.Process{Ended: then, Exit: guest.Exit{Code: 1}})
	}
	require.Empty(t, why("db", then))
	require.NotEmpty(t, why("db", evidence.Moment{}))
	require.NotEmpty(t, why("cache", then))
}
