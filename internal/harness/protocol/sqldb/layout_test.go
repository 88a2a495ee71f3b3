package sqldb

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// A saved scenario has its layouts as text, which a user may have edited.
func TestLayoutsAsOptions(t *testing.T) {
	saved := &layout{Table: `"A b"`, Key: []string{"k"}, Owners: []string{"w"}, Free: map[string][]string{"w": {"", "red"}}}
	option, err := saved.option()
	require.NoError(t, err)
	layouts, err := parseLayouts([]string{"cluster", option})
	require.NoError(t, err)
	require.Equal(t, map[string]*layout{saved.Table: saved}, layouts)

	_, err = parseLayouts([]string{"lease:jobs"})
	require.ErrorContains(t, err, `protocol option "lease:jobs"`)
}
