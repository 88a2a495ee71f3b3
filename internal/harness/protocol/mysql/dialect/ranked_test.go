package dialect

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyAStringParameterComparesAsText(t *testing.T) {
	const sql = "UPDATE t SET k = ? WHERE k <= ?"
	require.NotEmpty(t, Ranked(sql, []string{"0", "''"})("k"))
	require.Empty(t, Ranked(sql, []string{"''", "0"})("k"))
}
