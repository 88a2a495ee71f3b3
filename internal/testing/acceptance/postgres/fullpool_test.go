package postgres

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/discover"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/plan"
	"locksim/internal/harness/runner"
	"locksim/internal/testing/guesttest"
)

// observer makes the runs of an experiment that judges none.
type observer struct {
	plan.Executor
	*runner.Runner
	target *runner.Target
}

func (o observer) Observe(c runner.Case, bound int) *runner.Run {
	return o.Simulate(o.target, c, bound)
}
func (observer) EventLimit() int { return runner.MaxEvents }

func TestFullPool(t *testing.T) {
	t.Parallel()
	service := load(t, "scripts/pool.js")
	const none = `^\[\]$`
	for path, want := range map[string]string{
		"transaction/unpinned": `transactions of different requests .* BEGIN at \S*pool.js:14 .* Blocking:true`,
		"transaction/pinned":   none,
		"transaction/pool":     `starve .* UPDATE .*pool.js:16.* Blocking:false Faults:\[contention\] Assumption:the pool`,
		"transaction/spare":    none,
		"lock/unpinned":        `session locks of different requests .*pool.js:22 .* Blocking:true`,
		"lock/pinned":          none,
	} {
		t.Run(path, func(t *testing.T) {
			target := service("")
			target.Program.Requests = []string{guesttest.Request("POST /" + path)}
			found, err := discover.Program(t.Context(), target, discover.Options{}, &findings.Report{})
			require.NoError(t, err)
			runs := observer{Runner: runner.NewRunner(t.Context()), target: &found.Target}
			defer runs.Close()
			// The experiment comes last. The others would take much longer.
			all := (&plan.Planner{Profile: found.Profile, Faults: experiment.Anything}).SingleFaults(&findings.Report{})
			var report findings.Report
			all[len(all)-1].Conduct(found.Profile, runs, &report)
			require.Regexp(t, want, fmt.Sprintf("%+v", report.Gaps))
		})
	}
}
