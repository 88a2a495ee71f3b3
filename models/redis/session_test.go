package redis

import (
	"errors"
	"net"
	"os"
	"regexp"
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

// sessionTranscript holds what real servers answered on several connections. A
// script begins with "== VERSION MODE: TITLE". Each other line has the number of
// a connection, a command or nothing, a tab, and all that arrived there.
const sessionTranscript = "testdata/sessions.txt"

// exchange sends a command, unless it is empty, and returns what arrives. With answered, the transcript has some output.
type exchange func(connection string, command []string, answered bool) string

// silence is how long a connection waits for output that may not come.
const silence = 300 * time.Millisecond

var (
	transcriptWord = regexp.MustCompile(`"[^"]*"|\S+`)
	// instanceDetail matches what differs between two real servers too.
	instanceDetail = regexp.MustCompile(`id :\d+|id \$40 \w+|port :\d+|(ip|endpoint) \$\d+ \S+|\$\d+ (r1|127\.0\.0\.1) (:|\$\d )\d+( \$40 \w+)?`)
)

func playSession(script string, send exchange) string {
	lines := strings.Split(script, "\n")
	for i, line := range lines[1:] {
		input, _, answered := strings.Cut(line, "\t")
		words := transcriptWord.FindAllString(input, -1)
		for j := range words {
			words[j] = strings.Trim(words[j], `"`)
		}
		output := strconv.Quote(strings.TrimSpace(strings.ReplaceAll(send(words[0], words[1:], answered), "\r\n", " ")))
		lines[i+1] = strings.TrimSpace(input + "\t" + instanceDetail.ReplaceAllString(output[1:len(output)-1], "(instance)"))
	}
	return strings.Join(lines, "\n")
}

func sessionScripts(t *testing.T) []string {
	text, err := os.ReadFile(sessionTranscript)
	require.NoError(t, err)
	return strings.Split(strings.TrimSpace(string(text)), "\n\n")
}

func TestSessionsMatchRealServers(t *testing.T) {
	t.Parallel()
	for _, script := range sessionScripts(t) {
		title, _, _ := strings.Cut(script, "\n")
		t.Run(title, func(t *testing.T) {
			s, got := newStage(t, SetNX{}), ""
			s.client("c1", 0, func(p *sim.Process) {
				got = playSession(script, simulatedExchange(t, p, strings.Contains(title, "cluster:")))
			})
			s.run()
			require.Equal(t, script, got)
		})
	}
}

func simulatedExchange(t *testing.T, p *sim.Process, cluster bool) exchange {
	conns := map[string]*sim.Conn{}
	return func(name string, command []string, _ bool) (output string) {
		if conns[name] == nil {
			conns[name] = p.Dial(p.World().Machine("r1").Server())
		}
		conn := conns[name]
		if len(command) > 0 {
			require.NoError(t, p.Write(conn, redistap.Batch{Commands: []redistap.Command{{Args: command}}, Cluster: cluster}))
		}
		for p.Poll(conn.Readable, silence); conn.Readable(); {
			piece, err := p.Read(conn)
			require.NoError(t, err)
			if push, ok := piece.(Reply); ok {
				output += string(push)
			} else {
				output += string(piece.(redistap.Output).Data)
			}
		}
		return output
	}
}

// TestRecordSessions plays the scripts for one version of Redis to a real server,
// and compares its answers with the transcript, or with -update records them:
//
//	go test ./models/redis -run TestRecordSessions -redis redis-server -update
func TestRecordSessions(t *testing.T) {
	if *fromReal == "" {
		t.Skip("needs -redis redis-server; TestSessionsMatchRealServers uses what was recorded")
	}
	info, scripts := realredis.Start(t, *fromReal, nil).Do("INFO", "server"), sessionScripts(t)
	played := 0
	for i, script := range scripts {
		head := strings.Fields(script)
		if !strings.Contains(info, "redis_version:"+head[1]) {
			continue
		}
		played++
		if scripts[i] = playSession(script, realExchange(t, startForMode(t, head[2]))); !*update {
			require.Equal(t, script, scripts[i])
		}
	}
	require.NotZero(t, played, "no script is for this version")
	if *update {
		require.NoError(t, os.WriteFile(sessionTranscript, []byte(strings.Join(scripts, "\n\n")+"\n"), 0o644))
	}
}

func startForMode(t *testing.T, mode string) *realredis.Server {
	switch mode {
	case "cluster:":
		server := realredis.Start(t, *fromReal, nil, "--cluster-enabled", "yes", "--cluster-announce-ip", "127.0.0.1", "--cluster-port", realredis.FreePort(t))
		server.Do("CLUSTER", "ADDSLOTSRANGE", "0", "16383")
		require.Eventually(t, func() bool { return strings.Contains(server.Do("CLUSTER", "INFO"), "cluster_state:ok") }, 20*time.Second, 50*time.Millisecond)
		return server
	case "sentinel:":
		return realredis.StartSentinel(t, realredis.Start(t, *fromReal, nil))
	}
	server := realredis.Start(t, *fromReal, nil)
	if mode == "password:" {
		server.Do("CONFIG", "SET", "requirepass", "example")
	}
	return server
}

func realExchange(t *testing.T, server *realredis.Server) exchange {
	conns := map[string]net.Conn{}
	return func(name string, command []string, answered bool) string {
		if conns[name] == nil {
			conn, err := net.Dial("tcp", "127.0.0.1:"+server.Port)
			require.NoError(t, err)
			t.Cleanup(func() { require.NoError(t, conn.Close()) })
			conns[name] = conn
		}
		if len(command) > 0 {
			_, err := conns[name].Write([]byte(resp.Strings(command...)))
			require.NoError(t, err)
		}
		patience := 4 * silence
		if answered {
			patience = time.Minute
		}
		require.NoError(t, conns[name].SetReadDeadline(time.Now().Add(patience)))
		buffer := make([]byte, 4096)
		n, err := conns[name].Read(buffer)
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			require.NoError(t, err)
		}
		return string(buffer[:n])
	}
}
