package main

import (
	"bytes"
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/history"
	"locksim/trial"
)

func traceOf(t *testing.T, text string) string {
	spec, err := trial.Parse("system: {lease: {ttl: 10s}}\nresources: [{store: {name: doc}}]\nlatency: {default: [1ms]}\n" + text)
	require.NoError(t, err)
	result, err := trial.Run(spec)
	require.NoError(t, err)
	var trace bytes.Buffer
	require.NoError(t, history.Encode(&trace, result.History))
	return trace.String()
}

func checkTrace(t *testing.T, trace string) (code int, output string) {
	var out strings.Builder
	a := &app{in: strings.NewReader(trace), out: &out, err: io.Discard}
	return a.main(t.Context(), []string{"check", "-"}), out.String()
}

func TestTruncatedTraceOfAFinishedRunNeverPasses(t *testing.T) {
	t.Parallel()
	trace := traceOf(t, "clients: {c1: acquire; write doc; release, c2: until 1s; acquire; work 5s; release}")
	code, _ := checkTrace(t, trace)
	require.Zero(t, code)
	lines := strings.SplitAfter(strings.TrimSpace(trace), "\n")
	for n := 1; n < len(lines); n++ {
		code, _ := checkTrace(t, strings.Join(lines[:n], ""))
		require.NotZero(t, code, "%d lines", n)
	}
}

func TestTraceThatEndsAtItsHorizon(t *testing.T) {
	t.Parallel()
	trace := traceOf(t, "clients: {c1: acquire; write doc; work 5s}\nhorizon: 3s")
	code, output := checkTrace(t, trace)
	require.Zero(t, code)
	require.Contains(t, output, "The run ended at its horizon")

	request := regexp.MustCompile(`"verb":"request".*"peer":"doc".*\n`).FindStringIndex(trace)
	code, output = checkTrace(t, trace[:request[1]])
	require.Equal(t, exitUndecided, code)
	require.Contains(t, output, "looks truncated")
}
