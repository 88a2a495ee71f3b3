//go:build native && linux && amd64

package nativetest

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/guest"
	"locksim/internal/testing/pinned"
	"locksim/internal/testing/realredis"
)

// forEachCase runs a test for each case of a program in testdata/c.
func forEachCase(t *testing.T, name string, test func(t *testing.T, program, name string)) {
	program := filepath.Join(built, name)
	names, _ := run(t, exec.Command(program), 0)
	require.NotEmpty(t, names)
	for name := range strings.FieldsSeq(names) {
		t.Run(name, func(t *testing.T) { test(t, program, name) })
	}
}

// forReal returns what a case prints on the real kernel.
func forReal(t *testing.T, program, name string, env ...string) string {
	command := exec.CommandContext(t.Context(), program, name)
	command.Env = env
	output, _ := run(t, command, 0)
	require.NotEmpty(t, output)
	return output
}

// startRedis keeps the thread to itself, because the server dies with it and a runtime ends the thread that it takes.
func startRedis(t *testing.T) *realredis.Server {
	runtime.LockOSThread()
	t.Cleanup(runtime.UnlockOSThread)
	return realredis.Start(t, "redis-server", nil)
}

// The tests in this file are not parallel, because the real runs depend on real time.

func TestWaitsEndAsOnLinux(t *testing.T) {
	forEachCase(t, "waits", func(t *testing.T, program, name string) {
		require.Equal(t, forReal(t, program, name), simulate(t, load(t, program, name), alone).printed())
	})
}

func TestPID1SurvivesSignalsAsOnLinux(t *testing.T) {
	const name = "leaves_signals_unhandled"
	program := load(t, isolation(), name)
	simulated := simulate(t, program, alone).printed()
	require.Contains(t, simulated, "fails with EPIPE")
	program.Init = true
	require.Equal(t, guest.Exit{Code: 128 + int(syscall.SIGALRM), Crashed: true}, simulate(t, program, alone).Processes[0].Exit)

	command := exec.CommandContext(t.Context(), isolation(), name)
	command.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWUSER | syscall.CLONE_NEWPID}
	want, err := command.Output()
	if command.Process == nil {
		t.Skipf("this system allows no PID namespace: %v", err)
	}
	require.NoError(t, err)
	require.Equal(t, string(want), simulated)
}

func TestSocketsBehaveAsOnLinux(t *testing.T) {
	server := startRedis(t)
	forEachCase(t, "sockets", func(t *testing.T, program, name string) {
		port, faults := server.Port, []string(nil)
		if name == "server_is_down" {
			port, faults = realredis.FreePort(t), []string{"at 0s restart r1 kill 10s"}
		}
		want := forReal(t, program, name, "REDIS_HOST=127.0.0.1", "REDIS_PORT="+port)
		require.Equal(t, want, simulate(t, load(t, program, name), alone, faults...).printed())
	})
}

// survey returns the mode and the content of everything in the current folder.
func survey(t *testing.T) map[string]string {
	found := map[string]string{}
	require.NoError(t, filepath.Walk(".", func(path string, info fs.FileInfo, err error) error {
		var content []byte
		if err == nil && info.Mode().IsRegular() {
			content, err = os.ReadFile(path)
		}
		if err == nil {
			found[path] = info.Mode().String() + string(content)
		}
		return err
	}))
	return found
}

func TestFilesChangeAsOnLinuxButOnlyInMemory(t *testing.T) {
	forEachCase(t, "files", func(t *testing.T, program, name string) {
		t.Chdir(t.TempDir())
		require.NoError(t, os.Mkdir("folder", 0o700))
		require.NoError(t, os.WriteFile("folder/inner.txt", []byte("the inner text"), 0o600))
		require.NoError(t, os.WriteFile("old.txt", []byte("old"), 0o600))
		require.NoError(t, os.Symlink("folder", "link"))
		before, loaded := survey(t), load(t, program, name)

		first, second := simulate(t, loaded, alone).printed(), simulate(t, loaded, alone).printed()
		require.Equal(t, before, survey(t))
		require.Equal(t, first, second, "a process has seen the files of another")
		require.Equal(t, forReal(t, program, name), first)
	})
}

func TestJavaWaitsEndAsOnLinux(t *testing.T) {
	server := startRedis(t)
	for _, version := range javaVersions {
		words := java(t, version, "Waits")
		command := exec.CommandContext(t.Context(), words[0], words[1:]...)
		command.Env = []string{"REDIS_HOST=127.0.0.1", "REDIS_PORT=" + server.Port}
		want, _ := run(t, command, 0)
		require.Equal(t, 7, strings.Count(want, "\n"))
		require.Equal(t, want, simulate(t, load(t, words...), alone).printed(), version)
	}
}

// Redisson's watchdog learns that the lock is lost, and tells nobody. So simrun is right to require a check before the write.
func TestRedissonOnRealRedis(t *testing.T) {
	pinned.Only(t)
	for _, c := range []struct {
		bug          string
		lost, writes bool
	}{{"none", false, true}, {"none", true, false}, {"ignores-lost-lock", true, true}} {
		server, words := startRedis(t), java(t, javaVersions[0], "WithRedisson", c.bug)
		command := exec.CommandContext(t.Context(), words[0], words[1:]...)
		command.Env = []string{"NAME=c1", "REDIS_URL=redis://127.0.0.1:" + server.Port}
		var output strings.Builder
		command.Stdout = &output
		require.NoError(t, command.Start())
		has := func(key string) bool { return strings.Contains(server.Do("EXISTS", key), "1") }
		require.Eventually(t, func() bool { return has("lock:doc") }, time.Minute, 20*time.Millisecond)
		if c.lost {
			server.Do("DEL", "lock:doc")
		}
		require.NoError(t, command.Wait())
		require.Equal(t, c.writes, has("doc"), c)
		require.Equal(t, c.lost, strings.Contains(output.String(), "IllegalMonitorStateException"), c)
		require.False(t, has("lock:doc"), c)
	}
}
