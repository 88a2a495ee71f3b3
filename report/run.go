package report

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"locksim/internal/base/escape"
	"locksim/internal/simulator/linearizability"
	"locksim/internal/simulator/steps"
	"locksim/scenarios"
	"locksim/tell"
	"locksim/trial"
)

// Run is a run to be shown, and what it is held against: one run, or as many as the
// share takes that is expected of them.
type Run struct {
	// Scenario has the parameters of the run.
	Scenario *scenarios.Scenario
	Seed     uint64
	// Result is that of the first run.
	Result *trial.Result
	// Expected is what has to come out; nil where nobody has said.
	Expected *scenarios.Expectation
	// Hits is in how many of Runs what is expected of a share of them happened.
	Hits, Runs int
	// Control is what was run beside it; nil for nothing. Err is why that cannot be run so.
	Control *Run
	Err     error
	// Schedule is the file whose schedule took the place of the scenario's own,
	// "-" for standard input; empty for none.
	Schedule string
}

// share is what is expected of many runs together; nil where each is judged by itself.
func (r *Run) share() *scenarios.Share {
	if r.Expected == nil {
		return nil
	}
	return r.Expected.Share
}

// Count counts a run with the next seed.
func (r *Run) Count(result *trial.Result) {
	r.Runs++
	if s := r.share(); s != nil && s.Holds(result) {
		r.Hits++
	}
}

// title is the name and the settings.
func (r *Run) title() string {
	return strings.Join(append([]string{r.Scenario.Name}, r.Scenario.Settings()...), " ")
}

// outcome is what came out, in a line.
func (r *Run) outcome() string {
	if r.Err != nil {
		return r.Err.Error()
	}
	if s := r.share(); s != nil {
		return fmt.Sprintf("%s of %s: %s", r.percent(), tell.Count(r.Runs, "run"), s.Of())
	}
	var b strings.Builder
	b.WriteString(words(&r.Result.Verdicts))
	if r.Expected != nil {
		for _, l := range r.Expected.Measured(r.Result) {
			fmt.Fprintf(&b, "; %s: %s", l.Of, l.Want)
		}
	}
	return b.String()
}

// linearizability runs porcupine on the history and compares it with the promise verdict.
func (r *Run) linearizability() (linearizability.Result, error) {
	result, err := linearizability.Check(r.Result.History, r.Result.Promise.Status)
	if err != nil {
		err = fmt.Errorf("seed %d: %w", r.Seed, err)
	}
	return result, err
}

// percent is the share of the runs in which it happened.
func (r *Run) percent() string {
	return fmt.Sprintf("%.1f %%", 100*float64(r.Hits)/float64(max(r.Runs, 1)))
}

// told is what a case from the field says besides, where the run is the case as it was reported.
func (r *Run) told() *scenarios.Case {
	if r.Schedule != "" || len(r.Scenario.Settings()) > 0 {
		return nil
	}
	return r.Scenario.Case
}

// Judgement says whether a run came out as it had to.
type Judgement uint8

// The judgements.
const (
	// Unjudged: there is no expectation, and every verdict is decided; or there are too
	// few runs to judge a share of them.
	Unjudged Judgement = iota
	AsExpected
	NotAsExpected
	// Undecided: a verdict is unknown, and those that are decided contradict no expectation; or
	// the expectation is about a fault that is anchored at a step that does not exist.
	Undecided
)

// Judgement judges the run by itself.
func (r *Run) Judgement() Judgement {
	single := r.Expected != nil && r.Expected.Share == nil
	switch {
	case single && r.Expected.Contradicted(r.Result):
		return NotAsExpected
	case scenarios.Undecided(r.Result):
		return Undecided
	case single && len(r.Expected.Differences(r.Result)) > 0:
		return NotAsExpected
	case r.Expected != nil && slices.ContainsFunc(r.Result.Missed, steps.Unknown):
		return Undecided
	case !single:
		return Unjudged
	}
	return AsExpected
}

// Together judges all runs: by their share where one is expected, else the one.
func (r *Run) Together() Judgement {
	s := r.share()
	if s == nil {
		return r.Judgement()
	}
	near, ok := s.Near(r.Hits, r.Runs)
	switch {
	case !ok:
		return Unjudged
	case near:
		return AsExpected
	}
	return NotAsExpected
}

// Command is the command line that makes the run again, quoted for a POSIX shell, without the seed
// where it is 0. A schedule from standard input has to be put there again.
func (r *Run) Command() string {
	words := []string{"simrun", "run", escape.Operand(r.Scenario.File())}
	for _, setting := range r.Scenario.Settings() {
		words = append(words, "--set", setting)
	}
	if r.Seed != 0 {
		words = append(words, "--seed", strconv.FormatUint(r.Seed, 10))
	}
	if r.Schedule != "" {
		words = append(words, "--schedule", r.Schedule)
	}
	for i, w := range words {
		words[i] = Quote(w)
	}
	return strings.Join(words, " ")
}

// Quote makes a word of text for a POSIX shell.
func Quote(text string) string {
	if escape.Line(text) != text {
		return escape.Shell(text)
	}
	const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789@%+=:,./_-"
	if text != "" && strings.Trim(text, plain) == "" {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
