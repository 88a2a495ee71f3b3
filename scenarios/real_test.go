//go:build unix

package scenarios_test

import (
	"flag"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/check"
	"locksim/internal/testing/realredis"
	"locksim/scenarios"
	"locksim/trial"
)

var redisServer = flag.String("redis", "", "a redis-server: let the famous failures happen on real processes too")

// TestOnRealServers lets the famous failures happen to real processes, in real time, and holds
// the simulated runs to what came of them: the same verdicts, and two holders for as long but for
// half a second:
//
//	go test ./scenarios -run TestOnRealServers -v -redis redis-server
func TestOnRealServers(t *testing.T) {
	if *redisServer == "" {
		t.Skip("needs a server: -redis redis-server")
	}
	for _, test := range []struct {
		name, settings string
		happens        func(*testing.T) seen
	}{
		{"redlock-restart", "", func(t *testing.T) seen { return redlockRestart(t) }},
		{"redlock-restart", "persistence=everysec crash=kill", func(t *testing.T) seen { return redlockRestart(t, "--appendonly", "yes") }},
		{"async-failover", "", asyncFailover},
		{"gc-pause", "ttl=2s pause=4s", func(t *testing.T) seen { return stoppedHolder(t, false) }},
		{"gc-pause-fenced", "ttl=2s pause=4s", func(t *testing.T) seen { return stoppedHolder(t, true) }},
	} {
		t.Run(test.name+" "+test.settings, func(t *testing.T) {
			s, err := scenarios.Find(test.name).With(test.settings)
			require.NoError(t, err)
			r := run(t, trial.NewRunner(), s)
			simulated := seen{r.Promise.Status == check.Broken, r.Belief.Total, r.Damage.Status == check.Damaged}
			real := test.happens(t)
			t.Logf("two holders for %v; simulated for %v", real.overlap, simulated.overlap)
			require.InDelta(t, simulated.overlap.Seconds(), real.overlap.Seconds(), 0.5)
			real.overlap = simulated.overlap
			require.Equal(t, simulated, real)
		})
	}
}

// seen is what came of a failure.
type seen struct {
	broken  bool          // the promise
	overlap time.Duration // of two who thought that they had the lock
	damaged bool
}

const deleteOwn = `if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("del", KEYS[1]) else return 0 end`

func start(t *testing.T, args ...string) *realredis.Server {
	return realredis.Start(t, *redisServer, nil, append([]string{"--save", ""}, args...)...)
}

// pair is a primary with a replica that has heard of all.
func pair(t *testing.T, args ...string) (primary, replica *realredis.Server) {
	primary = start(t, append(args, "--repl-diskless-sync-delay", "0")...)
	replica = start(t, "--replicaof", "127.0.0.1 "+primary.Port)
	soon(t, func() bool { return strings.Contains(replica.Do("INFO", "replication"), "master_link_status:up") })
	return primary, replica
}

func soon(t *testing.T, yes func() bool) {
	t.Helper()
	require.Eventually(t, yes, 20*time.Second, 10*time.Millisecond)
}

// expiresWithin waits until the lock on a server has no more than left to live, as the server
// itself counts.
func expiresWithin(t *testing.T, s *realredis.Server, left time.Duration) {
	t.Helper()
	soon(t, func() bool {
		ms, err := strconv.Atoi(strings.TrimPrefix(s.Do("PTTL", "lock"), ":"))
		return err == nil && ms >= 0 && ms <= int(left.Milliseconds())
	})
}

// redlockRestart: c1 has three of five nodes, of which one is killed and started anew.
func redlockRestart(t *testing.T, args ...string) seen {
	var nodes []*realredis.Server
	for range 5 {
		nodes = append(nodes, start(t, args...))
	}
	began := time.Now()
	for _, n := range nodes[:3] {
		require.Equal(t, "+OK", n.Do("SET", "lock", "c1", "NX", "PX", "10000"))
	}
	until := began.Add(9898 * time.Millisecond) // the term without what Redlock allows for clocks
	expiresWithin(t, nodes[0], 9500*time.Millisecond)
	nodes[2].Kill()
	nodes[2].Again()
	expiresWithin(t, nodes[0], 8*time.Second)
	got := 0
	for _, n := range nodes {
		if n.Do("SET", "lock", "c2", "NX", "PX", "10000") == "+OK" {
			got++
		}
	}
	if got < 3 {
		return seen{}
	}
	overlap := time.Until(until)
	doc := nodes[4]
	doc.Do("SET", "doc", "c2")
	return seen{broken: true, overlap: overlap, damaged: doc.Do("GET", "doc") == "$c2"} // when c1 writes
}

// asyncFailover: the replica stands still while c1 gets the lock, and takes over.
func asyncFailover(t *testing.T) seen {
	primary, replica := pair(t)
	replica.Signal(syscall.SIGSTOP)
	primary.Do("CLIENT", "KILL", "TYPE", "replica")
	require.Equal(t, "+OK", primary.Do("SET", "lock", "c1", "NX", "PX", "10000"))
	primary.Kill()
	replica.Signal(syscall.SIGCONT)
	require.Equal(t, "+OK", replica.Do("REPLICAOF", "NO", "ONE"))
	if replica.Do("SET", "lock", "c2", "NX", "PX", "10000") != "+OK" {
		return seen{}
	}
	both := time.Now()
	replica.Do("SET", "doc", "c2")
	expiresWithin(t, replica, 6*time.Second) // c1 ends its work 4 s after c2 got the lock
	over := replica.Do("GET", "doc")
	told := replica.Do("EVAL", deleteOwn, "1", "lock", "c1")
	return seen{broken: told == ":0", overlap: time.Since(both), damaged: over == "$c2"}
}

// stoppedHolder: c1 stands still between its last look at the lock and its write: to the servers
// it is a client that sends nothing. The store checks its token, or does not.
func stoppedHolder(t *testing.T, fenced bool) seen {
	lock, store := start(t), start(t)
	const write = `if tonumber(ARGV[1]) < tonumber(redis.call("get", "token") or 0) then return 0 end
		redis.call("set", "token", ARGV[1]) redis.call("set", "doc", ARGV[2]) return 1`
	began := time.Now()
	require.Equal(t, "+OK", lock.Do("SET", "lock", "c1", "NX", "PX", "2000"))
	token := lock.Do("INCR", "fence")[1:]
	if !fenced {
		token = strconv.Itoa(1 << 30)
	}
	soon(t, func() bool { return lock.Do("SET", "lock", "c2", "NX", "PX", "2000") == "+OK" })
	both := time.Now()
	require.Equal(t, ":1", store.Do("EVAL", write, "0", lock.Do("INCR", "fence")[1:], "c2"))
	expiresWithin(t, lock, 500*time.Millisecond) // c2 works for 1.5 s
	lock.Do("EVAL", deleteOwn, "1", "lock", "c2")
	over := time.Since(both)
	late := store.Do("EVAL", write, "0", token, "c1")
	return seen{broken: both.Sub(began) < 2*time.Second, overlap: over, damaged: late == ":1"}
}

// TestReplacedPrimaryOnRealServers: what replaced-primary says, as two real servers do it: the
// old primary grants too, refuses with min-replicas-to-write once it has heard nothing for long
// enough, and forgets its lock when it becomes a replica.
func TestReplacedPrimaryOnRealServers(t *testing.T) {
	if *redisServer == "" {
		t.Skip("needs a server: -redis redis-server")
	}
	old, replica := pair(t, "--min-replicas-max-lag", "1")
	require.Equal(t, "+OK", replica.Do("REPLICAOF", "NO", "ONE"))
	require.Equal(t, "+OK", old.Do("SET", "lock", "c1", "NX", "PX", "60000"))
	require.Equal(t, "+OK", replica.Do("SET", "lock", "c2", "NX", "PX", "60000"))
	old.Do("CONFIG", "SET", "min-replicas-to-write", "1")
	soon(t, func() bool { return strings.HasPrefix(old.Do("SET", "other", "c1", "NX", "PX", "1"), "-NOREPLICAS") })
	require.Equal(t, "+OK", old.Do("REPLICAOF", "127.0.0.1", replica.Port))
	soon(t, func() bool { return old.Do("GET", "lock") == "$c2" })
}
