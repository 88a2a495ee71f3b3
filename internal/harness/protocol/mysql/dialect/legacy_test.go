package dialect

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyTheQueriesOfOldDriversAreRewritten(t *testing.T) {
	const comment = "/* mysql-connector-java-5.1.39 ( Revision: 1 ) */"
	for sql, want := range map[string]string{
		comment + "SELECT @@query_cache_size AS query_cache_size": comment + "SELECT 0 AS query_cache_size",
		"select @@session.tx_read_only":                           "select @@session.transaction_read_only",
		"SELECT '@@tx_isolation'":                                 "SELECT '@@tx_isolation'",
	} {
		require.Equal(t, want, ForOldDrivers(sql))
	}
}
