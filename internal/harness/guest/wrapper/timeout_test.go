package wrapper

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestArgumentsOfTimeout(t *testing.T) {
	for line, want := range map[string]Timeout{
		"1.5m job -k 1":                              {After: 90 * time.Second, Signal: "TERM"},
		"-k 5 -sINT -- 1d job":                       {After: 24 * time.Hour, KillAfter: 5 * time.Second, Signal: "INT"},
		"--kill-after=1h --preserve-status 0 job":    {KillAfter: time.Hour, Signal: "TERM", preservesStatus: true},
		"--signal KILL --foreground --verbose 1 job": {After: time.Second, Signal: "KILL"},
		"-k 5": {},
	} {
		got, err := parseTimeout(strings.Fields(line))
		require.NoError(t, err, line)
		require.Equal(t, want, got, line)
	}
	for _, line := range []string{"--other 1 job", "soon job", "-k soon 1 job"} {
		_, err := parseTimeout(strings.Fields(line))
		require.Error(t, err, line)
	}
}
