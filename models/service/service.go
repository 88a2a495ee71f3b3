// Package service is a reference design for a consensus-based lock service, built on the
// sessions and queues of models/session. An acquire is a committed command, and its log
// index is the fencing token. A release notifies only the next waiter. There are no snapshots.
package service

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"locksim/models"
	"locksim/models/option"
	"locksim/models/raft"
	"locksim/models/session"
	"locksim/sim"
)

// Lock is the lock service. Its servers are called n1, n2 and so on.
type Lock struct {
	raft.Config `yaml:",inline"`
	// TTL is for how long a session outlives the last that was heard of it. A client is
	// heard of three times as often.
	TTL time.Duration `yaml:"ttl,omitempty" usual:"10s" from:"10ms" help:"TTL of a session"`
	// Timeout of a request that does not queue.
	Timeout time.Duration `yaml:"timeout,omitempty" usual:"1s" help:"request timeout of the client"`
	// Read is how the leader answers who holds the lock: after it has confirmed that
	// it leads, as it should.
	Read Read `yaml:"read,omitempty" help:"how the holder of a lock is read"`
	// Token is what the fencing token is: the index of the log, as it should.
	Token Token `yaml:"token,omitempty" help:"source of the fencing token"`
	// Wake is who is told that the lock is free: the next in the queue, as it should.
	Wake Wake `yaml:"wake,omitempty" help:"which waiters a release wakes"`
	// Home is the node that a client by that name asks first: n1 by default. One that
	// is no leader names the leader, if it knows it; where there is no answer, the
	// client goes on to the next node.
	Home map[string]string `yaml:"home,omitempty"`
}

// About is what has to be known of it.
func (Lock) About() models.About {
	return models.About{
		Token:   "the log index of the acquire",
		Clock:   "the leader's monotonic clock; a new leader restarts every TTL; the client's monotonic clock",
		Restart: "its log, synced before it acknowledges; a majority knows all that was granted",
		Assumes: "the leader's clock runs up to 500 ppm off; disks keep what they have synced",
		// By its design: see the package.
		Survives:   []string{"everyday", "pauses", "crashes", "cuts"},
		Server:     "one server",
		Client:     "the holder stops at its own deadline",
		Impossible: []string{"failover", "replaced"},
	}
}

// Open puts up the servers.
func (o Lock) Open(w *sim.World) (models.Lock, error) {
	if err := option.Complete(&o); err != nil {
		return nil, fmt.Errorf("lock service: %w", err)
	}
	l := &lock{Lock: o, opened: map[string]*opened{}}
	l.group = raft.Open(w, o.Config, func(*raft.Node) raft.Replica { return &session.Replica{} })
	for _, client := range slices.Sorted(maps.Keys(o.Home)) {
		if err := l.group.Home(client, o.Home[client]); err != nil {
			return nil, fmt.Errorf("lock service: %w", err)
		}
	}
	return l, nil
}

// beat is how often a client is heard of, in whole milliseconds.
func (o *Lock) beat() time.Duration { return (o.TTL / 3).Truncate(time.Millisecond) }
