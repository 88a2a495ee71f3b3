// Package interpret says what the operations of a log amount to under one set of assumptions, a [Reading].
//
// A log does not fix the order of events: clocks differ, and an operation takes effect anywhere between
// its call and its return. [Holds] gives the interval of each hold, and [Events] builds on that the
// history that package check judges.
package interpret

import "time"

// Reading holds the assumptions that a log leaves open and that can change a verdict.
type Reading struct {
	// Term is the TTL of grants whose records give none. Zero means that they never expire.
	Term time.Duration
	// Effective assumes that a failed release may have freed the lock all the same.
	Effective bool
	// Counts assumes that each re-entrant acquire needs its own release.
	Counts bool
	// Clocks is the greatest skew between the clocks that the times come from.
	Clocks time.Duration
	// Worst assumes the skew that makes every hold longest, and the most harmful order of
	// concurrent writes. Otherwise the least harmful of each is assumed.
	Worst bool
	// Expire assumes that a holder stopped when its lease expired, unless it logs something under
	// that grant afterwards. Otherwise it counts as a holder until it logs that it has stopped.
	Expire bool
}
