package zookeeper_test

import (
	"fmt"
	"testing"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
	"locksim/sim"
)

func withLatency(t *testing.T, program guesttest.Program) *evidence.Log {
	distant := servers
	distant.Latency = sim.Every(time.Millisecond)
	return wiretest.Simulate(t, distant, "", program)
}

func TestTimeOfANodeAsATokenIsListed(t *testing.T) {
	toRedis := func(p *guesttest.Process, _ *client, token string) { p.Redis("SET", "fence", token) }
	toNode := func(_ *guesttest.Process, c *client, token string) {
		c.call(creation(create, "/fence", token, persistent))
	}
	for _, test := range []struct {
		want  string
		token func(*client) any
	}{
		{"ctime", func(c *client) any { return c.mtime }},
		{"ctime", func(c *client) any { return c.mtime * 1000 }},
		{"ctime", func(c *client) any { return fmt.Sprintf("%.3f", float64(c.mtime)/1000) }},
		{"ctime", func(c *client) any { return time.UnixMilli(c.mtime).UTC().Format(time.RFC3339Nano) }},
		{"", func(c *client) any { return c.zxid }},
		{"", func(c *client) any { return c.mtime + 500 }},
		{"", func(c *client) any { return c.mtime*1000 + 1 }},
	} {
		for _, store := range []func(*guesttest.Process, *client, string){toRedis, toNode} {
			requireListed(t, test.want, withLatency(t, func(p *guesttest.Process) {
				c := connect(t, p, "n1", longTimeout)
				c.call(creation(create2, "/lock", "", ephemeral))
				store(p, c, fmt.Sprint(test.token(c)))
			}))
		}
	}
}

func TestTimeOfANodeThatWasNotReadIsNotListed(t *testing.T) {
	var stamp int64
	for _, test := range []struct {
		want string
		code int
	}{{"ctime", create2}, {"", create}} {
		requireListed(t, test.want, withLatency(t, func(p *guesttest.Process) {
			c := connect(t, p, "n1", longTimeout)
			c.call(creation(test.code, "/lock", "", ephemeral))
			stamp = max(stamp, c.mtime)
			p.Redis("SET", "fence", fmt.Sprint(stamp))
		}))
	}
}

func TestTimeThatTheClientsOwnClockHasShownIsNotListed(t *testing.T) {
	requireListed(t, "", withLock(t, func(p *guesttest.Process) { // Without latency, the node has the time of the request.
		c := connect(t, p, "n1", longTimeout)
		c.call(creation(create2, "/lock", "", ephemeral))
		p.Redis("SET", "began", fmt.Sprint(c.mtime))
	}))
}
