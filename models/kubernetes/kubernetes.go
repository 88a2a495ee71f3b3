// Package kubernetes models client-go's leader election: candidates update a Lease object
// with optimistic concurrency, on API servers with a replicated store.
//
// The candidate follows tools/leaderelection/leaderelection.go. It uses only its own clock,
// and treats a lease as expired once it has seen no change for LeaseDuration. It ignores
// the timestamps in the record (kubernetes/client-go#448), unless Expiry is RenewTime,
// which models that mistake.
//
// # The promise
//
// client-go documents that there is one leader as long as no clock runs faster than another
// by more than LeaseDuration / RenewDeadline. A grant's TTL is therefore LeaseDuration, and
// the part beyond RenewDeadline is the drift allowance. Candidates are part of the lock
// service, since they are the ones that can cause a double grant.
//
// # Simplifications
//
// A candidate's retry delay, RetryPeriod plus up to 1.2 times as much (JitterFactor), comes
// from the script: "acquire every 2s jitter 2400ms". Each server combines an API server
// with a replica of the store. API throttling and coordinated leader election are not modelled.
package kubernetes

import (
	"fmt"
	"time"

	"locksim/models"
	"locksim/models/option"
	"locksim/models/raft"
	"locksim/sim"
)

// LeaderElection is a lock that is held by leading. Its servers are called n1, n2
// and so on.
type LeaderElection struct {
	raft.Config `yaml:",inline"`
	// LeaseDuration is for how long a candidate waits after it has seen the record
	// change. The defaults are those of the core components.
	LeaseDuration time.Duration `yaml:"lease-duration,omitempty" usual:"15s" help:"how long the others wait before they take over"`
	// RenewDeadline is for how long a leader tries to renew before it stops leading.
	RenewDeadline time.Duration `yaml:"renew-deadline,omitempty" usual:"10s" help:"how long the leader tries to renew"`
	// RetryPeriod is a leader's wait between two renewals, successful or not.
	RetryPeriod time.Duration `yaml:"retry-period,omitempty" usual:"2s" help:"interval between renewals"`
	// ReleaseOnCancel: who stops leading takes its name from the record. By default
	// it leaves the lease to run out. A leader that cannot renew keeps working until that
	// release has succeeded or timed out, which can be after the lease has expired.
	ReleaseOnCancel bool `yaml:"release-on-cancel,omitempty" help:"ReleaseOnCancel: release the lease before the leader is stopped" cure:"false: ReleaseOnCancel off"`
	// RequestTimeout is the timeout of the REST client. By default there is none, as in client-go's
	// example; the model then resends a request after half the RenewDeadline, in place of TCP.
	RequestTimeout time.Duration `yaml:"request-timeout,omitempty" help:"timeout of each API request; 0s: none"`
	// Expiry is how a candidate tells that a lease is over.
	Expiry Expiry `yaml:"expiry,omitempty" help:"how a candidate decides that the lease has expired"`
	// StopAtOnce: a leader that finds another's name in the record stops leading. By
	// default it goes on to try until its RenewDeadline, as client-go does (renew:
	// PollImmediateUntil ends at success or at the deadline).
	StopAtOnce bool `yaml:"stop-at-once,omitempty" help:"the leader stops as soon as it sees another leader"`
}

const (
	// jitter is client-go's JitterFactor, in tenths.
	jitter = 12
	// leastTimeout is that of a request, which is half the RenewDeadline if that is
	// more (resourcelock.NewFromKubeconfig).
	leastTimeout = time.Second
)

// About is what has to be known of it.
func (LeaderElection) About() models.About {
	return models.About{
		Token:   "none; the record counts its leaders, but client-go does not expose that",
		Clock:   "the candidates', monotonic, from when each saw the record change; the leader's, for its deadline",
		Restart: "the record, from the log",
		Assumes: "no clock is faster than another by LeaseDuration / (RenewDeadline + RetryPeriod); the leader is stopped by its own timer; ReleaseOnCancel is off",
		// The package's documentation: it does not mind clocks that are set, nor rates that differ by
		// less than LeaseDuration / RenewDeadline; it does not guarantee a single leader (fencing).
		Survives:   []string{"everyday", "clocks", "crashes", "cuts"},
		Server:     "one server",
		Client:     "ReleaseOnCancel off, the leader stops when its context is cancelled",
		Overrides:  map[string]string{"release-on-cancel": "ReleaseOnCancel"},
		Impossible: []string{"failover", "replaced"},
	}
}

// Open puts up the servers.
func (o LeaderElection) Open(w *sim.World) (models.Lock, error) {
	if err := o.complete(); err != nil {
		return nil, fmt.Errorf("kubernetes: %w", err)
	}
	group := raft.Open(w, o.Config, func(*raft.Node) raft.Replica { return &replica{} })
	return &lock{LeaderElection: o, group: group}, nil
}

// complete tells what is wrong with the options, as NewLeaderElector does.
func (o *LeaderElection) complete() error {
	err := option.Complete(o)
	switch {
	case err != nil:
		return err
	case o.RenewDeadline <= o.RetryPeriod*jitter/10:
		return fmt.Errorf("renew-deadline %v: want more than 1.2 times the retry-period %v", o.RenewDeadline, o.RetryPeriod)
	case o.LeaseDuration <= o.RenewDeadline:
		return fmt.Errorf("lease-duration %v: want more than the renew-deadline %v", o.LeaseDuration, o.RenewDeadline)
	}
	return nil
}

// Expiry is how a candidate tells that a lease is over.
type Expiry = option.OneOf[expiryWords]

// The ways to tell.
const (
	// Observed: LeaseDuration after it saw the record change, by its monotonic clock.
	Observed Expiry = iota
	// RenewTime: LeaseDuration after the time in the record, which is the leader's wall
	// clock, by its own wall clock. This is the mistake.
	RenewTime
)

type expiryWords struct{}

func (expiryWords) Words() []string { return []string{"observed", "renew-time"} }
