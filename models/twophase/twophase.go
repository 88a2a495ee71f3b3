// Package twophase models a lock replicated by two-phase commit, for comparison with
// consensus: it needs every node, where consensus needs a majority. The coordinator is never
// replaced.
package twophase

import (
	"fmt"
	"strconv"
	"time"

	"locksim/clock"
	"locksim/faults"
	"locksim/history"
	"locksim/models"
	"locksim/models/option"
	"locksim/sim"
)

// Lock is a lock that every node keeps. n1 is the coordinator: a client asks it,
// and it asks the others to prepare. A node that is prepared has it on its disk,
// and can only wait for the decision; the coordinator decides when all are. It has
// no timeouts: this is the protocol as it is, which waits for a node that is
// down (Gray, "Notes on Data Base Operating Systems", 1978).
//
// A lock has no term, and there is no queue: one that is held is refused.
type Lock struct {
	// Nodes is how many there are.
	Nodes int `yaml:"nodes,omitempty" usual:"3" from:"1" to:"9" help:"number of servers"`
}

// About is what has to be known of it.
func (Lock) About() models.About {
	return models.About{
		Token:   "none",
		Clock:   "none: it has no TTL",
		Restart: "the current holder; in-doubt transactions stay blocked",
		Assumes: "every node is up",
		// Gray: who is prepared has it on disk and waits; what fails can block, and not err.
		Survives: []string{"everyday", "pauses", "crashes", "cuts"},
		Server:   "one node",
		Client:   "the holder works until it releases",
	}
}

// Open puts up the nodes, n1 and so on.
func (o Lock) Open(w *sim.World) (models.Lock, error) {
	if err := option.Complete(&o); err != nil {
		return nil, fmt.Errorf("two-phase: %w", err)
	}
	c := &coordinator{owners: map[string]string{}, open: map[string]bool{}}
	first := w.Server("n1", c)
	for i := 2; i <= o.Nodes; i++ {
		c.others = append(c.others, w.Server("n"+strconv.Itoa(i), &node{first}))
	}
	return &lock{first}, nil
}

type lock struct{ server *sim.Server }

// Acquire waits for the decision, however long that takes.
func (l *lock) Acquire(p *sim.Process, key string) (models.Grant, error) {
	g := models.Grant{Value: p.Name()}
	ok, err := sim.Call[bool](p, l.server, change{key, p.Name(), p.Name()}, -1)
	if err == nil && !ok {
		err = models.ErrHeld
	}
	return g, err
}

// Release waits for the decision too.
func (l *lock) Release(p *sim.Process, key string, _ models.Grant) error {
	ok, err := sim.Call[bool](p, l.server, change{key, "", p.Name()}, -1)
	if err == nil && !ok {
		err = models.ErrNotHeld
	}
	return err
}

// The messages. A change gives the lock to owner, or to nobody.
type (
	change  struct{ key, owner, client string }
	prepare struct{ decision *decision }
	// prepared is that a node is prepared for a decision.
	prepared struct{ decision *decision }
	commit   struct{}
)

func (c change) Label() string {
	if c.owner == "" {
		return "release"
	}
	return "acquire"
}
func (prepare) Label() string  { return "prepare" }
func (prepared) Label() string { return "prepared" }
func (commit) Label() string   { return "commit" }

// node is a participant. What it has of the data is what the coordinator has: it
// is asked to prepare what that has found to be possible.
type node struct{ coordinator *sim.Server }

// fsync is how long a disk takes.
const fsync = 2 * time.Millisecond

// Serve prepares. A decision needs no answer here.
func (n *node) Serve(s *sim.Server, r sim.Request) {
	if q, ok := r.Body.(prepare); ok {
		s.After(clock.Monotonic, fsync, func() { s.Forward(n.coordinator, prepared(q)) })
	}
}

// Crash is a method of faults.Restarter. What the node has prepared and said so is
// on its disk.
func (n *node) Crash(*sim.Server, faults.Crash) string { return "restarted with everything" }

// Restarted is a method of faults.Restarter.
func (n *node) Restarted(*sim.Server) string { return "back up" }

// coordinator is n1: a participant too.
type coordinator struct {
	node
	others []*sim.Server
	owners map[string]string
	open   map[string]bool // keys that a decision under way has locked
}

// decision is a change under way.
type decision struct {
	change
	request sim.Request
	waits   int // for so many nodes
}

// Serve begins a change, or counts who is prepared.
func (c *coordinator) Serve(s *sim.Server, r sim.Request) {
	switch q := r.Body.(type) {
	case change:
		c.begin(s, q, r)
	case prepared:
		c.voted(s, q.decision)
	}
}

// begin asks all nodes to prepare a change that is possible.
func (c *coordinator) begin(s *sim.Server, q change, r sim.Request) {
	held := c.owners[q.key]
	if c.open[q.key] || q.owner != "" && held != "" || q.owner == "" && held != q.client {
		r.Reply(false)
		return
	}
	c.open[q.key] = true
	d := &decision{q, r, len(c.others) + 1}
	for _, o := range c.others {
		s.Forward(o, prepare{d})
	}
	s.After(clock.Monotonic, fsync, func() { c.voted(s, d) })
}

// voted decides when the last of the nodes is prepared. The decision has to be on
// the disk before anybody hears of it.
func (c *coordinator) voted(s *sim.Server, d *decision) {
	if d.waits--; d.waits == 0 {
		s.After(clock.Monotonic, fsync, func() { c.decide(s, d) })
	}
}

func (c *coordinator) decide(s *sim.Server, d *decision) {
	if d.owner == "" {
		s.Record(history.Event{Kind: history.Freed, Lock: d.key, Value: d.client, Why: history.FreedDeleted, Peer: d.client})
	}
	c.owners[d.key] = d.owner
	c.open[d.key] = false
	for _, o := range c.others {
		s.Forward(o, commit{})
	}
	d.request.Reply(true)
}
