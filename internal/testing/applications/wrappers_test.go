//go:build applications

package applications

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/pinned"
	"locksim/internal/testing/simruntest"
)

// This is also the pair for BullMQ.
func TestWrappersStartTheProgramAndItsSetup(t *testing.T) {
	t.Parallel()
	const budget, setup = "--budget 35 ", "--fail-fast " + pauses + `--setup "npx -c 'node queued/producer.js'" -- `
	r := simruntest.Result(t, budget+setup+"sh -c 'exec node queued/worker.js'")
	simruntest.RequireFinding(t, r, foreign, "redis.del(key)")
	if pinned.On() {
		simruntest.RequireTwin(t, simruntest.Result(t, setup+"sh -c 'RELEASE=checked exec node queued/worker.js'"))
	}
}

func TestWrapperThatDoesMoreIsRefusedAndChangesNothing(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "made")
	for script, want := range map[string]string{
		"touch " + file + " && node queued/worker.js":  "starts 2 commands",
		"echo 1 > " + file + "; node queued/worker.js": "it writes to " + file,
	} {
		code, _, stderr := simruntest.Simrun(t, "test", "--", "sh", "-c", script)
		require.Equal(t, simruntest.BadUsage, code, stderr)
		require.Contains(t, stderr, want)
		_, err := os.Stat(file)
		require.ErrorIs(t, err, os.ErrNotExist)
	}
}
