package etcd_test

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol/pb"
	"locksim/internal/harness/runner"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
	"locksim/models/etcd"
)

// vitalConn ends its process when it fails.
type vitalConn struct {
	io.ReadWriter
	p *guesttest.Process
}

func (c vitalConn) Read(buffer []byte) (int, error) { return c.orExit(c.ReadWriter.Read(buffer)) }
func (c vitalConn) Write(data []byte) (int, error)  { return c.orExit(c.ReadWriter.Write(data)) }

func (c vitalConn) orExit(n int, err error) (int, error) {
	if err != nil {
		c.p.Exit(guest.Exit{Code: 1})
	}
	return n, err
}

// leasedJob works for some seconds under a lock on a follower, and renews that in each. While it is refused, it calls wait.
func leasedJob(t *testing.T, seconds int, wait func(c *client, revision int64)) runner.Target {
	job := func(p *guesttest.Process) {
		c := newClient(t, vitalConn{wiretest.Dial(p, "n2:2379"), p})
		call := func(method string, m pb.Message) pb.Message {
			r := c.call(method, m)
			if r.failure != "" {
				p.Exit(guest.Exit{Code: 1})
			}
			return r.message
		}
		id := call("Lease/LeaseGrant", pb.Int(1, 10)).Int(2)
		for {
			reply := call("KV/Txn", ifMissing("lock")+thenPut(key("lock")+leased(id)))
			if reply.Bool(2) {
				break
			}
			wait(c, reply.Child(1).Int(3))
		}
		for second := range seconds {
			if second > 0 {
				c.send(c.open("Lease/LeaseKeepAlive"), pb.Int(1, id), false)
			}
			p.Sleep(time.Second)
		}
		p.Post("api")
		call("Lease/LeaseRevoke", pb.Int(1, id))
	}
	return harness.Deployment{System: etcd.Etcd{}}.Target(process.Program{Path: "job", Runtime: guesttest.Program(job)})
}

func watchFrom(c *client, revision int64) {
	stream := c.open("Watch/Watch")
	c.send(stream, createWatch(key("lock")+pb.Int(3, revision)), false)
	if c.receive(stream).failure == "" {
		c.receive(stream)
	}
}

func watchAfter(c *client, revision int64) { watchFrom(c, revision+1) }

func TestWatchWithoutARevisionMissesARelease(t *testing.T) {
	result, text := wiretest.Result(t, leasedJob(t, 1, func(c *client, _ int64) { watchFrom(c, 0) }))
	require.Regexp(t, "^FAIL.*a waiter sleeps on", text)
	require.Regexp(t, "does not rely on its watch", result.NotTested)

	result, text = wiretest.Result(t, leasedJob(t, 1, watchAfter))
	require.Regexp(t, "^PASS", text)
	require.NotRegexp(t, "does not rely on its watch", result.NotTested)
}

func TestHoldersOwnMemberIsPartitionedToo(t *testing.T) {
	for seconds, want := range map[int]bool{20: true, 1: false} {
		require.Equal(t, want, wiretest.Fault(t, leasedJob(t, seconds, watchAfter), "cuts", "leader-loss").TwoHolders, seconds)
	}
}

func TestAcquireThatIsRepeatedAfterAnErrorIsListed(t *testing.T) {
	for _, retries := range []bool{true, false} {
		job := guesttest.Program(func(p *guesttest.Process) {
			c := newClient(t, vitalConn{wiretest.Dial(p, "n2:2379"), p})
			id := c.call("Lease/LeaseGrant", pb.Int(1, 10)).message.Int(2)
			if id == 0 {
				return
			}
			acquire := ifMissing("lock") + thenPut(key("lock")+leased(id))
			reply := c.call("KV/Txn", acquire)
			if reply.failure != "" && retries {
				reply = c.call("KV/Txn", acquire)
			}
			if reply.message.Bool(2) {
				p.Post("api")
			}
			c.call("Lease/LeaseRevoke", pb.Int(1, id))
		})
		_, text := wiretest.Result(t, harness.Deployment{System: etcd.Etcd{}}.Target(process.Program{Path: "job", Runtime: job}))
		require.Equal(t, retries, strings.Contains(text, "an acquire that is repeated"), text)
	}
}
