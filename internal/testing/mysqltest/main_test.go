//go:build mysql

package mysqltest

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol/mysql/wire"
	"locksim/internal/harness/protocol/sqldb"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/simruntest"
	"locksim/models/redis"
	"locksim/trial"
)

func TestMain(m *testing.M) {
	simruntest.Main(m)
	if err := sqldb.Shutdown(); err != nil {
		log.Panic(err)
	}
}

func read(t testing.TB, path string) string {
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(text)
}

// targetOf runs a program in this process, so that the tests share their servers.
func targetOf(t testing.TB, program process.Program, schema string) runner.Target {
	return harness.Deployment{System: redis.SetNX{}, Databases: []database.Resource{database.MySQL{Schema: read(t, schema)}}}.Target(program)
}

func load(t testing.TB, path string, options process.Options) process.Program {
	program, err := process.Load(t.Context(), path, options)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, program.Runtime.Close()) })
	return program
}

// test stops at the first bug. The budget is a number of runs, or empty.
func test(t *testing.T, target runner.Target, profile experiment.Profile, budget string) testreport.Result {
	runs, err := strconv.Atoi(cmp.Or(budget, "0"))
	require.NoError(t, err)
	report, err := explore.Test(t.Context(), target, explore.Options{Profile: profile, FailFast: true, Budget: runs})
	require.NoError(t, err)
	t.Chdir("testdata")
	defer t.Chdir("..")
	return *testreport.New(report, testreport.Options{Replay: func(id string) string { return id }})
}

// simulate runs one case, and returns its result with its evidence.
func simulate(t *testing.T, target runner.Target, c runner.Case, seed uint64) (trial.Result, *evidence.Log) {
	spec, err := target.Spec(c)
	require.NoError(t, err)
	runner := trial.NewRunner()
	t.Cleanup(runner.Close)
	spec.Seed = seed
	result, err := runner.Run(&spec)
	require.NoError(t, err)
	return result, process.Evidence(runner.World())
}

// session is a minimal driver for programs that are Go functions.
type session struct {
	*guesttest.Process
	conn guest.Conn
	// id is the one in the server's greeting.
	id uint32
	// insertID is that of the last reply.
	insertID uint64
	// thread numbers the sender of the next statement, from 0.
	thread uint64
}

func connect(p *guesttest.Process) *session { return connectTo(p, "db.example", "anything") }

func connectTo(p *guesttest.Process, host, name string) *session {
	s := &session{Process: p, conn: p.Dial(host + ":3306")}
	greeting := make([]byte, 512)
	if _, err := s.conn.Read(greeting); err != nil {
		p.Exit(guest.Exit{Err: err})
	}
	_, afterVersion, _ := bytes.Cut(greeting[4:], []byte{0})
	s.id = binary.LittleEndian.Uint32(afterVersion)
	s.exchange(0, wire.Login{Capabilities: wire.MultiStatements | wire.MultiResults, Collation: 255, Database: name}.As("anyone"))
	return s
}

// notSent is the reply to a statement on a connection that is known to be broken.
const notSent = "error 2006"

// try returns the first row, or else the number of affected rows, or "error" and its number.
func (s *session) try(format string, args ...any) string {
	return s.exchange(wire.Query, wire.Command(wire.Query, fmt.Sprintf(format, args...)))
}

func (s *session) exchange(command byte, request wire.Packet) string {
	reply, buffer := wire.Reply{Command: command}, make([]byte, 1<<16)
	if s.conn.Write(request.Bytes(), guest.Caller{Thread: 1 + s.thread}) != nil {
		return notSent
	}
	for !reply.Done {
		s.Wait(s.conn.Readable, -1)
		n, err := s.conn.Read(buffer)
		if err != nil {
			return "error 2013"
		}
		for p, rest, ok := wire.Next(buffer[:n]); ok; p, rest, ok = wire.Next(rest) {
			reply.Take(p)
		}
	}
	s.insertID = reply.InsertID
	switch {
	case reply.Err != nil:
		return fmt.Sprint("error ", reply.Err.Code)
	case len(reply.Rows) > 0:
		return strings.Join(reply.Rows[0], ",")
	case reply.HasResult:
		return "none"
	}
	return fmt.Sprint(reply.Affected)
}

// converse lets client i start at i seconds and send its statements, and returns each reply with the
// second at which it came. A statement that is a duration is a pause.
func converse(t *testing.T, scripts ...[]string) (replies [][]string, log *evidence.Log) {
	replies = make([][]string, len(scripts))
	c := runner.Case{Horizon: time.Hour}
	for i := range scripts {
		c.Starts = append(c.Starts, time.Duration(i)*time.Second)
	}
	program := guesttest.Program(func(p *guesttest.Process) {
		i, s := int(p.Name()[1]-'1'), connect(p)
		for _, sql := range scripts[i] {
			if pause, err := time.ParseDuration(sql); err == nil {
				p.Sleep(pause)
			} else {
				replies[i] = append(replies[i], fmt.Sprintf("%s@%d", s.try("%s", sql), i+int(p.Monotonic().Seconds())))
			}
		}
	})
	_, log = simulate(t, targetOf(t, process.Program{Path: "job", Runtime: program}, "testdata/schema.sql"), c, 0)
	return replies, log
}
