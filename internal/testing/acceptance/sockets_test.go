package acceptance

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// The PING at 2 s is never acknowledged, and the option allows it 3 s.
func TestUserTimeoutInAFileForLinux(t *testing.T) {
	const partition = "at 1s partition c1|r1"
	require.Regexp(t, `^5s c1: read tcp.*: Connection timed out\n$`, runProgram(t, "./sockets?arg=user-timeout", partition))
	require.Regexp(t, `^1m2s c1: read tcp.*: i/o timeout\n$`, runProgram(t, "./sockets?arg=no-option", partition))
	require.Equal(t, "0s c1: dial tcp: tcp4 127.0.0.1:6379 is forbidden\n", runProgram(t, "./sockets?arg=forbidden", partition))
}

// Redis closes the pooled connection at 1 s. On Linux, go-redis notices that before it sends the next command.
func TestGoRedisReplacesAStaleConnection(t *testing.T) {
	require.Equal(t, "2s c1: ping: PONG\n", runProgram(t, "./sockets?arg=no-retries", "at 1s reset c1 r1"))
}

func TestGoRedisRetriesLoadingButNotBusy(t *testing.T) {
	require.Contains(t, runProgram(t, "./sockets?arg=retries", "at 1s error-reply r1>c1 1.01s loading"), "ping: PONG")
	require.Contains(t, runProgram(t, "./sockets?arg=no-retries", "at 1s error-reply r1>c1 1.01s loading"), "ping: LOADING")
	require.Contains(t, runProgram(t, "./sockets?arg=retries", "at 1s error-reply r1>c1 1.01s"), "ping: BUSY")
}

func TestSocketCodeThatDoesNotBuildIsNotTested(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"go.mod": "module app\ngo 1.26\n",
		"main.go": `package main
import ("fmt"; "io"; "net")
func main() {
	c, _ := net.Dial("tcp", "redis:6379")
	fmt.Fprint(c, "*6\r\n$3\r\nSET\r\n$4\r\nlock\r\n$1\r\nx\r\n$2\r\nNX\r\n$2\r\nEX\r\n$1\r\n9\r\n")
	io.ReadFull(c, make([]byte, 5))
}`,
		"tune_linux.go": "package main\nimport \"syscall\"\nvar _, _, _ = syscall.SetsockoptInt, syscall.SOL_TCP, syscall.EpollWait\n",
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	r := testProgram(t, 0, dir, "--profile pauses --lock lock")
	require.Contains(t, fmt.Sprint(r.NotTested), "the TCP timeouts and connection checks of app")
}

// lib/pq 1.10 is such a package.
func TestPackageThatLeavesOutWasip1IsBuiltAsOnLinux(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"go.mod":  "module app\ngo 1.26\n",
		"main.go": "package main\nfunc main() { println(system) }\n",
		"user.go": "//go:build linux || darwin\n\npackage main\nconst system = \"built as on Linux\"\n",
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	require.Contains(t, fmt.Sprint(testProgram(t, 3, dir, "").NotTested), "built as on Linux")
}
