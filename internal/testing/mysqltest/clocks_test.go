//go:build mysql

package mysqltest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol/mysql/wire"
	"locksim/internal/harness/runner"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
)

// requireListedFor runs one copy, whose login ends with the name of its driver.
func requireListedFor(t *testing.T, want, driver string, work func(*session)) {
	db := database.MySQL{Schema: `CREATE TABLE docs (id char(36) PRIMARY KEY, n int, tiny tinyint, us datetime(6));
		INSERT INTO docs VALUES ('a', 0, 0, NULL), ('2026-01-01', 0, 0, NULL)`}
	t.Run(want, func(t *testing.T) {
		job := process.Program{Path: "job", Runtime: guesttest.Program(func(p *guesttest.Process) {
			s := &session{Process: p, conn: p.Dial("db.example:3306")}
			_, err := s.conn.Read(make([]byte, 512))
			require.NoError(t, err)
			login := wire.Login{Collation: 255, Database: "app"}.As("anyone")
			login.Body = append(login.Body, driver...)
			s.exchange(0, login)
			work(s)
		})}
		job.Unmarked, job.Lock = true, evidence.Patterns{"named-lock:*"}
		target := harness.Deployment{Databases: []database.Resource{db}}.Target(job)
		_, log := simulate(t, target, runner.Case{Starts: []time.Duration{0}, Horizon: time.Minute}, 0)
		wiretest.RequireListed(t, want, log)
	})
}

func TestServerTimeThatComesBackInMillisecondsIsListed(t *testing.T) {
	for _, c := range []struct{ want, driver, clock string }{
		{"microseconds", "Node-MySQL-2", "now(6)"}, {"", "Node-MySQL-2", "now(3)"}, {"", "Node-MySQL-2", "now()"}, {"", "pymysql", "now(6)"},
	} {
		requireListedFor(t, c.want, c.driver, func(s *session) {
			s.try("UPDATE docs SET us = %s WHERE id = 'a'", c.clock)
			s.try("DELETE FROM docs WHERE id = 'a' AND us = '%s'", s.try("SELECT us FROM docs WHERE id = 'a'"))
		})
	}
}

func TestLockWithTheDateInItsNameIsListed(t *testing.T) {
	for _, c := range []struct{ want, suffix, row string }{
		{"midnight", "curdate()", "a"}, {"midnight", "'20260101'", "a"}, {"", "curdate()", "2026-01-01"}, {"", "'2026-03-07'", "a"},
	} {
		requireListedFor(t, c.want, "", func(s *session) {
			s.try("SELECT GET_LOCK(concat('job:', %s), 1)", c.suffix)
			s.try("UPDATE docs SET n = 1 WHERE id = '%s'", c.row)
		})
	}
}

func TestNewestRowByUUIDIsListed(t *testing.T) {
	for order, want := range map[string]string{"id": "UUID", "n": ""} {
		requireListedFor(t, want, "", func(s *session) {
			s.try("SELECT GET_LOCK('a', 1)")
			s.try("SELECT n FROM docs WHERE n > 0 ORDER BY %s DESC LIMIT 1", order)
			s.try("INSERT INTO docs (id) VALUES (uuid())")
		})
	}
}

func TestVersionThatCanSaturateIsListed(t *testing.T) {
	for _, c := range []struct{ want, mode, change string }{
		{"maximum", "", "tiny = tiny + 1 WHERE tiny = 0"},
		{"", "TRADITIONAL", "tiny = tiny + 1 WHERE tiny = 0"},
		{"", "", "n = n + 1 WHERE n = 0"},
		{"", "", "tiny = 1 WHERE tiny = 0"},
	} {
		requireListedFor(t, c.want, "", func(s *session) {
			s.try("SET sql_mode = '%s'", c.mode)
			s.try("UPDATE docs SET %s AND id = 'a'", c.change)
		})
	}
}
