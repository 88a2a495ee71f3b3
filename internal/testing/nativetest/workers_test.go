//go:build native && linux && amd64

package nativetest

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/rules"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/pinned"
	"locksim/internal/testing/simruntest"
)

func TestOnlyAMasterBecomesItsWorker(t *testing.T) {
	t.Parallel()
	master := simulate(t, load(t, isolation(), "forks_a_worker"), alone)
	require.Equal(t, `system("true") is 0
fork() is 0
getppid() == master && getpid() != master is 1
poll_now(lifeline[0]) is 0
fork() fails with EACCES
`, master.printed())
	require.Len(t, master.Omissions, 1)
	require.True(t, master.Processes[0].Exit.Signalled, "a worker is not PID 1")

	server := simulate(t, load(t, isolation(), "forks_while_serving"), alone)
	require.Equal(t, "fork() fails with EACCES\n", server.printed())
	require.Empty(t, server.Omissions)

	holder, err := trySimulation(t, load(t, isolation(), "forks_while_holding"), alone)
	require.NoError(t, err)
	require.Equal(t, []string{"a fork of workers while the master holds a lock"}, holder.Unsupported)
}

// testServer tests the counter of testdata/servers, with its bug and without.
func testServer(t *testing.T, line string) {
	t.Parallel()
	test := func(status int, flags ...string) (result testreport.Result) {
		common := []string{"test", "--format", "json", "--profile", "pauses", "--request", "POST /n"}
		command := simrun(t, slices.Concat(common, flags, []string{"--"}, strings.Fields(line))...)
		command.Dir = "servers"
		command.Env = append(os.Environ(), "PATH="+installed(t, "LOCKSIM_SERVERS")+":"+os.Getenv("PATH"))
		stdout, _ := run(t, command, status)
		require.NoError(t, json.Unmarshal([]byte(stdout), &result))
		return result
	}
	buggy := test(fail, "--fail-fast", "--env", "BUG=1")
	buggy.Findings[0].File = "servers/" + buggy.Findings[0].File
	requirePlantedBug(t, buggy, rules.ReleasesForeignLock)

	correct := test(pass, "--native")
	simruntest.RequireTwin(t, correct)
	require.Contains(t, fmt.Sprint(correct.NotTested), "what its workers inherit")
}

func TestGunicorn(t *testing.T) {
	pinned.Only(t) // The Django service of the applications is the short pair for gunicorn.
	testServer(t, "gunicorn --workers 2 app:wsgi")
}

func TestNodeCluster(t *testing.T) { testServer(t, "node cluster.cjs") }

func TestOtherServersThatFork(t *testing.T) {
	pinned.Only(t)
	for name, line := range map[string]string{
		"gthread":        "gunicorn --workers 2 --threads 4 --preload app:wsgi",
		"gevent":         "gunicorn --workers 2 --worker-class gevent app:wsgi",
		"uvicorn worker": "gunicorn --workers 2 --worker-class uvicorn.workers.UvicornWorker --preload app:asgi",
		"uvicorn":        "uvicorn --workers 2 app:asgi",
		"uWSGI":          "pyuwsgi --master --processes 2 --http-socket :8000 --module app:wsgi",
		"Puma":           "puma --workers 2",
	} {
		t.Run(name, func(t *testing.T) { testServer(t, line) })
	}
}

func TestGreenletsAreJobsOfTheirOwn(t *testing.T) {
	t.Parallel()
	const source = `import gevent.monkey
gevent.monkey.patch_all()
import redis
db = redis.Redis()
gevent.joinall([gevent.spawn(lambda key: (db.incr(key), db.incr(key)), key) for key in "ab"])`
	threads := map[string][]uint64{}
	for _, r := range simulate(t, load(t, installed(t, "LOCKSIM_SERVERS")+"/python", "-c", source), alone).Requests {
		threads[r.Text] = append(threads[r.Text], r.Caller.Thread)
	}
	a, b := threads["INCRBY a 1"], threads["INCRBY b 1"]
	require.Len(t, a, 2)
	require.Equal(t, a[0], a[1])
	require.NotContains(t, b, a[0])
}
