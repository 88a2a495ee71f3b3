//go:build unix

package shardfile

import (
	"encoding/json"
	"net/url"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/findings"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/runner"
)

func TestShardHasNoAbsolutePaths(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "my app (2)")
	require.NoError(t, os.Mkdir(folder, 0o700))
	t.Chdir(folder)
	file := filepath.Join(folder, "job.py")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	output := []string{`File "` + file + `", line 3`, "at (" + (&url.URL{Scheme: "file", Path: file}).String() + ":3:1)", "POST /orders/7"}
	report := &findings.Report{
		Findings: []findings.Finding{{Stack: []guest.Site{{File: file}}, Detail: "It prints: " + output[0]}},
		Crash:    &findings.Crash{Output: output},
		Gaps:     []runner.Gap{{Reason: "its interpreter failed: " + file + ":3", Output: output}},
	}
	shard := FromTest(Search{}, Test{Report: report})
	text, err := json.Marshal(shard)
	require.NoError(t, err)
	require.NotContains(t, string(text), filepath.Dir(folder))
	require.Equal(t, []string{`File "job.py", line 3`, "at (job.py:3:1)", "POST /orders/7"}, shard.Test.Report.Crash.Output)
	require.Contains(t, report.Crash.Output[0], file, "the original has changed")
}
