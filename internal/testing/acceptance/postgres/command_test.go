package postgres

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/pinned"
)

// testSaveAndShards is a part of TestService, which has built the program by then.
func testSaveAndShards(t *testing.T) {
	pinned.Only(t) // The suite of MySQL saves a run with an invariant, and TestSavedRunKeepsPoolerAndStandby one of PostgreSQL.
	folder := t.TempDir()
	command := func(flags ...string) []string {
		return slices.Concat(strings.Fields("test ./service --postgres schema.sql --profile everyday"),
			[]string{"--invariant", "SELECT balance < 120\nFROM accounts;"}, flags, strings.Fields("-- -recipe serializable"))
	}
	saved, page := filepath.Join(folder, "run.txt"), filepath.Join(folder, "run.html")
	require.Contains(t, simrun(t, 1, command("--fail-fast", "--show", "breaks-invariant", "--save", saved, "--html", page)...), "broken-invariant")
	require.Contains(t, readFile(t, page), "invariant")
	require.Contains(t, simrun(t, 0, "run", saved), "broken-invariant")

	shards := filepath.Join(folder, "shards")
	simrun(t, 0, command("--shard", "1/2", "--out", shards)...)
	simrun(t, 0, command("--shard", "2/2", "--out", shards)...)
	require.Contains(t, simrun(t, 1, "merge", shards), "[breaks-invariant]")
}

func TestBadInput(t *testing.T) {
	t.Parallel()
	broken := filepath.Join(t.TempDir(), "broken.sql")
	require.NoError(t, os.WriteFile(broken, []byte("\ufeff-- größer\r\nCREATE TABLE a (id int);\r\nCREATE TABEL b ();"), 0o600))
	for want, flags := range map[string][]string{
		`line 3: syntax error at or near "TABEL"`: {"--postgres", broken},
		"missing.sql":             {"--postgres", "missing.sql"},
		"want a schema file":      {"--invariant", "SELECT true"},
		"want one boolean column": {"--postgres", "schema.sql", "--invariant", "SELECT * FROM accounts WHERE balance < 0"},
	} {
		require.Contains(t, simrun(t, 2, append([]string{"test", "./service"}, flags...)...), want)
	}
}

func TestMissingTools(t *testing.T) {
	for variable, want := range map[string]string{"LOCKSIM_POSTGRES": "apt install postgresql", "CC": "apt install gcc"} {
		t.Run(variable, func(t *testing.T) {
			t.Setenv(variable, t.TempDir())
			message := simrun(t, 2, "test", "./service", "--postgres", "schema.sql")
			require.Contains(t, message, want)
			require.Contains(t, message, "built-in models")
		})
	}
}

func TestInterruptRemovesTheCluster(t *testing.T) {
	t.Parallel()
	temporary, err := os.MkdirTemp("/tmp", "interrupt")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, os.RemoveAll(temporary)) })
	require.NoError(t, os.Chmod(temporary, os.ModePerm|os.ModeSticky))
	clusters := func() []string {
		found, err := filepath.Glob(filepath.Join(temporary, "locksim-postgres-*"))
		require.NoError(t, err)
		return found
	}
	// simrun opens the environment file once its server is up.
	pipe := filepath.Join(temporary, "env")
	require.NoError(t, exec.Command("mkfifo", pipe).Run())
	cmd := exec.CommandContext(t.Context(), binary, "test", "scripts/worker.js", "--postgres", "schema.sql", "--env-file", pipe)
	cmd.Env = append(os.Environ(), "TMPDIR="+temporary)
	require.NoError(t, cmd.Start())
	env, err := os.OpenFile(pipe, os.O_WRONLY, 0)
	require.NoError(t, err)
	require.Len(t, clusters(), 1)

	require.NoError(t, cmd.Process.Signal(os.Interrupt))
	require.NoError(t, env.Close())
	require.EqualError(t, cmd.Wait(), "exit status 130")
	require.Empty(t, clusters())
}
