package postgres

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A column that is mistaken for a part of a lease would not be judged as data.
func TestLeaseColumns(t *testing.T) {
	for definition, want := range map[string]string{
		"job_locks id owner expires_at":       "id owner expires_at",
		"shedlock id lock_until locked_by":    "id lock_until locked_by",
		"jobs id result locked_by locked_at":  "locked_by locked_at",
		"election id holder valid_until term": "holder valid_until",
		"accounts id owner balance":           "",
		"sessions id expires_at":              "",
		"blocks id clock lock_version":        "",
		"releases id notes":                   "",
		"leaderboard id score":                "",
	} {
		words := strings.Fields(definition)
		lease := findLeaseColumns(&table{Name: words[0], Key: words[1:2], Columns: words[1:]})
		require.Equal(t, want, strings.Join(lease.all, " "), definition)
	}
}
