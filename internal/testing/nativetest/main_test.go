//go:build native && linux && amd64

package nativetest

import (
	"bytes"
	"encoding/json"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/models"
	"locksim/models/redis"
	"locksim/models/resource"
	"locksim/trial"
)

// The exit statuses of simrun test.
const (
	pass = iota
	fail
	badUsage
	inconclusive
)

// built holds simrun and the programs of testdata/c. The tests run in testdata.
var built string

func TestMain(m *testing.M) {
	var err error
	if built, err = os.MkdirTemp("", "nativetest-"); err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(built)
	if err := os.Chdir("testdata"); err != nil {
		log.Panic(err)
	}
	commands := [][]string{{"go", "build", "-o", built, "locksim/cmd/simrun"}}
	for _, name := range []string{"waits", "sockets", "files", "commands", "isolation"} {
		compile := []string{"cc", "-Wall", "-Wextra", "-Werror", "-fexceptions", "-o", filepath.Join(built, name), "c/" + name + ".c"}
		commands = append(commands, compile)
	}
	for _, words := range commands {
		if output, err := exec.Command(words[0], words[1:]...).CombinedOutput(); err != nil {
			log.Panicf("%v: %v\n%s", words, err, output)
		}
	}
	m.Run()
}

// installed returns a path that .ci/steps/native provides.
func installed(t testing.TB, variable string) string {
	require.NotEmpty(t, os.Getenv(variable), "want %s, as .ci/steps/native sets it", variable)
	return os.Getenv(variable)
}

func simrun(t testing.TB, args ...string) *exec.Cmd {
	return exec.CommandContext(t.Context(), filepath.Join(built, "simrun"), args...)
}

// run returns the output of a command that has to exit with a status.
func run(t testing.TB, command *exec.Cmd, status int) (stdout, stderr string) {
	t.Helper()
	var out, diagnostics bytes.Buffer
	command.Stdout, command.Stderr = &out, &diagnostics
	err := command.Run()
	require.Equal(t, status, command.ProcessState.ExitCode(), "%v\n%s%.3000s", err, &diagnostics, &out)
	return out.String(), diagnostics.String()
}

// said returns all the output of such a command, without its line breaks.
func said(t testing.TB, command *exec.Cmd, status int) string {
	t.Helper()
	stdout, stderr := run(t, command, status)
	return strings.Join(strings.Fields(stderr+stdout), " ")
}

func test(t *testing.T, status int, args ...string) (result testreport.Result) {
	t.Helper()
	stdout, _ := run(t, simrun(t, append([]string{"test", "--format", "json"}, args...)...), status)
	require.NoError(t, json.Unmarshal([]byte(stdout), &result))
	return result
}

func load(t *testing.T, command ...string) process.Program {
	program, err := process.Load(t.Context(), command[0], process.Options{Native: true, Args: command[1:]})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, program.Runtime.Close()) })
	return program
}

type simulation struct {
	*evidence.Log
	trace string
	// output holds each line after its time and its client.
	output string
}

var linePrefix = regexp.MustCompile(`(?m)^\S+ c\d: `)

func (s simulation) printed() string { return linePrefix.ReplaceAllString(s.output, "") }

// simulate runs a client for each start time.
func simulate(t *testing.T, program process.Program, starts []time.Duration, faults ...string) simulation {
	t.Helper()
	s, err := trySimulation(t, program, starts, faults...)
	require.NoError(t, err)
	require.Empty(t, s.Unsupported)
	return s
}

func trySimulation(t *testing.T, program process.Program, starts []time.Duration, faults ...string) (simulation, error) {
	var output strings.Builder
	program.Output = &output
	target := runner.Target{Program: program, System: redis.SetNX{}, Resources: []models.Resource{resource.Plain("doc")}}
	spec, err := target.Spec(runner.Case{Starts: starts, Faults: guesttest.Schedule(t, faults...), Horizon: time.Minute})
	require.NoError(t, err)
	runner := trial.NewRunner()
	defer runner.Close()
	result, err := runner.Run(&spec)
	if err != nil {
		return simulation{}, err
	}
	return simulation{process.Evidence(runner.World()), result.TraceSHA256(), output.String()}, nil
}

// alone is the start of a single client.
var alone = []time.Duration{time.Second}

func sourceLine(t *testing.T, file string, line int) string {
	source, err := os.ReadFile(file)
	require.NoError(t, err)
	return strings.Split(string(source), "\n")[line-1]
}
