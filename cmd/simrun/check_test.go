package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/logbook"
	"locksim/tell"
)

// TestIncident: docs/guide/check-logs.md shows what simrun check says, its picture, and code that compiles. To
// renew the picture: simrun check docs/incident/night.jsonl --svg docs/incident/night.svg
func TestIncident(t *testing.T) {
	t.Chdir("../..")
	page, err := os.ReadFile("docs/guide/check-logs.md")
	require.NoError(t, err)
	picture := filepath.Join(t.TempDir(), "night.svg")
	var out bytes.Buffer
	a := &app{out: &out, err: &out}
	require.Equal(t, exitUnexpected, a.main(t.Context(), []string{"check", "docs/incident/night.jsonl", "--svg", picture}))
	require.Contains(t, string(page), "```\n"+out.String()+"```\n")
	want, err := os.ReadFile("docs/incident/night.svg")
	require.NoError(t, err)
	drawn, err := os.ReadFile(picture)
	require.NoError(t, err)
	require.Equal(t, string(want), string(drawn))

	code, err := os.ReadFile("logbook/example_test.go")
	require.NoError(t, err)
	_, logger, _ := strings.Cut(string(code), "verbatim.\n\n")
	logger, _, _ = strings.Cut(logger, "\nfunc Example()")
	require.Contains(t, string(page), "```go\n"+logger+"```\n")
}

func TestLongListOfIncidentsIsCapped(t *testing.T) {
	var out bytes.Buffer
	writeIncidents(tell.NewPage(&out, tell.Options{}), make([]logbook.Incident, 25))
	require.Contains(t, out.String(), "\n  20  ")
	require.NotContains(t, out.String(), "\n  21  ")
	require.Contains(t, out.String(), "And 5 more")
}
