package experiment

import (
	"cmp"
	"iter"
	"slices"
	"strings"
	"time"

	"locksim/internal/fault"
)

// Pass offers variants of a counterexample, each of which must be smaller than the one before. try
// reports whether a variant still fails, in which case it has become the counterexample.
type Pass[T any] func(current T, try func(T) bool)

// Minimize repeats the passes until none finds a smaller counterexample for which fails holds.
func Minimize[T any](counterexample T, fails func(T) bool, passes ...Pass[T]) T {
	for changed := true; changed; {
		changed = false
		for _, pass := range passes {
			pass(counterexample, func(variant T) bool {
				if !fails(variant) {
					return false
				}
				counterexample, changed = variant, true
				return true
			})
		}
	}
	return counterexample
}

// Without returns a copy of a schedule that lacks the fault with an index.
func Without(s fault.Schedule, index int) fault.Schedule {
	return slices.Concat(s[:index], s[index+1:])
}

// SimplifySchedule is a [Pass] that drops faults, the last first, and then rounds down the times and
// durations of the others. It never rounds up, which could take a fault out of its profile.
func SimplifySchedule(s fault.Schedule, try func(fault.Schedule) bool) {
	for i := len(s) - 1; i >= 0; i-- {
		if fewer := Without(s, i); try(fewer) {
			s = fewer
		}
	}
	// roundDown tries simpler values for one duration of the fault with index i.
	roundDown := func(i int, field func(*fault.Fault) *time.Duration, mayBeZero bool) {
		current := *field(&s[i])
		for simpler := range SimplerDurations(current.Abs()) {
			if simpler > current.Abs() || simpler == 0 && !mayBeZero {
				continue
			}
			variant := slices.Clone(s)
			if *field(&variant[i]) = simpler; current < 0 {
				*field(&variant[i]) = -simpler
			}
			if try(variant) {
				s = variant
				return
			}
		}
	}
	for i, f := range s {
		timed := f.Anchor.Process == ""
		if timed {
			roundDown(i, func(f *fault.Fault) *time.Duration { return &f.Anchor.At }, true)
		}
		// A partition of no length lasts for ever, and downtime of no length is on no clock.
		roundDown(i, func(f *fault.Fault) *time.Duration { return &f.Action.Duration }, !timed && !f.Action.Wall)
	}
}

// SimplerDurations yields the round durations that read more easily than d, the simplest first.
func SimplerDurations(d time.Duration) iter.Seq[time.Duration] {
	return func(yield func(time.Duration) bool) {
		for _, round := range roundDurations {
			if compareLegibility(round, d) >= 0 || !yield(round) {
				return
			}
		}
	}
}

var roundDurations = func() []time.Duration {
	list := []time.Duration{100 * time.Millisecond, 200 * time.Millisecond, 500 * time.Millisecond}
	for _, seconds := range []time.Duration{0, 1, 2, 3, 4, 5, 8, 10, 11, 12, 15, 20, 25, 30, 45} {
		list = append(list, seconds*time.Second)
	}
	slices.SortFunc(list, compareLegibility)
	return list
}()

// compareLegibility orders durations by the length of their text, and then by that text.
func compareLegibility(a, b time.Duration) int {
	x, y := a.String(), b.String()
	return cmp.Or(cmp.Compare(len(x), len(y)), strings.Compare(x, y))
}
