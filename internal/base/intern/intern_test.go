package intern

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

// By the birthday bound, about ten pairs of these names share a 32-bit hash.
func TestNamesAreNumberedInOrder(t *testing.T) {
	const count = 300_000
	var table Table
	for range 2 {
		for i := range count {
			if got := table.Add(strconv.Itoa(i)); int(got) != i {
				t.Fatalf("name %d has the number %d", i, got)
			}
		}
	}
	require.Len(t, table.Names(), count)
}

func TestFindAndReset(t *testing.T) {
	var table Table
	_, found := table.Find("")
	require.False(t, found)

	table.Add("a")
	table.Add("")
	number, found := table.Find("")
	require.True(t, found)
	require.EqualValues(t, 1, number)

	table.Reset()
	require.EqualValues(t, 0, table.Add("b"))
	_, found = table.Find("")
	require.False(t, found)
}
