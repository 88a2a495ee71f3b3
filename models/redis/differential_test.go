package redis

import (
	"bufio"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/base/resp"
	"locksim/internal/simulator/redistap"
	"locksim/internal/testing/realredis"
	"locksim/sim"
)

var (
	firstSeed = flag.Uint64("seed", 1, "the seed of the first case of TestDifferential")
	caseCount = flag.Uint64("cases", 1000, "the number of its cases in each mode")
)

// TestDifferential sends generated commands to the model and to a real server, and compares
// every reply and the final content of three databases. Of an error only the code counts.
//
//	go test ./models/redis -run TestDifferential -redis redis-server -seed 1 -cases 1000
func TestDifferential(t *testing.T) {
	if *fromReal == "" {
		t.Skip("needs -redis redis-server")
	}
	for _, mode := range []string{"standalone", "full", "cluster", "resp3"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			real, w := dialReal(t, startForMode(t, strings.Replace(mode, "resp3", "standalone", 1)+":")), sim.New()
			defer w.Close()
			if mode == "resp3" {
				real.do([]Command{{"HELLO", "3"}})
			}
			const maxReported = 8
			failures := 0
			for seed := *firstSeed; seed < *firstSeed+*caseCount && failures < maxReported; seed++ {
				if difference := compare(t, w, real, mode, generator{rand.New(rand.NewPCG(seed, 0))}.sequenceFor(seed)); difference != "" {
					t.Errorf("-seed %d -cases 1:\n%s", seed, difference)
					failures++
				}
			}
		})
	}
}

// compare plays one case, and describes the first difference. In the mode "full", the memory
// fills up halfway, possibly inside a transaction.
func compare(t *testing.T, w *sim.World, real *realClient, mode string, commands []Command) (difference string) {
	real.server.Do("CONFIG", "SET", "maxmemory", "0")
	real.server.Do("FLUSHALL")
	half := len(commands) / 2
	replies := real.do(commands[:half])
	if mode == "full" {
		real.server.Do("CONFIG", "SET", "maxmemory", "1")
	}
	replies = append(replies, real.do(commands[half:])...)
	all := slices.Concat(commands, inspections(real))
	replies = append(replies, real.do(all[len(commands):])...)
	w.Reset(sim.Config{})
	n := openNode(w, "r1", Config{}, nil)
	n.server.Machine().StepClock(time.Duration(time.Now().UnixNano()) - Epoch)
	w.Go("c1", func(p *sim.Process) {
		conn := p.Dial(n.server)
		model := func(c Command) any {
			batch := redistap.Batch{Commands: []redistap.Command{{Args: c}}, Cluster: mode == "cluster", Version: real.version}
			require.NoError(t, p.Write(conn, batch))
			p.Poll(conn.Readable, -1)
			piece, err := p.Read(conn)
			require.NoError(t, err)
			return readReply(t, bufio.NewReader(strings.NewReader(string(piece.(redistap.Output).Data))))
		}
		if mode == "resp3" {
			model(Command{"HELLO", "3"})
		}
		var played strings.Builder
		for i, c := range all {
			if mode == "full" && i == half {
				n.Fill(n.server)
				played.WriteString("(the memory is full)\n")
			}
			want, got := roundIdleTimes(c, replies[i]), roundIdleTimes(c, model(c))
			if i >= len(commands) && sameContent(c, want, got) {
				continue
			}
			if fmt.Fprintf(&played, "%s -> %v\n", strings.Join(c, " "), want); fmt.Sprint(want) != fmt.Sprint(got) {
				difference = fmt.Sprintf("%sbut the model answers %v", &played, got)
				return
			}
		}
	})
	require.NoError(t, w.Run())
	return difference
}

// inspections returns the commands that list the keys of each database, and read those that the real server has.
func inspections(real *realClient) (commands []Command) {
	var listings []Command
	for _, database := range generatedDatabases {
		listings = append(listings, Command{"SELECT", database}, Command{"KEYS", "*"})
	}
	listed := real.do(listings)
	for i, database := range generatedDatabases {
		commands = append(commands, Command{"SELECT", database})
		present := listed[2*i+1].([]any)
		for _, key := range generatedKeys {
			if !slices.Contains(present, any(strconv.Quote(key))) {
				continue
			}
			commands = append(commands, Command{"TYPE", key}, Command{"GET", key}, Command{"HGETALL", key}, Command{"SMEMBERS", key},
				Command{"LRANGE", key, "0", "-1"}, Command{"ZRANGE", key, "0", "-1", "WITHSCORES"}, Command{"PTTL", key}, Command{"TTL", key},
				Command{"XRANGE", key, "-", "+"}, Command{"XINFO", "GROUPS", key}, Command{"XPENDING", key, "g", "-", "+", "99"})
		}
		commands = append(commands, Command{"KEYS", "*"}, Command{"SCAN", "0", "COUNT", "1000"}, Command{"DBSIZE"})
	}
	return append(commands, Command{"UNWATCH"}, Command{"SELECT", "0"}) // The real connection serves the next case too.
}

// roundIdleTimes hides the test's own duration in a list of pending entries or of consumers.
func roundIdleTimes(c Command, reply any) any {
	column := map[string]int{"XPENDING": 2, "XINFO": 5}[c[0]]
	rows, _ := reply.([]any)
	if column == 0 || c[0] == "XINFO" && c[1] != "CONSUMERS" || len(c) == 3 {
		return reply
	}
	for _, row := range rows {
		row.([]any)[column] = row.([]any)[column].(int64) / time.Hour.Milliseconds()
	}
	return reply
}

// sameContent compares the replies to an inspection, except for their order and the time that has passed.
func sameContent(c Command, want, got any) bool {
	if ttl, ok := want.(int64); ok && ttl > 0 && strings.HasSuffix(c[0], "TTL") {
		other, _ := got.(int64)
		return max(ttl-other, other-ttl) <= time.Minute.Milliseconds()/timeArguments[c[0]].unit
	}
	words := func(reply any) []string {
		list := strings.FieldsFunc(fmt.Sprint(reply), func(r rune) bool { return strings.ContainsRune("[ ]", r) })
		if slices.Contains([]string{"HGETALL", "SMEMBERS", "KEYS", "SCAN"}, c[0]) {
			slices.Sort(list)
		}
		return list
	}
	return slices.Equal(words(want), words(got))
}

type realClient struct {
	server  *realredis.Server
	version redistap.Version
	// do sends a pipeline, and returns its replies.
	do func([]Command) []any
}

func dialReal(t *testing.T, server *realredis.Server) *realClient {
	version, err := redistap.ParseVersion(regexp.MustCompile(`redis_version:(\S+)`).FindStringSubmatch(server.Do("INFO", "server"))[1])
	require.NoError(t, err)
	conn, err := net.Dial("tcp", "127.0.0.1:"+server.Port)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, conn.Close()) })
	in := bufio.NewReader(conn)
	return &realClient{server, version, func(commands []Command) (replies []any) {
		require.NoError(t, conn.SetDeadline(time.Now().Add(time.Minute)))
		var pipeline strings.Builder
		for _, c := range commands {
			pipeline.WriteString(resp.Strings(c...))
		}
		_, err := io.WriteString(conn, pipeline.String())
		require.NoError(t, err)
		for range commands {
			replies = append(replies, readReply(t, in))
		}
		return replies
	}}
}

// readReply returns an int64, a list, or text that shows the reply's type.
func readReply(t *testing.T, in *bufio.Reader) any {
	line, err := in.ReadString('\n')
	require.NoError(t, err)
	line = strings.TrimSpace(line)
	n, _ := strconv.ParseInt(line[1:], 10, 64)
	switch {
	case line[0] == ':':
		return n
	case line[0] == '$' && n >= 0:
		text := make([]byte, n+2)
		_, err := io.ReadFull(in, text)
		require.NoError(t, err)
		return strconv.Quote(string(text[:n]))
	case strings.IndexByte("*~%", line[0]) >= 0 && n >= 0:
		list := make([]any, n*int64(1+strings.Count(line, "%")))
		for i := range list {
			list[i] = readReply(t, in)
		}
		return list
	}
	return strings.Fields(line)[0]
}
