package guest

import (
	"fmt"
	"time"
)

const (
	// MaxOutput is how many bytes one process may print.
	MaxOutput = 64 << 20
	// maxBurst is how many times a process may print while no virtual time passes. Each write is
	// a request that takes about 0.1 ms, so this many already cost seconds in every run.
	maxBurst = 25_000
)

// OutputMeter holds a process to the limits on its output. The zero value is ready to use.
type OutputMeter struct {
	bytes int
	// burst counts the writes at the virtual time last.
	burst int
	last  time.Duration
}

// Add counts a write at a virtual time. After an error the runtime has to stop the process.
func (m *OutputMeter) Add(data []byte, now time.Duration) error {
	if now != m.last {
		m.burst, m.last = 0, now
	}
	m.bytes, m.burst = m.bytes+len(data), m.burst+1
	switch {
	case m.bytes > MaxOutput:
		return fmt.Errorf("it prints more than the limit of %d MiB", MaxOutput>>20)
	case m.burst > maxBurst:
		return fmt.Errorf("it loops for ever, or logs too much: it prints more than the limit of %d times without waiting", maxBurst)
	}
	return nil
}
