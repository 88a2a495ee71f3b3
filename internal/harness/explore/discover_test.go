package explore_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/rules"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

// busyFor is a job that works in many small steps and never renews its lease of 10 s.
func busyFor(total, step time.Duration) recipe.Job {
	return recipe.Job{Work: func(p proc) {
		for range total / step {
			p.Sleep(step)
		}
		p.Post("doc")
	}}
}

func TestBusyWorkBeyondTheTTLFails(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, unmarked := range []bool{false, true} {
		job := busyFor(8*time.Minute, 120*time.Millisecond)
		job.Unmarked = unmarked
		o := test(t, job.Run)
		require.Contains(t, o.rules(rules.Error), "overlap-without-fault", o.text)
	}
}

func TestWorkBeyondTheEventLimitIsInconclusive(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := test(t, busyFor(8*time.Minute, time.Millisecond).Run)
	require.Equal(t, testreport.Inconclusive, o.Status)
	require.Contains(t, o.text, "the end of the work")
}
