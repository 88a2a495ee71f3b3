package redis

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/faults"
	"locksim/internal/simulator/redistap"
	"locksim/sim"
)

func TestDatabasesStayApartThroughExpiryAndRestart(t *testing.T) {
	s := newStage(t, SetNX{Persistence: Always})
	s.client("c1", 0, func(p *sim.Process) {
		_, result := sendBatch(t, p, redistap.Batch{}, "SET k 0", "SELECT 1", "SET k 1 PX 500", "SELECT 2", "SET k 2", "FLUSHDB ASYNC")
		require.Len(t, result.Accesses, 1)
		require.Equal(t, "k", result.Accesses[0].Key)
		require.Equal(t, 2, result.Accesses[0].Database)
		sizes := func() string {
			labels, _ := sendBatch(t, p, redistap.Batch{}, "DBSIZE", "SELECT 1", "DBSIZE", "SELECT 2", "DBSIZE")
			return labels
		}
		s.node("r1").Crash(nil, faults.Kill)
		require.Equal(t, ":1 +OK :1 +OK :0", sizes())
		p.Sleep(time.Second)
		require.Equal(t, ":1 +OK :0 +OK :0", sizes())
	})
	s.run()
}

func TestWhatIsRefusedIsNamed(t *testing.T) {
	s := newStage(t, SetNX{})
	s.client("c1", 0, func(p *sim.Process) {
		for _, command := range []string{
			"COMMAND COUNT", "COMMAND DOCS", "CLIENT LIST", "PUBSUB SHARDNUMSUB", "SORT", "MOVE", "SWAPDB", "COPY",
		} {
			label, result := sendBatch(t, p, redistap.Batch{}, command)
			require.Equal(t, "-ERR", label, command)
			require.Equal(t, "the Redis command "+command, result.Unsupported)
		}
	})
	s.run()
}
