package postgres

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol/postgres/wire"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/guesttest"
	"locksim/models"
	"locksim/tell"
	"locksim/trial"
)

// session is a minimal driver for programs that are Go functions.
type session struct {
	*guesttest.Process
	conn guest.Conn
	// pid is the one that the server has told it at the login.
	pid int
}

func (s *session) connect() {
	s.conn = s.Dial("db.example:5433")
	s.exchange(wire.Startup(wire.Version3, "user", "anyone", "database", "anything"))
}

// try returns the last row, or else the command tag, or "error" and the SQLSTATE.
func (s *session) try(format string, args ...any) string {
	return s.exchange(wire.New(wire.Query, fmt.Sprintf(format, args...)))
}

// do is like try, but exits on an error.
func (s *session) do(format string, args ...any) string {
	reply := s.exchange(wire.New(wire.Query, fmt.Sprintf(format, args...)))
	if strings.HasPrefix(reply, "error") {
		s.Exit(guest.Exit{Code: 1})
	}
	return reply
}

func (s *session) exchange(request wire.Message) (reply string) {
	_, file, line, _ := runtime.Caller(2)
	err := s.conn.Write(request.Bytes(), guest.Caller{Thread: 1, Stack: []guest.Site{{File: file, Line: line}}})
	for buffer := make([]byte, 4096); err == nil; {
		if s.Wait(s.conn.Readable, -1); s.TakeSignal() {
			s.Exit(guest.Exit{Code: guest.Terminated})
		}
		if !s.conn.Readable() { // A caller of the service has woken it.
			continue
		}
		var n int
		n, err = s.conn.Read(buffer)
		for m, rest, ok := wire.Next(buffer[:n]); ok; m, rest, ok = wire.Next(rest) {
			switch body := wire.Reader(m.Body); {
			case m.Type == wire.BackendKeyData:
				s.pid = body.Int32()
			case m.Type == wire.DataRow:
				reply = strings.Join(body.Values(), ",")
			case m.Type == wire.ErrorResponse && m.Field('V') == "FATAL":
				return "error " + m.Field(wire.FieldCode)
			case m.Type == wire.ErrorResponse:
				reply = "error " + m.Field(wire.FieldCode)
			case m.Type == wire.CommandComplete && reply == "":
				reply = body.Text()
			case m.Type == wire.ReadyForQuery:
				return reply
			}
		}
	}
	return "error"
}

// targetOf returns a target whose clients connect and then call a function.
func targetOf(t *testing.T, program func(*session), invariants ...string) runner.Target {
	main := guesttest.Program(func(p *guesttest.Process) {
		s := &session{Process: p}
		s.connect()
		program(s)
	})
	db := database.Postgres{Schema: readFile(t, "schema.sql"), Invariants: invariants}
	return runner.Target{Program: process.Program{Path: "program", Runtime: main}, Resources: []models.Resource{db}}
}

// run runs two clients, the second after a delay.
func run(t *testing.T, target runner.Target, delay time.Duration, faults ...string) trial.Result {
	spec, err := target.Spec(runner.Case{Starts: []time.Duration{0, delay}, Faults: guesttest.Schedule(t, faults...)})
	require.NoError(t, err)
	verdicts, err := trial.Run(spec)
	require.NoError(t, err)
	return verdicts
}

func test(t *testing.T, target runner.Target, profile string) result {
	return testWith(t, target, explore.Options{Profile: experiment.Profile(profile)})
}

// These are budgets: for a bug that shows under plain contention, and for one that may take any experiment.
const first, unlimited = 1, 0

// firstBug is like test with --fail-fast and a budget.
func firstBug(t *testing.T, target runner.Target, profile string, budget int) result {
	return testWith(t, target, explore.Options{Profile: experiment.Profile(profile), FailFast: true, Budget: budget})
}

// requireCorrect requires that a program passes.
func requireCorrect(t *testing.T, target runner.Target, profile string) result {
	t.Helper()
	r := testWith(t, target, explore.Options{Profile: experiment.Profile(profile)})
	r.requireRules(t)
	return r
}

func testWith(t *testing.T, target runner.Target, options explore.Options) result {
	report, err := explore.Test(t.Context(), target, options)
	require.NoError(t, err)
	r := testreport.New(report, testreport.Options{Program: target.Program.Path, Replay: func(id string) string { return id }})
	t.Cleanup(func() {
		if t.Failed() {
			require.NoError(t, r.WriteText(t.Output(), tell.Options{Width: 140}))
		}
	})
	return result{r}
}

// requireErrors requires that exactly these rules are broken.
func (r result) requireErrors(t *testing.T, want ...string) {
	t.Helper()
	var broken []string
	for _, f := range r.errors() {
		broken = append(broken, f.Rule)
	}
	require.Equal(t, want, broken, "%+v", r.errors())
}

// requireRules also requires that nothing is inconclusive.
func (r result) requireRules(t *testing.T, want ...string) {
	t.Helper()
	r.requireErrors(t, want...)
	for _, gap := range r.NotTested {
		require.False(t, gap.Blocking, "%+v", gap)
	}
}
