package zookeeper_test

import (
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
)

var (
	classPath = flag.String("zookeeper", "", "the class path of the ZooKeeper, with a logger, to check the transcript against")
	update    = flag.Bool("update", false, "with -zookeeper: record the transcript")
)

const transcriptFile = "testdata/transcript.txt"

func TestSimulatedServerMatchesTranscript(t *testing.T) {
	for _, node := range []string{"n1", "n2"} {
		var got string
		log := simulate(t, "", func(p *guesttest.Process) {
			got = converse(t, func() io.ReadWriter { return wiretest.Dial(p, node+":2181") })
		})
		require.Empty(t, log.Unsupported)
		require.Empty(t, log.Misses)
		wiretest.RequireTranscript(t, transcriptFile, got, false)
	}
}

func TestRealServerMatchesTranscript(t *testing.T) {
	port := startZooKeeper(t)
	wiretest.RequireTranscript(t, transcriptFile, converse(t, func() io.ReadWriter { return wiretest.DialServer(t, port) }), *update)
}

// startZooKeeper returns the port of a server that keeps empty containers for a day.
func startZooKeeper(t *testing.T) string {
	if *classPath == "" {
		t.Skip("it needs -zookeeper CLASSPATH")
	}
	port, settings := wiretest.FreePort(t), filepath.Join(t.TempDir(), "zoo.cfg")
	text := "tickTime=2000\nforceSync=no\nmaxClientCnxns=0\ndataDir=data\n" +
		"clientPortAddress=127.0.0.1\nadmin.enableServer=false\nclientPort=" + port
	require.NoError(t, os.WriteFile(settings, []byte(text), 0o644))
	wiretest.StartServer(t, "ZooKeeper audit is disabled", "java", "-XX:TieredStopAtLevel=1", "-Dznode.container.checkIntervalMs=86400000",
		"-cp", *classPath, "org.apache.zookeeper.server.ZooKeeperServerMain", settings)
	return port
}

// recorder writes a transcript.
type recorder struct {
	*client
	dial func() io.ReadWriter
	text strings.Builder
}

func converse(t *testing.T, dial func() io.ReadWriter) string {
	r := &recorder{client: &client{t: t, names: &names{}}, dial: dial}
	r.client = r.open("a long timeout", time.Hour)
	r.nodes()
	r.transactions()
	r.watches()
	r.sessions()
	r.status()
	return r.text.String()
}

func (r *recorder) open(title string, timeout time.Duration) *client {
	c := &client{t: r.t, conn: r.dial(), names: r.names}
	r.note(title, c.greet(timeout))
	return c
}

func (r *recorder) resume(title string, old *client) *client {
	c := &client{t: r.t, conn: r.dial(), names: r.names, session: old.session, password: old.password}
	r.note(title, c.greet(time.Hour))
	return c
}

func (r *recorder) note(title string, answer any) { fmt.Fprintf(&r.text, "%s: %v\n", title, answer) }

// do also notes the zxid of the reply, which shows whether a request has used one up.
func (r *recorder) do(title string, q request) {
	answer := r.call(q)
	r.note(title, answer+" at "+r.names.zxids.Name(r.zxid))
}

func (r *recorder) nodes() {
	r.do("ping", request{ping})
	r.do("list the root", request{getChildren, "/", false})
	r.do("get a missing node", request{getData, "/a", false})
	r.do("create without a parent", creation(create, "/a/b", "", persistent))
	r.do("create a relative path", creation(create, "a", "", persistent))
	r.do("create", creation(create, "/a", "one", persistent))
	r.do("create again", creation(create, "/a", "", persistent))
	r.do("create with a trailing slash", creation(create, "/a/", "", persistent))
	r.do("get", request{getData, "/a", false})
	r.do("set a wrong version", request{setData, "/a", "two", 1})
	r.do("set its version", request{setData, "/a", "two", 0})
	r.do("set any version to null", request{setData, "/a", nil, -1})
	r.do("get null", request{getData, "/a", false})
	r.do("set a missing node", request{setData, "/none", "", -1})
	r.do("create an ephemeral", creation(create2, "/a/e", "", ephemeral))
	r.do("create below it", creation(create, "/a/e/f", "", persistent))
	r.do("create a sequential", creation(create, "/a/lock-", "", ephemeral|sequential))
	r.do("delete a parent", request{remove, "/a", -1})
	r.do("delete a wrong version", request{remove, "/a/e", 3})
	r.do("delete", request{remove, "/a/e", 0})
	r.do("delete again", request{remove, "/a/e", -1})
	r.do("delete the root", request{remove, "/", -1})
	r.do("a deletion takes no number", creation(create, "/a/", "", sequential))
	r.do("list", request{getChildren2, "/a", false})
	for range 8 {
		r.call(creation(create, "/a/lock-", "", ephemeral|sequential))
	}
	r.do("list many", request{getChildren, "/a", false})
	r.do("create a container", creation(createContainer, "/box", "", container))
	r.note("sync", r.call(request{sync, "/a"})) // Here it uses up a zxid, as a rival's write could.
}

func (r *recorder) transactions() {
	r.do("multi", transaction(creation(create, "/m", "", persistent), creation(create2, "/m/n-", "x", sequential),
		creation(createContainer, "/m/box", "", container), request{setData, "/m", "y", 0}, request{check, "/m", 1}, request{remove, "/m/box", -1}))
	r.do("multi that fails", transaction(request{setData, "/m", "z", -1}, request{check, "/m", 7}, request{remove, "/m/n-0000000000", -1}))
	r.do("it has changed nothing", request{getData, "/m", false})
	r.do("check a missing node", transaction(request{check, "/none", -1}))
	r.do("empty multi", transaction())
}

func (r *recorder) watches() {
	r.do("watch for a creation", request{exists, "/w", true})
	r.do("get leaves no watch on a missing node", request{getData, "/w/x", true})
	r.do("create", creation(create, "/w", "", persistent))
	r.do("a watch fires once", request{setData, "/w", "", -1})
	r.call(request{getChildren, "/w", true})
	r.call(request{getData, "/w", true})
	r.do("create a child", creation(create, "/w/x", "", persistent))
	r.do("set", request{setData, "/w", "", -1})
	r.call(request{getChildren, "/w", true})
	r.call(request{getChildren, "/w/x", true})
	r.call(request{exists, "/w/x", true})
	r.do("delete with three watches", request{remove, "/w/x", -1})
	r.call(request{exists, "/w", true})
	r.do("check for a child watch", request{checkWatches, "/w", 1})
	r.do("check for a data watch", request{checkWatches, "/w", 2})
	r.do("remove all watches", request{removeWatches, "/w", 3})
	r.do("remove them again", request{removeWatches, "/w", 3})
	r.do("add a persistent watch", request{addWatch, "/w", 0})
	r.do("create a child", creation(create, "/w/y", "", persistent))
	r.do("set", request{setData, "/w", "", -1})
	r.do("add a recursive watch", request{addWatch, "/box", 1})
	r.do("create a child", creation(create, "/box/y", "", persistent))
	r.do("create a grandchild", creation(create, "/box/y/z", "", persistent))
	r.do("set it", request{setData, "/box/y/z", "", -1})
}

func (r *recorder) sessions() {
	other := r.open("a short timeout", time.Millisecond)
	other.call(creation(create, "/closed", "", ephemeral))
	r.call(request{exists, "/closed", true})
	r.note("close", other.call(request{closeSession}))
	r.do("its node is gone", request{exists, "/closed", false})
	r.resume("resume a closed session", other)

	seen, moved := r.zxid, r.client
	r.call(request{setData, "/m", "", -1})
	r.client = r.resume("resume", moved)
	r.note("the old connection", moved.receive() == nil)
	r.do("set watches again", request{setWatches, seen, 3, "/m", "/a", "/none", 2, "/a", "/later", 2, "/m", "/gone"})
	r.do("one that had missed nothing", creation(create, "/later", "", persistent))

	silent := r.open("a silent client", 4*time.Second)
	silent.call(creation(create, "/expires", "", ephemeral))
	r.call(request{exists, "/expires", true})
	event, _ := r.read(0)
	r.note("its session expires", event)
	// A real server sends that event first, and then closes any connection of the session. It answers a ping only after both.
	r.call(request{ping})
	r.resume("resume it", silent)
	r.resume("resume with a wrong password", &client{session: r.session, password: "wrong"})
}

// status notes the labels of the lines. Their values depend on the release and on the size of the ensemble.
func (r *recorder) status() {
	r.note("srvr", regexp.MustCompile(`(: 3)\.\d+\.\d+-.*|: .*`).ReplaceAllString(strings.TrimSpace(command(r.t, r.dial(), "srvr\n")), "$1"))
}
