package protocol

import (
	"fmt"
	"strings"

	"locksim/internal/harness/evidence"
)

// Saved runs have this prefix, whether a number is lowered or raised.
const presetPrefix, presetFormat = "lower=", presetPrefix + "%q,%q,%q,%d"

const removalPrefix, removalFormat = "remove=", removalPrefix + "%q,%q"

// PresetAtStart is the protocol option of a program that gets no HTTP requests, so that all its work is under test.
const PresetAtStart = "preset-at-start"

// Preset returns the protocol option with which a server stores a number before the first tested operation uses it.
func Preset(n evidence.Number) string {
	return fmt.Sprintf(presetFormat, n.Table, n.Identity, n.Column, n.Value)
}

// Removal returns the option with which it removes a record then.
func Removal(r evidence.Record) string { return fmt.Sprintf(removalFormat, r.Table, r.Identity) }

// Edit is what either option asks for. Its record has no key.
type Edit struct {
	evidence.Number
	// Removes means that the record goes, so that there is no column or value.
	Removes bool
}

// DueEdits returns those of a client, once the work under test has begun.
func DueEdits(c Client) (edits []Edit, err error) {
	if c.Role() != Subject || len(c.Log().Exchanges) == 0 && !c.Option(PresetAtStart) {
		return nil, nil
	}
	for _, option := range c.Options() {
		e := Edit{Removes: strings.HasPrefix(option, removalPrefix)}
		switch {
		case e.Removes:
			if _, err := fmt.Sscanf(option, removalFormat, &e.Table, &e.Identity); err != nil {
				return nil, fmt.Errorf("protocol option %q: want a quoted table and key: %w", option, err)
			}
		case strings.HasPrefix(option, presetPrefix):
			if _, err := fmt.Sscanf(option, presetFormat, &e.Table, &e.Identity, &e.Column, &e.Value); err != nil {
				return nil, fmt.Errorf("protocol option %q: want a quoted table, key and column, and a number: %w", option, err)
			}
		default:
			continue
		}
		edits = append(edits, e)
	}
	return edits, nil
}
