//go:build native && linux && amd64

package nativetest

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/guest"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/pinned"
	"locksim/internal/testing/quoted"
	"locksim/internal/testing/simruntest"
)

// javaVersions holds the variables that name the oldest and the newest JVM.
var javaVersions = []string{"LOCKSIM_OLDEST_JAVA", "LOCKSIM_NEWEST_JAVA"}

// java returns the command that runs a class of testdata/java.
func java(t testing.TB, version, class string, args ...string) []string {
	return append([]string{installed(t, version), "-cp", installed(t, "LOCKSIM_CLASSPATH"), "planted." + class}, args...)
}

// requirePlantedBug requires that the first finding is of a rule, at the line with its comment.
func requirePlantedBug(t *testing.T, result testreport.Result, rule string) {
	t.Helper()
	found := result.Findings[0]
	require.Equal(t, rule, found.Rule)
	require.Contains(t, sourceLine(t, found.File, found.Line), "BUG "+rule)
}

// These budgets find a bug that shows without a fault, and one that shows after a pause.
const first, paused = "--budget 1", "--budget 10"

// testPairs tests a program whose last argument is the rule of the bug to plant, or "none". The budget has to find each bug.
func testPairs(t *testing.T, budget string, args []string, bugs ...string) {
	testBugs(t, budget, args, bugs...)
	testTwin(t, args)
}

// testSlowPairs leaves the twin to the pinned checks.
func testSlowPairs(t *testing.T, budget string, args []string, bugs ...string) {
	testBugs(t, budget, args, bugs...)
	if pinned.On() {
		testTwin(t, args)
	}
}

func testBugs(t *testing.T, budget string, args []string, bugs ...string) {
	for _, bug := range bugs {
		t.Run(bug, func(t *testing.T) {
			t.Parallel()
			requirePlantedBug(t, test(t, fail, slices.Concat(strings.Fields("--fail-fast "+budget), args, []string{bug})...), bug)
		})
	}
}

func testTwin(t *testing.T, args []string) {
	t.Run("none", func(t *testing.T) {
		t.Parallel()
		var result testreport.Result
		output, err := simrun(t, slices.Concat(strings.Fields("test --format json"), args, []string{"none"})...).Output()
		require.NoError(t, json.Unmarshal(output, &result), "%v", err)
		require.Equal(t, result.Runs, result.Completed)
		simruntest.RequireTwin(t, result)
	})
}

// One bug is in the main thread, and one in a timer's. This is also the pair for the newest JVM.
func TestJedis(t *testing.T) {
	t.Parallel()
	testPairs(t, paused, append([]string{"--profile", "pauses", "--"}, java(t, javaVersions[1], "WithJedis")...),
		"releases-foreign-lock", "renews-after-release")
}

// The guide has the bug in the main thread.
func TestRuby(t *testing.T) {
	t.Parallel()
	testPairs(t, paused, []string{rubyExample, "--profile", "pauses", "--"}, "renews-foreign-lock")
}

func TestPHP(t *testing.T) {
	t.Parallel()
	testPairs(t, paused, []string{"scripts/planted.php", "--profile", "pauses", "--"}, "releases-foreign-lock")
}

// These paths are relative to testdata.
const (
	repository  = "../../../.."
	rubyExample = repository + "/examples/ruby/planted.rb"
)

func TestGuideStatesTheRealResults(t *testing.T) {
	t.Parallel()
	results := quoted.RequireVerdicts(t, "ruby-and-php.md", simrun)
	for i, rule := range []string{rules.ReleasesForeignLock, "never-expires"} {
		found := results[i].Findings[0]
		require.Contains(t, sourceLine(t, filepath.Join(repository, found.File), found.Line), "BUG "+rule)
	}
}

func TestFiveColdRunsGiveOneTrace(t *testing.T) {
	for name, command := range map[string][]string{
		"oldest Java": java(t, javaVersions[0], "WithJedis", "none"),
		"newest Java": java(t, javaVersions[1], "WithJedis", "none"),
		"Ruby":        {rubyExample, "none"},
		"PHP":         {"scripts/planted.php", "none"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("LOCKSIM_REUSE", "off") // Every process boots, and must repeat each request of the first.
			program := load(t, command...)
			first := simulate(t, program, alone, "at 1500ms pause c1 gc 11s")
			require.NotEmpty(t, first.Requests)
			for range 4 {
				again := simulate(t, program, alone, "at 1500ms pause c1 gc 11s")
				require.Equal(t, first.trace, again.trace)
				require.Equal(t, first.output, again.output)
			}
		})
	}
}

func TestSnapshotsAndShiftedClocksChangeNoTrace(t *testing.T) {
	command := java(t, javaVersions[1], "WithJedis", "none")
	forked := load(t, command...)
	t.Setenv("LOCKSIM_REUSE", "off")
	cold := load(t, command...)
	for _, start := range []time.Duration{0, time.Minute} { // These get the true clock.
		simulate(t, forked, []time.Duration{start})
	}
	for i, fault := range []string{"at 2s pause c1 gc 11s", "at 3s reset c1 r1", "at 2s partition c1|r1 5s", "at 2s clock-step c1 -1h"} {
		start := []time.Duration{time.Second + time.Duration(i)*100_100*time.Microsecond}
		want, got := simulate(t, cold, start, fault), simulate(t, forked, start, fault)
		require.Equal(t, want.trace, got.trace, fault)
		require.Equal(t, want.output, got.output, fault)
	}
}

func TestFindingCanBeShardedSavedAndReplayed(t *testing.T) {
	t.Parallel()
	folder, command := t.TempDir(), []string{"--", "php", "scripts/planted.php", rules.ReleasesForeignLock}
	for _, shard := range []string{"1/2", "2/2"} {
		flags := []string{"test", "--profile", "pauses", "--shard", shard, "--out", folder + "/parts"}
		run(t, simrun(t, append(flags, command...)...), pass)
	}
	merged := said(t, simrun(t, "merge", folder+"/parts", "--html", folder+"/page.html"), fail)
	require.Contains(t, merged, "scripts/planted.php:30 ")
	replay := "test --profile pauses --show " + rules.ReleasesForeignLock
	require.Contains(t, merged, "Replay: simrun "+replay+" "+strings.Join(command, " "))

	saved := filepath.Join(folder, "saved.txt")
	run(t, simrun(t, slices.Concat(strings.Fields(replay), []string{"--fail-fast", "--save", saved}, command)...), fail)
	require.Contains(t, said(t, simrun(t, "run", saved), pass), "overlapping")
}

func TestJarHasLinesInItsProject(t *testing.T) {
	t.Parallel()
	project := t.TempDir()
	require.NoError(t, os.CopyFS(project, os.DirFS("java")))
	classpath := filepath.SplitList(installed(t, "LOCKSIM_CLASSPATH"))
	manifest, jar := filepath.Join(project, "manifest"), filepath.Join(project, "target", "app.jar")
	require.NoError(t, os.WriteFile(manifest, []byte("Class-Path: "+strings.Join(classpath[1:], "\n  ")+"\n"), 0o600))
	require.NoError(t, os.Mkdir(filepath.Dir(jar), 0o700))
	run(t, exec.Command("jar", "-c", "-f", jar, "-m", manifest, "-e", "planted.WithJedis", "-C", classpath[0], "."), 0)

	requests := simulate(t, load(t, jar, rules.ReleasesForeignLock), []time.Duration{0}).Requests
	site := requests[len(requests)-1].Caller.Stack[0]
	require.Equal(t, filepath.Join(project, "src/planted/WithJedis.java"), site.File)
	require.Contains(t, sourceLine(t, site.File, site.Line), "BUG "+rules.ReleasesForeignLock)
}

// Redisson sends from its event loops.
func TestRedissonRequestsBelongToTheUsersCalls(t *testing.T) {
	t.Parallel()
	for _, version := range javaVersions {
		program := load(t, java(t, version, "WithRedisson", rules.ReleasesForeignLock)...)
		first := simulate(t, program, alone)
		var lines []string
		var threads []uint64
		for _, r := range first.Requests {
			if !strings.Contains(r.Text, "doc") {
				continue
			}
			require.NotEmpty(t, r.Caller.Stack, r.Text)
			line := strings.TrimSpace(sourceLine(t, r.Caller.Stack[0].File, r.Caller.Stack[0].Line))
			if len(lines) == 0 || line != lines[len(lines)-1] { // A script is sent again once the server has it.
				lines, threads = append(lines, line), append(threads, r.Caller.Thread)
			}
		}
		require.Equal(t, []string{
			"if (!lock.tryLock()) {",
			"RedissonClient redis = Redisson.create(config);", // The watchdog runs on a thread that this call has started.
			`if (bug.equals("ignores-lost-lock") || lock.isHeldByCurrentThread()) {`,
			`redis.getBucket("doc").set(System.getenv("NAME"));`,
			"lock.forceUnlock(); // BUG releases-foreign-lock",
		}, lines, version)
		main := threads[0]
		require.NotEqual(t, main, threads[1])
		require.Equal(t, []uint64{main, main, main}, threads[2:])
		require.Equal(t, first.trace, simulate(t, program, alone).trace)
	}
}

func TestVirtualThreadsAreSeparateJobs(t *testing.T) {
	t.Parallel()
	callers := map[string][]guest.Caller{}
	for _, r := range simulate(t, load(t, java(t, javaVersions[1], "Jobs")...), alone).Requests {
		if key, found := strings.CutPrefix(r.Text, "INCR "); found {
			callers[key] = append(callers[key], r.Caller)
		}
	}
	first, second := callers["first"], callers["second"]
	require.Equal(t, []int{2, 2}, []int{len(first), len(second)})
	require.True(t, first[1].Continues(first[0]) && second[1].Continues(second[0]))
	require.False(t, second[1].Continues(first[0]) || first[1].Continues(second[0]))
	require.Contains(t, sourceLine(t, second[0].Stack[0].File, second[0].Stack[0].Line), "redis.incr")
}
