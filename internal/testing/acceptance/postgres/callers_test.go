package postgres

import (
	"net/http"
	"path"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/simulator/database"
	"locksim/internal/testing/guesttest"
)

func TestCallerIsVariedToAnotherSeededUser(t *testing.T) {
	t.Parallel()
	race := func(lock string) result {
		target := targetOf(t, func(s *session) {
			s.Serve(":80", func(request string) int {
				user := path.Base(request)
				if s.try("SELECT count(*) FROM member WHERE name = '%s'", user) != "1" {
					return http.StatusNotFound
				}
				return routes{"buy": "BEGIN|SELECT 1 FROM member WHERE name = '" + user + "' FOR UPDATE|SELECT n FROM tally" + lock +
					"|UPDATE tally SET n = LAST + 1|COMMIT"}.handle(s, "POST /buy")
			})
		})
		target.Program.Requests = []string{guesttest.Request("POST /buy/ann")}
		db := database.Postgres{Schema: `CREATE TABLE tally (id int PRIMARY KEY, n int); INSERT INTO tally VALUES (1, 5);
			CREATE TABLE member (name text PRIMARY KEY); INSERT INTO member VALUES ('ann'), ('bob');`}
		return firstBug(t, deployed(t, target, db), "everyday", 20)
	}
	found := race("").Findings
	require.NotEmpty(t, found)
	require.Contains(t, found[0].Detail, "the first sends ann, and the next bob")
	require.Empty(t, race(" FOR UPDATE").Findings)
}
