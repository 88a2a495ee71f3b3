package node

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/guest/lockstep"
)

func TestWithoutTSX(t *testing.T) {
	folder := t.TempDir()
	cli := filepath.Join(folder, "node_modules/tsx/dist/cli.mjs")
	require.NoError(t, os.MkdirAll(filepath.Dir(cli), 0o700))
	require.NoError(t, os.WriteFile(cli, nil, 0o600))
	require.NoError(t, os.Symlink(cli, filepath.Join(folder, "link")))
	require.NoError(t, os.WriteFile(filepath.Join(folder, "tsx"), nil, 0o600))
	for _, c := range []struct {
		words, args, want string
		dropped           int
	}{
		{"", "link app.ts watch", "app.ts watch", 1},
		{"", "link watch app.ts", "app.ts", 2},
		{"link", "app.ts", "app.ts", 0},
		{"link", "watch app.ts", "app.ts", 1},
		{"", "tsx app.ts", "tsx app.ts", 0},
	} {
		in, dropped := WithoutTSX(lockstep.Invocation{Folder: folder, Words: strings.Fields(c.words), Args: strings.Fields(c.args)})
		require.Equal(t, c.want, strings.Join(in.Line(), " "), c)
		require.Equal(t, c.dropped, dropped, c)
	}
}
