package main

import (
	stdjson "encoding/json"
	"encoding/xml"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/internal/testing/released"
	"locksim/scenarios"
	"locksim/trial"
)

// These tests use the files of earlier releases. Those that run their programs are in the suite of each runtime or server.

// outputWithCode runs simrun, requires an exit code, and returns what it has printed.
func outputWithCode(t *testing.T, want int, args ...string) string {
	t.Helper()
	out := &canceling{then: func() error { return nil }}
	code, said := call(t.Context(), out, args...)
	require.Equal(t, want, code, "simrun %q: %s", args, said)
	return out.text.String()
}

func TestReleasedFlagsExist(t *testing.T) {
	listed := regexp.MustCompile(`(?m)^ +(?:-\w, )?(--[\w-]+)`)
	for line := range strings.Lines(string(released.Read(t, "flags.txt"))) {
		command, flags, _ := strings.Cut(line, "\t")
		help := outputWithCode(t, 0, append(strings.Fields(command), "--help")...)
		today := []string{}
		for _, match := range listed.FindAllStringSubmatch(help, -1) {
			today = append(today, match[1])
		}
		assert.Subset(t, today, strings.Fields(flags), "simrun %s", command)
	}
}

func TestReleasedRunKeepsItsJSONAndTrace(t *testing.T) {
	trace := filepath.Join(t.TempDir(), "trace.jsonl")
	released.AssertJSON(t, "run.json", outputWithCode(t, 0, "run", "redlock-restart", "--format", "json", "--trace", trace))
	written, err := os.ReadFile(trace)
	require.NoError(t, err)
	require.Equal(t, string(released.Read(t, "trace.jsonl")), string(written))
}

func TestReleasedTraceIsChecked(t *testing.T) {
	trace := filepath.Join(released.Copy(t), "trace.jsonl")
	require.Contains(t, outputWithCode(t, 1, "check", trace), "overlapping for 7.888 s")
}

func TestReleasedShardsMergeToTheReleasedResult(t *testing.T) {
	parts, junit := filepath.Join(released.Copy(t), "parts"), filepath.Join(t.TempDir(), "junit.xml")
	released.AssertJSON(t, "test.json", outputWithCode(t, 1, "merge", parts, "--format", "json", "--junit", junit))
	released.AssertJUnit(t, junit)
}

func TestShardsOf49d372eMergeToItsResult(t *testing.T)  { requireMergedShards(t, "49d372e", 136) }
func TestShardsOf9767578cMergeToItsResult(t *testing.T) { requireMergedShards(t, "9767578c", 144) }

func requireMergedShards(t *testing.T, release string, runs int) {
	type finding struct {
		Rule, Level, File string
		Line              int
	}
	var merged struct {
		Runs     int
		Findings []finding
	}
	parts := filepath.Join(released.CopyOf(t, release), "parts")
	require.NoError(t, stdjson.Unmarshal([]byte(outputWithCode(t, 1, "merge", parts, "--format", "json")), &merged))
	require.Equal(t, runs, merged.Runs)
	require.Equal(t, []finding{
		{"releases-foreign-lock", "error", "worker.py", 10}, {"expired-on-arrival", "warning", "worker.py", 6},
	}, merged.Findings)
}

// The strictest schema is junit-10.xsd of Jenkins's xUnit plugin. Only file and line, which
// 5dc75cf wrote and other readers show, may go beyond it, and the failure's text must repeat them.
func TestJUnitKeepsToTheXUnitSchemaButForTheSite(t *testing.T) {
	type element struct {
		XMLName    xml.Name
		Attributes []xml.Attr `xml:",any,attr"`
		Children   []element  `xml:",any"`
		Text       string     `xml:",chardata"`
	}
	schema := map[string][]string{
		"testsuites": nil, "testsuite": {"name", "tests", "failures", "errors", "skipped"},
		"testcase": {"name", "time", "classname", "group"},
		"failure":  {"type", "message"}, "error": {"type", "message"}, "skipped": {"type", "message"}, "system-out": nil,
	}
	junit := filepath.Join(t.TempDir(), "junit.xml")
	outputWithCode(t, 1, "merge", filepath.Join(released.Copy(t), "parts"), "--junit", junit)
	text, err := os.ReadFile(junit)
	require.NoError(t, err)
	sites, elements := 0, make([]element, 1)
	require.NoError(t, xml.Unmarshal(text, &elements[0]))
	for ; len(elements) > 0; elements = append(elements[1:], elements[0].Children...) {
		e, beyond := elements[0], map[string]string{}
		require.Contains(t, schema, e.XMLName.Local)
		for _, a := range e.Attributes {
			if !slices.Contains(schema[e.XMLName.Local], a.Name.Local) {
				beyond[a.Name.Local] = a.Value
			}
		}
		if len(beyond) > 0 {
			sites++
			require.Equal(t, []string{"file", "line"}, slices.Sorted(maps.Keys(beyond)))
			require.Equal(t, "failure", e.Children[0].XMLName.Local)
			require.Contains(t, e.Children[0].Text, beyond["file"]+":"+beyond["line"])
		}
	}
	require.Positive(t, sites)
}

// namedProgram is a program that cannot run.
type namedProgram struct {
	trial.Program
	name string
}

func (p namedProgram) Name() string { return p.name }

func TestReleasedSavedRunsOpen(t *testing.T) {
	unloaded := func(name string) (trial.Program, error) { return namedProgram{name: name}, nil }
	older, newer := released.Copy(t), released.CopyOf(t, "49d372e")
	for _, c := range []struct {
		folder, name string
		resources    []string
		programs     int
	}{
		{older, "saved-python.txt", []string{"doc"}, 1},
		{older, "saved-postgres.txt", []string{"doc", "postgres"}, 1},
		{newer, "saved-request.txt", []string{"doc"}, 2}, // One plays the set-up back.
		{newer, "saved-native.txt", []string{"doc"}, 1},
		{newer, "saved-mysql.txt", []string{"doc", "mysql"}, 1},
	} {
		saved, err := scenarios.Open(filepath.Join(c.folder, c.name), unloaded)
		require.NoError(t, err)
		spec, err := saved[0].Spec(0)
		require.NoError(t, err, c.name)
		var names []string
		for _, resource := range spec.Cast.Resources {
			names = append(names, resource.Name())
		}
		require.Equal(t, c.resources, names, c.name)
		require.Len(t, spec.Cast.Programs, c.programs, c.name)
	}
}
