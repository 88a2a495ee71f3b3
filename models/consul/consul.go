// Package consul models Consul's sessions and KV locks, and the lock of its Go client
// (hashicorp/consul, api/lock.go).
//
// Sessions and keys follow agent/consul/state/{session,kvs}.go, and session timers
// agent/consul/session_ttl.go. The leader checks the lock-delay before it proposes a
// command, as in agent/consul/kvs_endpoint.go.
//
// # The promise
//
// A TTL is a lower bound: "Consul will not expire the session before the TTL is reached,
// but it is allowed to delay the expiration" (docs, "Sessions"). A grant therefore lasts
// for the TTL, counted from the sending of the last acknowledged renewal, followed by the
// lock-delay. Servers wait for twice the TTL (SessionTTLMultiplier), which covers network
// delay and clock drift, so no further allowance is subtracted.
//
// By default a session is also tied to the serfHealth check of the client's agent
// (agent/session_endpoint.go). If the client's machine is suspended or partitioned, the
// session ends after about 7 s whatever its TTL, and only the lock-delay remains. A pause
// or crash of the application alone leaves the agent healthy.
//
// # Differences from Consul
//
// Other health checks, the "delete" behaviour and a crash of the agent alone are not
// modelled. Only the agent waits for a leader (rpc_hold_timeout); in Consul, servers do
// too. The agent retries a refused connection, which Consul reports to the client
// immediately (agent/consul/rpc.go: canRetry). Gossip itself is not modelled: detection
// takes a fixed time, although it grows with a real cluster.
package consul

import (
	"fmt"
	"time"

	"locksim/models"
	"locksim/models/option"
	"locksim/models/raft"
	"locksim/sim"
)

// Lock is Consul's. Its servers are called n1, n2 and so on. The zero value of
// each option is its default.
type Lock struct {
	raft.Config `yaml:",inline"`
	// TTL of a session (api.DefaultLockSessionTTL, session_ttl_min and
	// structs.SessionTTLMax).
	TTL time.Duration `yaml:"ttl,omitempty" usual:"15s" from:"10s" to:"24h" help:"TTL of a session"`
	// Delay is the lock-delay (agent/session_endpoint.go, structs.MaxLockDelay). A delay
	// of 0 is the default, as it was in Consul (hashicorp/consul#4508); NoDelay is none.
	Delay   time.Duration `yaml:"delay,omitempty" usual:"15s" to:"60s" help:"the lock-delay after a session ended"`
	NoDelay bool          `yaml:"no-delay,omitempty" help:"no lock-delay"`
	// Token is what a holder takes for its fencing token: none by default, as in the
	// Go client.
	Token Token `yaml:"token,omitempty" help:"source of the fencing token" cure:"modify-index: fencing by ModifyIndex"`
	// Put: who has got the lock writes its name into the key with a plain PUT. By
	// default it comes with the acquire.
	Put bool `yaml:"put,omitempty" help:"the holder rewrites the key with a plain PUT"`
	// NoHealthCheck creates sessions without the serfHealth check, so that only the TTL ends them.
	NoHealthCheck bool `yaml:"no-health-check,omitempty" help:"sessions are not tied to the agent's serfHealth check"`
	// Deadline makes the holder stop one TTL after it sent its last acknowledged renewal. The Go
	// client has no such deadline; the application has to add it.
	Deadline bool `yaml:"deadline,omitempty" help:"the holder stops one TTL after its last successful renewal" cure:"true: stop work at a local deadline"`
}

// multiplier is by how much longer than its TTL a server lets a session live
// (structs.SessionTTLMultiplier).
const multiplier = 2

// About is what has to be known of it.
func (Lock) About() models.About {
	return models.About{
		Token:   "none in the client; the key's ModifyIndex rises, its LockIndex is lost with a plain PUT",
		Clock:   "the leader's, monotonic, for twice the TTL; the client has none",
		Restart: "sessions and keys, from the log; a new leader gives each session twice its TTL again",
		Assumes: "a majority is up; the leader's clock does not run fast if there is a lock-delay, and otherwise at most twice as fast",
		// "Sessions": the TTL is a lower bound, the lock-delay guards against holders that go on.
		Survives:   []string{"everyday", "pauses", "crashes", "cuts"},
		Server:     "one server",
		Client:     "serfHealth check on, 15 s lock-delay, the holder has no deadline of its own",
		Overrides:  map[string]string{"deadline": "deadline", "no-health-check": "serfHealth", "delay": "lock-delay", "no-delay": "lock-delay"},
		Impossible: []string{"failover", "replaced"},
	}
}

// Open puts up the servers.
func (o Lock) Open(w *sim.World) (models.Lock, error) {
	if err := option.Complete(&o); err != nil {
		return nil, fmt.Errorf("consul: %w", err)
	}
	if o.NoDelay {
		o.Delay = 0
	}
	l := &lock{Lock: o, tries: map[string]*try{}}
	l.group = raft.Open(w, o.Config, func(*raft.Node) raft.Replica { return &replica{lock: l} })
	return l, nil
}

// Token is what a holder takes for its fencing token.
type Token = option.OneOf[tokenWords]

// The tokens.
const (
	// NoToken: there is none.
	NoToken Token = iota
	// ModifyIndex is the index of the log at which the key was changed last, read
	// from the key after the acquire.
	ModifyIndex
	// LockIndex is how often the key was acquired, read in the same way. The
	// documentation has it in its sequencer. A plain PUT takes it to 0, held or not:
	// this is the mistake.
	LockIndex
)

type tokenWords struct{}

func (tokenWords) Words() []string { return []string{"none", "modify-index", "lock-index"} }
