package gobinary

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUnknownReleaseIsRefused(t *testing.T) {
	require.NoError(t, CheckRelease("go1.26.8"))
	for _, release := range []string{"go1.25.3", "go1.27rc1", "devel"} {
		require.ErrorContains(t, CheckRelease(release), "want go1.26", release)
	}
}
