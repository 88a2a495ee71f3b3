// Package limits holds the bounds on input that several packages share. docs/reference/limits.md lists them.
package limits

import (
	"fmt"
	"time"
)

const (
	// Year is the unit in which the limits on time are stated.
	Year = 365 * 24 * time.Hour
	// MaxDuration bounds the durations in flags and options. A search derives clock jumps of several
	// TTLs from them, which must stay below the largest jump of 100,000 hours.
	MaxDuration = 10_000 * time.Hour
	// MaxEvents caps the bound in the text of a spec. A run of this length takes 3 to 4 GB.
	MaxEvents = 5_000_000
	// MaxExpansion bounds the bytes that variables and included files add to a .http or .env file.
	// Ten lines that each repeat the last ten times would otherwise fill the memory.
	MaxExpansion = 16 << 20
)

// CheckDuration returns an error if d, of either sign, exceeds MaxDuration.
func CheckDuration(d time.Duration) error {
	if d.Abs() > MaxDuration {
		return fmt.Errorf("want at most %dh, the limit on durations", MaxDuration/time.Hour)
	}
	return nil
}
