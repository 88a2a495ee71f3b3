//go:build interpreters && linux

package scripttest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/released"
)

// inRelease returns a function that runs simrun among the files of 5dc75cf. Its
// Python has the redis-py that they were made with, as another sends other requests.
func inRelease(t *testing.T) (folder string, simrun func(status int, arguments string) string) {
	python := installation(os.Getenv("LOCKSIM_RELEASED"))
	require.NotEmpty(t, python, "want LOCKSIM_RELEASED, as .ci/steps/interpreters sets it")
	folder = released.Copy(t)
	return folder, func(status int, arguments string) string {
		command := python.simrun(t, strings.Fields(arguments)...)
		command.Dir = folder
		return outputOf(t, command, status)
	}
}

func TestReleasedResultIsReproduced(t *testing.T) {
	t.Parallel()
	folder, simrun := inRelease(t)
	released.AssertJSON(t, "test.json", simrun(fail, "test worker.py --format json --junit today.xml"))
	released.AssertJUnit(t, filepath.Join(folder, "today.xml"))
}

func TestReleasedSavedRunReplays(t *testing.T) {
	t.Parallel()
	_, simrun := inRelease(t)
	require.Contains(t, simrun(pass, "run saved-python.txt --format json"), `"kind":"wrong-release"`)
}

func TestReleasedRunWithARequestReplays(t *testing.T) {
	t.Parallel()
	released.RequireReplay(t, "saved-request.txt", func(folder string, args ...string) string {
		command := newest.simrun(t, args...)
		command.Dir = folder
		return outputOf(t, command, pass)
	})
}

func TestShardMergesWithAReleasedOne(t *testing.T) {
	t.Parallel()
	for _, shard := range []string{"1", "2"} {
		folder, simrun := inRelease(t)
		require.NoError(t, os.Remove(filepath.Join(folder, "parts", "part-"+shard+"-of-2.json")))
		simrun(pass, "test worker.py --out parts --shard "+shard+"/2")
		merged := simrun(fail, "merge parts --format json")
		require.Contains(t, merged, "releases-foreign-lock")
		require.Contains(t, merged, "the shards come from different releases", "the old shard lacks the newer checks")
	}
}

func TestReleasedSavedTestFindsItsBug(t *testing.T) {
	t.Parallel()
	command := newest.simrun(t, "test", "--fail-fast")
	command.Dir = released.CopyOf(t, "9767578c")
	require.Contains(t, outputOf(t, command, fail), "error[releases-foreign-lock]")
}
