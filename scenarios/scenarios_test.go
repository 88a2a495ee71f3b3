package scenarios_test

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"locksim/check"
	"locksim/history"
	"locksim/internal/testing/thorough"
	"locksim/report"
	"locksim/scenarios"
	"locksim/tell"
	"locksim/trial"
)

// update writes the goldens anew. Read them before you keep them.
var update = flag.Bool("update", false, "write the timelines and hashes in testdata anew")

// TestScenarios runs each scenario twice, and each of its variants and its control, and
// holds them to what their files say. The timeline of the first is one that a person has
// read.
func TestScenarios(t *testing.T) {
	t.Parallel()
	for _, s := range scenarios.All() {
		t.Run(s.Name, func(t *testing.T) {
			t.Parallel()
			if want := s.Expected(); want.Share != nil {
				share(t, s)
			} else {
				golden(t, s.Name+".txt", hold(t, s))
			}
			control, err := s.Control()
			require.NoError(t, err)
			also := []*scenarios.Scenario{control}
			for _, settings := range s.Also {
				v, err := s.With(settings)
				require.NoError(t, err)
				also = append(also, v)
			}
			for _, v := range also {
				if v.Expected().Share != nil {
					share(t, v)
				} else {
					hold(t, v)
				}
			}
		})
	}
}

// hold runs s, fails with the command that shows it again when it is not as expected, and
// returns its timeline.
func hold(t *testing.T, s *scenarios.Scenario) string {
	t.Helper()
	spec, err := s.Spec(0)
	require.NoError(t, err)
	result := trial.Test(t, spec)
	require.Empty(t, result.Missed, "%s %v", s.Name, s.Settings())
	want := s.Expected()
	run := &report.Run{Scenario: s, Result: &result}
	if wrong := want.Differences(&result); len(wrong) > 0 {
		t.Errorf("%s\n%s\nagain: %s", strings.Join(wrong, "\n"), want.Because, run.Command())
	}
	var b bytes.Buffer
	require.NoError(t, tell.Timeline(&b, result.History, report.Options{}))
	return b.String()
}

// share runs s as often as it takes to judge a share of its runs; at hand a tenth of that,
// with a tolerance that is as much greater.
func share(t *testing.T, s *scenarios.Scenario) {
	t.Helper()
	want := *s.Expected().Share
	want.Runs = thorough.Draws(want.Runs)
	runner := trial.NewRunner()
	defer runner.Close()
	hits := 0
	for seed := range want.Runs {
		spec, err := s.Spec(uint64(seed))
		require.NoError(t, err)
		r, err := runner.Run(&spec)
		require.NoError(t, err)
		if want.Holds(&r) {
			hits++
		}
	}
	near, ok := want.Near(hits, want.Runs)
	require.True(t, ok && near, "%s %v: %d of %d, want %s", s.Name, s.Settings(), hits, want.Runs, want.String())
}

// TestTraces holds every event of each scenario, byte for byte, by its hash, and the sentence
// that sums it up, which a person has read.
func TestTraces(t *testing.T) {
	if !*update { // else it is alone, and done before the tests that read the hashes go on
		t.Parallel()
	}
	var hashes, sentences strings.Builder
	for _, s := range scenarios.All() {
		r := run(t, trial.NewRunner(), s)
		fmt.Fprintf(&hashes, "%s  %s\n", r.TraceSHA256(), s.Name)
		fmt.Fprintf(&sentences, "%s: %s\n", s.Name, tell.Sentence(r.History, &r.Verdicts))
	}
	golden(t, "traces.sha256", hashes.String())
	golden(t, "sentences.txt", sentences.String())
}

func run(t *testing.T, runner *trial.Runner, s *scenarios.Scenario) trial.Result {
	t.Helper()
	spec, err := s.Spec(0)
	require.NoError(t, err)
	r, err := runner.Run(&spec)
	require.NoError(t, err)
	return r
}

func golden(t *testing.T, name, got string) {
	t.Helper()
	path := filepath.Join("testdata", name)
	if *update {
		require.NoError(t, os.WriteFile(path, []byte(got), 0o644))
	}
	want, err := os.ReadFile(path)
	require.NoError(t, err, "write it with: go test ./scenarios -update")
	require.Equal(t, string(want), got)
}

// TestSameTraceInAnotherProcess, with one processor and with eight.
func TestSameTraceInAnotherProcess(t *testing.T) {
	t.Parallel()
	for _, processors := range []string{"1", "8"} {
		again := exec.Command(os.Args[0], "-test.run=^TestTraces$", "-test.count=1")
		again.Env = append(os.Environ(), "GOMAXPROCS="+processors)
		out, err := again.CombinedOutput()
		require.NoError(t, err, "GOMAXPROCS=%s\n%s", processors, out)
	}
}

// TestSameTraceInParallel: worlds know nothing of each other, nor of what was run
// before in the same one, in whatever order.
func TestSameTraceInParallel(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	text, err := os.ReadFile("testdata/traces.sha256")
	require.NoError(t, err)
	want := strings.Split(strings.TrimSpace(string(text)), "\n")
	for worker := range 3 {
		t.Run(fmt.Sprint(worker), func(t *testing.T) {
			t.Parallel()
			runner := trial.NewRunner()
			defer runner.Close()
			all := scenarios.All()
			for i := range all {
				i := (i*(2*worker+1) + worker) % len(all)
				r := run(t, runner, all[i])
				require.Equal(t, want[i], r.TraceSHA256()+"  "+all[i].Name)
			}
		})
	}
}

// TestControlsTurn: the control of every scenario comes out otherwise.
func TestControlsTurn(t *testing.T) {
	t.Parallel()
	for _, s := range scenarios.All() {
		control, err := s.Control()
		require.NoError(t, err)
		require.NotNil(t, control, s.Name)
		mine, theirs := s.Expected(), control.Expected()
		require.NotNil(t, theirs, "the control of %s", s.Name)
		if mine.Share != nil {
			require.NotEqual(t, mine.Share.Want, theirs.Share.Want, s.Name)
			continue
		}
		require.NotEqual(t, mine.Lines, theirs.Lines, s.Name)
	}
}

// TestPoints: every scenario has its place in the argument, and every point has something
// that was run.
func TestPoints(t *testing.T) {
	t.Parallel()
	runs := map[string]int{}
	for _, s := range scenarios.All() {
		runs[s.Point]++
	}
	for _, p := range scenarios.Points() {
		shown := scenarios.Find(p.Shown)
		require.NotNil(t, shown, "%s shows %q", p.ID, p.Shown)
		require.Equal(t, p.ID, shown.Point)
		for _, line := range []string{p.Question, p.Right} {
			require.LessOrEqual(t, utf8.RuneCountInString(line), 85, "simrun argue has one line for it: %s", line)
		}
	}
	folders, err := filepath.Glob("*/*.txt")
	require.NoError(t, err)
	for _, path := range folders {
		if folder := filepath.Dir(path); folder != "testdata" {
			require.Contains(t, runs, folder, "%s is no point of argument.yaml", path)
		}
	}
}

// TestDefaultsAreTheFiguresOfTheLedger, whatever the files say.
func TestDefaultsAreTheFiguresOfTheLedger(t *testing.T) {
	t.Parallel()
	for name, overlap := range map[string]string{
		"gc-pause": "1.5s", "gc-pause pause=9s": "0s", "gc-pause pause=9500ms": "500ms", "gc-pause pause=10s": "1s",
		"gc-pause pause=10500ms": "1.5s", "gc-pause fencing=on": "1.5s", "gc-pause kind=suspend": "1.5s",
		"redlock-restart": "7.888s", "redlock-restart crash=kill": "7.888s", "redlock-restart-fsync": "0s", "redlock-restart-delayed": "0s",
		"redlock-clock-jump": "8.888s", "redlock-clock-jump-monotonic": "0s", "redlock-gc-in-flight": "0s", "redlock-gc-after-grant": "4.49s",
	} {
		name, settings, _ := strings.Cut(name, " ")
		s, err := scenarios.Find(name).With(settings)
		require.NoError(t, err)
		r := run(t, trial.NewRunner(), s)
		require.Equal(t, overlap, r.Belief.Total.String(), "%s %s", name, settings)
	}
}

func TestSetSaysWhatIsAllowed(t *testing.T) {
	t.Parallel()
	s := scenarios.Find("gc-pause")
	for _, c := range []struct{ key, value, says string }{
		{"paus", "1s", `there is no parameter "paus": want one of ttl, pause, kind, fencing`},
		{"pause", "-1s", `want a value such as 14s: there is "-1s": want a duration such as 14s`},
		{"kind", "nap", `kind cannot be "nap": want one of gc, loop, thread, suspend`},
	} {
		require.EqualError(t, s.Set(c.key, c.value), c.says)
	}
	require.NoError(t, s.Set("pause", "9500ms"))
	require.Equal(t, []string{"pause=9.5s"}, s.Settings())
	require.Nil(t, scenarios.Find("gc-paus"))
}

// TestWhoseKeyNeedsNoValue: where a server records which request had set a key, all keys may have
// one value, and everybody is blamed for the same.
func TestWhoseKeyNeedsNoValue(t *testing.T) {
	t.Parallel()
	runner, erased := trial.NewRunner(), 0
	defer runner.Close()
	for _, s := range scenarios.All() {
		r := run(t, runner, s)
		if !slices.ContainsFunc(r.History.Events, func(e history.Event) bool { return e.Set != 0 }) {
			continue
		}
		erased++
		for i := range r.History.Events {
			if e := &r.History.Events[i]; e.Kind == history.Return || e.Set != 0 {
				e.Value = "locked"
			}
		}
		require.Equal(t, r.Verdicts, check.Verdict(r.History), s.Name)
	}
	require.Greater(t, erased, 50)
}
