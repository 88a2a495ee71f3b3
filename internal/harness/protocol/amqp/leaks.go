package amqp

import "locksim/internal/harness/protocol"

// A connection has at most [maxChannels], and no run has enough jobs or requests to use them up. This file reports those that may leak.

// leakedFrom is how many open channels, each opened by the same code after the last was used, are no longer taken for a pool.
const leakedFrom = 4

// checkOpening is for a channel that has just been opened.
func (ch *channel) checkOpening() {
	alike := 1
	for _, other := range ch.channels {
		if other.hasPublished && !other.closing && other.opening.Signature() == ch.opening.Signature() {
			alike++
		}
	}
	behaviours.CheckIf(alike >= leakedFrom && ch.client.Role() == protocol.Subject, ch.everywhere(), leakedChannel)
}

// checkLeftOpen is for a job that is settled. A worker has too few to show whether the next one would use its channel again.
func (ch *channel) checkLeftOpen(d delivery) {
	for _, other := range ch.channels {
		isOfJob := other.hasPublished && !other.closing && d.request.Received.Before(other.opening.Sent)
		behaviours.CheckIf(isOfJob && ch.client.Role() == protocol.Subject, ch.everywhere(), leakedChannel)
	}
}
