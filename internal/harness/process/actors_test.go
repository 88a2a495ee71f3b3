package process

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/base/resp"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/judge"
	"locksim/internal/testing/guesttest"
	"locksim/trial"
)

// tasks is like scripted, but each line begins with the name of the task that runs it.
// Task "a1" is started by "a". Only with threads do the tasks have IDs.
func tasks(threads bool, lines ...string) guesttest.Program {
	return func(p *guesttest.Process) {
		var lineage guest.Lineage
		latest := map[string]guest.Caller{}
		conn := p.Dial("localhost:6379")
		for _, line := range lines {
			name, line, _ := strings.Cut(line, " ")
			from, started := latest[name]
			if !started {
				from.Step = latest[name[:len(name)-1]].Step
			}
			if !started && threads {
				from.Thread = uint64(len(latest) + 1)
			}
			from.Step = lineage.Add(from.Step)
			latest[name] = from
			if strings.HasPrefix(line, "lock:") {
				p.Print([]byte(line+"\n"), from)
				continue
			}
			if conn.Write([]byte(resp.Strings(strings.Fields(line)...)), from) != nil {
				p.Exit(guest.Exit{Code: 1})
			}
			p.Sleep(500 * time.Millisecond)
			if _, err := conn.Read(make([]byte, 512)); err != nil {
				p.Exit(guest.Exit{Code: 1})
			}
		}
	}
}

// evidenceOf runs c1, and c2 from 3 s if there are two clients. The locks begin with "doc".
func evidenceOf(t *testing.T, program guesttest.Program, clients int, unmarked bool) *judge.Run {
	x := Program{Path: "job", Runtime: program, Options: Options{Lock: evidence.Patterns{"doc*"}, Unmarked: unmarked}}
	spec := specOf(program, clients, "")
	spec.Cast.Programs[0] = x
	for _, client := range spec.Cast.Clients {
		client.Script[len(client.Script)-1].Object = x.Name()
	}
	runner := trial.NewRunner()
	t.Cleanup(runner.Close)
	result, err := runner.Run(&spec)
	require.NoError(t, err)
	return judge.NewRun(Evidence(runner.World()), result.History, result.Damage, &judge.Baseline{})
}

func TestJobsOfOneProcessAreRivalsUnlessNested(t *testing.T) {
	t.Parallel()
	enter := func(task string) string {
		return strings.ReplaceAll("T lock: acquire doc|T HINCRBY doc host 1|T lock: acquired doc|T PING|", "T ", task+" ")
	}
	leave := func(task string) string {
		return strings.ReplaceAll("T lock: release doc|T HINCRBY doc host -1|T lock: released doc|", "T ", task+" ")
	}
	for name, c := range map[string]struct {
		script          string
		holds, overlaps int
	}{
		"siblings":            {enter("a") + enter("b") + leave("a") + leave("b"), 2, 1},
		"siblings, nested":    {enter("a") + enter("b") + enter("a") + leave("a") + leave("a") + leave("b"), 2, 1},
		"siblings in turn":    {enter("a") + leave("a") + enter("b") + leave("b"), 2, 0},
		"same task":           {enter("a") + enter("a") + leave("a") + leave("a"), 1, 0},
		"grandchild":          {enter("a") + "a1 PING|" + enter("a11") + leave("a11") + leave("a"), 1, 0},
		"child of an earlier": {"a PING|a1 PING|" + enter("a") + enter("a1") + leave("a") + leave("a1"), 2, 1},
	} {
		for _, mode := range []string{"threads", "event loop", "unmarked threads", "unmarked event loop"} {
			program := tasks(strings.HasSuffix(mode, "threads"), strings.Split(strings.TrimSuffix(c.script, "|"), "|")...)
			run := evidenceOf(t, program, 1, strings.HasPrefix(mode, "unmarked"))
			require.Len(t, run.Holds, c.holds, "%s, %s", name, mode)
			require.Equal(t, c.overlaps, len(run.Overlaps()), "%s, %s", name, mode)
			for _, h := range run.Holds {
				require.True(t, h.To.Happened(), "%s, %s: a hold was not released", name, mode)
			}
		}
	}
}

func TestExpiredHoldKeepsOnlyItsOwnWrites(t *testing.T) {
	t.Parallel()
	const acquire = " SET doc mine NX PX "
	run := evidenceOf(t, tasks(false, "a"+acquire+"700", "a PING", "b"+acquire+"9000", "a SET n 1", "b DEL doc", "b SET n 2"), 1, true)
	require.Len(t, run.Holds, 2)
	require.Same(t, run.Holds[0], run.Requests[3].Hold)
	require.Nil(t, run.Requests[5].Hold)
}

func TestAcquiredAloneFindsItsGrant(t *testing.T) {
	t.Parallel()
	const first = "a SET doc a NX PX 9000|a lock: acquired doc|a lock: release doc|"
	for name, c := range map[string]struct {
		script  string
		granted bool
	}{
		"after an unfinished release":   {first + "a DEL doc|a SET doc b NX PX 9000|a lock: acquired doc", true},
		"after another job's release":   {first + "a DEL doc|b SET doc b NX PX 9000|a lock: released doc|b lock: acquired doc", true},
		"not the one that was released": {first + "a DEL doc|a lock: released doc|a lock: acquired doc", false},
		"not another job's":             {first + "a DEL doc|b SET doc b NX PX 9000|a lock: released doc|a lock: acquired doc", false},
	} {
		for _, threads := range []bool{false, true} {
			run := evidenceOf(t, tasks(threads, strings.Split(c.script, "|")...), 1, false)
			require.Len(t, run.Holds, 2, name)
			require.Equal(t, c.granted, run.Holds[1].Granted, "%s, threads: %t", name, threads)
		}
	}
}

// A library's own thread sends the acquire again, after the connection of the first has been given up.
func TestResentCommandBelongsToItsFirstSender(t *testing.T) {
	t.Parallel()
	for token, wantThread := range map[string]uint64{"mine": 1, "another": 2} {
		run := evidenceOf(t, func(p *guesttest.Process) {
			var lineage guest.Lineage
			for i, token := range []string{"mine", token} {
				conn, from := p.Dial("localhost:6379"), guest.Caller{Thread: uint64(i + 1)}
				from.Step = lineage.Add(from.Step)
				require.NoError(t, conn.Write([]byte(resp.Strings("HINCRBY", "doc", token, "1")), from))
				p.Sleep(100 * time.Millisecond)
				conn.Close()
			}
		}, 1, true)
		require.Equal(t, wantThread, run.Requests[1].Caller.Thread, token)
	}
}

func TestRetryFromALibrarysTimerBelongsToTheCallThatHasFailed(t *testing.T) {
	t.Parallel()
	call := []guest.Site{{File: "job.go", Line: 1}}
	for wantThread, stack := range map[uint64][]guest.Site{1: {{File: "main.go", Line: 1}}, 2: call} {
		run := evidenceOf(t, func(p *guesttest.Process) {
			conn := p.Dial("localhost:6379")
			for _, from := range []guest.Caller{{Thread: 1, Stack: call}, {Thread: 2, Stack: stack}} {
				require.NoError(t, conn.Write([]byte(resp.Strings("EVALSHA", strings.Repeat("0", 40), "1", "doc")), from))
				p.Sleep(100 * time.Millisecond)
				_, err := conn.Read(make([]byte, 512))
				require.NoError(t, err)
			}
		}, 1, true)
		require.Equal(t, wantThread, run.Requests[1].Caller.Thread)
	}
}

// An outage may last for minutes. The command is another operation only if the server has answered something else meanwhile.
func TestCommandIsResentAfterALongOutage(t *testing.T) {
	t.Parallel()
	for _, answered := range []bool{false, true} {
		run := evidenceOf(t, func(p *guesttest.Process) {
			for i := range 2 {
				conn := p.Dial("localhost:6379")
				require.NoError(t, conn.Write([]byte(resp.Strings("SET", "cursor", "1")), guest.Caller{Thread: 1}))
				conn.Close()
				p.Sleep(2 * time.Minute)
				if answered && i == 0 {
					p.Redis("GET", "cursor")
				}
			}
		}, 1, true)
		require.Equal(t, !answered, run.Requests[len(run.Requests)-1].Resends == run.Requests[0], answered)
	}
}

func TestOneRequestReleasesSeveralLocks(t *testing.T) {
	t.Parallel()
	x := tasks(true, "a SET doc a NX PX 9000", "a SET doc2 a NX PX 9000", "a DEL doc doc2")
	run := evidenceOf(t, x, 1, true)
	require.Len(t, run.Holds, 2)
	for _, h := range run.Holds {
		require.True(t, h.To.Happened(), h.Lock)
	}
}
