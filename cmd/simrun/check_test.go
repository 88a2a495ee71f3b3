package main

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/quoted"
	"locksim/logbook"
	"locksim/tell"
)

// TestIncident: docs/guide/check-logs.md shows what simrun check says, and its picture. To
// renew the picture: simrun check docs/incident/night.jsonl --svg docs/incident/night.svg
func TestIncident(t *testing.T) {
	t.Chdir("../..")
	picture := filepath.Join(t.TempDir(), "night.svg")
	var out bytes.Buffer
	a := &app{out: &out, err: &out}
	require.Equal(t, exitUnexpected, a.main(t.Context(), []string{"check", "docs/incident/night.jsonl", "--svg", picture}))
	quoted.Require(t, "docs/guide/check-logs.md", "simrun check docs/incident/night.jsonl", out.String())
	want, err := os.ReadFile("docs/incident/night.svg")
	require.NoError(t, err)
	drawn, err := os.ReadFile(picture)
	require.NoError(t, err)
	require.Equal(t, string(want), string(drawn))
}

func TestLongListOfIncidentsIsCapped(t *testing.T) {
	var out bytes.Buffer
	writeIncidents(tell.NewPage(&out, tell.Options{}), make([]logbook.Incident, 25))
	require.Contains(t, out.String(), "\n  20  ")
	require.NotContains(t, out.String(), "\n  21  ")
	require.Contains(t, out.String(), "And 5 more")
}
