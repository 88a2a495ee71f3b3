package wrapper

import (
	"os/exec"
	"runtime"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

func TestTracerGetsNoThreadThatHasStartedAServer(t *testing.T) {
	// Each goroutine holds its thread until all have started a process, so that the idle threads all have children.
	const threads = 16
	var started, finished sync.WaitGroup
	started.Add(threads)
	for range threads {
		server := exec.Command("cat")
		input, err := server.StdinPipe()
		require.NoError(t, err)
		t.Cleanup(func() { assert.NoError(t, input.Close()); assert.NoError(t, server.Wait()) })
		finished.Go(func() {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			assert.NoError(t, server.Start())
			started.Done()
			started.Wait()
		})
	}
	finished.Wait()
	require.ErrorIs(t, onChildlessThread(func() error {
		_, err := unix.Wait4(-1, nil, unix.WNOHANG|unix.WALL|unix.WNOTHREAD, nil)
		return err
	}), unix.ECHILD)
}
