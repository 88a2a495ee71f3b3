//go:build mysql

package mysqltest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/process"
	"locksim/internal/harness/testreport"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/pinned"
	"locksim/internal/testing/wiretest"
)

const invoicesSchema = `SET GLOBAL TRANSACTION ISOLATION LEVEL READ COMMITTED;
	CREATE TABLE tenants (id int PRIMARY KEY, name varchar(9) UNIQUE, status int); INSERT INTO tenants VALUES (1, 'a', 0), (2, 'b', 0);
	CREATE TABLE invoices (id serial PRIMARY KEY, tenant int, number int, amount int, due datetime, exact datetime(6),
		KEY (tenant, number));
	INSERT INTO invoices (tenant, number) VALUES (1, 1), (1, 2), (1, 3), (2, 1)`

func (s *session) orExit(format string, args ...any) string {
	reply := s.try(format, args...)
	if strings.HasPrefix(reply, "error") {
		s.Exit(guest.Exit{Code: 1, Crashed: true})
	}
	return reply
}

func testOnInvoices(t *testing.T, job func(*session)) testreport.Result {
	program := process.Program{Path: "job", Runtime: guesttest.Program(func(p *guesttest.Process) { job(connect(p)) })}
	deployment := harness.Deployment{Databases: []database.Resource{database.MySQL{Schema: invoicesSchema}}}
	return test(t, deployment.Target(program), "pauses", "")
}

// MySQL 8.4 gives two such jobs the same number: the second waits at the last entry, and does not look behind it.
func TestLockingMaximumLetsARivalTakeTheSameNumber(t *testing.T) {
	for first, want := range map[string]testreport.Status{
		"DO 0": testreport.Fail, "SELECT status FROM tenants WHERE id = 1 FOR UPDATE": testreport.Pass,
	} {
		result := testOnInvoices(t, func(s *session) {
			s.orExit("BEGIN")
			s.orExit("%s", first)
			last := s.orExit("SELECT MAX(number) FROM invoices WHERE tenant = 1 FOR UPDATE")
			s.orExit("INSERT INTO invoices (tenant, number) VALUES (1, %s + 1)", last)
			s.orExit("COMMIT")
		})
		require.Equal(t, want, result.Status, first)
		if want == testreport.Fail {
			require.Contains(t, result.Findings[0].Detail, "only a few entries of an index")
		}
	}
}

// Under REPEATABLE READ each locks the gap into which the other inserts.
func TestFailureUnderContentionNamesItsDeadlock(t *testing.T) {
	result := testOnInvoices(t, func(s *session) {
		s.orExit("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ")
		s.orExit("BEGIN")
		last := s.orExit("SELECT MAX(number) FROM invoices WHERE tenant = 1 FOR UPDATE")
		s.orExit("INSERT INTO invoices (tenant, number) VALUES (1, %s + 1)", last)
		s.orExit("COMMIT")
	})
	require.Len(t, result.Findings, 1)
	require.Contains(t, result.Findings[0].Detail, "Deadlock found")
}

// The manual, "Locks Set by Different SQL Statements": a secondary index leads to a lock on the row only if that is exclusive.
func TestSharedLockThatAnIndexCoversIsNamed(t *testing.T) {
	for query, named := range map[string]bool{
		"SELECT id FROM tenants WHERE name = 'a' FOR SHARE":                                                   true,
		"SELECT count(*) FROM tenants WHERE name = 'a' LOCK IN SHARE MODE":                                    true,
		"SELECT i.* FROM tenants t JOIN invoices i ON i.tenant = t.id WHERE t.name = 'a' FOR SHARE":           true,
		"SELECT id, status FROM tenants WHERE name = 'a' FOR SHARE":                                           false,
		"SELECT t.* FROM tenants t WHERE name = 'a' FOR SHARE":                                                false,
		"SELECT id FROM tenants WHERE id = 1 FOR SHARE":                                                       false,
		"SELECT id FROM tenants WHERE name = 'a' FOR UPDATE":                                                  false,
		"SELECT * FROM invoices WHERE tenant IN (SELECT id FROM tenants WHERE name = 'a') LOCK IN SHARE MODE": false,
	} {
		log := onSchema(t, invoicesSchema, func(s *session) { require.NotContains(t, s.try("%s", query), "error") })
		require.Equal(t, named, wiretest.Omissions(log)["a shared lock that is only on an index of tenants"], query)
	}
}

// The manual, "Fractional Seconds in Time Values": a value is rounded to the precision of its column.
func TestLeaseThatIsReleasedByItsUnroundedTimeIsNamed(t *testing.T) {
	pinned.Only(t)
	const schema = `CREATE TABLE leases (name char(9) PRIMARY KEY, owner char(9), at datetime); INSERT INTO leases (name) VALUES ('job');
		CREATE TABLE runs (n int, last datetime); INSERT INTO runs (n) VALUES (0)`
	for stored, want := range map[string]bool{"2006-01-02 15:04:05.000000": true, time.DateTime: false} {
		job := process.Program{Path: "job", Runtime: guesttest.Program(func(p *guesttest.Process) {
			s, now := connect(p), time.Unix(0, int64(p.Wall())).UTC()
			const free = "name = 'job' AND (owner IS NULL OR at < now() - INTERVAL 1 MINUTE)"
			if s.orExit("UPDATE leases SET owner = '%s', at = '%s' WHERE "+free, p.Name(), now.Format(stored)) == "1" {
				s.orExit("SELECT last FROM runs") // A time in the data that is never rounded up must not hide the lease's.
				s.orExit("UPDATE runs SET n = n + 1, last = '%s'", now.Format(time.DateTime))
				s.orExit("UPDATE leases SET owner = NULL WHERE name = 'job' AND owner = '%s' AND at = '%s'", p.Name(), now.Format(time.DateTime))
			}
		})}
		result := test(t, harness.Deployment{Databases: []database.Resource{database.MySQL{Schema: schema}}}.Target(job), "everyday", "")
		require.Equal(t, want, strings.Contains(fmt.Sprint(result.NotTested), "later half of a second"), stored)
	}
}

func TestTimeThatIsRoundedIntoTheFutureIsNamed(t *testing.T) {
	for column, want := range map[string]testreport.Status{"due": testreport.Inconclusive, "exact": testreport.Pass} {
		result := testOnInvoices(t, func(s *session) {
			s.orExit("BEGIN")
			s.orExit("SELECT status FROM tenants WHERE id = 1 FOR UPDATE")
			now := time.Unix(0, int64(s.Wall())).UTC().Format("2006-01-02 15:04:05.000000")
			if s.orExit("SELECT id FROM invoices WHERE %s <= '%s'", column, now) == "none" {
				s.orExit("INSERT INTO invoices (%s) VALUES ('%s')", column, now)
			}
			s.orExit("COMMIT")
		})
		require.Equal(t, want, result.Status, column)
		require.Equal(t, want != testreport.Pass, strings.Contains(fmt.Sprint(result.NotTested), "rounds up"), column)
	}
}
