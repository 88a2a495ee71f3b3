package runner

import (
	"slices"
	"time"

	"locksim/history"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/process"
)

// Lull is a long time without operations, in which data ages. The zero value is no lull.
type Lull struct {
	// From and To are start times, like those of a case.
	From, To time.Duration
	// Deadline is a start time shortly after it from which an operation finds some data expired, or 0.
	Deadline time.Duration `json:",omitempty"`
	// Timer is set if a round of the service's timer is among the operations after it.
	Timer Timer `json:",omitzero"`
}

// LullMargin is for how long the copies run at each end of a lull. In between their machines are suspended: a month of an idle event
// loop would take minutes to simulate, and after a mere pause a scheduler would go through every tick that it has missed.
const LullMargin = 15 * time.Second

// Length returns by how much the data ages.
func (l Lull) Length() time.Duration { return l.To - l.From }

// precedes reports whether a start time is after the lull. A rival may begin a little before its end.
func (l Lull) precedes(start time.Duration) bool {
	return l.Length() > 0 && start > l.From+l.Length()/2
}

// sleepOf returns when a copy is suspended for the lull of a case, and whether it is.
func (t *Target) sleepOf(c Case, client int) (Lateness, bool) {
	sleep := Lateness{client, t.Program.After + c.Headway + c.Lull.From + LullMargin, c.Lull.Length() - 2*LullMargin}
	if c.HasTimer() {
		sleep = c.sleepBesideTimer(client)
	}
	if sleep.For <= 0 || c.lacks(client) {
		return Lateness{}, false
	}
	program := t.programOf(c, client)
	boot, _ := c.boot(client, &program.Options)
	return sleep, program.After+boot < sleep.At
}

// withSleeps returns a case with those as faults.
func (t *Target) withSleeps(c Case) Case {
	if client, at, rests := c.restOf(); rests {
		c = c.At(at, fault.Pause(ClientName(client), fault.Suspend, c.Horizon))
	}
	for client := range c.Starts {
		if sleep, sleeps := t.sleepOf(c, client); sleeps {
			c = c.withSleep(sleep)
		}
	}
	return c
}

// discountSleep shortens the delays of a copy by the time for which its monotonic clock stops.
func (t *Target) discountSleep(c Case, client int, o *process.Options) {
	sleep, sleeps := t.sleepOf(c, client)
	switch start := c.Starts[client]; {
	case !sleeps:
	case c.Lull.precedes(start):
		o.Due = max(0, o.Due-sleep.For)
	default:
		for i, turn := range o.Turns {
			if turn.Delay != Never && c.Lull.precedes(start+turn.Delay) {
				o.Turns[i].Delay = max(0, turn.Delay-sleep.For)
			}
		}
	}
}

// excuseLull takes its pauses out of the faults of a run, unless they have stopped a holder. The pause across
// a deadline or a round stands for a [HoldBack], and is none either.
func (t *Target) excuseLull(c Case, recorded *judge.Run) {
	if c.Lull.Deadline > 0 || c.HasTimer() {
		end := t.Program.After + c.Headway + c.Lull.To
		if c.HasTimer() {
			end, recorded.Woken, recorded.Opener = c.Lull.Timer.Bedtime+1, c.Lull.Timer.woken(), c.Lull.Timer.Opener
		}
		recorded.Overdue = c.Lull.Deadline > 0
		recorded.Faults = slices.DeleteFunc(recorded.Faults, func(e history.Event) bool {
			return e.At >= end && !(c.Lull.Timer.Stalls && e.Who == ClientName(0))
		})
	}
	for client := range c.Starts {
		pause, sleeps := t.sleepOf(c, client)
		isStopped := func(h *evidence.Hold) bool {
			return h.Client == ClientName(pause.Client) && h.From.At <= pause.At && pause.At < recorded.HeldUntil(h) && !recorded.IsReservation(h)
		}
		if sleeps && !slices.ContainsFunc(recorded.Holds, isStopped) {
			recorded.Faults = slices.DeleteFunc(recorded.Faults, pause.caused)
		}
	}
}

// WithLull returns the serial case in which some time passes between earlier and later operations.
func (s *Series) WithLull(earlier []Step, length time.Duration, later []Step) Case {
	steps, from := slices.Concat(earlier, later), s.Start+time.Duration(len(earlier))*s.Slot
	begins := make([]time.Duration, len(steps))
	for i := range steps {
		begins[i] = s.Start + time.Duration(i)*s.Slot
		if i >= len(earlier) {
			begins[i] += length
		}
	}
	closeUp(later, begins[len(earlier):])
	c := s.caseAt(steps, begins)
	c.Lull, c.Extra = Lull{From: from, To: from + length}, true
	return c
}

// closeUp lets each caller send its requests without a wait, as it does alone. A timeout that the first has set could fire otherwise.
func closeUp(steps []Step, begins []time.Duration) {
	for i := 1; i < len(steps); i++ {
		if steps[i].Client == steps[i-1].Client && steps[i].Visitor == steps[i-1].Visitor {
			begins[i] = begins[i-1]
		}
	}
}

// withLullOf returns the serial case in which no operation finds its data younger than in another case.
func (s *Series) withLullOf(observed Case, steps []Step) Case {
	lull, next := observed.Lull, observed.Lull.To
	var earlier, later []Step
	var begins []time.Duration
	for _, step := range steps {
		start := observed.startOf(step)
		if !lull.precedes(start) {
			earlier, begins = append(earlier, step), slices.Insert(begins, len(earlier), start)
			continue
		}
		if start >= lull.Deadline {
			next = max(next, lull.Deadline)
		}
		later, begins, next = append(later, step), append(begins, next), next+s.Slot
	}
	closeUp(later, begins[len(earlier):])
	c := s.caseAt(slices.Concat(earlier, later), begins)
	c.Lull = lull
	return c
}

// startOf returns the start time of an operation that a case has once.
func (c Case) startOf(step Step) time.Duration {
	for _, t := range c.Turns {
		if t.Client == step.Client && t.Visitor == step.Visitor && t.Position == step.Position {
			return c.Starts[step.Client] + t.Delay
		}
	}
	return c.Starts[step.Client]
}

// variedAfterLull is [Case.VariedBy] for a case with a lull. That grows only a little, or more data would expire.
func (c Case) variedAfterLull() Case {
	shift := min(c.Lull.Length()/20, time.Minute+time.Second) + 137*Hop
	if c.HasTimer() {
		return c.variedBesideTimer(shift)
	}
	moved := func(start time.Duration) time.Duration {
		if !c.Lull.precedes(start) {
			return start
		}
		return c.Lull.To + shift + 2*(start-c.Lull.To)
	}
	varied := c
	varied.Starts, varied.Turns = slices.Clone(c.Starts), slices.Clone(c.Turns)
	varied.Varied, varied.Horizon, varied.Lull.To = true, moved(c.Horizon), moved(c.Lull.To)
	for i, start := range c.Starts {
		varied.Starts[i] = moved(start)
	}
	for i, t := range c.Turns {
		varied.Turns[i].Delay = moved(c.Starts[t.Client]+t.Delay) - varied.Starts[t.Client]
	}
	return varied
}
