package main

import (
	"fmt"
	"io"
	"sync"
	"time"

	"locksim/internal/base/timesheet"
)

const (
	// frameTime is the interval at which the status is looked at. The first look comes after two.
	frameTime = 250 * time.Millisecond
	// logInterval is how often a log gets the status while the phase stays the same.
	logInterval = 30 * time.Second
)

// status shows what a test is doing: in one line that a terminal redraws, or else in a line for each phase. As a writer
// it passes other messages on, and keeps them apart from that line.
type status struct {
	to       io.Writer
	terminal bool
	began    time.Time
	sheet    timesheet.Sheet

	mu            sync.Mutex
	phase         string
	done, planned int
	// firstDone is the phase's first count of finished experiments, and firstAt its time.
	firstDone int
	firstAt   time.Time
	// shown is the phase that was last shown, and shownAt when. It is "" if a terminal's line is empty.
	shown   string
	shownAt time.Time
	// next is the timer of the next frame, or nil once the status has been closed.
	next *time.Timer
}

// newStatus begins to show a phase. The caller must call close.
func newStatus(to io.Writer, terminal bool, phase string) *status {
	s := &status{to: to, terminal: terminal, began: time.Now(), phase: phase}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.next = time.AfterFunc(2*frameTime, s.frame)
	return s
}

func (s *status) enter(phase string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.phase, s.done, s.planned = phase, 0, 0
}

// count sets the numbers of the phase's finished and planned experiments.
func (s *status) count(done, planned int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.planned == 0 {
		s.firstDone, s.firstAt = done, time.Now()
	}
	s.done, s.planned = done, planned
}

// timeLeft returns how long the experiments that are planned so far will take at the phase's pace, or 0 if that is not known.
func (s *status) timeLeft() time.Duration {
	const enoughToTell = 5 * time.Second
	spent := time.Since(s.firstAt)
	if s.done <= s.firstDone || spent < enoughToTell {
		return 0
	}
	return (spent / time.Duration(s.done-s.firstDone) * time.Duration(s.planned-s.done)).Round(time.Second)
}

// whatIsSlow names what has taken most of the time, once a test is long enough for that to matter.
func (s *status) whatIsSlow() string {
	account, percent := s.sheet.Largest()
	if account == "" || time.Since(s.began) < logInterval {
		return ""
	}
	return fmt.Sprintf(", %s takes %d%%", account, percent)
}

// frame shows the status. A failure to do so must not end a test, whose result goes elsewhere.
func (s *status) frame() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.next == nil { // It was closed while this call waited.
		return
	}
	s.next.Reset(frameTime)
	text := s.phase
	if s.planned > 0 {
		text += fmt.Sprintf(": %d of %d", s.done, s.planned)
	}
	if left := s.timeLeft(); left > 0 {
		text += fmt.Sprintf(", about %v left", left)
	}
	text += fmt.Sprintf(" (%v%s)", time.Since(s.began).Truncate(time.Second), s.whatIsSlow())
	if s.terminal {
		s.erase()
		fmt.Fprint(s.to, text)
	} else if s.phase != s.shown || time.Since(s.shownAt) >= logInterval {
		fmt.Fprintln(s.to, "simrun:", text)
	} else {
		return
	}
	s.shown, s.shownAt = s.phase, time.Now()
}

func (s *status) erase() {
	if s.terminal && s.shown != "" {
		fmt.Fprint(s.to, "\r\x1b[K")
		s.shown = ""
	}
}

// Write passes on whole lines.
func (s *status) Write(lines []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.erase()
	return s.to.Write(lines)
}

// close takes the status away. It may be repeated, and messages can still be written.
func (s *status) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.erase(); s.next != nil {
		s.next.Stop()
		s.next = nil
	}
}
