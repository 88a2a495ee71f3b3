package logbook_test

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"sync"
	"time"
)

// docs/guide/check-logs.md links to this type.

// Logger records what a process does with a lock, for simrun check.
type Logger struct {
	sync.Mutex
	To      io.Writer
	Process string
}

// Do runs an operation and logs its start and end. Any error other than refused
// leaves the outcome unknown.
func (l *Logger) Do(f, lock string, refused error, do func() error) error {
	l.line("invoke", f, lock)
	err := do()
	switch {
	case err == nil:
		l.line("ok", f, lock)
	case errors.Is(err, refused):
		l.line("fail", f, lock)
	default:
		l.line("info", f, lock)
	}
	return err
}

func (l *Logger) line(kind, f, lock string) {
	l.Lock()
	defer l.Unlock()
	json.NewEncoder(l.To).Encode(map[string]any{"time": time.Now(), "process": l.Process, "type": kind, "f": f, "lock": lock})
}

func Example() {
	log := Logger{To: os.Stderr, Process: "w1"}
	refused := errors.New("the lock is taken")
	obtain := func() error { return context.DeadlineExceeded } // what your library does
	_ = log.Do("acquire", "invoices", refused, obtain)
	// Output:
}
