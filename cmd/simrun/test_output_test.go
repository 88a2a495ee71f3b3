package main

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/findings"
	"locksim/internal/harness/testreport"
)

func TestInterruptedTestWritesItsPageWithoutAReplay(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	test := &programTest{app: &app{err: io.Discard}}
	test.html, test.svg = filepath.Join(t.TempDir(), "page.html"), filepath.Join(t.TempDir(), "run.svg")
	found := &findings.Report{Findings: []findings.Finding{{Rule: "lost-update"}}, Crash: &findings.Crash{}}
	result := testreport.New(found, testreport.Options{Replay: func(id string) string { return "--show " + id }})
	require.NoError(t, test.draw(ctx, found, result))
	page, err := os.ReadFile(test.html)
	require.NoError(t, err)
	require.Contains(t, string(page), "--show lost-update")
	require.NoFileExists(t, test.svg, "it would say that there is no counterexample")
}
