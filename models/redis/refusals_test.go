package redis

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/simulator/redistap"
	"locksim/sim"
)

// sendBatch sends commands with the settings of a batch. It returns the label of each reply, and the last result.
func sendBatch(t *testing.T, p *sim.Process, batch redistap.Batch, lines ...string) (labels string, last redistap.Result) {
	for _, line := range lines {
		batch.Commands = append(batch.Commands, redistap.Command{Args: strings.Fields(line)})
	}
	for i := range batch.Commands {
		batch.Commands[i].Done = func(r redistap.Result) { labels, last = labels+" "+strings.Fields(r.Reply)[0], r }
	}
	conn := p.Dial(p.World().Machine("r1").Server())
	require.NoError(t, p.Write(conn, batch))
	p.Poll(conn.Readable, time.Second)
	return strings.TrimSpace(labels), last
}

// The expected replies are those of Redis 7.0.15 with maxmemory 1.
func TestFullMemorySplitsNoScriptOrTransaction(t *testing.T) {
	s := newStage(t, SetNX{})
	s.client("c1", 0, func(p *sim.Process) {
		sendBatch(t, p, redistap.Batch{}, "SET lock a")
		s.node("r1").Fill(nil)
		labels, _ := sendBatch(t, p, redistap.Batch{}, "MULTI", "SET data 1", "DEL lock", "EXEC", "EXISTS lock")
		require.Equal(t, "+OK -OOM -OOM -EXECABORT :1", labels)
		labels, _ = sendBatch(t, p, redistap.Batch{}, "EVAL redis.call('set','data',1) 0",
			"EVAL redis.call('del','lock');redis.call('set','data',1) 0", "EXISTS data", "SET more 1")
		require.Equal(t, "-OOM $-1 :1 -OOM", labels)
	})
	s.run()
}

func TestVersions(t *testing.T) {
	for _, c := range []struct{ version, command, reply, needs string }{
		{"", "DELEX k IFEQ a", ":0", "8.4"},
		{"7", "DELEX k IFEQ a", "-ERR", "8.4"},
		{"8.2.1", "EVAL redis.call('set','k','b','ifeq','a') 0", "-ERR", "8.4"},
		{"8.4", "SET k b IFEQ a", "$-1", ""},
		{"7.0", "EVAL return(redis.call('echo',0.1)) 0", "$19", ""},
		{"7.2", "EVAL return(redis.call('echo',0.1)) 0", "$3", ""},
		{"6.2", "PEXPIRE k 10 GT", "-ERR", "7.0"},
		{"6.2", "SET k a NX GET", "-ERR", "7.0"},
		{"6.2", "SET NX GET GET", "$-1", ""},
		{"6.0", "GETDEL k", "-ERR", "6.2"},
	} {
		var batch redistap.Batch
		if c.version != "" {
			var err error
			batch.Version, err = redistap.ParseVersion(c.version)
			require.NoError(t, err)
		}
		s := newStage(t, SetNX{})
		s.client("c1", 0, func(p *sim.Process) {
			reply, result := sendBatch(t, p, batch, c.command)
			require.Equal(t, c.reply, reply, c)
			if require.Equal(t, c.needs != "", result.TooNew != nil, c); c.needs != "" {
				require.Equal(t, c.needs, result.TooNew.Since.String(), c)
			}
		})
		s.run()
	}
	for _, text := range []string{"", "5.0", "7.x", "7.0.1.2", "-7", "v7"} {
		_, err := redistap.ParseVersion(text)
		require.ErrorContains(t, err, "such as 7.2", text)
	}
}

func TestReplacedClusterPrimaryRefusesKeys(t *testing.T) {
	for cluster, want := range map[bool]string{false: "+OK", true: "-CLUSTERDOWN"} {
		s := newStage(t, SetNX{Replicas: 1})
		s.client("c1", 0, func(p *sim.Process) {
			w := p.World()
			w.AddRule("partition", func(m sim.Message) sim.Ruling {
				if m.From == "r2" || m.To == "r2" {
					return sim.Lose()
				}
				return sim.Pass()
			})
			s.node("r1").TakeOver(w.Machine("r1").Server(), w.Machine("r2").Server())
			reply, _ := sendBatch(t, p, redistap.Batch{Cluster: cluster}, "SET k a")
			require.Equal(t, want, reply)
		})
		s.run()
	}
}
