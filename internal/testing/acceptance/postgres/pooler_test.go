package postgres

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol/postgres/wire"
	"locksim/internal/harness/runner"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/pinned"
	"locksim/models"
	"locksim/trial"
)

// deployed gives a target the database of topology.sql.
func deployed(t *testing.T, target runner.Target, db database.Postgres) runner.Target {
	db.Schema = readFile(t, "topology.sql") + db.Schema
	target.Resources = []models.Resource{db}
	return target
}

var pooler = database.Postgres{Pooler: database.TransactionMode}

// observe runs a case, and returns its evidence and the hash of its trace.
func observe(t *testing.T, target runner.Target, starts []time.Duration, faults ...string) (*evidence.Log, string) {
	return observeCase(t, target, runner.Case{Starts: starts, Faults: guesttest.Schedule(t, faults...)})
}

func observeCase(t *testing.T, target runner.Target, c runner.Case) (*evidence.Log, string) {
	spec, err := target.Spec(c)
	require.NoError(t, err)
	runner := trial.NewRunner()
	t.Cleanup(runner.Close)
	run, err := runner.Run(&spec)
	require.NoError(t, err)
	log := process.Evidence(runner.World())
	require.Empty(t, log.Unsupported)
	return log, run.TraceSHA256()
}

var alone = []time.Duration{0}

// transcriptClient is a connection to a simulated or a real pooler.
type transcriptClient interface {
	ask(wire.Message) string
	send(wire.Message)
	hangUp()
}

func (s *session) ask(m wire.Message) string { return s.exchange(m) }
func (s *session) hangUp()                   { s.conn.Close() }

func (s *session) send(m wire.Message) {
	if err := s.conn.Write(m.Bytes(), guest.Caller{Thread: 1}); err != nil {
		panic(err)
	}
}

// another opens a further connection of the same process.
func (s *session) another() *session {
	other := &session{Process: s.Process}
	other.connect()
	return other
}

func transcript(t *testing.T) []string {
	lines := strings.Split(readFile(t, "testdata/pgbouncer.txt"), "\n")
	return slices.DeleteFunc(lines, func(line string) bool { return line == "" || line[0] == '#' })
}

// play returns a transcript with the replies that its statements get.
func play(lines []string, connect func() transcriptClient) (played []string) {
	clients := map[string]transcriptClient{}
	for _, line := range lines {
		line, _, _ = strings.Cut(line, " -> ")
		name, statement, _ := strings.Cut(line, " ")
		if clients[name] == nil {
			clients[name] = connect()
		}
		switch c := clients[name]; statement {
		case "quit":
			c.send(wire.Message{Type: wire.Terminate})
			c.hangUp()
		case "drop":
			c.hangUp()
		default:
			line += " -> " + c.ask(wire.New(wire.Query, statement))
		}
		played = append(played, line)
	}
	return played
}

func TestPoolerGivesTheTranscriptOfPgBouncer(t *testing.T) {
	want := transcript(t)
	var got []string
	target := targetOf(t, func(s *session) { got = play(want, func() transcriptClient { return s.another() }) })
	observe(t, deployed(t, target, pooler), alone)
	require.Equal(t, want, got)
}

// PgBouncer documents this under max_prepared_statements.
func TestPreparedStatementsFollowTheirClient(t *testing.T) {
	sync := wire.Message{Type: wire.Sync}
	prepare := func(s *session, name, sql string) string {
		s.send(wire.New(wire.Parse, name, sql, "\x00"))
		return s.ask(sync)
	}
	execute := func(s *session, name string) string {
		s.send(wire.New(wire.Bind, "", name, "\x00\x00\x00\x00\x00"))
		s.send(wire.New(wire.Execute, "", "\x00\x00\x00"))
		return s.ask(sync)
	}
	var got []string
	observe(t, deployed(t, targetOf(t, func(a *session) {
		b, busy := a.another(), a.another()
		got = append(got, prepare(a, "s", "SELECT 'a'"), prepare(b, "s", "SELECT 'b'"), execute(a, "s"), execute(b, "s"), execute(busy, "s"))
		got = append(got, prepare(a, "", "SELECT 'unnamed'"), busy.do("BEGIN"), execute(a, "s"), execute(a, ""))
		got = append(got, b.do("DISCARD ALL"), execute(a, "s"), prepare(a, "bad", "SELECT 'x'::int"), execute(a, "bad"))
	}), pooler), alone)
	const unknown = "error 26000"
	require.Equal(t, []string{"", "", "a", "b", unknown, "", "BEGIN", "a", "unnamed", "DISCARD ALL", "a", "error 22P02", unknown}, got)
}

// The default of PgBouncer's server_idle_timeout is 600 s.
func TestLockLeftInThePoolEndsWithItsIdleConnection(t *testing.T) {
	for idle, locks := range map[time.Duration]string{599 * time.Second: "1", 601 * time.Second: "0"} {
		var got string
		observe(t, deployed(t, targetOf(t, func(s *session) {
			s.do("SELECT pg_advisory_lock(1)")
			s.Sleep(idle)
			got = s.do("SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'")
		}), pooler), alone)
		require.Equal(t, locks, got)
	}
}

func depositSlowly(s *session) {
	balance := s.do("SELECT balance FROM accounts WHERE id = 1")
	s.Sleep(time.Second)
	s.do("UPDATE accounts SET balance = %s + 10 WHERE id = 1", balance)
}

func underSessionLock(s *session) {
	if s.do("SELECT pg_try_advisory_lock(42)") == "t" { // BUG overlap-without-fault
		depositSlowly(s)
		s.do("SELECT pg_advisory_unlock(42)") // BUG releases-on-wrong-connection
	}
}

func underTransactionLock(s *session) {
	s.do("BEGIN")
	s.do("SELECT pg_advisory_xact_lock(42)")
	depositSlowly(s)
	s.do("COMMIT")
}

func TestSessionLockBehindThePooler(t *testing.T) {
	r := test(t, deployed(t, targetOf(t, underSessionLock), pooler), "everyday")
	r.requireRules(t, "overlap-without-fault", "releases-on-wrong-connection")
	for _, f := range r.errors() {
		require.Contains(t, strings.Split(readFile(t, f.File), "\n")[f.Line-1], "BUG "+f.Rule)
		require.Contains(t, f.Detail, "pooler")
		require.Contains(t, f.Fix, "PgBouncer")
	}
	if pinned.On() {
		test(t, deployed(t, targetOf(t, underSessionLock), database.Postgres{}), "everyday").requireRules(t)
	}
}

func TestLocksThatSuitThePooler(t *testing.T) {
	programs := map[string]func(*session){"advisory-lock:42": underTransactionLock}
	if pinned.On() {
		programs["lease:leases/account"] = underFencedLease
	}
	for lock, program := range programs {
		r := test(t, deployed(t, targetOf(t, program), pooler), "everyday")
		r.requireRules(t)
		require.Equal(t, []string{lock}, r.Lock.Keys)
	}
}

func TestDriversWorkBehindThePooler(t *testing.T) {
	for _, c := range []struct {
		path    string
		options process.Options
	}{
		{"scripts/topology.py", process.Options{Args: []string{"fenced_lease", "pg8000"}}},
		{"scripts/topology.py", process.Options{Args: []string{"transaction_lock", "psycopg2"}, Native: true}},
		{"scripts/worker.js", process.Options{}},
		{"./service", process.Options{Args: strings.Fields("-recipe fenced -driver pgx")}},
	} {
		t.Run(c.path, func(t *testing.T) {
			if c.path == "./service" { // Loading a Go program costs more than all the others together.
				pinned.Only(t)
			}
			program, err := process.Load(t.Context(), c.path, c.options)
			require.NoError(t, err)
			defer func() { require.NoError(t, program.Runtime.Close()) }()
			target := deployed(t, runner.Target{Program: program}, pooler)
			if c.path == "./service" {
				target.Resources = []models.Resource{database.Postgres{Schema: readFile(t, "schema.sql"), Pooler: database.TransactionMode}}
			}
			// The second copy is a few requests behind the first, so that their statements alternate on one server connection.
			log, _ := observe(t, target, []time.Duration{0, 5 * time.Millisecond, 5 * time.Second})
			writers := map[string]bool{}
			for _, q := range log.Requests {
				require.False(t, q.Failed, "%s -> %s", q.Text, q.Reply)
				if slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool { return e.Kind == evidence.Write && e.Field == "balance" }) {
					writers[q.Client] = true
				}
			}
			require.GreaterOrEqual(t, len(writers), 2)
		})
	}
}

func TestSavedRunKeepsPoolerAndStandby(t *testing.T) {
	saved := filepath.Join(t.TempDir(), "run.txt")
	const show = " --show releases-on-wrong-connection"
	replay := "test scripts/topology.py --postgres topology.sql --pooler transaction --sql-failover --lag 2s --profile everyday " +
		"--fail-fast" + show + " -- session_lock pg8000"
	if pinned.On() {
		_, replay, _ = strings.Cut(simrun(t, 1, strings.Fields(strings.Replace(replay, show, "", 1))...), "Replay: simrun ")
		replay, _, _ = strings.Cut(replay, "\n")
	}
	shown := simrun(t, 1, strings.Fields(strings.Replace(replay, " -- ", " --save "+saved+" -- ", 1))...)
	require.Contains(t, shown, "advisory-lock:42")
	for _, setting := range []string{"pooler: transaction", "standby: true", "lag: 2s"} {
		require.Contains(t, readFile(t, saved), setting)
	}
	simrun(t, 0, "run", saved)
}
