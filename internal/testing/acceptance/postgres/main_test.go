package postgres

import (
	"errors"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/protocol/sqldb"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/testreport"
)

const (
	root    = "../../../.."
	example = root + "/examples/postgres"
)

var binary string

func TestMain(m *testing.M) {
	folder, err := os.MkdirTemp("", "acceptance")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(folder)
	binary = filepath.Join(folder, "simrun")
	if out, err := exec.Command("go", "-C", root, "build", "-o", binary, "./cmd/simrun").CombinedOutput(); err != nil {
		log.Panicf("%v: %s", err, out)
	}
	m.Run()
	if err := sqldb.Shutdown(); err != nil {
		log.Panic(err)
	}
}

// simrun requires an exit code, and returns the output or else the error message.
func simrun(t testing.TB, code int, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), binary, args...)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if _, exited := errors.AsType[*exec.ExitError](err); !exited {
		require.NoError(t, err)
	}
	require.Equal(t, code, cmd.ProcessState.ExitCode(), "simrun %q\n%.3000s%s", args, out, &stderr)
	if len(out) == 0 {
		return stderr.String()
	}
	return string(out)
}

type result struct{ *testreport.Result }

// errors returns the findings that fail the test.
func (r result) errors() []testreport.Finding {
	return slices.DeleteFunc(slices.Clone(r.Findings), func(f testreport.Finding) bool { return f.Level != rules.Error })
}

// outcomes returns the Data column of the faults that give two holders or damage.
func (r result) outcomes() map[string]string {
	data := map[string]string{}
	for _, f := range r.Faults {
		if f.Row > 0 {
			data[f.ID] = f.Data
		}
	}
	return data
}

func readFile(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(text)
}
