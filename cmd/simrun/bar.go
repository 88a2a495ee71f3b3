package main

import (
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/schollz/progressbar/v3"
)

// bar shows on a terminal how far many runs have got, once they take long.
type bar struct {
	w     io.Writer // nil: not a terminal
	total int
	began time.Time

	mu   sync.Mutex
	done int
	// note follows the time.
	note  string
	drawn *progressbar.ProgressBar
	// next is the timer of the next frame, or nil if the bar is not animated.
	next *time.Timer
}

const (
	// patience is how long the bar stays silent.
	patience = time.Second
	// frameTime is the interval at which an animated bar is drawn.
	frameTime = 250 * time.Millisecond
)

func newBar(w io.Writer, total int) *bar {
	b := &bar{total: total, began: time.Now()}
	if _, ok := terminal(w); ok && total > 1 {
		b.w = w
	}
	return b
}

// show tells the bar how many runs are done.
func (b *bar) show(done int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.done = done
	b.draw()
}

// remark adds a note to what the bar shows.
func (b *bar) remark(note string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.note = "; " + note
}

// animate adds the elapsed time to the bar and keeps it moving, also while no
// run finishes. The caller must call clear.
func (b *bar) animate() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.w != nil {
		b.next = time.AfterFunc(frameTime, b.drawFrame)
	}
}

func (b *bar) drawFrame() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.next == nil { // It was cleared while this call waited.
		return
	}
	if b.draw(); b.drawn != nil {
		b.drawn.Describe(time.Since(b.began).Truncate(time.Second).String() + b.note)
	}
	b.next.Reset(frameTime)
}

func (b *bar) draw() {
	if b.w == nil || time.Since(b.began) < patience {
		return
	}
	if b.drawn == nil {
		b.drawn = progressbar.NewOptions(b.total,
			progressbar.OptionSetWriter(b.w),
			progressbar.OptionShowCount(),
			progressbar.OptionSetItsString("runs"),
			progressbar.OptionThrottle(100*time.Millisecond),
			progressbar.OptionClearOnFinish())
	}
	b.drawn.Set(b.done) // its error is one of a terminal that is gone
}

// reportInLog writes a line each minute where there is no terminal for the bar, until stop is called.
func (b *bar) reportInLog(log io.Writer) (stop func()) {
	stopped, finished := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(finished)
		for minutes := time.Tick(time.Minute); b.w == nil; {
			select {
			case <-stopped:
				return
			case <-minutes:
				b.mu.Lock()
				fmt.Fprintf(log, "simrun: %d %% done after %v%s\n", 100*b.done/b.total, time.Since(b.began).Round(time.Minute), b.note)
				b.mu.Unlock()
			}
		}
	}()
	return func() { close(stopped); <-finished }
}

// clear takes the bar away.
func (b *bar) clear() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.next != nil {
		b.next.Stop()
		b.next = nil
	}
	if b.drawn != nil {
		b.drawn.Clear()
	}
}
