//go:build outcomes

package outcomes

import (
	"encoding/json"
	"errors"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/testreport"
)

// The exit codes of simrun.
const (
	pass = iota
	fail
	badUsage
	inconclusive
)

var binary string

func TestMain(m *testing.M) {
	folder, err := os.MkdirTemp("", "outcomes")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(folder)
	binary = filepath.Join(folder, "simrun")
	if out, err := exec.Command("go", "build", "-o", binary, "locksim/cmd/simrun").CombinedOutput(); err != nil {
		log.Panicf("%v: %s", err, out)
	}
	m.Run()
}

// simrunTest runs simrun test in testdata.
func simrunTest(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), binary, append([]string{"test"}, args...)...)
	var messages strings.Builder
	cmd.Dir, cmd.Stderr = "testdata", &messages
	out, err := cmd.Output()
	if _, exited := errors.AsType[*exec.ExitError](err); !exited {
		require.NoError(t, err)
	}
	return cmd.ProcessState.ExitCode(), string(out), messages.String()
}

// textOf requires an exit code, and returns the output.
func textOf(t *testing.T, want int, arguments string) string {
	t.Helper()
	code, stdout, stderr := simrunTest(t, strings.Fields(arguments)...)
	require.Equal(t, want, code, "simrun test %s\n%s%s", arguments, stdout, stderr)
	return stdout
}

// resultOf returns the JSON result, and requires the exit code that goes with it.
func resultOf(t *testing.T, arguments string) (r testreport.Result) {
	t.Helper()
	code, stdout, stderr := simrunTest(t, strings.Fields(arguments+" --format json")...)
	require.NoError(t, json.Unmarshal([]byte(stdout), &r), stderr)
	codes := map[testreport.Status]int{testreport.Pass: pass, testreport.Fail: fail, testreport.Inconclusive: inconclusive}
	require.Equal(t, codes[r.Status], code, stderr)
	return r
}
