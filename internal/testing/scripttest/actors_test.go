//go:build interpreters && linux

package scripttest

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
)

func TestRequestsKnowTheirLineage(t *testing.T) {
	forEachScript(t, "actors.txtar", onBothVersions, func(t *testing.T, version installation, path string, source []byte) {
		requireLineage(t, version.load(t, path), source)
		if version == newest {
			requireLineage(t, version.loadCommand(t, ".", process.Options{Native: true, Env: []string{nodePath}}, path), source)
		}
	})
	t.Run("goroutines", func(t *testing.T) {
		source, err := os.ReadFile(testdata + "goroutines/main.go")
		require.NoError(t, err)
		requireLineage(t, newest.load(t, testdata+"goroutines"), source)
	})
}

// requireLineage checks the "continues" and "apart" directives of a program.
func requireLineage(t *testing.T, program process.Program, source []byte) {
	label := regexp.MustCompile(`at-\w+`)
	run := simulate(t, program, 1)
	requests := map[string]*evidence.Request{}
	for _, r := range run.Requests {
		requests[label.FindString(r.Text)] = r
	}
	for directive, want := range map[string]bool{"continues": true, "apart": false} {
		for _, line := range directives(source, directive) {
			for pair := range strings.SplitSeq(line, ", ") {
				first, second, _ := strings.Cut(pair, " ")
				earlier, later := requests[first], requests[second]
				require.True(t, earlier != nil && later != nil, "%s was not sent: %s", pair, run.output)
				require.Equal(t, want, run.Continues(later, earlier) || !want && run.Continues(earlier, later), pair)
			}
		}
	}
}
