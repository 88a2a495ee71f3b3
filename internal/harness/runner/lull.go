package runner

import (
	"slices"
	"time"

	"locksim/history"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
)

// Lull is a long time without operations, in which data ages. Its fields are start times. The zero value is no lull.
type Lull struct {
	From, To time.Duration
	// Deadline is a moment shortly after it from which an operation finds some data expired, or 0.
	Deadline time.Duration `json:",omitempty"`
}

// lullMargin is for how long the copies run at each end of a lull, to close idle connections and to catch up with their timers.
// In between they are paused, since a month of an idle event loop would take minutes to simulate.
const lullMargin = 15 * time.Second

// Length returns by how much the data ages.
func (l Lull) Length() time.Duration { return l.To - l.From }

// precedes reports whether a start time is after the lull. A rival may begin a little before its end.
func (l Lull) precedes(start time.Duration) bool {
	return l.Length() > 0 && start > l.From+l.Length()/2
}

// pausesFor returns those of a case's lull.
func (t *Target) pausesFor(c Case) (pauses []Lateness) {
	at, length := t.Program.After+c.Headway+c.Lull.From+lullMargin, c.Lull.Length()-2*lullMargin
	for i, start := range c.Starts {
		if start == Absent || length <= 0 {
			continue
		}
		program := t.programOf(c, i)
		if boot, _ := c.boot(i, &program.Options); program.After+boot < at {
			pauses = append(pauses, Lateness{i, at, length})
		}
	}
	return pauses
}

// excuseLull takes its pauses out of the faults of a run, unless they have stopped a holder. The pause across
// a deadline stands for a [HoldBack], and is none either.
func (t *Target) excuseLull(c Case, recorded *judge.Run) {
	if c.Lull.Deadline > 0 {
		end := t.Program.After + c.Headway + c.Lull.To
		recorded.Overdue = true
		recorded.Faults = slices.DeleteFunc(recorded.Faults, func(e history.Event) bool { return e.At >= end })
	}
	for _, pause := range t.pausesFor(c) {
		isStopped := func(h *evidence.Hold) bool {
			return h.Client == ClientName(pause.Client) && h.From.At <= pause.At && pause.At < recorded.HeldUntil(h) && !recorded.IsReservation(h)
		}
		if !slices.ContainsFunc(recorded.Holds, isStopped) {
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
	c := s.caseAt(steps, begins)
	c.Lull, c.Extra = Lull{From: from, To: from + length}, true
	return c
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
