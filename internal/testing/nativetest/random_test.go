//go:build native && linux && amd64

package nativetest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/process"
)

// Each program prints one line, with a word from each source. The copies start at one instant, so the time of day cannot help.
func TestCopiesDrawDifferentNumbers(t *testing.T) {
	t.Parallel()
	script := filepath.Join(t.TempDir(), "draw.cjs")
	source := "console.log(Math.random(), crypto.randomUUID(), process.hrtime.bigint(), process.hrtime()[1])"
	require.NoError(t, os.WriteFile(script, []byte(source), 0o600))
	python := []string{installed(t, "LOCKSIM_PYTHON"), "-c",
		"import random, time, uuid; print(random.random(), random.Random().random(), uuid.uuid4(), time.monotonic_ns(), time.perf_counter())"}

	for name, command := range map[string][]string{
		"Node.js":        {script},
		"native Node.js": {script},
		"Python":         python,
		"native Python":  python,
		"Java":           java(t, javaVersions[0], "Machine", "draw"),
		"Ruby":           {"ruby", "-e", "puts [rand, Random.new.rand, Process.clock_gettime(Process::CLOCK_MONOTONIC)].join(' ')"},
		"PHP":            {"php", "-r", "echo implode(' ', [rand(), mt_rand(), random_int(0, PHP_INT_MAX), hrtime(true)]);"},
	} {
		t.Run(name, func(t *testing.T) {
			options := process.Options{Command: true, Native: strings.HasPrefix(name, "native"), Args: command[1:]}
			program, err := process.Load(t.Context(), command[0], options)
			require.NoError(t, err)
			t.Cleanup(func() { require.NoError(t, program.Runtime.Close()) })

			copies := simulate(t, program, []time.Duration{time.Second, time.Second}).Processes
			first, second := strings.Fields(copies[0].Output[0]), strings.Fields(copies[1].Output[0])
			require.NotEmpty(t, first)
			for i := range first {
				require.NotEqual(t, first[i], second[i], "source %d", i+1)
			}
		})
	}
}
