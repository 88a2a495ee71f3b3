package quoted

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/testreport"
)

var (
	commented = regexp.MustCompile(`(?m)^simrun test (.*?) +# (PASS|FAIL)(?:: (\S+)|, data (\w+))?$`)
	verdict   = regexp.MustCompile(`# *(PASS|FAIL|INCONCLUSIVE)`)
	changeDir = regexp.MustCompile(`(?m)^cd (\S+)`)
	word      = regexp.MustCompile(`'[^']*'|\S+`)
)

// RequireVerdicts runs each "simrun test" of a guide that has its result in a comment: "# PASS", "# FAIL: RULE",
// or "# PASS, data STATE" for the data after a pause. It runs in the repository, or where the guide has changed to.
// A test that has to fail stops at its first bug. The results are in the order of the guide.
func RequireVerdicts(t *testing.T, guide string, simrun func(t testing.TB, args ...string) *exec.Cmd) []testreport.Result {
	_, source, _, _ := runtime.Caller(0)
	folder := filepath.Join(filepath.Dir(source), "../../..")
	text, err := os.ReadFile(filepath.Join(folder, "docs/guide", guide))
	require.NoError(t, err)
	if cd := changeDir.FindSubmatch(text); cd != nil {
		folder = filepath.Join(folder, string(cd[1]))
	}
	lines := commented.FindAllStringSubmatch(string(text), -1)
	require.NotEmpty(t, lines, "%s states no result", guide)
	require.Len(t, lines, len(verdict.FindAllString(string(text), -1)), "%s states a result in a form that is not run", guide)
	results := make([]testreport.Result, len(lines))
	for i, line := range lines {
		arguments, status, rule, data := line[1], line[2], line[3], line[4]
		t.Run(arguments, func(t *testing.T) {
			args := []string{"test", "--format", "json"}
			if status == "FAIL" {
				args = append(args, "--fail-fast")
			}
			for _, w := range word.FindAllString(arguments, -1) {
				args = append(args, strings.Trim(w, "'"))
			}
			command := simrun(t, args...)
			var messages strings.Builder
			command.Dir, command.Stderr = folder, &messages
			output, err := command.Output()
			r := &results[i]
			require.NoError(t, json.Unmarshal(output, r), "%v\n%s", err, &messages)
			require.EqualValues(t, strings.ToLower(status), r.Status, "%+v\n%+v", r.Findings, r.NotTested)
			if r.Status == testreport.Pass {
				require.Equal(t, r.Runs, r.Completed)
			}
			named := func(f testreport.Finding) bool { return f.Rule == rule }
			require.True(t, rule == "" || slices.ContainsFunc(r.Findings, named), "%+v", r.Findings)
			afterPause := func(f testreport.Fault) bool { return f.ID == "pause" && f.Data == data }
			require.True(t, data == "" || slices.ContainsFunc(r.Faults, afterPause), "%+v", r.Faults)
		})
	}
	return results
}
