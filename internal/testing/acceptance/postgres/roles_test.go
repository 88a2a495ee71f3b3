package postgres

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/explore"
	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol/postgres/wire"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/pinned"
)

// The manual's page on ALTER ROLE has the order: the client, the role in the database, the role, and the database.
func TestALoginGetsTheSettingsOfItsRole(t *testing.T) {
	t.Parallel()
	const schema = `CREATE ROLE shop LOGIN; CREATE ROLE plain LOGIN;
		ALTER DATABASE live SET lock_timeout = '1s';
		ALTER ROLE app SET lock_timeout = '2s';
		ALTER ROLE shop IN DATABASE live SET lock_timeout = '4s';
		ALTER ROLE shop SET lock_timeout = '3s';
		ALTER ROLE shop SET log_statement = 'all';
		ALTER ROLE shop SET default_transaction_isolation = 'repeatable read';`
	for _, way := range []string{"directly", "through a pooler", "after a set-up"} {
		t.Run(way, func(t *testing.T) {
			var got []string
			db := database.Postgres{Schema: schema}
			want := []string{"2s read committed", "1s read committed", "4s repeatable read", "5s repeatable read"}
			if way == "through a pooler" {
				db.Pooler, want[3] = database.TransactionMode, want[2]
			}
			target := deployed(t, targetOf(t, func(s *session) {
				got = nil
				for _, login := range [][]string{{"anyone"}, {"plain"}, {"shop"}, {"shop", "options", "-c lock_timeout=5s"}} {
					s.conn = s.Dial("db:5432")
					s.exchange(wire.Startup(wire.Version3, append([]string{"user"}, login...)...))
					got = append(got, s.do("RESET ALL; SELECT current_setting('lock_timeout') || ' ' || current_setting('transaction_isolation')"))
				}
			}), db)
			if way == "after a set-up" {
				pinned.Only(t)
				target.Setup = []process.Program{targetOf(t, func(*session) {}).Program}
				target = explore.Prepare(t.Context(), target, explore.Options{})
			}
			log, _ := observe(t, target, alone)
			require.Equal(t, want, got)
			require.Equal(t, "the settings of the role plain or shop", log.Omissions[0].What)
		})
	}
}
