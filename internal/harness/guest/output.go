package guest

import (
	"bytes"
	"fmt"
	"time"
)

const (
	// MaxOutput is how many bytes one process may print.
	MaxOutput = 64 << 20
	// maxBurst is how many lines a process may print while no virtual time passes. This many cost seconds in every run.
	maxBurst = 250_000
	// floodBurst is more lines than a program logs in one step of its work.
	floodBurst = 1000
)

// OutputMeter holds a process to the limits on its output. The zero value is ready to use.
type OutputMeter struct {
	bytes int
	// burst counts the lines at the virtual time last. A write without a newline counts as one.
	burst int
	last  time.Duration
}

// Add counts a write at a virtual time. After an error the runtime has to stop the process.
func (m *OutputMeter) Add(data []byte, now time.Duration) error {
	if now != m.last {
		m.burst, m.last = 0, now
	}
	m.bytes, m.burst = m.bytes+len(data), m.burst+max(1, bytes.Count(data, []byte("\n")))
	switch {
	case m.bytes > MaxOutput:
		return fmt.Errorf("it prints more than the limit of %d MiB", MaxOutput>>20)
	case m.burst > maxBurst:
		return fmt.Errorf("it loops for ever, or logs too much: it prints more than the limit of %d lines without waiting", maxBurst)
	}
	return nil
}

// Floods reports whether the process prints so much at once that a request for each line would slow the test down.
func (m *OutputMeter) Floods() bool { return m.burst > floodBurst }
