//go:build native && linux && amd64

package nativetest

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/guest"
	"locksim/internal/harness/rules"
	"locksim/internal/testing/pinned"
	"locksim/internal/testing/quoted"
)

// example is the Spring Boot project, which .ci/steps/native has built.
const example = "../../../../examples/java"

// onJava returns the arguments that test a class with some flags.
func onJava(t testing.TB, flags, class string, args ...string) []string {
	return slices.Concat(strings.Fields(flags), []string{"--"}, java(t, javaVersions[0], class, args...))
}

// The tests of package rules prove each rule. This one also needs the JVM to tell which thread has written.
func TestStaleWriteOfAJavaThread(t *testing.T) {
	pinned.Only(t) // TestJedis has a bug in another thread too.
	t.Parallel()
	// The late write follows the release even in a solo run, so the data has to be named.
	testPairs(t, first, onJava(t, "--profile everyday --data doc", "Outcomes", "wait"), "stale-write")
}

func TestHikari(t *testing.T) {
	pinned.Only(t) // TestShedLockInAService has this pool, and TestPsycopg2 this bug.
	t.Parallel()
	testPairs(t, first, onJava(t, "--postgres scripts/schema.sql --profile everyday", "WithJdbc", "advisory"), "releases-on-wrong-connection")
}

func TestLettuce(t *testing.T) {
	t.Parallel()
	testSlowPairs(t, paused, onJava(t, "--profile pauses", "WithLettuce"), rules.ReleasesForeignLock)
}

func TestShedLockInAService(t *testing.T) {
	t.Parallel()
	service := onJava(t, "--postgres scripts/schema.sql --profile everyday", "WithJdbc", "shedlock-service")
	testSlowPairs(t, first, append([]string{"--request", "POST /"}, service...), "lost-update")
}

func TestShedLock(t *testing.T) {
	pinned.Only(t) // Unlike a service, this job boots for each start time.
	t.Parallel()
	testPairs(t, first, onJava(t, "--postgres scripts/schema.sql --profile everyday", "WithJdbc", "shedlock"), "lost-update")
}

// The suite of PostgreSQL has this bug in Go.
func TestShedLockOnTheClientsClocks(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	result := test(t, fail, onJava(t, "--postgres scripts/schema.sql --profile clocks --fail-fast", "WithJdbc", "shedlock", "none")...)
	// Its unlock has no owner check either, so the holder that was taken over goes on to free its successor's lease.
	require.Len(t, result.Findings, 2)
	require.Equal(t, rules.ReleasesForeignLock, result.Findings[0].Rule)
	result.Findings = result.Findings[1:]
	requirePlantedBug(t, result, "expires-by-client-clock")
}

// The lean Spring service of the applications is the short pair for Redisson.
func TestRedisson(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	testPairs(t, "", onJava(t, "--profile pauses", "WithRedisson"), rules.ReleasesForeignLock)
}

func TestSpringBootExampleGivesTheFindingOfItsReadme(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	const arguments = "test target/worker.jar --profile pauses"
	command := simrun(t, strings.Fields(arguments)...)
	command.Dir = example
	output, _ := run(t, command, fail)
	for _, page := range []string{"README.md", "../../docs/guide/java.md"} {
		quoted.Require(t, filepath.Join(example, page), "simrun "+arguments, output)
	}
}

func TestOnlyAnUncaughtExceptionIsACrash(t *testing.T) {
	t.Parallel()
	script := func(name, source string) []string {
		path := filepath.Join(t.TempDir(), name)
		require.NoError(t, os.WriteFile(path, []byte(source), 0o600))
		return []string{path}
	}
	for name, c := range map[string]struct {
		throws, exits []string
		status        int
	}{
		"oldest Java": {java(t, javaVersions[0], "Outcomes", "unknown", ""), java(t, javaVersions[0], "Outcomes", "exit", ""), 1},
		"newest Java": {java(t, javaVersions[1], "Outcomes", "unknown", ""), java(t, javaVersions[1], "Outcomes", "exit", ""), 1},
		"Ruby":        {script("a.rb", "raise 'unknown'"), script("a.rb", "warn 'bye'; exit 1"), 1},
		"PHP":         {script("a.php", "<?php throw new Exception('unknown');"), script("a.php", "<?php exit(1);"), 255},
		"Python":      {script("a.py", "raise ValueError('unknown')"), script("a.py", "raise SystemExit('bye')"), 1},
	} {
		crashed := simulate(t, load(t, c.throws...), alone).Processes[0]
		require.Equal(t, guest.Exit{Code: c.status, Crashed: true}, crashed.Exit, name)
		require.Contains(t, strings.Join(crashed.Output, "\n"), "unknown", name)
		require.Equal(t, guest.Exit{Code: 1}, simulate(t, load(t, c.exits...), alone).Processes[0].Exit, name)
	}
}
