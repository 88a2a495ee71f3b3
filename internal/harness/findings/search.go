package findings

import "slices"

// MaxOrders bounds the memory of a long search, and the size of its shard files.
const MaxOrders = 100_000

// Search is the extent of a random search.
type Search struct {
	Seed uint64
	// Cases counts those that it has begun, and Schedules their runs.
	Cases, Schedules int
	// Orders holds each [runner.Run.Order] that they have had, sorted. It has at most MaxOrders.
	Orders []uint64
	// Damaged means that some of them has damaged the data by a limit of the design.
	Damaged bool `json:",omitempty"`
}

// Add adds other cases of the same search.
func (s *Search) Add(other *Search) {
	s.Seed, s.Cases, s.Schedules = other.Seed, s.Cases+other.Cases, s.Schedules+other.Schedules
	s.Damaged = s.Damaged || other.Damaged
	for _, order := range other.Orders {
		if i, known := slices.BinarySearch(s.Orders, order); !known && len(s.Orders) < MaxOrders {
			s.Orders = slices.Insert(s.Orders, i, order)
		}
	}
}
