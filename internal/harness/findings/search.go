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
}

// Add adds other cases of the same search.
func (s *Search) Add(other *Search) {
	s.Seed, s.Cases, s.Schedules = other.Seed, s.Cases+other.Cases, s.Schedules+other.Schedules
	for _, order := range other.Orders {
		if i, known := slices.BinarySearch(s.Orders, order); !known && len(s.Orders) < MaxOrders {
			s.Orders = slices.Insert(s.Orders, i, order)
		}
	}
}
