// Package tcp has the retransmission timers of Linux with its default settings.
package tcp

import "time"

const (
	// MinRTO is the first timeout, and MaxRTO where its doubling ends.
	MinRTO, MaxRTO = 200 * time.Millisecond, 120 * time.Second
	// InitialRTO is the first timeout until the server has accepted the connection.
	InitialRTO = time.Second
	// OpenLimit is how long an open socket retransmits (tcp_retries2 = 15).
	OpenLimit = 924600 * time.Millisecond
	// OrphanLimit is how long a socket retransmits that its process has closed (tcp_orphan_retries = 8).
	OrphanLimit = 102200 * time.Millisecond
)

// Redelivery returns how long after the start of an outage TCP delivers the data that was
// lost at that moment. It reports false if TCP may give up first.
func Redelivery(outage time.Duration) (after time.Duration, delivered bool) {
	for _, rto := range []time.Duration{MinRTO, InitialRTO} {
		var at time.Duration
		for ; at <= outage && at < OpenLimit; rto = min(2*rto, MaxRTO) {
			at += rto
		}
		after = max(after, at)
	}
	return after, after < OpenLimit
}
