package postgres

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/check"
	"locksim/internal/testing/released"
	"locksim/program"
	"locksim/scenarios"
	"locksim/trial"
)

// enterRelease changes to a folder with the files of 5dc75cf, and the driver that pay.js needs.
func enterRelease(t *testing.T) {
	modules, err := filepath.Abs("scripts/node_modules")
	require.NoError(t, err)
	t.Chdir(released.Copy(t))
	require.NoError(t, os.Symlink(modules, "node_modules"))
}

func TestReleasedSavedRunReplays(t *testing.T) {
	enterRelease(t)
	require.Contains(t, simrun(t, 0, "run", "saved-postgres.txt", "--format", "json"), `"kind":"lost-update"`)
}

// The public packages are enough to run a spec that has a database.
func TestReleasedSavedRunReplaysFromGo(t *testing.T) {
	enterRelease(t)
	saved, err := scenarios.Open("saved-postgres.txt", func(name string) (trial.Program, error) {
		loaded, err := program.Load(t.Context(), name)
		if err == nil {
			t.Cleanup(func() { require.NoError(t, loaded.Close()) })
		}
		return loaded, err
	})
	require.NoError(t, err)
	spec, err := saved[0].Spec(0)
	require.NoError(t, err)

	result, err := trial.Run(spec)
	require.NoError(t, err)
	require.Len(t, result.Damage.Events, 1)
	require.Equal(t, check.LostUpdate, result.Damage.Events[0].Kind)
}

func TestReleasedRunWithAPoolerReplays(t *testing.T) {
	released.RequireReplay(t, "saved-pooler.txt", func(folder string, args ...string) string {
		t.Chdir(folder)
		return simrun(t, 0, args...)
	})
}
