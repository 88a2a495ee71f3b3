//go:build mongodb

package mongotest

import (
	"fmt"
	"log"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"locksim/internal/harness"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol/mongodb/document"
	"locksim/internal/harness/protocol/mongodb/wire"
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

// schema is what most tests begin with.
const schema = `{"insert": "c", "$db": "shop", "documents": [{"_id": 1, "n": 0, "seats": [{"id": "a"}, {"id": "b"}]}, {"_id": 2, "n": 0}]}
{"insert": "turns", "$db": "shop", "documents": [{"name": "report", "_id": 7}]}`

// targetOf runs a program in this process, so that the tests share their servers.
func targetOf(program process.Program, schema string) runner.Target {
	return harness.Deployment{System: redis.SetNX{}, Databases: []database.Resource{database.MongoDB{Schema: schema}}}.Target(program)
}

func test(t *testing.T, target runner.Target, options explore.Options) testreport.Result {
	report, err := explore.Test(t.Context(), target, options)
	require.NoError(t, err)
	t.Chdir("testdata")
	defer t.Chdir("..")
	return *testreport.New(report, testreport.Options{Replay: func(id string) string { return id }})
}

// simulate runs one case, and returns the hash of its trace with its evidence.
func simulate(t *testing.T, target runner.Target, c runner.Case, seed uint64) (string, *evidence.Log) {
	spec, err := target.Spec(c)
	require.NoError(t, err)
	runner := trial.NewRunner()
	t.Cleanup(runner.Close)
	spec.Seed = seed
	result, err := runner.Run(&spec)
	require.NoError(t, err)
	return result.TraceSHA256(), process.Evidence(runner.World())
}

// client is a minimal driver for programs that are Go functions.
type client struct {
	*guesttest.Process
	conn guest.Conn
}

func connect(p *guesttest.Process) *client { return &client{p, p.Dial("db.example:27017")} }

// send takes the fields of a command in Extended JSON, with single quotes. It returns nil if the connection fails.
func (c *client) send(format string, args ...any) bson.D {
	if !c.post(format, args...) {
		return nil
	}
	return c.receive()
}

// post is send without the wait for the reply.
func (c *client) post(format string, args ...any) (sent bool) {
	var command bson.D
	c.must(bson.UnmarshalExtJSON([]byte("{"+strings.ReplaceAll(fmt.Sprintf(format, args...), "'", `"`)+"}"), false, &command))
	if !document.Has(command, "$db") {
		command = document.With(command, "$db", "shop")
	}
	data, err := wire.Encode(command, false)
	c.must(err)
	return c.conn.Write(data, guest.Caller{Thread: 1}) == nil
}

func (c *client) receive() bson.D {
	c.Wait(c.conn.Readable, -1)
	buffer := make([]byte, 1<<16)
	n, err := c.conn.Read(buffer)
	if err != nil {
		return nil
	}
	reply, err := wire.Parse(buffer[:n])
	c.must(err)
	return reply.Body
}

func (c *client) must(err error) {
	if err != nil {
		panic(err)
	}
}

// brief returns the code of a reply's error, or else its documents, or else its count.
func brief(reply bson.D) string {
	cursor := document.Get[bson.D](reply, "cursor")
	switch failed := document.List(reply, "writeErrors"); {
	case reply == nil:
		return "no reply"
	case len(failed) > 0:
		return fmt.Sprint("error ", document.Int(failed[0], "code"))
	case document.Int(reply, "ok") == 0:
		return fmt.Sprint("error ", document.Int(reply, "code"))
	case cursor != nil:
		return document.Text(append(document.Get[bson.A](cursor, "firstBatch"), document.Get[bson.A](cursor, "nextBatch")...))
	case document.Has(reply, "n"):
		return fmt.Sprint(document.Int(reply, "n"))
	}
	return "ok"
}

// step is a command with its expected reply and the second at which that comes. Without a reply it is a pause, or "reconnect".
type step [2]string

// converse lets client i start at i seconds, and requires the replies to its steps.
func converse(t *testing.T, faults []string, scripts ...[]step) *evidence.Log {
	got := make([][]step, len(scripts))
	c := runner.Case{Horizon: time.Hour, Faults: guesttest.Schedule(t, faults...)}
	for i := range scripts {
		c.Starts = append(c.Starts, time.Duration(i)*time.Second)
	}
	program := guesttest.Program(func(p *guesttest.Process) {
		i, db := int(p.Name()[1]-'1'), connect(p)
		for _, s := range scripts[i] {
			switch pause, err := time.ParseDuration(s[0]); {
			case err == nil:
				p.Sleep(pause)
			case s[0] == "reconnect":
				db.conn.Close()
				db = connect(p)
			default:
				s[1] = fmt.Sprintf("%s @%d", brief(db.send("%s", s[0])), i+int(p.Monotonic().Seconds()))
			}
			got[i] = append(got[i], s)
		}
	})
	_, log := simulate(t, targetOf(process.Program{Path: "job", Runtime: program}, schema), c, 0)
	require.Equal(t, scripts, got)
	return log
}
