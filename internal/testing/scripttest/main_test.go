//go:build interpreters && linux

package scripttest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/testreport"
	"locksim/internal/testing/pinned"
	"locksim/internal/testing/simruntest"
)

// testdata is relative to the root of the repository, where the tests run.
const testdata = "internal/testing/scripttest/testdata/"

// installation is a folder with bin/node and bin/python.
type installation string

var (
	oldest, newest installation
	simrunPath     string
	// nodePath lets a script outside examples/node use its packages.
	nodePath string
)

func TestMain(m *testing.M) {
	folder, err := os.MkdirTemp("", "scripttest-")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(folder)
	if err := setUp(folder); err != nil {
		log.Panic(err)
	}
	m.Run()
}

func setUp(folder string) error {
	oldest, newest = installation(os.Getenv("LOCKSIM_OLDEST")), installation(os.Getenv("LOCKSIM_NEWEST"))
	if oldest == "" || newest == "" {
		return fmt.Errorf("want LOCKSIM_OLDEST and LOCKSIM_NEWEST, as .ci/steps/interpreters sets them")
	}
	root, err := filepath.Abs("../../..")
	if err != nil {
		return err
	}
	simrunPath, nodePath = filepath.Join(folder, "simrun"), "NODE_PATH="+filepath.Join(root, "examples/node/node_modules")
	if output, err := exec.Command("go", "build", "-o", simrunPath, "locksim/cmd/simrun").CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, output)
	}
	return os.Chdir(root)
}

func (i installation) node() string   { return string(i) + "/bin/node" }
func (i installation) python() string { return string(i) + "/bin/python" }

// versions runs a test on some installations.
type versions func(t *testing.T, name string, test func(*testing.T, installation))

func onBothVersions(t *testing.T, name string, test func(*testing.T, installation)) {
	t.Run(name+"/oldest", func(t *testing.T) { test(t, oldest) })
	t.Run(name+"/newest", func(t *testing.T) { test(t, newest) })
}

// onNewestVersion leaves the oldest to the pinned checks.
func onNewestVersion(t *testing.T, name string, test func(*testing.T, installation)) {
	if pinned.On() {
		onBothVersions(t, name, test)
		return
	}
	t.Run(name+"/newest", func(t *testing.T) { test(t, newest) })
}

func (i installation) simrun(t testing.TB, args ...string) *exec.Cmd {
	command := exec.CommandContext(t.Context(), simrunPath, args...)
	command.Env = append(os.Environ(), "LOCKSIM_NODE="+i.node(), "LOCKSIM_PYTHON="+i.python())
	return command
}

// native returns the command that runs a script without the simulator.
func (i installation) native(t *testing.T, script string, args ...string) *exec.Cmd {
	interpreter := i.node()
	if strings.HasSuffix(script, ".py") {
		interpreter = i.python()
	}
	command := exec.CommandContext(t.Context(), interpreter, append([]string{script}, args...)...)
	command.Env = []string{nodePath}
	return command
}

// outputOf runs a command that has to exit with a status.
func outputOf(t testing.TB, command *exec.Cmd, status int) string {
	t.Helper()
	var stdout, stderr bytes.Buffer
	command.Stdout, command.Stderr = &stdout, &stderr
	err := command.Run()
	require.Equal(t, status, command.ProcessState.ExitCode(), "%v\n%s%.2500s", err, &stderr, &stdout)
	if stdout.Len() == 0 {
		return stderr.String()
	}
	return stdout.String()
}

// The exit statuses of simrun test.
const (
	pass = iota
	fail
	badUsage
	inconclusive
)

func (i installation) test(t *testing.T, status int, args ...string) (result testreport.Result) {
	t.Helper()
	command := i.simrun(t, append([]string{"test", "--format", "json", "--env", nodePath}, args...)...)
	require.NoError(t, json.Unmarshal([]byte(outputOf(t, command, status)), &result))
	return result
}

// requireCorrect tests a correct program as [simruntest.RequireTwin] does, and returns the result.
func (i installation) requireCorrect(t *testing.T, args ...string) (result testreport.Result) {
	t.Helper()
	output, err := i.simrun(t, append([]string{"test", "--format", "json", "--env", nodePath}, args...)...).Output()
	require.NoError(t, json.Unmarshal(output, &result), "%v", err)
	simruntest.RequireTwin(t, result)
	return result
}

func writeScript(t *testing.T, name string, source string) string {
	path := filepath.Join(t.TempDir(), name)
	require.NoError(t, os.WriteFile(path, []byte(source), 0o600))
	return path
}

func sourceLine(t *testing.T, file string, line int) string {
	source, err := os.ReadFile(file)
	require.NoError(t, err)
	return strings.Split(string(source), "\n")[line-1]
}
