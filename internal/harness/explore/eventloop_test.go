package explore_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/guest"
	"locksim/internal/harness/rules"
)

// eventLoop is the host of a runtime that has no thread ids.
type eventLoop struct {
	guest.Host
	reaction bool
}

func (h eventLoop) Print(data []byte, from guest.Caller) {
	h.Host.Print(data, guest.Caller{Stack: from.Stack})
}

func (h eventLoop) Dial(address string) guest.Conn {
	return eventLoopConn{h.Host.Dial(address), h.reaction}
}

type eventLoopConn struct {
	guest.Conn
	reaction bool
}

func (c eventLoopConn) Write(data []byte, from guest.Caller) error {
	return c.Conn.Write(data, guest.Caller{Stack: from.Stack, Reaction: c.reaction})
}

func TestWriteInReactionToARefusalGetsNoGrace(t *testing.T) {
	t.Parallel()
	ignoresRefusal := recipe{work: func(p proc) {
		p.Sleep(time.Second)
		renew(p)
		p.Post("doc")
	}}
	for reaction, want := range map[bool][]string{true: {"ignores-lost-lock"}, false: nil} {
		o := test(t, func(p proc) {
			p.Host = eventLoop{p.Host, reaction}
			ignoresRefusal.run(p)
		})
		require.Equal(t, want, o.rules(rules.Error))
	}
}
