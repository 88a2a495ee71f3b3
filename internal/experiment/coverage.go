package experiment

import (
	"encoding/json"
	"slices"
	"strings"
)

// Run is what decides whether a run counts as a test of its fault.
type Run struct {
	// Harmful means that it showed a violation, which is real however the run ended.
	Harmful bool
	// Unfinished means that it hit the event limit, and Missed that a fault was not injected.
	Unfinished, Missed bool
	// Contended means that a second client competed for the lock.
	Contended bool
}

// Flaw is why a run without a violation proves nothing. Each planner has its own words for them.
type Flaw uint8

// The flaws, the gravest first.
const (
	NoFlaw Flaw = iota
	Unfinished
	FaultMissed
	NoContender
)

// Flaw returns the gravest flaw of the run. A run counts as a test only if it has none.
func (r Run) Flaw() Flaw {
	switch {
	case r.Harmful:
		return NoFlaw
	case r.Unfinished:
		return Unfinished
	case r.Missed:
		return FaultMissed
	case !r.Contended:
		return NoContender
	}
	return NoFlaw
}

// Untested counts the runs that prove nothing for one reason.
type Untested struct {
	// Reason is a clause such as "the fault was not injected".
	Reason string `json:"reason"`
	// Runs is the number of such runs.
	Runs int `json:"runs"`
}

// Coverage accounts for every attempt to test a fault. Shard files store it as JSON.
type Coverage struct {
	Tested   int
	Untested Reasons
}

// Reasons holds one entry for each reason, sorted. In JSON it is an object from reason to count.
type Reasons []Untested

// Count records attempts that prove nothing for a reason, or that were tests if the reason is empty.
func (c *Coverage) Count(reason string, attempts int) {
	if reason == "" {
		c.Tested += attempts
		return
	}
	i, found := slices.BinarySearchFunc(c.Untested, reason, func(u Untested, reason string) int { return strings.Compare(u.Reason, reason) })
	if !found {
		c.Untested = slices.Insert(c.Untested, i, Untested{Reason: reason})
	}
	c.Untested[i].Runs += attempts
}

// Merge adds the attempts of another worker or shard.
func (c *Coverage) Merge(other Coverage) {
	c.Tested += other.Tested
	for _, u := range other.Untested {
		c.Count(u.Reason, u.Runs)
	}
}

// MarshalJSON implements json.Marshaler.
func (r Reasons) MarshalJSON() ([]byte, error) {
	counts := map[string]int{}
	for _, u := range r {
		counts[u.Reason] = u.Runs
	}
	return json.Marshal(counts)
}

// UnmarshalJSON implements json.Unmarshaler.
func (r *Reasons) UnmarshalJSON(data []byte) error {
	var counts map[string]int
	if err := json.Unmarshal(data, &counts); err != nil {
		return err
	}
	var c Coverage
	for reason, count := range counts {
		c.Count(reason, count)
	}
	*r = c.Untested
	return nil
}
