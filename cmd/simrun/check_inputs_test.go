package main

import (
	stdjson "encoding/json"
	"encoding/xml"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// checkSample runs simrun check on a file in testdata/logs, followed by any flags.
func checkSample(t *testing.T, commandLine string, more ...string) (code int, output string) {
	var out strings.Builder
	a := &app{out: &out, err: &out}
	return a.main(t.Context(), append(strings.Fields("check testdata/logs/"+commandLine), more...)), out.String()
}

func TestCheckVerdicts(t *testing.T) {
	for want, commandLines := range map[string][]string{
		"1 fail: kept overlapping damaged": {
			"night.jsonl", "owner-null.jsonl", "cr-line-ends.jsonl", "newest-first.jsonl", "epoch-seconds.jsonl",
			"jepsen-minute-20.jsonl", "slog-other-lines.jsonl", "slog-duration.jsonl", "zap.jsonl", "python-time.jsonl",
			"cut-off.jsonl", "kubectl-prefix.log", "array.json", "export.csv", "night.jsonl.gz", "jepsen.edn",
			"two-incidents.jsonl", "token-text.jsonl --field token=",
		},
		"1 fail: broken overlapping none": {"overlap.jsonl", "two-on-a-line.jsonl"},
		"0 pass: kept exclusive none": {
			"turns.jsonl", "quiet-long.jsonl", "lock-lines.log", "lock-called-lock.jsonl",
			"lock-called-key.jsonl --field lock=key", "again-counts.jsonl --again counts",
		},
		"3 inconclusive: unknown unknown unknown": {"invokes-only.jsonl"},
		"3 inconclusive: broken exclusive none":   {"again-counts.jsonl"},
	} {
		for _, commandLine := range commandLines {
			code, output := checkSample(t, commandLine, "--format", "json")
			var got struct {
				Result                  string
				Promise, Belief, Damage struct{ Status string }
			}
			require.NoError(t, stdjson.Unmarshal([]byte(output), &got), output)
			assert.Equal(t, want, fmt.Sprintf("%d %s: %s %s %s", code, got.Result, got.Promise.Status, got.Belief.Status, got.Damage.Status), commandLine)
		}
	}
}

func TestCheckExplainsItsInput(t *testing.T) {
	for commandLine, want := range map[string]string{
		"time-null.jsonl":                  "line 3: the record has no time",
		"token-text.jsonl":                 "want a whole number",
		"lock-called-key.jsonl":            "--field lock=key. note Ignored fields: level, msg, key.",
		"invokes-only.jsonl":               "no process ever acquired a lock",
		"slog-other-lines.jsonl":           "1 unrelated line skipped",
		"cut-off.jsonl":                    "line 16 is cut off",
		"newest-first.jsonl":               "Read as JSON, newest first",
		"two-incidents.jsonl":              "FAIL 2 incidents",
		"two-incidents.jsonl --incident 2": "accepts w1's write",
		"two-incidents.jsonl --incident 3": "has 2 incidents",
		"night.jsonl --field lock=lokc":    `no record has a field "lokc"`,
	} {
		_, output := checkSample(t, commandLine)
		assert.Contains(t, strings.Join(strings.Fields(output), " "), want, commandLine)
	}
}

func TestCheckPictures(t *testing.T) {
	for file, want := range map[string]string{
		"colour-in-names.jsonl": `w1\x1b[31m`, "newline-in-names.jsonl": `w1\npromise`,
		"quiet-long.jsonl": "w1", "invokes-only.jsonl": "The result is unknown", "again-counts.jsonl": "Inconclusive: 1 possible incident",
	} {
		path := filepath.Join(t.TempDir(), "out.svg")
		_, output := checkSample(t, file, "--svg", path)
		assert.NotContains(t, output, "\x1b", file)
		assert.Equal(t, 1, strings.Count(output, "\npromise"), file)
		svg, err := os.ReadFile(path)
		require.NoError(t, err)
		assert.NoError(t, xml.Unmarshal(svg, new(struct{})), file)
		assert.Contains(t, string(svg), want, file)
	}
}

func TestCheckSaysWhenNobodyContends(t *testing.T) {
	for file, want := range map[string]string{
		"lock-called-lock.jsonl": "PASS  no violation found, but no two processes contend for a lock\n", "turns.jsonl": "PASS  no violation found\n",
	} {
		_, output := checkSample(t, file)
		assert.Contains(t, output, want)
	}
}
