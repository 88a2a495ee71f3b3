package zookeeper_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/process"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
)

func TestEndOfASessionIDIsListed(t *testing.T) {
	options := process.Options{Protocol: []string{"zookeeper-long-session-ids"}}
	run := func(want string, use func(*guesttest.Process, *client)) {
		t.Helper()
		requireListed(t, want, wiretest.SimulateWith(t, servers, "", options, func(p *guesttest.Process) {
			use(p, connect(t, p, "n1", longTimeout))
		}))
	}
	for _, test := range []struct {
		want, format string
		modulus      int64
	}{
		{"last digits", "%x", 1 << 16}, {"last digits", "node%X", 1 << 32}, {"last digits", "%d", 1 << 16},
		{"last digits", "%d", 1 << 32}, {"last digits", "%06d", 1e6},
		{"", "%x", 1 << 62}, {"", "%d", 1 << 62}, {"", "c7fae3b4-%x-4891-854f-ae4ed0c0b233", 1 << 16},
	} {
		run(test.want, func(_ *guesttest.Process, c *client) {
			c.call(creation(create, "/"+fmt.Sprintf(test.format, c.session%test.modulus)+"-", "", ephemeral|sequential))
		})
	}
	run("last digits", func(p *guesttest.Process, c *client) { p.Redis("SET", "owner", fmt.Sprint(uint16(c.session))) })
	run("", func(p *guesttest.Process, c *client) { p.Redis("SET", "owner", fmt.Sprint(uint16(c.session)+1)) })
}

func TestSessionIDIsLongExceptInEarlierSavedRuns(t *testing.T) {
	var isSmall []bool
	wiretest.SimulateTwice(t, servers, func(p *guesttest.Process) {
		c := connect(t, p, "n1", longTimeout)
		isSmall = append(isSmall, uint32(c.session) < 100)
		c.call(creation(create2, "/lock", "", ephemeral))
		require.Equal(t, []int64{c.session}, c.names.sessions, "the owner in a stat")
		moved := &client{t: t, conn: wiretest.Dial(p, "n2:2181"), session: c.session, password: c.password}
		require.NotZero(t, moved.greet(longTimeout))
		require.Equal(t, c.session, moved.session)
	})
	require.Equal(t, []bool{true, false}, isSmall)
}
