//go:build applications

package applications

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/mattn/go-shellwords"
	"github.com/stretchr/testify/require"

	"locksim/internal/harness/testreport"
	"locksim/internal/testing/pinned"
	"locksim/internal/testing/simruntest"
)

// requireBugIn requires that the bug of an application is found in one of its programs.
func (a application) requireBugIn(t *testing.T, program string) testreport.Finding {
	r := simruntest.Result(t, "--fail-fast "+a.arguments)
	require.Equal(t, testreport.Fail, r.Status, simruntest.Describe(r))
	found := simruntest.RequireFinding(t, r, a.rule, a.line)
	require.Equal(t, program, found.Program)
	return found
}

func TestRivalJobInAnotherLanguage(t *testing.T) {
	t.Parallel()
	a := application{everyday + "rivals/api.js --rival rivals/jobs/expire.py" + pay, "extra-writes", "store.exists(", "--env CHECK=again"}
	a.requireBugIn(t, "rivals/jobs/expire.py")
	simruntest.RequireTwin(t, simruntest.Result(t, a.twin()))
}

func TestRivalReleaseSpellsAKeyDifferently(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	a := application{everyday + "rivals/api.js --rival '{program: rivals/api.js, env: {LOCK_PREFIX: orders}}'" + pay,
		"accepts-twice", "'NX'", "--env LOCK_PREFIX=orders"}
	require.Contains(t, a.requireBugIn(t, "rivals/api.js").Detail, "rivals/api.js (2) locks orders:7")
	simruntest.RequireTwin(t, simruntest.Result(t, a.twin()))
}

func TestRivalWorkerGetsEachJobOnce(t *testing.T) {
	t.Parallel()
	a := application{everyday + "rivals/deposits.js --rival rivals/fees.js" + pay, "lost-update", "const early", "--env READ=late"}
	race := a.requireBugIn(t, "rivals/fees.js").Race
	require.Contains(t, fmt.Sprint(race), "balance:7 = 198", "in series, two deposits of 100 cost one fee each")
	t.Run("twin", func(t *testing.T) {
		pinned.Only(t) // TestWrappersStartTheProgramAndItsSetup has a correct BullMQ worker, and other tests correct rivals.
		simruntest.RequireTwin(t, simruntest.Result(t, a.twin()))
	})
}

func TestRivalSweepsARowThatARequestHasCreated(t *testing.T) {
	pinned.Only(t) // TestRivalJobInAnotherLanguage has a job too.
	t.Parallel()
	const orders = "overdue/api.js --postgres overdue/schema.sql --request 'PUT /' --race 'POST /' --rival overdue/sweep.js"
	a := application{everyday + orders, "extra-writes", "UPDATE orders", "--env UPDATE=conditional"}
	a.requireBugIn(t, "overdue/sweep.js")
	simruntest.RequireTwin(t, simruntest.Result(t, a.twin()))
}

func TestRowThatASweeperHasMarkedIsNoLock(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	r := simruntest.Result(t, everyday+"overdue/sweep.js --postgres overdue/schema.sql --postgres overdue/due.sql --env UPDATE=conditional")
	require.Empty(t, r.Findings)
	require.Empty(t, r.Lock.Keys)
}

// project is a copy of testdata/rivals.
type project struct {
	t      *testing.T
	folder string
}

func newProject(t *testing.T) project {
	p := project{t, t.TempDir()}
	packages, err := filepath.Abs("testdata/node_modules")
	require.NoError(t, err)
	require.NoError(t, os.CopyFS(p.folder, os.DirFS("testdata/rivals")))
	require.NoError(t, os.Symlink(packages, filepath.Join(p.folder, "node_modules")))
	return p
}

// simrun requires an exit code, and returns all output.
func (p project) simrun(want int, arguments string) string {
	words, err := shellwords.Parse(arguments)
	require.NoError(p.t, err)
	cmd := simruntest.Command(p.t, words...)
	cmd.Dir = p.folder
	output, err := cmd.CombinedOutput()
	require.Equal(p.t, want, cmd.ProcessState.ExitCode(), "%s: %v\n%s", arguments, err, output)
	return string(output)
}

func (p project) read(name string) string {
	text, err := os.ReadFile(filepath.Join(p.folder, name))
	require.NoError(p.t, err)
	return string(text)
}

func (p project) write(name, text string) {
	require.NoError(p.t, os.WriteFile(filepath.Join(p.folder, name), []byte(text), 0o600))
}

func TestRivalOfASavedTestIsReplayedUntilItIsFixed(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	p.write("jobs/admin.js", strings.Replace(p.read("api.js"), "./lock", "../lock", 1))
	p.write("jobs/cancel.http", "POST /orders/7/cancel\n")
	p.write("locksim.yaml", `tests:
  pay:
    program: api.js
    request: POST /orders/7/pay
    rival:
      - dir: jobs
        program: admin.js
        env: {LOCK_PREFIX: orders}
        request: cancel.http
`)
	found := p.simrun(simruntest.Fail, "test --only pay --fail-fast --html page.html "+everyday)
	require.Regexp(t, `/orders/7/cancel\s+locks\s+orders:7`, found)
	require.Contains(t, p.read("page.html"), "jobs/admin.js")

	replay := regexp.MustCompile(`Replay: simrun (.*)`).FindStringSubmatch(found)[1]
	require.Contains(t, p.simrun(simruntest.Fail, replay+" --save run.yaml"), "SET orders:7")
	require.Regexp(t, `damage +damaged`, p.simrun(simruntest.Pass, "run run.yaml"))
	p.write("jobs/admin.js", strings.Replace(p.read("jobs/admin.js"), "process.env.LOCK_PREFIX ?? ", "", 1))
	require.Contains(t, p.simrun(simruntest.Pass, "run run.yaml"), "accepts-twice is fixed")
}

func TestRivalIsSavedAndSharded(t *testing.T) {
	pinned.Only(t) // TestFirstTest saves a test, and package explore shards one.
	t.Parallel()
	p := newProject(t)
	p.simrun(simruntest.Fail, "test api.js --rival '{dir: jobs, program: expire.py}' --budget 10 --save-test pay "+everyday+pay)
	for _, shard := range []string{"1/2", "2/2"} {
		p.simrun(simruntest.Pass, "test --only pay --out parts --shard "+shard)
	}
	require.Regexp(t, `In: +jobs/expire.py`, p.simrun(simruntest.Fail, "merge parts"))
}

func TestSearchFindsAReplyThatOvertakesAnother(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	const wiki = everyday + "overtaken/wiki.js --postgres overtaken/schema.sql --request 'PUT /home' --fail-fast "
	found := simruntest.RequireFinding(t, simruntest.Result(t, wiki+"--cases 1-200"), "stranded-lock", "pg_advisory_lock")
	replay := strings.TrimPrefix(found.Replay, "simrun test ")
	require.Contains(t, simruntest.Text(t, simruntest.Fail, replay), "stranded-lock")

	// Cases alone cannot pass.
	cases := regexp.MustCompile(`--cases \d+`).FindString(replay)
	if pinned.On() {
		cases = "--cases 1-200"
	}
	twin := simruntest.Result(t, wiki+"--env FORGET=early "+cases)
	require.Equal(t, testreport.Inconclusive, twin.Status, simruntest.Describe(twin))
	require.Empty(t, twin.Findings)
}
