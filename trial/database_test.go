package trial_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/history"
	"locksim/trial"
)

// No engine is linked into this test, so the server stays idle.
func TestDatabaseNeedsNoEngineWithoutPrograms(t *testing.T) {
	t.Parallel()
	const text = `system:
  lease: {}
clients:
  c1: acquire; write postgres; release
resources:
- postgres:
    schema: CREATE TABLE a ();
    invariants:
    - SELECT true
schedule: |
  at 1s  restart postgres kill
`
	spec, err := trial.Parse(text)
	require.NoError(t, err)
	printed, err := spec.Text()
	require.NoError(t, err)
	require.Equal(t, text, printed)

	result, err := trial.Run(spec)
	require.NoError(t, err)
	require.Empty(t, result.Missed)
	for _, e := range result.History.Events {
		require.False(t, e.Kind == history.Write && e.Outcome == history.OK, "a script has written to the database")
	}
}
