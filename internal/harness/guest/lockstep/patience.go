package lockstep

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"
)

// interruptCheck is how often a wait for a process looks for an interruption.
const interruptCheck = 250 * time.Millisecond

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
	line := ""
	for ; left > 0; left -= interruptCheck {
		select {
		case <-p.interrupted:
			return "", errors.New("it was interrupted")
		default:
		}
		if err := file.SetReadDeadline(time.Now().Add(min(left, interruptCheck))); err != nil {
			return "", err
		}
		part, err := lines.ReadString('\n')
		if line += part; err == nil {
			return strings.TrimSuffix(line, "\n"), nil
		}
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			return "", errHungUp
		}
	}
	return "", fmt.Errorf("it loops for ever, or waits for something outside the simulation (LOCKSIM_COMPUTE_LIMIT is %v)", p.limit)
}
