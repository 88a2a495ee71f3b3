package raft

import (
	"strconv"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"locksim/sim"
)

// Group is the nodes of one service.
type Group struct {
	config Config
	fresh  func(*Node) Replica
	nodes  []*Node
	at     map[string]int // the node that each client asks, by its place
	// commands are those that entries name by their number, from 0.
	commands []any
	// done are, for each index from 1, the entries that some node has applied.
	done []done
	// mail is what the nodes have sent each other before the run begins.
	mail    []*raftpb.Message
	booting bool
	// used is the true time at which a node last had something to do. A dormant group has no timers.
	used    time.Duration
	dormant bool
}

// Open puts a group into w: servers n1, n2 and so on. n1 has been elected, in term
// 1, by the time at which the run begins. fresh makes a node's replica, at the
// beginning and whenever the node restarts. It panics if c makes no sense, which
// c.Complete tells.
func Open(w *sim.World, c Config, fresh func(*Node) Replica) *Group {
	if err := c.Complete(); err != nil {
		panic(err)
	}
	g := &Group{config: c, fresh: fresh, at: map[string]int{}}
	for i := range c.Nodes {
		name := "n" + strconv.Itoa(i+1)
		n := &Node{group: g, id: uint64(i + 1), disk: newDisk(c.Nodes), timer: timer{rand: w.Stream(name + "/election")}}
		n.onSynced, n.onTimer = n.synced, n.ring
		n.server = w.Server(name, n)
		n.start()
		g.nodes = append(g.nodes, n)
	}
	g.boot()
	return g
}

// boot elects the first node, in no time.
func (g *Group) boot() {
	g.booting = true
	g.nodes[0].campaign()
	for i := 0; i < len(g.mail); i++ {
		m := g.mail[i]
		g.nodes[m.GetTo()-1].receive(m)
	}
	g.mail = nil
	g.booting = false
}

// Nodes are the nodes, n1 first.
func (g *Group) Nodes() []*Node { return g.nodes }

// Node finds the node called name; nil where there is none.
func (g *Group) Node(name string) *Node {
	for _, n := range g.nodes {
		if n.Name() == name {
			return n
		}
	}
	return nil
}

// done is an entry that was applied: its term, and the term of the node that was
// the first to apply it, so that no later leader has committed it.
type done struct{ term, by uint64 }

// first takes down that n is applying an entry, and tells whether it is for the
// first time.
func (g *Group) first(n *Node, index, term uint64) bool {
	at := int(index) - 1
	if at < len(g.done) && g.done[at].term == term {
		return false
	}
	// Where there is another, a leader has been elected that did not know of it.
	g.done = append(g.done[:at], done{term, n.term})
	return true
}

// lacks is how many entries a log lacks that were committed before a term.
func (g *Group) lacks(d *disk, term uint64) int {
	for i, e := range g.done {
		if e.by < term && !d.has(uint64(i)+1, e.term) {
			return len(g.done) - i
		}
	}
	return 0
}
