package protocol

import (
	"fmt"
	"strings"

	"locksim/internal/harness/evidence"
)

// Saved runs have this prefix, whether a number is lowered or raised.
const presetPrefix, presetFormat = "lower=", presetPrefix + "%q,%q,%q,%d"

// PresetAtStart is the protocol option of a program that gets no HTTP requests, so that all its work is under test.
const PresetAtStart = "preset-at-start"

// Preset returns the protocol option with which a server stores a number before the first tested operation uses it.
func Preset(n evidence.Number) string {
	return fmt.Sprintf(presetFormat, n.Table, n.Identity, n.Column, n.Value)
}

// DuePresets returns those numbers without their keys, once the work under test has begun.
func DuePresets(c Client) (numbers []evidence.Number, err error) {
	if c.Role() != Subject || len(c.Log().Exchanges) == 0 && !c.Option(PresetAtStart) {
		return nil, nil
	}
	for _, option := range c.Options() {
		if !strings.HasPrefix(option, presetPrefix) {
			continue
		}
		var n evidence.Number
		if _, err := fmt.Sscanf(option, presetFormat, &n.Table, &n.Identity, &n.Column, &n.Value); err != nil {
			return nil, fmt.Errorf("protocol option %q: want a quoted table, key and column, and a number: %w", option, err)
		}
		numbers = append(numbers, n)
	}
	return numbers, nil
}
