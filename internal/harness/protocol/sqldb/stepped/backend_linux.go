package stepped

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

const (
	// turnLimit is the real time after which a statement counts as endless.
	turnLimit = time.Minute
	// The library's reports are two numbers: a kind and a value. These kinds do not end a turn,
	// and a note has its bytes behind them.
	signalled, note, seam = 2, 4, 5
	// blocked ends a turn that waits for another thread, and stalled one that waits at a seam.
	blocked, stalled = 3, 6
	// exited stands for the end of the control socket.
	exited = -1
)

type backend struct {
	server *server
	pid    int
	seed   uint64
	// data is the client's socket, and control carries the turns.
	data, control int
	// input is what has not been written to data yet.
	input []byte
	// stallIn counts down the seams of a turn. If it is 0, they are not reported.
	stallIn int
}

func limitWait(socket int) error {
	return syscall.SetsockoptTimeval(socket, syscall.SOL_SOCKET, syscall.SO_RCVTIMEO, new(syscall.NsecToTimeval(int64(turnLimit))))
}

// await repeats a blocking system call that a signal has interrupted.
func await(call func() (int, error)) (int, error) {
	for {
		switch n, err := call(); err {
		case syscall.EINTR:
		case syscall.EAGAIN:
			return 0, fmt.Errorf("the server was busy for more than %v", turnLimit)
		default:
			return n, err
		}
	}
}

func (s *server) Connect(seed uint64) (Backend, error) {
	data, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC|syscall.SOCK_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	b := &backend{server: s, seed: seed, data: data}
	if err = syscall.Connect(data, &syscall.SockaddrUnix{Name: filepath.Join(s.folder, s.Socket)}); err == nil {
		b.control, err = await(func() (int, error) {
			socket, _, err := syscall.Accept4(s.listener, syscall.SOCK_CLOEXEC)
			return socket, err
		})
	}
	if err != nil {
		return nil, errors.Join(err, syscall.Close(data))
	}
	s.backends[b] = true
	if err := limitWait(b.control); err != nil {
		return nil, err
	}
	kind, pid, err := b.nextReport(&Turn{})
	if kind == exited {
		return nil, errors.Join(errors.New("a backend exited as it started"), err)
	}
	b.pid = int(pid)
	return b, nil
}

func (b *backend) PID() int         { return b.pid }
func (b *backend) Send(data []byte) { b.input = append(b.input, data...) }

func (b *backend) StallIn(n int) { b.stallIn = cmp.Or(n, -1) }

// Hangup leaves the output open, which also carries what the observer reports.
func (b *backend) Hangup() error { return syscall.Shutdown(b.data, syscall.SHUT_WR) }

func (b *backend) Signal(signal os.Signal) error { return syscall.Kill(b.pid, signal.(syscall.Signal)) }

func (b *backend) close() error {
	delete(b.server.backends, b)
	return errors.Join(syscall.Close(b.data), syscall.Close(b.control))
}

func (b *backend) nextReport(turn *Turn) (kind, value int64, err error) {
	const headerSize = 16
	report := b.server.buffer[:]
	n, err := await(func() (int, error) { return syscall.Read(b.control, report) })
	if n < headerSize {
		return exited, 0, err
	}
	turn.Notes = append(turn.Notes, report[headerSize:n]...)
	return int64(binary.NativeEndian.Uint64(report)), int64(binary.NativeEndian.Uint64(report[8:])), nil
}

func (b *backend) Run(wall, monotonic time.Duration) (turn Turn, err error) {
	// A backend that has written less than this cannot have filled its socket.
	const smallOutput = 2048
	for {
		unsent, received := len(b.input), len(turn.Output)
		if err := errors.Join(b.writeInput(), b.step(wall, monotonic, &turn), b.readOutput(&turn)); err != nil {
			return turn, err
		}
		if turn.Exited {
			return turn, b.close()
		}
		stillSending := 0 < len(b.input) && len(b.input) < unsent
		if turn.Stalled || !stillSending && len(turn.Output)-received < smallOutput {
			b.stallIn = 0
			return turn, nil
		}
	}
}

func (b *backend) writeInput() error {
	if len(b.input) == 0 {
		return nil
	}
	n, err := syscall.Write(b.data, b.input)
	b.input = b.input[max(n, 0):]
	if err == syscall.EAGAIN || err == syscall.EPIPE {
		return nil
	}
	return err
}

func (b *backend) step(wall, monotonic time.Duration, turn *Turn) error {
	var message []byte
	for _, field := range []uint64{uint64(wall), uint64(monotonic), b.seed, uint64(b.stallIn)} {
		message = binary.NativeEndian.AppendUint64(message, field)
	}
	if _, err := syscall.Write(b.control, message); err != nil {
		return err
	}
	for {
		switch kind, value, err := b.nextReport(turn); kind {
		case note:
		case seam:
			turn.Seams = append(turn.Seams, Seam(value))
			b.stallIn--
		case signalled:
			turn.Woken = append(turn.Woken, int(value))
		default:
			turn.Deadline, turn.Exited, turn.Blocked = time.Duration(value), kind == exited, kind == blocked
			turn.Stalled = kind == stalled
			return err
		}
	}
}

func (b *backend) readOutput(turn *Turn) error {
	for {
		n, err := syscall.Read(b.data, b.server.buffer[:])
		if n == 0 || err == syscall.EAGAIN || err == syscall.ECONNRESET {
			return nil
		} else if err != nil {
			return err
		}
		turn.Output = append(turn.Output, b.server.buffer[:n]...)
	}
}
