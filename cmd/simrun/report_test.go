package main

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestRenew: a file that is stale, one that is missing and one that is not wanted any more are
// named, and with check nothing else happens to them.
func TestRenew(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.MkdirAll("docs/runs", 0o755))
	for _, path := range []string{"REPORT.md", "docs/runs/right.md", "docs/runs/old.md", "docs/other.md"} {
		require.NoError(t, os.WriteFile(path, []byte("text"), 0o644))
	}
	wanted := map[string]string{"REPORT.md": "new text", "docs/runs/right.md": "text", "docs/pictures/new.svg": ""}
	for _, check := range []bool{true, true, false} {
		stale, err := renew(wanted, check)
		require.NoError(t, err)
		require.Equal(t, []string{"REPORT.md", "docs/pictures/new.svg", "docs/runs/old.md"}, stale)
	}
	stale, err := renew(wanted, true)
	require.NoError(t, err)
	require.Empty(t, stale)
	require.FileExists(t, "docs/other.md")
}
