//go:build queues

package queuetest

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/pinned"
	"locksim/internal/testing/simruntest"
	"locksim/models/redis"
)

func TestMain(m *testing.M) { simruntest.Main(m) }

func load(t *testing.T, path string, options process.Options) process.Program {
	program, err := process.Load(t.Context(), path, options)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, program.Runtime.Close()) })
	return program
}

// requirePair requires the finding that BUG=1 plants, and none without it.
func requirePair(t *testing.T, twin runner.Target, profile experiment.Profile, rule, line string) {
	bug := twin
	bug.Program.Env = []string{"BUG=1"}
	requireFinding(t, test(t, bug, explore.Options{Profile: profile, FailFast: true}), rule, line)
	simruntest.RequireTwin(t, test(t, twin, explore.Options{Profile: profile}))
}

func TestPikaConsumer(t *testing.T) {
	orders := func(role string) process.Program {
		return load(t, "testdata/orders.py", process.Options{Args: []string{role}})
	}
	target := harness.Deployment{System: redis.SetNX{}}.Target(orders("work"))
	target.Setup, target.Checks = []process.Program{orders("enqueue")}, []process.Program{orders("check")}
	requirePair(t, target, experiment.Everyday, "breaks-invariant", `store.incr("done")`)
}

func TestAmqplibPublisher(t *testing.T) {
	program := load(t, "testdata/sell.js", process.Options{Requests: []string{guesttest.Request("POST /sell")}})
	requirePair(t, harness.Deployment{System: redis.SetNX{}}.Target(program), experiment.Pauses, "releases-foreign-lock", "redis.del")
}

func TestSpringAMQPConsumer(t *testing.T) {
	program := load(t, "java", process.Options{Command: true, Args: []string{"-cp", os.Getenv("LOCKSIM_CLASSPATH"), "Orders"}})
	target := harness.Deployment{System: redis.SetNX{}}.Target(program)
	target.Setup = []process.Program{load(t, "testdata/orders.py", process.Options{Args: []string{"enqueue"}})}
	profile := experiment.Everyday
	if pinned.On() {
		profile = experiment.Pauses
	}
	requirePair(t, target, profile, "never-expires", "redis.set")
}

func BenchmarkPika(b *testing.B) {
	simruntest.Benchmark(b, "orders.py", "--setup", "python3 orders.py enqueue", "--", "work")
}
