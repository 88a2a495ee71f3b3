// Package realredis starts a real redis-server for the opt-in tests that compare the
// simulator with it. A plain go test ./... does not need one.
package realredis

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// patience bounds every wait.
const patience = 20 * time.Second

// Server is a redis-server on loopback. It ends with the test, and with its process.
type Server struct {
	Port    string
	t       testing.TB
	binary  string
	args    []string
	env     []string
	process *exec.Cmd
	conn    net.Conn
	in      *bufio.Reader
}

// Start starts binary with more arguments and variables of the environment, in a directory of
// its own unless they say another, and waits until it answers.
func Start(t testing.TB, binary string, env []string, args ...string) *Server {
	return start(t, binary, env, nil, args)
}

// StartSentinel starts a Sentinel that monitors primary as "mymaster".
func StartSentinel(t testing.TB, primary *Server) *Server {
	config := filepath.Join(t.TempDir(), "sentinel.conf")
	require.NoError(t, os.WriteFile(config, []byte("sentinel monitor mymaster 127.0.0.1 "+primary.Port+" 1\n"), 0o600))
	return start(t, primary.binary, nil, []string{config, "--sentinel"}, nil)
}

// FreePort returns a loopback port on which nothing listens.
func FreePort(t testing.TB) string {
	free, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, free.Close())
	return strconv.Itoa(free.Addr().(*net.TCPAddr).Port)
}

func start(t testing.TB, binary string, env, leading, args []string) *Server {
	binary, err := exec.LookPath(binary)
	require.NoError(t, err)
	port := FreePort(t)
	args = slices.Concat(leading, []string{"--port", port, "--bind", "127.0.0.1", "--dir", t.TempDir()}, args)
	s := &Server{Port: port, t: t, binary: binary, args: args, env: append(os.Environ(), env...)}
	t.Cleanup(s.Kill)
	s.Again()
	return s
}

// Again starts it once more after Kill.
func (s *Server) Again() {
	s.process = exec.Command(s.binary, s.args...)
	s.process.Env = s.env
	killWithParent(s.process)
	require.NoError(s.t, s.process.Start())
	require.Eventually(s.t, func() bool {
		conn, err := net.Dial("tcp", "127.0.0.1:"+s.Port)
		if err != nil {
			return false
		}
		s.conn, s.in = conn, bufio.NewReader(conn)
		return s.Do("PING") == "+PONG"
	}, patience, time.Millisecond)
}

// Kill is kill -9.
func (s *Server) Kill() {
	_ = s.process.Process.Kill()
	_ = s.process.Wait()
	if s.conn != nil {
		_ = s.conn.Close()
	}
}

// Signal sends a signal to its process.
func (s *Server) Signal(what os.Signal) { require.NoError(s.t, s.process.Process.Signal(what)) }

// Do sends a command and returns the answer as it goes over the wire, in one line: +OK, :1,
// $text, or $-1 for nil.
func (s *Server) Do(args ...string) string {
	b := fmt.Appendf(nil, "*%d\r\n", len(args))
	for _, a := range args {
		b = fmt.Appendf(b, "$%d\r\n%s\r\n", len(a), a)
	}
	require.NoError(s.t, s.conn.SetDeadline(time.Now().Add(patience)))
	_, err := s.conn.Write(b)
	require.NoError(s.t, err)
	line, err := s.in.ReadString('\n')
	require.NoError(s.t, err)
	line = strings.TrimSpace(line)
	if n, _ := strconv.Atoi(line[1:]); line[0] == '$' && n >= 0 {
		text := make([]byte, n+2)
		_, err := io.ReadFull(s.in, text)
		require.NoError(s.t, err)
		return "$" + strings.TrimSpace(string(text))
	}
	return line
}
