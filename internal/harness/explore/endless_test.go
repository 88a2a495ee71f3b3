package explore_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/wiretest"
)

func TestResultSaysHowLongAnEndlessProgramIsObserved(t *testing.T) {
	t.Parallel()
	job := recipe.Job{}
	for _, isEndless := range []bool{false, true} {
		result, text := wiretest.Result(t, targetOf(func(p *guesttest.Process) {
			for job.Run(p); isEndless; job.Run(p) {
				p.Sleep(time.Minute)
			}
		}))
		require.Equal(t, testreport.Pass, result.Status, text)
		require.Equal(t, isEndless, strings.Contains(text, "what the program does after its first 10 min"), text)
	}
}
