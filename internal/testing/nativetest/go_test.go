//go:build native && linux && amd64

package nativetest

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/rules"
)

const (
	goWorker   = "../../../../examples/worker"
	goRuntime  = "./go/runtime"
	goCommands = "./go/commands"
)

func TestGoRuntimeWorks(t *testing.T) {
	printed := simulate(t, load(t, goRuntime), alone).printed()
	for _, want := range []string{"nil pointer dereference", "ran during C: true", "preempted", "terminated", "done"} {
		require.Contains(t, printed, want)
	}
}

func TestGoBugHasItsLineAndTwinPasses(t *testing.T) {
	found := test(t, fail, "--native", "--profile", "pauses", "--fail-fast", goWorker+"/buggy").Findings[0]
	require.Equal(t, rules.ReleasesForeignLock, found.Rule)
	require.Contains(t, sourceLine(t, found.File, found.Line), "db.Del(")
	require.Nil(t, test(t, pass, "--native", "--profile", "everyday", goWorker).Crash)
}

func TestColdRunsAndForksOfGoGiveOneTrace(t *testing.T) {
	const pause = "at 1500ms pause c1 gc 11s"
	starts := []time.Duration{time.Second, 12 * time.Second}
	forked := load(t, goRuntime)
	t.Setenv("LOCKSIM_REUSE", "off")
	cold := load(t, goRuntime)
	want := simulate(t, cold, starts, pause)
	for range 5 {
		require.Equal(t, want.output, simulate(t, cold, starts, pause).output)
		require.Equal(t, want.trace, simulate(t, forked, starts, pause).trace)
	}
}

func TestGoThatNeedsLinuxFallsBack(t *testing.T) {
	for source, want := range map[string]struct {
		status int
		text   string
	}{
		"import \"syscall\"\nvar _ = syscall.EpollWait\n": {inconclusive, "runs on the native runtime"},
		"import \"C\"\n":       {inconclusive, "runs on the native runtime"},
		"var _ int = \"no\"\n": {badUsage, "cannot use \"no\""},
	} {
		folder := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(folder, "go.mod"), []byte("module app\ngo 1.26\n"), 0o600))
		main := "package main\n" + source + "func main() { println(\"it has run\") }\n"
		require.NoError(t, os.WriteFile(filepath.Join(folder, "main.go"), []byte(main), 0o600))
		output := said(t, simrun(t, "test", folder), want.status)
		require.Contains(t, output, want.text)
		if want.status == inconclusive { // It takes no lock.
			require.Contains(t, output, "| it has run")
		}
	}
}

func TestSubprocessesOfGoComputeAsOnLinux(t *testing.T) {
	want, _ := run(t, exec.CommandContext(t.Context(), "go", "-C", goCommands, "run", "."), 0)
	program := load(t, goCommands)
	for range 3 { // Later runs are served from what earlier ones have saved.
		s := simulate(t, program, alone)
		require.Empty(t, s.Misses)
		require.Equal(t, want, s.printed())
	}
}

func TestRefusedSubprocessOfGoIsNamed(t *testing.T) {
	program, file := load(t, goCommands), filepath.Join(t.TempDir(), "added")
	for want, args := range map[string][]string{
		`the subprocess sleep at \S*main.go:\d+, which waits`: {"sleep", "1"},
		"the subprocess touch .* write access":                {"touch", file},
		"the missing command absent":                          {"absent"},
		"the missing command gone":                            {"/bin/gone"},
	} {
		program.Args = args
		misses := simulate(t, program, alone).Misses
		require.Len(t, misses, 1, want)
		require.Regexp(t, want, misses[0].What)
	}
	require.NoFileExists(t, file)
}

func TestGoThatStartsASubprocessNeedsNoFlag(t *testing.T) {
	output := said(t, simrun(t, "test", goCommands), inconclusive) // It takes no lock.
	require.Contains(t, output, "uses a subprocess, so it is tested with --native")
	require.Contains(t, output, `"220000\n" <nil>`)
}
