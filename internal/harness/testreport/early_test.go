package testreport

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/findings"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/rules"
)

func TestEarlyFindingHasARelativePath(t *testing.T) {
	file, err := filepath.Abs("job.py")
	require.NoError(t, err)
	var out strings.Builder
	found := findings.Finding{Rule: rules.ReleasesForeignLock, Stack: []guest.Site{{File: file, Line: 7}}}
	require.NoError(t, WriteEarly(&out, found, Options{}))
	require.Contains(t, out.String(), " at job.py:7: ")
}
