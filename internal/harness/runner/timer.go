package runner

import (
	"cmp"
	"slices"
	"time"

	"locksim/internal/fault"
	"locksim/internal/harness/process"
)

// Nothing can call the timer of a service, and every copy has it. So the copies are suspended while their data ages, and one is woken
// for its next round. The other wakes only for its requests, which are placed around that round.

// Timer is how a case does that. Its times are those of the run, and no start times.
type Timer struct {
	// Opener is the [evidence.Request.Origin] with which a round begins, or "" while that is unknown.
	Opener string
	// Bedtime is when the copies are suspended. Wakes holds when c1 and c2 are woken for a round, or 0 if they are not.
	Bedtime time.Duration
	Wakes   [2]time.Duration
	// Watch is how long after that the round may come. From and To are when it is seen to begin, and to be over.
	Watch, From, To time.Duration
	// Lead is how long after its start time a copy gets a request, or less. Slot is how long that may take.
	Lead, Slot time.Duration
	// Delay is how much later than usual c1 and the preparation boot and store their data.
	Delay time.Duration `json:",omitempty"`
	// Counted is how much of its sleep a woken copy is only paused for, so that its long timeouts run.
	Counted time.Duration `json:",omitempty"`
	// Tick is shortly before a job's time of day, or 0. A copy that is woken later finds that time on its wall clock.
	Tick time.Duration `json:",omitempty"`
	// Detour sends c2 every request before the bedtime, so that it has the timeouts that those set.
	Detour bool `json:",omitempty"`
	// Stalls means that c1 is not suspended, since a fault pauses it in mid-request until the round is over.
	Stalls bool `json:",omitempty"`
}

// IsTimeout reports whether it fires only once, some time after a request.
func (t Timer) IsTimeout() bool { return t.Counted == Never }

// isOnTheMinute reports whether its round comes when that of a cron job would.
func (t Timer) isOnTheMinute() bool { return !t.IsTimeout() && t.From%time.Minute < time.Second }

// withSleep returns a case with the faults that make up the sleep of a copy.
func (c Case) withSleep(sleep Lateness) Case {
	name, timer, suspended := ClientName(sleep.Client), c.Lull.Timer, sleep.For
	if wakes, isWoken := timer.woken()[name]; isWoken {
		if timer.Counted > 0 {
			c, suspended = c.At(sleep.At, fault.Pause(name, fault.GC, sleep.For)), sleep.For-timer.Counted
		}
		if timer.Tick > 0 && wakes > timer.Tick {
			c = c.At(wakes-Hop, fault.ClockStep(name, timer.Tick-wakes))
		}
	}
	if suspended <= 0 {
		return c
	}
	return c.At(sleep.At, fault.Pause(name, fault.Suspend, suspended))
}

// applyTo returns the program of a client with the options that it needs beside the timer.
func (t Timer) applyTo(client string, p process.Program) process.Program {
	p.Punctual = t.Opener != "" && t.Counted > 0 && t.woken()[client] > 0
	switch {
	case !t.Detour:
	case client == ClientName(1):
		p.Prelude = 0 // It would set a second timeout.
	default:
		p.Detour, p.DetourUntil = ClientName(1), t.Bedtime
	}
	return p
}

// HasTimer reports whether a case has a [Timer].
func (c Case) HasTimer() bool { return c.Lull.Timer.Bedtime > 0 }

func (t Timer) woken() map[string]time.Duration {
	woken := map[string]time.Duration{}
	for client, at := range t.Wakes {
		if at > 0 {
			woken[ClientName(client)] = at
		}
	}
	return woken
}

// laterRequests returns when a copy gets each request after the lull.
func (c Case) laterRequests(client int) (times []time.Duration) {
	for _, turn := range c.turnsOf(client) {
		if start := c.Starts[client] + turn.Delay; turn.Delay != Never && c.Lull.precedes(start) {
			times = append(times, start+c.Lull.Timer.Lead)
		}
	}
	return times
}

func (c Case) sleepBesideTimer(client int) Lateness {
	timer := c.Lull.Timer
	if timer.Stalls && client == 0 {
		return Lateness{}
	}
	wakes := max(timer.Wakes[0], timer.Wakes[1], c.Lull.To) + time.Hour + 4*timer.Watch // No case lasts so long.
	if client < len(timer.Wakes) && timer.Wakes[client] > 0 {
		wakes = timer.Wakes[client]
	} else if requests := c.laterRequests(client); len(requests) > 0 {
		wakes = requests[0] - 10*Hop
	}
	return Lateness{client, timer.Bedtime, wakes - timer.Bedtime}
}

// restOf returns the copy that is suspended again because it is done before the other's round, when that is, and whether there is one.
func (c Case) restOf() (client int, at time.Duration, rests bool) {
	timer, requests := c.Lull.Timer, c.laterRequests(0)
	switch {
	case timer.Wakes[1] == 0 || len(c.Faults)+len(c.HoldBacks) > 0:
		return 0, 0, false
	case len(requests) > 0:
		return 0, slices.Max(requests) + timer.Slot, slices.Max(requests) < timer.From
	}
	first := slices.Min(timer.Wakes[:])
	return slices.Index(timer.Wakes[:], first), timer.To + tickLength, first > 0 && timer.Wakes[0] != timer.Wakes[1]
}

// tickLength is for how long a cron job may still fire in a copy that wakes after its time.
const tickLength = 2 * time.Second

// offBeat keeps a bedtime from the round times at which timers fire.
const offBeat = 337 * Hop

// LullForTimer returns a lull after some operations, at whose end c2 is woken and watched for some time.
func (s *Series) LullForTimer(earlier []Step, length, watch time.Duration) Lull {
	lull, base := s.WithLull(earlier, length, nil).Lull, s.target.Program.After+s.target.TriggerDelay
	lull.Timer = Timer{Bedtime: base + lull.From + LullMargin + offBeat, Watch: watch, Lead: base - s.target.Program.Lead, Slot: s.Slot}
	return lull.WakingAt(base + lull.To)
}

// LullForTimeout is LullForTimer for the timeouts that those operations set. It begins as soon as they are answered.
func (s *Series) LullForTimeout(earlier []Step, length, watch time.Duration) Lull {
	lull := NewSeries(s.target, s.Start, cmp.Or(s.Prompt, s.Slot), s.Tail).LullForTimer(earlier, length, watch)
	if s.target.SharesBoots() { // Otherwise the boot comes first.
		lull.Timer.Bedtime -= LullMargin - process.Lingering
	}
	lull.Timer.Counted, lull.Timer.Detour = Never, true
	return lull
}

// WakingAt returns a lull in which c2 is woken at another time, and its round is yet to be seen.
func (l Lull) WakingAt(at time.Duration) Lull {
	t := &l.Timer
	at = max(at, t.Bedtime+Hop)
	t.Wakes[1], t.From, t.To = at, at, at+t.Watch
	return l
}

// Delayed returns a lull that comes later, with all that precedes it but the set-up and the boot of c2.
func (l Lull) Delayed(by time.Duration) Lull {
	l.From, l.To, l.Deadline = l.From+by, l.To+by, l.Deadline+by
	l.Timer.Bedtime, l.Timer.Delay = l.Timer.Bedtime+by, l.Timer.Delay+by
	return l
}

// RoundOn returns the step that is a round of a copy's timer.
func RoundOn(client int) []Step { return []Step{{Client: client, IsRound: true}} }

// WithTimer returns the serial case with some operations before a lull that has a timer, and some after it. The first round
// among those keeps its time, and a request before that begins at the end of the lull.
func (s *Series) WithTimer(lull Lull, earlier, later []Step) Case {
	var begins []time.Duration
	for i := range earlier {
		begins = append(begins, s.Start+time.Duration(i)*lull.Timer.Slot)
	}
	return s.withTimer(lull, s.caseAt(earlier, begins), later)
}

// withTimerOf is WithTimer for some operations of another case.
func (s *Series) withTimerOf(observed Case, steps []Step) Case {
	var earlier, later []Step
	var begins []time.Duration
	for _, step := range steps {
		if observed.Lull.Timer.Detour && !step.IsRound {
			step.Client = 0
		}
		if start := observed.startOf(step); step.IsRound || observed.Lull.precedes(start) {
			later = append(later, step)
		} else {
			earlier, begins = append(earlier, step), append(begins, start)
		}
	}
	observed.Lull.Timer.Stalls = false
	return s.withTimer(observed.Lull, s.caseAt(earlier, begins), later)
}

func (s *Series) withTimer(lull Lull, c Case, later []Step) Case {
	program, timer, start := &s.target.Program, lull.Timer, s.Start+lull.Timer.Delay
	for i, turn := range c.Turns { // Both copies start with the first of them.
		c.Turns[i].Delay += c.Starts[turn.Client] - c.Starts[c.Turns[0].Client]
	}
	c = c.WithClient(0, program.Title, start).WithClient(1, program.Title, s.Start)
	if timer.Delay > 0 {
		c.Boots = []time.Duration{timer.Delay}
	}
	c.Lull, c.Extra, c.Lull.Timer.Wakes = lull, true, [2]time.Duration{}
	next, hasSwept := lull.To+timer.Lead, false
	for i, step := range later {
		if i > 0 && later[i-1].IsRound && !step.IsRound && timer.isOnTheMinute() {
			next += tickLength
		}
		switch {
		case !step.IsRound:
			turn := process.Turn{Visitor: step.Visitor, Position: step.Position, Delay: next - timer.Lead - start}
			c.Turns, next = append(c.Turns, Turn{step.Client, turn}), next+timer.Slot
		case hasSwept:
			c.Lull.Timer.Wakes[step.Client], next = next, next+timer.Watch
		default:
			c.Lull.Timer.Wakes[step.Client], next, hasSwept = timer.Wakes[step.Client], timer.To, true
		}
	}
	for client := range timer.Wakes {
		hasCaller := slices.ContainsFunc(c.turnsOf(client), func(t process.Turn) bool { return t.Visitor == 0 })
		if !hasCaller || timer.Counted > 0 && c.Lull.Timer.Wakes[client] > 0 { // It must not count as idle.
			c.Turns = append(c.Turns, Turn{client, process.Turn{Position: program.Prelude, Delay: Never}})
		}
	}
	c.Horizon = next + timer.Slot + s.Tail
	return c
}

// variedBesideTimer is [Case.variedAfterLull] for a case with a timer, whose round may then come at any time of its watch.
func (c Case) variedBesideTimer(shift time.Duration) Case {
	old, timer := c.Lull.Timer, &c.Lull.Timer
	gap := shift + 2*(old.To-old.From+old.Slot)
	for client, at := range old.Wakes {
		if at >= old.To {
			timer.Wakes[client] += gap + old.Watch
		} else if at > 0 {
			timer.Wakes[client] = old.From + gap
		}
	}
	c.Turns = slices.Clone(c.Turns)
	for i, turn := range c.Turns {
		switch start := c.Starts[turn.Client] + turn.Delay; {
		case turn.Delay == Never || !c.Lull.precedes(start):
		case start+old.Lead < old.From:
			c.Turns[i].Delay += shift
		default:
			c.Turns[i].Delay += gap + old.Watch
		}
	}
	timer.From, timer.To, timer.Slot = old.From+gap, old.To+gap+old.Watch, 2*old.Slot
	c.Varied, c.Horizon = true, c.Horizon+gap+old.Watch
	return c
}
