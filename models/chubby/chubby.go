// Package chubby models the Chubby lock service after its paper (Burrows, "The Chubby lock
// service for loosely-coupled distributed systems", OSDI 2006): session leases, jeopardy
// and the grace period (section 2.8), lock-delay and sequencers (2.4), and master failover
// (2.9).
//
// # The promise
//
// The master guarantees not to end a session during its lease (2.8). A grant therefore
// lasts for the lease, counted from the sending of the last acknowledged KeepAlive,
// followed by the lock-delay. The paper requires a known bound on how much faster the
// master's clock runs, but gives no figure. The model uses 1 %, both as the drift allowance
// and as the margin by which the client shortens its lease.
//
// # Differences from Chubby
//
// A session serves one lock and ends with it. Files, caches, events and shared locks are not
// modelled.
//
// The client sends a KeepAlive every third of the lease and the master replies immediately,
// whereas Chubby's master holds the reply until the lease is almost over. So a pause of 8 s
// can end a 12 s lease here, against 12 s in Chubby, and a crashed holder blocks others for
// 12 s, against up to 24 s. Raft replaces Paxos, and a quorum check before each reply
// replaces the master lease.
package chubby

import (
	"cmp"
	"fmt"
	"time"

	"locksim/models"
	"locksim/models/option"
	"locksim/models/raft"
	"locksim/models/session"
	"locksim/sim"
)

// Lock is Chubby's. Its replicas are called n1, n2 and so on; there are five by
// default, as in a cell (2.2).
type Lock struct {
	raft.Config `yaml:",inline"`
	// Lease of a session (2.8).
	Lease time.Duration `yaml:"lease,omitempty" usual:"12s" from:"1s" help:"TTL of a session"`
	// Delay is the lock-delay (2.4).
	Delay time.Duration `yaml:"delay,omitempty" to:"1m" help:"the lock-delay after a session ended"`
	// IgnoreJeopardy: who uses the lock does not listen to the jeopardy event, and goes
	// on until its session is known to be lost. By default it does nothing meanwhile
	// (2.8: the application quiesces itself).
	IgnoreJeopardy bool `yaml:"ignore-jeopardy,omitempty" help:"the holder keeps working while its session is in jeopardy"`
}

const (
	// grace is how long a client whose lease is over goes on to look for a master before
	// it takes its session for lost (2.8).
	grace = 45 * time.Second
	// faster is the part by which the master's clock may be faster than the client's.
	faster = 100
)

// About is what has to be known of it.
func (Lock) About() models.About {
	return models.About{
		Token:   "the generation number of the lock, which is part of its sequencer",
		Clock:   "the master's and the client's, monotonic, each for the lease",
		Restart: "locks and sessions, from the log; a new master extends every lease",
		Assumes: "a majority is up; the master's clock is at most 1 % faster than the client's",
		// The paper, 2.8 and 2.9: sessions outlive masters, and who is cut off stops by its own clock.
		Survives:   []string{"everyday", "pauses", "crashes", "cuts"},
		Server:     "one server",
		Client:     "the holder pauses while its session is in jeopardy",
		Overrides:  map[string]string{"ignore-jeopardy": "jeopardy"},
		Impossible: []string{"failover", "replaced"},
	}
}

// Open puts up the replicas.
func (o Lock) Open(w *sim.World) (models.Lock, error) {
	o.Nodes = cmp.Or(o.Nodes, 5)
	if err := option.Complete(&o); err != nil {
		return nil, fmt.Errorf("chubby: %w", err)
	}
	l := &lock{Lock: o, opened: map[string]*opened{}}
	l.group = raft.Open(w, o.Config, func(*raft.Node) raft.Replica { return &session.Replica{} })
	return l, nil
}
