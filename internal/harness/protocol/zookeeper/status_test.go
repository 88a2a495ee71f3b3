package zookeeper_test

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
)

// command returns the answer to a four-letter command, which ends with the connection.
func command(t *testing.T, conn io.ReadWriter, name string) string {
	_, err := io.WriteString(conn, name)
	require.NoError(t, err)
	answer, err := io.ReadAll(conn)
	require.NoError(t, err)
	return string(answer)
}

func TestStatusNamesOneLeaderAndIsListed(t *testing.T) {
	var answers string
	log := simulate(t, "", func(p *guesttest.Process) {
		for _, node := range []string{"n1", "n2", "n3"} {
			answers += command(t, wiretest.Dial(p, node+":2182"), "srvr")
		}
	})
	require.Equal(t, 1, strings.Count(answers, "Mode: leader\n"))
	require.Equal(t, 2, strings.Count(answers, "Mode: follower\n"))
	require.Empty(t, log.Misses)
	require.Len(t, log.Omissions, 1)
}

func TestServerWithoutAQuorumReportsNoMode(t *testing.T) {
	simulate(t, "at 1s partition n1|n2,n3", func(p *guesttest.Process) {
		p.Sleep(time.Minute)
		require.Contains(t, command(t, wiretest.Dial(p, "n1:2181"), "srvr"), "not currently serving requests")
	})
}
