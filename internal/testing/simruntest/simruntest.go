// Package simruntest runs the built command "simrun test" in a suite's folder testdata.
package simruntest

import (
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/mattn/go-shellwords"
	"github.com/stretchr/testify/require"

	"locksim/internal/harness/testreport"
)

// The exit codes of simrun.
const (
	Pass = iota
	Fail
	BadUsage
	Inconclusive
)

// Binary is the path of the command while [Main] runs.
var Binary string

// Main builds the command and runs the tests.
func Main(m *testing.M) {
	folder, err := os.MkdirTemp("", "simruntest")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(folder)
	Binary = filepath.Join(folder, "simrun")
	if out, err := exec.Command("go", "build", "-o", Binary, "locksim/cmd/simrun").CombinedOutput(); err != nil {
		log.Panicf("%v: %s", err, out)
	}
	m.Run()
}

// Command returns the command with some arguments.
func Command(t testing.TB, args ...string) *exec.Cmd {
	return exec.CommandContext(t.Context(), Binary, args...)
}

// Simrun runs any subcommand.
func Simrun(t testing.TB, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	cmd := Command(t, args...)
	var messages strings.Builder
	cmd.Dir, cmd.Stderr = "testdata", &messages
	out, err := cmd.Output()
	if _, exited := errors.AsType[*exec.ExitError](err); !exited {
		require.NoError(t, err)
	}
	t.Logf("%v of CPU time", cmd.ProcessState.UserTime()+cmd.ProcessState.SystemTime())
	return cmd.ProcessState.ExitCode(), string(out), messages.String()
}

// InFolder returns a function that runs any subcommand in a folder, requires the exit code 0, and returns the output.
func InFolder(t testing.TB) func(folder string, args ...string) string {
	return func(folder string, args ...string) string {
		cmd := Command(t, args...)
		var messages strings.Builder
		cmd.Dir, cmd.Stderr = folder, &messages
		out, err := cmd.Output()
		require.NoError(t, err, "%s%s", out, &messages)
		return string(out)
	}
}

// Run runs simrun test with arguments that are quoted as in a shell.
func Run(t testing.TB, arguments string) (code int, stdout, stderr string) {
	t.Helper()
	words, err := shellwords.Parse(arguments)
	require.NoError(t, err)
	return Simrun(t, append([]string{"test"}, words...)...)
}

// Text requires an exit code, and returns the output.
func Text(t testing.TB, want int, arguments string) string {
	t.Helper()
	code, stdout, stderr := Run(t, arguments)
	require.Equal(t, want, code, "simrun test %s\n%s%s", arguments, stdout, stderr)
	return stdout
}

// Result returns the JSON result, and requires the exit code that goes with it.
func Result(t testing.TB, arguments string) (r testreport.Result) {
	t.Helper()
	code, stdout, stderr := Run(t, "--format json "+arguments)
	require.NoError(t, json.Unmarshal([]byte(stdout), &r), stderr)
	codes := map[testreport.Status]int{testreport.Pass: Pass, testreport.Fail: Fail, testreport.Inconclusive: Inconclusive}
	require.Equal(t, codes[r.Status], code, stderr)
	return r
}

// Describe lists the findings and gaps of a result, for the message of a failure.
func Describe(r testreport.Result) string {
	var text strings.Builder
	for _, f := range r.Findings {
		fmt.Fprintf(&text, "%s:%d: %s %s: %s\n", f.File, f.Line, f.Level, f.Rule, f.Detail)
	}
	fmt.Fprintf(&text, "%+v", r.NotTested)
	return text.String()
}

// RequireTwin requires a full verdict for the correct twin of a bug, and that it is a pass.
func RequireTwin(t testing.TB, r testreport.Result) {
	t.Helper()
	require.Equal(t, testreport.Pass, r.Status, Describe(r))
}

// RequireFinding requires that the first finding of a rule is at a line with some text, and returns it.
func RequireFinding(t testing.TB, r testreport.Result, rule, line string) testreport.Finding {
	t.Helper()
	i := slices.IndexFunc(r.Findings, func(f testreport.Finding) bool { return f.Rule == rule })
	require.NotEqual(t, -1, i, Describe(r))
	found := r.Findings[i]
	source, err := os.ReadFile(filepath.Join("testdata", found.File))
	require.NoError(t, err)
	require.Contains(t, strings.Split(string(source), "\n")[found.Line-1], line)
	return found
}
