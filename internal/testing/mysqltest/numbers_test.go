//go:build mysql

package mysqltest

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/guesttest"
	"locksim/models/redis"
)

func TestNumberIsLoweredForOneRunUnlessAConstraintForbidsIt(t *testing.T) {
	service := guesttest.Program(func(p *guesttest.Process) {
		s := connect(p)
		p.Serve(":80", func(string) int {
			s.try("SELECT * FROM hall WHERE id = 'b'")
			return http.StatusOK
		})
	})
	db := database.MySQL{Schema: `CREATE TABLE hall (id varchar(9) PRIMARY KEY, seats int CHECK (seats > 2));
		INSERT INTO hall VALUES ('a', 9), ('b', 30);
		CREATE TRIGGER resize BEFORE UPDATE ON hall FOR EACH ROW SET NEW.seats = 99`}
	target := harness.Deployment{Databases: []database.Resource{db}}.Target(process.Program{Path: "service", Runtime: service})
	target.Program.Requests = []string{guesttest.Request("POST /book")}
	seats := func(lowered evidence.Number, to int) (read evidence.Number) {
		lowered.Value = to
		c := runner.Case{Starts: []time.Duration{0}, Horizon: time.Minute, Approach: runner.Approach{Presets: []evidence.Number{lowered}}}
		_, log := simulate(t, target, c, 0)
		for _, q := range log.Requests {
			for _, read = range q.Numbers {
				require.Equal(t, "seats", read.Column)
			}
		}
		return read
	}
	n := seats(evidence.Number{}, 0)
	require.Equal(t, []int{30, 5, 30}, []int{n.Value, seats(n, 5).Value, seats(n, 2).Value})
}

func TestRemovedRowLeavesNothingToLock(t *testing.T) {
	var rivalGets string
	service := guesttest.Program(func(p *guesttest.Process) {
		s, rival := connect(p), connect(p)
		p.Serve(":80", func(string) int {
			s.try("BEGIN")
			s.try("SELECT * FROM hall WHERE id = 2 FOR UPDATE")
			rivalGets = rival.try("SELECT count(*) FROM hall WHERE id = 2 FOR UPDATE NOWAIT")
			s.try("SELECT * FROM hall")
			return http.StatusOK
		})
	})
	db := database.MySQL{Schema: `CREATE TABLE hall (id int PRIMARY KEY); INSERT INTO hall VALUES (1), (2);
		CREATE TABLE seat (hall int, FOREIGN KEY (hall) REFERENCES hall (id)); INSERT INTO seat VALUES (2)`}
	target := harness.Deployment{Databases: []database.Resource{db}}.Target(process.Program{Path: "service", Runtime: service})
	target.Program.Requests = []string{guesttest.Request("POST /book")}
	foundWithout := func(r evidence.Record) (found []evidence.Record) {
		_, log := simulate(t, target, runner.Case{Starts: []time.Duration{0}, Horizon: time.Minute, Callers: runner.Callers{Lack: r}}, 0)
		for _, q := range log.Requests {
			found = append(found, q.Records...)
		}
		return found
	}
	usual := foundWithout(evidence.Record{})
	require.Len(t, usual, 2)
	require.Equal(t, evidence.EveryRow, usual[1].Identity)
	require.Len(t, foundWithout(usual[0]), 1)
	require.Equal(t, "0", rivalGets)
	require.Empty(t, foundWithout(usual[1]))
	require.Equal(t, usual, foundWithout(evidence.Record{}))
}

// The manual, "AUTO_INCREMENT Handling in InnoDB": an insert that fails loses the value that it has drawn.
func TestStoredIDOfALocksRowIsNotCompared(t *testing.T) {
	const schema = `CREATE TABLE locks (id serial, name varchar(9) UNIQUE, until datetime(6));
		CREATE TABLE accounts (id int PRIMARY KEY, balance int, fence bigint); INSERT INTO accounts VALUES (1, 0, 0)`
	const balance = "SELECT balance FROM accounts WHERE id = 1"
	for readsEarly, want := range map[bool][]string{false: nil, true: {"lost-update"}} {
		job := process.Program{Path: "job", Runtime: guesttest.Program(func(p *guesttest.Process) {
			db, seen := connect(p), ""
			if readsEarly {
				seen = db.try(balance)
			}
			for db.try("INSERT INTO locks (name, until) VALUES ('job', now(6) + INTERVAL 30 SECOND)") != "1" {
				db.try("DELETE FROM locks WHERE name = 'job' AND until < now(6)")
				p.Sleep(300 * time.Millisecond)
			}
			id := db.insertID
			if !readsEarly {
				seen = db.try(balance)
			}
			p.Sleep(time.Second)
			db.try("UPDATE accounts SET balance = %s + 10, fence = %d WHERE id = 1 AND fence < %[2]d", seen, id)
			db.try("DELETE FROM locks WHERE id = %d", id)
		})}
		target := harness.Deployment{System: redis.SetNX{}, Databases: []database.Resource{database.MySQL{Schema: schema}}}.Target(job)
		var rules []string
		for _, f := range test(t, target, "pauses", "6").Findings {
			rules = append(rules, f.Rule)
		}
		require.Equal(t, want, rules)
	}
}

// The owners would be times in 2006 and 2030, and the present in nanoseconds.
func TestOwnerThatLooksLikeATimeIsNone(t *testing.T) {
	const schema = `CREATE TABLE leases (name varchar(9) PRIMARY KEY, owner bigint, at datetime(6));
		INSERT INTO leases VALUES ('job', NULL, '2000-01-01')`
	const deadline, heartbeat = "now(6) + INTERVAL 60 SECOND WHERE (owner IS NULL OR at < now(6))",
		"now(6) WHERE (owner IS NULL OR at < now(6) - INTERVAL 60 SECOND)"
	for owner, expiry := range map[int64]string{1_162_849_870: deadline, 1_900_000_000: heartbeat, 1_767_225_601e9: deadline} {
		job := process.Program{Path: "job", Unmarked: true, Lock: evidence.Patterns{"lease:leases/job"},
			Runtime: guesttest.Program(func(p *guesttest.Process) {
				db, me := connect(p), owner+int64(p.Name()[1])
				require.Equal(t, "1", db.try("UPDATE leases SET owner = %d, at = %s AND name = 'job'", me, expiry))
				require.Equal(t, "1", db.try("UPDATE leases SET owner = NULL WHERE name = 'job' AND owner = %d", me))
			})}
		target := harness.Deployment{System: redis.SetNX{}, Databases: []database.Resource{database.MySQL{Schema: schema}}}.Target(job)
		_, log := simulate(t, target, runner.Case{Starts: []time.Duration{0, time.Second}}, 0)
		require.Len(t, log.Holds, 2, owner)
		for _, q := range log.Requests {
			require.Equal(t, strings.Contains(q.Text, "SET owner = NULL"), q.Has(evidence.Remove), q.Text)
		}
	}
}
