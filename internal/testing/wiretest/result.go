package wiretest

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/models/redis"
	"locksim/tell"
	"locksim/trial"
)

// Target returns a program on the default servers, with its set-up.
func Target(program guesttest.Program, setup ...guesttest.Program) runner.Target {
	target := harness.Deployment{System: redis.SetNX{}}.Target(process.Program{Path: "job", Runtime: program})
	for _, s := range setup {
		target.Setup = append(target.Setup, process.Program{Path: "setup", Runtime: s})
	}
	return target
}

// Result tests a target with the everyday faults, and returns the result and its text on one line.
func Result(t *testing.T, target runner.Target) (*testreport.Result, string) {
	t.Helper()
	report, err := explore.Test(t.Context(), target, explore.Options{Profile: experiment.Everyday, FailFast: true})
	require.NoError(t, err)
	result := testreport.New(report, testreport.Options{Program: "job", Replay: func(id string) string { return id }})
	var text strings.Builder
	require.NoError(t, result.WriteText(&text, tell.Options{}))
	return result, strings.Join(strings.Fields(text.String()), " ")
}

// Fault tests a target with the faults of a profile, and returns what one of them does.
func Fault(t *testing.T, target runner.Target, profile experiment.Profile, id string) testreport.Fault {
	t.Helper()
	report, err := explore.Test(t.Context(), target, explore.Options{Profile: profile})
	require.NoError(t, err)
	result := testreport.New(report, testreport.Options{Program: "job", Replay: func(id string) string { return id }})
	i := slices.IndexFunc(result.Faults, func(f testreport.Fault) bool { return f.ID == id })
	require.NotEqual(t, -1, i, result.NotTested)
	return result.Faults[i]
}

// RequireResult requires that the text of [Result] matches a pattern.
func RequireResult(t *testing.T, pattern string, target runner.Target) {
	t.Helper()
	_, text := Result(t, target)
	require.Regexp(t, pattern, text)
}

// SimulateTwice is [Simulate], and then the same with the options that it has learned.
func SimulateTwice(t *testing.T, servers trial.Spec, program guesttest.Program) {
	t.Helper()
	var o process.Options
	for _, readings := range Simulate(t, servers, "", program).LearnedOptions {
		o.Protocol = append(o.Protocol, readings[0].Option)
	}
	SimulateWith(t, servers, "", o, program)
}
