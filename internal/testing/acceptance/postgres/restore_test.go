package postgres

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// These tests are not parallel, so that each run gets the server of the one before.

func TestNoRunLeavesARowBehind(t *testing.T) {
	const insert = "INSERT INTO accounts VALUES (7, 0)"
	for _, earlier := range []string{
		insert, "BEGIN;" + insert + ";ROLLBACK", insert + ", (1, 0)", "TRUNCATE accounts",
		"INSERT INTO accounts SELECT 7 + n, length(pg_sleep(n * 1e8)::text) FROM generate_series(0, 1) n",
	} {
		run(t, targetOf(t, func(s *session) { s.try("%s", earlier) }), time.Second)
		var places []string
		run(t, targetOf(t, func(s *session) {
			places = append(places, s.try("INSERT INTO accounts SELECT max(id) + 1, 0 FROM accounts RETURNING id, ctid"))
		}), time.Second)
		require.Equal(t, []string{"3,(0,3)", "4,(0,4)"}, places, earlier)
	}
}

func TestCatalogHasOneOrderAfterAnyRun(t *testing.T) {
	var orders []string
	for _, table := range []string{"locks", "leaders", "leases", "locks"} {
		run(t, targetOf(t, func(s *session) {
			orders = append(orders, s.try("SELECT string_agg(relname, ' ') FROM pg_class WHERE relnamespace = 'public'::regnamespace"))
			s.do("INSERT INTO %s (name) VALUES ('%s')", table, s.Name())
		}), time.Second)
	}
	for _, order := range orders {
		require.Equal(t, orders[0], order)
	}
}
