package discover

import (
	"slices"

	"locksim/internal/harness/evidence"
)

// chooseReadings returns one reading of each option that a solo run has learned. A lock has the same name for every copy,
// so of a row's unique keys, it is named by one in which a second copy stores the same values.
func (d *discovery) chooseReadings(learned [][]evidence.Reading) (options []string) {
	var second []evidence.Reading
	if slices.ContainsFunc(learned, func(readings []evidence.Reading) bool { return len(readings) > 1 }) {
		second = slices.Concat(d.observe(1, 0).LearnedOptions...)
	}
	for _, readings := range learned {
		shared := slices.IndexFunc(readings, func(r evidence.Reading) bool { return slices.Contains(second, r) })
		options = append(options, readings[max(0, shared)].Option)
	}
	return options
}
