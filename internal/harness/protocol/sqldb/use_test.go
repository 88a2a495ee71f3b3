package sqldb

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/protocol/sqldb/sqltext"
)

func TestWhichOperatorsOrderValues(t *testing.T) {
	for sql, want := range map[string]bool{"fence <= 1": true, "1 > fence": true, "owner <> 1": false, "doc->>'owner' = '1'": false} {
		require.Equal(t, want, (&Call{Tokens: sqltext.Split(sql)}).comparesBySize(), sql)
	}
}
