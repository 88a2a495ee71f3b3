package explore_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/discover"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/process"
	"locksim/internal/testing/recipe"
	"locksim/trial"
)

// lastPoll returns when a service that polls a key sends its last request, in a run of five minutes.
// Its handler sends a command there that the discovery has not seen, as it may after a fault.
func lastPoll(t *testing.T, polled string, surprise ...any) time.Duration {
	discovered, target := false, targetOf(nil)
	target.Program.Runtime = &forking{forks: true, Program: func(p proc) {
		for listener := p.Listen(":80"); ; {
			p.Wait(listener.Readable, 2*time.Second)
			p.Redis("LLEN", polled)
			answerOne(p, listener, func(request string) string {
				if request[:4] != "POST" || !recipe.SetNX(p) {
					return response(http.StatusConflict, "", "")
				}
				p.Redis("RPUSH", "payments", 1)
				if discovered {
					p.Redis(surprise...)
				}
				recipe.Unlock(p)
				return response(http.StatusOK, "", "")
			})
		}
	}}
	requesting("POST /pay")(&target)
	found, err := discover.Program(t.Context(), target, discover.Options{}, &findings.Report{})
	require.NoError(t, err)

	c := found.Solo.Case
	discovered, c.Horizon = true, 5*time.Minute
	spec, err := found.Target.Spec(c)
	require.NoError(t, err)
	simulator := trial.NewRunner()
	defer simulator.Close()
	_, err = simulator.Run(&spec)
	require.NoError(t, err)
	requests := process.Evidence(simulator.World()).Requests
	return requests[len(requests)-1].Sent.At
}

func TestPollsKeepACopyRunningOnlyIfItsRequestsConcernThem(t *testing.T) {
	t.Parallel()
	unrelated := lastPoll(t, "tasks", "RPUSH", "errors", 1)
	require.Greater(t, unrelated, 10*time.Second, "it is watched for a lease")
	require.Less(t, unrelated, time.Minute)
	require.Greater(t, lastPoll(t, "tasks", "RPUSH", "tasks", 1), 4*time.Minute, "it has queued a task")
	require.Greater(t, lastPoll(t, "payments", "RPUSH", "errors", 1), 4*time.Minute, "it polls the data")
}
