package lockstep

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"time"
)

const (
	// shortPatience is the wait for an interpreter whose work is no longer needed.
	shortPatience = 3 * time.Second
	// maxDiagnostics is how many bytes of an interpreter's own output are kept.
	maxDiagnostics = 2000
)

// nativeCall is what the kernel stops an interpreter for.
const nativeCall = "native code that opens a real socket, waits or changes a file"

// child is a running interpreter.
type child struct {
	command           *exec.Cmd
	answers, requests *os.File
	lines             *bufio.Reader
	// aside may be nil.
	aside Aside
	// exited is closed once the interpreter is gone. Only then may status and
	// diagnostics be read.
	exited      chan struct{}
	status      error
	diagnostics head
}

// head is a writer that keeps the beginning of its input.
type head []byte

func (h *head) Write(data []byte) (int, error) {
	*h = append(*h, data[:min(len(data), maxDiagnostics-len(*h))]...)
	return len(data), nil
}

func startChild(words, env []string, folder string) (*child, error) {
	input, answers, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer input.Close()
	requests, output, err := os.Pipe()
	if err != nil {
		return nil, errors.Join(err, answers.Close())
	}
	defer output.Close()

	command := exec.Command(words[0], words[1:]...)
	c := &child{command: command, answers: answers, requests: requests, lines: bufio.NewReader(requests), exited: make(chan struct{})}
	command.Env, command.Dir, command.WaitDelay = env, folder, shortPatience
	command.Stdout, command.Stderr, command.ExtraFiles = &c.diagnostics, &c.diagnostics, []*os.File{input, output}
	started := make(chan error)
	go func() {
		// The interpreter inherits its confinement from this thread and dies with
		// it. The thread is never unlocked, so that no other goroutine gets it.
		runtime.LockOSThread()
		defer close(c.exited)
		err := startConfined(command)
		if started <- err; err == nil {
			c.status = command.Wait()
		}
	}()
	if err := <-started; err != nil {
		return nil, errors.Join(fmt.Errorf("its interpreter did not start: %w", err), answers.Close(), requests.Close())
	}
	return c, nil
}

// exchange writes a line and reads one. After an error the interpreter is gone.
func (c *child) exchange(line string, p patience) (string, error) {
	if _, err := c.answers.WriteString(line + "\n"); err != nil {
		return "", c.explainExit()
	}
	reply, err := p.of(c.command.Process.Pid).readRequest(c.requests, c.lines, c.aside, c.answers)
	if errors.Is(err, errHungUp) {
		return "", c.explainExit()
	} else if err != nil {
		c.kill()
	}
	return reply, err
}

// explainExit says why an interpreter has closed its pipes.
func (c *child) explainExit() error {
	select {
	case <-c.exited:
	case <-time.After(shortPatience):
	}
	c.kill()
	switch {
	case brokeConfinement(c.command.ProcessState):
		return &leak{cause: nativeCall, message: "it uses " + nativeCall + ", which is not simulated"}
	case bytes.Contains(c.diagnostics, []byte("out of memory")):
		return errors.New("it needs more memory than a simulated process may use: 2 GB, of which 512 MB for the heap of Node.js")
	case c.status == nil:
		return fmt.Errorf("its interpreter exited unexpectedly: %s", bytes.TrimSpace(c.diagnostics))
	}
	return fmt.Errorf("its interpreter failed (%w): %s", c.status, bytes.TrimSpace(c.diagnostics))
}

// kill ends the interpreter and its forks, and waits for that. It may be repeated.
func (c *child) kill() {
	select {
	case <-c.exited:
	default:
		killGroup(c.command.Process)
		<-c.exited
	}
	c.answers.Close()
	c.requests.Close()
}
