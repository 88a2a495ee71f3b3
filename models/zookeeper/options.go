package zookeeper

import (
	"fmt"
	"time"

	"locksim/models"
	"locksim/models/option"
	"locksim/models/raft"
	"locksim/sim"
)

// Mutex is the lock recipe of ZooKeeper on an ensemble of servers n1, n2 and so on,
// as Curator's InterProcessMutex has it.
type Mutex struct {
	raft.Config `yaml:",inline"`
	// Tick is the unit in which the leader ends sessions (tickTime, "ZooKeeper Getting
	// Started Guide").
	Tick time.Duration `yaml:"tick,omitempty" usual:"2s" from:"2ms" to:"1h" step:"2ms" help:"the servers' tickTime"`
	// Session is the timeout that clients ask for. They get at least 2 and at most 20
	// ticks ("Programmer's Guide", ZooKeeper Sessions). Curator asks for 60s, which a
	// server with the usual tick makes 40s.
	Session time.Duration `yaml:"session,omitempty" usual:"10s" from:"1ms" step:"1ms" help:"TTL of a session"`
	// Recipe is what the client does about errors: curator by default.
	Recipe Recipe `yaml:"recipe,omitempty" help:"client library"`
	// Watch is what a waiting client watches: its predecessor by default.
	Watch Watch `yaml:"watch,omitempty" help:"which node a waiter watches"`
	// Stop is when a holder stops of its own accord: never by default.
	Stop Stop `yaml:"stop,omitempty" help:"when the holder stops" cure:"suspended: stop on SUSPENDED; lost: stop on LOST"`
	// Token is where the fencing token comes from: zxid by default.
	Token Token `yaml:"token,omitempty" help:"source of the fencing token"`
	// Plain: the lock's own node stays for ever. By default it is a container, as
	// Curator makes it (creatingParentContainersIfNeeded), which the leader deletes
	// within about a minute after its last child.
	Plain bool `yaml:"plain,omitempty" help:"the lock's parent node is not a container"`
	// Sync: whoever asks who holds the lock calls sync first, and so does who looks for a
	// node of its own, of which it was not told. Curator does not
	// (CreateBuilderImpl.findProtectedNodeInForeground).
	Sync bool `yaml:"sync,omitempty" help:"the client calls sync before it reads"`
	// Servers are those that a client knows, in the order in which it tries them: all
	// by default, n1 first. Real clients shuffle them.
	Servers map[string][]string `yaml:"servers,omitempty"`
}

// minTicks and maxTicks are the bounds of a session.
const minTicks, maxTicks = 2, 20

// Recipe is what a client does about errors while it acquires.
type Recipe = option.OneOf[recipeWords]

// The recipes.
const (
	// Curator puts a guid into the name of its node, by which it finds the node if the
	// reply to create() was lost, and asks again what a lost connection left unanswered.
	// What it could not delete it deletes as soon as it is connected again
	// (LockInternals; withProtection, guaranteed).
	Curator Recipe = iota
	// GoZookeeper has the guid, but where the children cannot be listed, Lock returns
	// the error and leaves the node behind (lock.go; samuel/go-zookeeper#229).
	GoZookeeper
	// WithoutGUID is Curator without the guid: it creates another node.
	WithoutGUID
)

type recipeWords struct{}

func (recipeWords) Words() []string { return []string{"curator", "go-zookeeper", "without-guid"} }

// Watch is what a waiting client watches.
type Watch = option.OneOf[watchWords]

// The watches.
const (
	// Predecessor is the next lower node: its end wakes one client.
	Predecessor Watch = iota
	// Parent is the lock's own node: each change of its children wakes all.
	Parent
)

type watchWords struct{}

func (watchWords) Words() []string { return []string{"predecessor", "parent"} }

// Stop is when a client that holds the lock stops of its own accord, beside its
// release.
type Stop = option.OneOf[stopWords]

// When to stop.
const (
	// Never: it listens to nothing, as a program without a ConnectionStateListener.
	Never Stop = iota
	// Lost: when it is told that its session has expired, or when it has been without
	// a connection for the session's timeout (Curator's own estimate since 3.0;
	// ConnectionStateManager.checkSessionExpiration).
	Lost
	// Suspended: as soon as it has lost the connection, as Curator's documentation
	// strongly recommends.
	Suspended
)

type stopWords struct{}

func (stopWords) Words() []string { return []string{"never", "lost", "suspended"} }

// Token is where a fencing token comes from.
type Token = option.OneOf[tokenWords]

// The tokens.
const (
	// Zxid is the czxid of the holder's node.
	Zxid Token = iota
	// Sequence is the sequence number of the holder's node, plus one: a token 0 would
	// be none.
	Sequence
	// Random is a number that the client draws. It has no order.
	Random
)

type tokenWords struct{}

func (tokenWords) Words() []string { return []string{"zxid", "sequence", "random"} }

// About is what has to be known of it.
func (Mutex) About() models.About {
	return models.About{
		Token:   "the zxid of the holder's node; or its sequence number, which restarts when the lock's node is deleted",
		Clock:   "the leader's, monotonic, in ticks; the client's, to time a lost connection",
		Restart: "all that was synced: the tree and the sessions, whose timers a new leader restarts",
		Assumes: "a majority is up and durable; the leader's clock gains less than a tick per session timeout; a follower forwards heartbeats before it crashes",
		// "Programmer's Guide", Consistency Guarantees: an update that was applied persists. "Recipes",
		// Locks: at any snapshot in time no two clients think they hold the same lock.
		Survives:   []string{"everyday", "pauses", "crashes", "cuts"},
		Server:     "one server",
		Client:     "Curator without a connection listener, 10 s session (Curator asks for 60 s)",
		Overrides:  map[string]string{"recipe": "Curator", "stop": "listener", "session": "session"},
		Impossible: []string{"failover", "replaced"},
	}
}

// Open puts up the ensemble.
func (o Mutex) Open(w *sim.World) (models.Lock, error) {
	if err := option.Complete(&o); err != nil {
		return nil, fmt.Errorf("zookeeper: %w", err)
	}
	mayIdle := new(bool)
	group := raft.Open(w, o.Config, func(n *raft.Node) raft.Replica { return newServer(&o, n, mayIdle) })
	servers, err := group.Lists(o.Servers)
	if err != nil {
		return nil, fmt.Errorf("zookeeper: %w", err)
	}
	return &lock{Mutex: &o, servers: servers, mayIdle: mayIdle}, nil
}
