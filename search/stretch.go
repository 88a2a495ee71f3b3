package search

import (
	"slices"
	"time"

	"locksim/internal/base/limits"
	"locksim/trial"
)

const (
	// castTTL is the TTL for which the scripts of [Casts] are timed.
	castTTL = 10 * time.Second
	// longestCastTTL is the longest TTL that their work outlasts.
	longestCastTTL = time.Minute
)

// stretched returns one of the [Casts] with its scripts and horizon scaled to a long TTL. Otherwise
// the run would end before a lease expires, and a client that waits for that would look stalled.
func stretched(spec trial.Spec, ttl time.Duration) trial.Spec {
	factor := min(ttl, limits.MaxDuration) / castTTL
	spec.Horizon *= factor
	spec.Cast.Clients = slices.Clone(spec.Cast.Clients)
	for i := range spec.Cast.Clients {
		script := slices.Clone(spec.Cast.Clients[i].Script)
		for k := range script {
			line := &script[k]
			// A shorter wait is timed to the network's latency, which does not scale.
			if line.Every *= factor; line.For >= time.Second {
				line.For *= factor
			}
		}
		spec.Cast.Clients[i].Script = script
	}
	return spec
}
