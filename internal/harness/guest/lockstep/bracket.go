package lockstep

import (
	"cmp"
	"fmt"
	"math"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"locksim/internal/harness/guest"
)

// Most runtimes read the wall clock while they boot, so processes that start at different times share no
// dialogue, although few programs act on the time of day. A bracket therefore runs two copies in place of a
// process. One believes that it started in the first microsecond of the day, and the other in the last. Both
// are the same for all start times, and each true reading lies between theirs, as does its phase within a
// millisecond, a second or an hour. While the two make the same requests, those are taken for the process's own.
// Once they differ, fewer readings are shifted, if need be none, and the process is run again up to that point.

const (
	microsecondsPerDay = int64(24 * time.Hour / time.Microsecond)
	allReadings        = math.MaxInt
)

// shifts is what the brackets of a program have learned. It is safe for concurrent use.
type shifts struct {
	mu sync.Mutex
	// readings is how many of its first readings a process may have shifted. It never grows. Unless
	// it is allReadings, the program depends on the clock, and no reading after a dial is shifted.
	readings int
	// unshifted holds the times of day at which each start line gets the true clock, and leader is the first such line.
	unshifted map[string][]int64
	leader    string
	// suspensions counts the callers that want no reading shifted.
	suspensions atomic.Int64
}

func newShifts() *shifts { return &shifts{readings: allReadings, unshifted: map[string][]int64{}} }

// allow returns how many readings of a new process to shift. One copy is cheaper than two, so the first start time of a
// start line gets the true clock. So does the second of the leader, which a test uses in most of its runs. The very first
// process of a test is bracketed even so, to find out whether it repeats itself and depends on the clock.
func (s *shifts) allow(line string, timeOfDay int64) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	first, times := s.leader == "", s.unshifted[line]
	s.leader = cmp.Or(s.leader, line)
	if !slices.Contains(times, timeOfDay) && (len(times) == 0 || len(times) == 1 && line == s.leader) {
		s.unshifted[line] = append(times, timeOfDay)
	}
	if first && timeOfDay == 0 || !slices.Contains(s.unshifted[line], timeOfDay) {
		return s.readings
	}
	return 0
}

// limit lowers the number of readings to shift, and returns it.
func (s *shifts) limit(readings int) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.readings = min(s.readings, readings)
	return s.readings
}

// UseTrueClocks implements [guest.Inferring].
func (x *Program) UseTrueClocks() (undo func()) {
	if x.shifts == nil {
		return func() {}
	}
	x.shifts.suspensions.Add(1)
	return func() { x.shifts.suspensions.Add(-1) }
}

// bracket is the exchange with one process, through two copies with shifted clocks or one with the true clock.
type bracket struct {
	program *Program
	first   start
	reuse   guest.Reuse
	// onlyDisplays reports whether the timestamps in a request can have no effect on the run.
	onlyDisplays func(*request) bool
	// timeOfDay is when the process started, in microseconds.
	timeOfDay int64
	// readings is how many to shift.
	readings int
	copies   []*clockCopy
	// past holds the requests that have been answered, if there are two copies.
	past []served
	// pending is the request that awaits its answer.
	pending *turn
}

type served struct {
	*turn
	answer answer
	// displayed is what onlyDisplays said at the time. The connection may have been closed since.
	displayed bool
}

func (x *Program) newBracket(first start, reuse guest.Reuse, wall time.Duration, onlyDisplays func(*request) bool) *bracket {
	b := &bracket{program: x, first: first, reuse: reuse, onlyDisplays: onlyDisplays, timeOfDay: wall.Microseconds() % microsecondsPerDay}
	if x.shifts != nil && reuse == guest.ReuseProven && x.shifts.suspensions.Load() == 0 {
		b.readings = x.shifts.allow(encode(first), b.timeOfDay)
	}
	return b
}

// begin returns the first request.
func (b *bracket) begin() (*request, error) { return b.settle(b.rerun()) }

// exchange answers a request and returns the next.
func (b *bracket) exchange(a answer) (*request, error) {
	if len(b.copies) > 1 {
		a.Data = slices.Clone(a.Data) // The machine reuses its buffer.
		b.past = append(b.past, served{b.pending, a, b.onlyDisplays(&b.pending.request)})
	}
	err := b.step(func(c *clockCopy) error { return c.answer(a) })
	return b.settle(err == nil && b.agreeNow(), err)
}

// settle shifts ever fewer readings until the copies agree.
func (b *bracket) settle(agreed bool, err error) (*request, error) {
	for fewer := 1; err == nil && !agreed; fewer *= 2 {
		c := b.copies[0]
		if b.readings == allReadings && c.shiftedBeforeDial < c.shifted {
			b.readings = b.program.shifts.limit(c.shiftedBeforeDial)
		} else {
			b.readings = b.program.shifts.limit(max(0, c.shifted-fewer))
		}
		agreed, err = b.rerun()
	}
	if err != nil {
		return nil, err
	}
	early, late := b.lastTurns(b.onlyDisplays(&b.copies[0].last.request))
	b.pending = early
	if b.timeOfDay != 0 && !same(early, late) {
		return withoutTimestamps(b.pending.request), nil
	}
	return &b.pending.request, nil
}

// rerun replaces the copies, and gives the new ones the past answers.
func (b *bracket) rerun() (agreed bool, err error) {
	b.end()
	b.copies = []*clockCopy{b.newCopy(-b.timeOfDay)}
	if b.readings > 0 {
		b.copies = append(b.copies, b.newCopy(microsecondsPerDay-1-b.timeOfDay))
	}
	err = b.step(func(c *clockCopy) error { return c.send(encode(b.first)) })
	for _, old := range b.past {
		if err != nil || !b.agree(old.displayed) {
			return false, err
		}
		if now, _ := b.lastTurns(old.displayed); !alike(now, old.turn, old.displayed) {
			if b.readings > 0 {
				return false, nil
			}
			return false, fmt.Errorf("it is not deterministic, or depends on the time of day in an irregular way: it made the request "+
				"%v in one run and %v in another (LOCKSIM_REUSE=off boots it for each start time)", &old.request, &now.request)
		}
		err = b.step(func(c *clockCopy) error { return c.answer(old.answer) })
	}
	return err == nil && b.agreeNow(), err
}

// step lets each copy go on to its next request.
func (b *bracket) step(advance func(*clockCopy) error) error {
	for _, c := range b.copies {
		if err := advance(c); err != nil {
			return err
		}
		if c.last.Op == "exhausted" { // The other copy would fill as much memory again.
			b.endAllBut(c)
			break
		}
	}
	return nil
}

// agree reports whether the last requests of the copies are alike.
func (b *bracket) agree(displayed bool) bool {
	early, late := b.lastTurns(displayed)
	return alike(early, late, displayed)
}

// lastTurns returns the last requests of the copies. If those are only displayed, their Unix times are the true ones.
func (b *bracket) lastTurns(displayed bool) (early, late *turn) {
	early, late = b.copies[0].last, b.copies[len(b.copies)-1].last
	if !displayed || early.line == late.line {
		return early, late
	}
	early, late = &turn{request: early.request}, &turn{request: late.request}
	early.Data, late.Data = withTrueUnixTimes(early.Data, late.Data, b.timeOfDay)
	return early, late
}

// agreeNow is agree for the request that is to be served next.
func (b *bracket) agreeNow() bool { return b.agree(b.onlyDisplays(&b.copies[0].last.request)) }

// alike reports whether two requests differ at most in timestamps that are only displayed.
func alike(x, y *turn, displayed bool) bool {
	return same(x, y) || displayed && reflect.DeepEqual(withoutTimestamps(x.request), withoutTimestamps(y.request))
}

// same reports whether two requests are equal. One that [bracket.lastTurns] has rewritten has no line.
func same(x, y *turn) bool {
	if x.line == "" || y.line == "" {
		return reflect.DeepEqual(x.request, y.request)
	}
	return x.line == y.line
}

func (b *bracket) end() {
	for _, c := range b.copies {
		c.end()
	}
}

func (b *bracket) endAllBut(survivor *clockCopy) {
	b.copies = slices.DeleteFunc(b.copies, func(c *clockCopy) bool { return c == survivor })
	b.end()
	b.copies = []*clockCopy{survivor}
}

// clockCopy is a dialogue whose first readings of the wall clock are shifted.
type clockCopy struct {
	dialogue
	// offset is added to up to limit readings.
	offset                            int64
	limit, shifted, shiftedBeforeDial int
	dialed                            bool
}

func (b *bracket) newCopy(offset int64) *clockCopy {
	return &clockCopy{dialogue: dialogue{program: b.program, first: b.first, reuse: b.reuse}, offset: offset, limit: b.readings}
}

func (c *clockCopy) answer(a answer) error {
	c.dialed = c.dialed || c.last.Op == "dial"
	if c.last.Op == "wall" && c.shifted < c.limit && (!c.dialed || c.limit == allReadings) {
		a.Wall += c.offset
		if c.shifted++; !c.dialed {
			c.shiftedBeforeDial++
		}
	}
	return c.send(encode(a))
}
