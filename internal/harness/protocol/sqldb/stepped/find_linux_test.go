package stepped

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLinkedServerIsFoundBesideItsTools(t *testing.T) {
	links := t.TempDir()
	installed, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(installed, "server"), nil, 0o700))
	require.NoError(t, os.Symlink(filepath.Join(installed, "server"), filepath.Join(links, "server")))
	t.Setenv("PATH", links)
	found, err := (&Recipe{Programs: []string{"server"}}).Binaries()
	require.NoError(t, err)
	require.Equal(t, installed, found)
}
