package acceptance

import (
	"encoding/json"
	"errors"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/rules"
	"locksim/internal/harness/testreport"
)

const root = "../../.."

var binary string

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "acceptance")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	binary = filepath.Join(dir, "simrun")
	if out, err := exec.Command("go", "-C", root, "build", "-o", binary, "./cmd/simrun").CombinedOutput(); err != nil {
		log.Fatalf("%v: %s", err, out)
	}
	m.Run()
}

// simrunIn runs simrun in a folder, and requires an exit code.
func simrunIn(t testing.TB, dir string, code int, args ...string) (string, *os.ProcessState) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), binary, args...)
	var stderr strings.Builder
	cmd.Dir, cmd.Stderr = dir, &stderr
	out, err := cmd.Output()
	if _, exited := errors.AsType[*exec.ExitError](err); !exited {
		require.NoError(t, err)
	}
	require.Equal(t, code, cmd.ProcessState.ExitCode(), "simrun %s\n%.6000s%s", strings.Join(args, " "), out, &stderr)
	if len(out) == 0 {
		return stderr.String(), cmd.ProcessState
	}
	return string(out), cmd.ProcessState
}

func simrun(t testing.TB, code int, args ...string) string {
	t.Helper()
	out, _ := simrunIn(t, ".", code, args...)
	return out
}

type result struct{ testreport.Result }

// testService tests the service with flags, and with its own after "--".
func testService(t *testing.T, code int, flags string) result {
	t.Helper()
	return testProgram(t, code, "./service", flags)
}

// requireTwin tests the service with a budget. It must have no error, and nothing else may keep it from passing.
func requireTwin(t *testing.T, flags string) result {
	t.Helper()
	r := testService(t, 3, flags)
	for _, gap := range r.NotTested {
		require.True(t, !gap.Blocking || strings.HasPrefix(gap.Reason, "the budget "), "%+v", gap)
	}
	return r
}

func testProgram(t *testing.T, code int, dir, flags string) (r result) {
	t.Helper()
	args := append([]string{"test", dir, "--format", "json"}, strings.Fields(flags)...)
	require.NoError(t, json.Unmarshal([]byte(simrun(t, code, args...)), &r))
	return r
}

func (r result) fault(t *testing.T, id string) testreport.Fault {
	i := slices.IndexFunc(r.Faults, func(f testreport.Fault) bool { return f.ID == id })
	require.GreaterOrEqual(t, i, 0, "%s was not tested", id)
	return r.Faults[i]
}

// requireBug requires exactly one error, at the line that names the bug.
func (r result) requireBug(t *testing.T, rule, bug string) {
	found := slices.DeleteFunc(r.Findings, func(f testreport.Finding) bool { return f.Level != rules.Error })
	require.Len(t, found, 1)
	require.Equal(t, rule, found[0].Rule)
	source, err := os.ReadFile(found[0].File)
	require.NoError(t, err)
	require.Contains(t, strings.Split(string(source), "\n")[found[0].Line-1], "BUG "+bug)
}
