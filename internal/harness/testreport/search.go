package testreport

import (
	"fmt"
	"strconv"

	"locksim/internal/harness/findings"
	"locksim/tell"
)

// Search is the extent of a random search.
type Search struct {
	Seed uint64 `json:"seed"`
	// Cases counts those that it has begun, and Schedules their runs.
	Cases     int `json:"cases"`
	Schedules int `json:"schedules"`
	// Distinct counts their orders of conflicting requests, up to [findings.MaxOrders].
	Distinct int `json:"distinct"`
	// Damaged means that some schedule has damaged the data by a limit of the design, whatever the table of faults says.
	Damaged bool `json:"damaged"`
}

func searchOf(s *findings.Search) *Search {
	if s == nil {
		return nil
	}
	return &Search{s.Seed, s.Cases, s.Schedules, len(s.Orders), s.Damaged}
}

// sentence is "" for nil.
func (s *Search) sentence() string {
	if s == nil {
		return ""
	}
	distinct := strconv.Itoa(s.Distinct)
	if s.Distinct >= findings.MaxOrders {
		distinct = "at least " + distinct
	}
	text := fmt.Sprintf("The random search (seed %d) tried %s in %s, %s of them distinct.",
		s.Seed, tell.Count(s.Schedules, "schedule"), tell.Count(s.Cases, "case"), distinct)
	if s.Damaged {
		text += " Some damage the data even with correct code."
	}
	return text
}

func (s *Search) hasDamage() bool { return s != nil && s.Damaged }
