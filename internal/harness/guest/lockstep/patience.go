package lockstep

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"time"

	"locksim/internal/harness/guest"
)

// interruptCheck is how often a wait for a process looks for an interruption.
const interruptCheck = 250 * time.Millisecond

// maxRequest bounds the line of a request. It has room for all output in base64, and for a stack.
const maxRequest = guest.MaxOutput/3*4 + 1<<20

var errHungUp = errors.New("it has closed its connection to the simulator")

// patience is how long a process may compute, in real time, between two requests.
type patience struct {
	limit time.Duration
	// interrupted cuts it short once it is closed.
	interrupted <-chan struct{}
}

// readLine reads the next line of a file from its reader.
func (p patience) readLine(file *os.File, lines *bufio.Reader) (string, error) {
	return p.readLineWithin(p.limit, file, lines)
}

// readLineWithin is readLine with what is left of the limit.
func (p patience) readLineWithin(left time.Duration, file *os.File, lines *bufio.Reader) (string, error) {
	var line []byte
	for ; left > 0; left -= interruptCheck {
		select {
		case <-p.interrupted:
			return "", errors.New("it was interrupted")
		default:
		}
		if err := file.SetReadDeadline(time.Now().Add(min(left, interruptCheck))); err != nil {
			return "", err
		}
		err := bufio.ErrBufferFull
		for errors.Is(err, bufio.ErrBufferFull) {
			var part []byte
			part, err = lines.ReadSlice('\n')
			if line = append(line, part...); len(line) > maxRequest {
				return "", fmt.Errorf("it prints or sends more than the limit of %d MiB at once", guest.MaxOutput>>20)
			}
		}
		if err == nil {
			return string(line[:len(line)-1]), nil
		}
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			return "", errHungUp
		}
	}
	return "", endless(p.limit)
}

func endless(limit time.Duration) error {
	return fmt.Errorf("it loops for ever, or waits for something outside the simulation (LOCKSIM_COMPUTE_LIMIT is %v)", limit)
}

// A process that has computed for the limit in total, with no virtual time passing, may be booting on a busy machine.
// It is taken to loop once it has also made spinRequests requests, or has used up spinLimits times the limit.
const (
	spinRequests = 10_000
	spinLimits   = 10
)

// watchdog stops a runaway process that keeps making requests, and so never exhausts the [patience] for one.
type watchdog struct {
	limit  time.Duration
	output guest.OutputMeter
	// busy is the real time, and requests the number of requests, since the virtual clock reached now.
	now, busy time.Duration
	requests  int
}

// check counts a request that is about to be served at a virtual time.
func (w *watchdog) check(r *request, now time.Duration) error {
	if now != w.now {
		w.now, w.busy, w.requests = now, 0, 0
	}
	w.requests++
	switch {
	case w.busy > w.limit && w.requests > spinRequests, w.busy/spinLimits > w.limit:
		return endless(w.limit)
	case r.Op == "print":
		return w.output.Add(r.Data, now)
	}
	return nil
}
