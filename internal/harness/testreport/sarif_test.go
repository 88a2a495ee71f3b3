package testreport

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/guest"
)

func TestSARIFSuitsGitHub(t *testing.T) {
	f := Finding{Rule: "releases-foreign-lock", Level: "error", Site: guest.Site{File: "worker"}, Detail: "EVAL {GET KEYS[1]}"}
	result := f.sarif(Member{})
	require.Equal(t, "error", result.Level)
	require.Contains(t, result.Message.Text, `EVAL {{GET KEYS\[1\]}}`)
	require.Equal(t, 1, result.Locations[0].Physical.Region.StartLine)

	f.Allowed, f.Site.Line = true, 7
	result = f.sarif(Member{})
	require.Equal(t, "note", result.Level)
	require.Len(t, result.Suppressions, 1)
	require.Equal(t, 7, result.Locations[0].Physical.Region.StartLine)
}
