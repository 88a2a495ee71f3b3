package raft

import (
	"encoding/binary"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"locksim/clock"
	"locksim/sim"
)

// Node is one server of a group: the handler of its server, and a
// faults.Restarter.
type Node struct {
	group   *Group
	id      uint64
	server  *sim.Server
	replica Replica
	service string
	disk    disk
	raw     *raft.RawNode // nil while the node is down
	timer   timer
	waiting waiting

	state raft.StateType
	term  uint64
	// leader is the node that this one takes for the leader; 0 for none.
	leader uint64
	// orphaned is when, on its monotonic clock, it last lost its leader or started.
	orphaned time.Duration
	// leads: it is the leader, and has applied what came before it.
	leads   bool
	applied uint64

	// busy: what the library has to say, ready, is being dealt with, up to the end of
	// the disk's work.
	busy   bool
	ready  raft.Ready
	unsent []*raftpb.Message // of ready
	// begun is when the disk began with what is being dealt with, and stalled until when, on
	// the node's monotonic clock, it does nothing.
	begun, stalled time.Duration
	// Callbacks, made once.
	onSynced, onTimer func()
}

// start starts the node's process with what its disk has.
func (n *Node) start() {
	n.raw = n.group.library(n)
	n.replica = n.group.fresh(n)
	if named, ok := n.replica.(interface{ Service() string }); ok {
		n.service = named.Service()
	}
	n.waiting = waiting{proposals: map[uint64]func(any){}}
	n.state, n.leader, n.leads, n.applied, n.busy = raft.StateFollower, 0, false, 0, false
	n.term = n.disk.written.state.GetTerm()
	n.unsent, n.orphaned = nil, n.server.Now(clock.Monotonic)
	n.draw()
}

// Name is the name of the node's server.
func (n *Node) Name() string { return n.server.Name() }

// Position is the node's place in Group.Nodes.
func (n *Node) Position() int { return int(n.id) - 1 }

// Server is the node's server.
func (n *Node) Server() *sim.Server { return n.server }

// Replica is the system's state on the node; nil while the node is down.
func (n *Node) Replica() Replica { return n.replica }

// Term is the term that the node knows of.
func (n *Node) Term() int64 { return int64(n.term) }

// Leads tells whether the node takes itself for the leader, and has applied all
// that its predecessors committed. It may be wrong: a leader that is cut off
// learns of its successor late.
func (n *Node) Leads() bool { return n.leads }

// Leader is the node that this one takes for the leader, maybe itself; nil where
// it knows of none. It too may be wrong.
func (n *Node) Leader() *Node {
	if n.leader == 0 {
		return nil
	}
	return n.group.nodes[n.leader-1]
}

// Leaderless is for how long the node has known of no leader, or 0 if it knows of one.
func (n *Node) Leaderless() time.Duration {
	if n.leader != 0 {
		return 0
	}
	return n.server.Now(clock.Monotonic) - n.orphaned
}

func (n *Node) follow(leader uint64) {
	if n.leader != 0 && leader == 0 {
		n.orphaned = n.server.Now(clock.Monotonic)
	}
	n.leader = leader
}

// Stuck is for how long the node has waited for its disk. Meanwhile it hears of no successor,
// and none of its heartbeats leaves.
func (n *Node) Stuck() time.Duration {
	if !n.busy {
		return 0
	}
	return n.server.Now(clock.Monotonic) - n.begun
}

// Applied is the index of the last entry that the node has applied.
func (n *Node) Applied() int64 { return int64(n.applied) }

// Serve takes a message of another node, or hands a client's request to the
// replica.
func (n *Node) Serve(_ *sim.Server, r sim.Request) {
	if m, ok := r.Body.(*raftpb.Message); ok {
		n.receive(m)
		return
	}
	n.use()
	if request, ok := r.Body.(wireRequest); ok {
		request.ServeOn(n)
		return
	}
	n.replica.Serve(n, r)
}

// receive takes a message of another node.
func (n *Node) receive(m *raftpb.Message) {
	defer n.panicked()
	switch m.GetType() {
	case raftpb.MsgApp, raftpb.MsgHeartbeat:
		if m.GetTerm() >= n.term {
			n.rest()
		}
	case raftpb.MsgVote, raftpb.MsgPreVote:
		if n.group.config.VoteByLength {
			m = n.blind(m)
		}
	}
	// An error is about a message of no use, such as a proposal that has come to a
	// node that knows of no leader: it is lost, as on the network.
	_ = n.raw.Step(m)
	n.work()
}

// work deals with what the library has to say, until it has no more or the disk
// takes its time. Who is called meanwhile may propose and read.
func (n *Node) work() {
	if n.busy {
		return
	}
	n.busy = true
	for n.raw.HasReady() {
		n.ready = n.raw.Ready()
		n.disk.write(&n.ready)
		n.turn(&n.ready)
		slow := n.ready.MustSync && n.group.config.Fsync > 0 && !n.group.booting
		// What a follower says must be on its disk first; a leader sends its entries to
		// the others while its own disk is at work.
		n.unsent = n.ready.Messages
		if !slow || n.state == raft.StateLeader {
			n.send()
		}
		n.apply(&n.ready)
		if slow {
			n.begun = n.server.Now(clock.Monotonic)
			n.server.After(clock.Monotonic, n.group.config.Fsync, n.onSynced)
			return
		}
		n.saved()
	}
	n.busy = false
}

// synced goes on when the disk has done its work.
func (n *Node) synced() {
	defer n.panicked()
	if left := n.stalled - n.server.Now(clock.Monotonic); left > 0 {
		n.server.After(clock.Monotonic, left, n.onSynced)
		return
	}
	n.saved()
	n.busy = false
	n.work()
}

// saved is the end of what the library had to say: it is on the disk.
func (n *Node) saved() {
	if n.ready.MustSync && (!n.group.config.NoFsync || n.group.booting) {
		n.disk.sync()
	}
	n.send()
	n.raw.Advance(n.ready)
	n.ready = raft.Ready{}
}

// send sends what has not been sent yet.
func (n *Node) send() {
	for _, m := range n.unsent {
		if m.GetType() == raftpb.MsgVoteResp && !m.GetReject() {
			n.rest()
		}
		if g := n.group; g.booting {
			g.mail = append(g.mail, m)
		} else {
			n.server.Whisper(g.nodes[m.GetTo()-1].server, m)
		}
	}
	n.unsent = nil
}

// apply hands what is committed to the replica, and answers who waits for it.
func (n *Node) apply(rd *raft.Ready) {
	for _, e := range rd.CommittedEntries {
		n.applied = e.GetIndex()
		first := n.group.first(n, e.GetIndex(), e.GetTerm())
		if len(e.GetData()) == 0 {
			n.took(e)
			continue
		}
		command, _ := binary.Uvarint(e.GetData())
		result := n.execute(Entry{int64(e.GetIndex()), int64(e.GetTerm()), n.group.commands[command], first})
		if then := n.waiting.proposals[command]; then != nil { // it was proposed here
			delete(n.waiting.proposals, command)
			then(result)
		}
	}
	n.waiting.confirm(rd.ReadStates)
	n.waiting.read(n.applied)
}

// took is called for the empty entry with which a leader begins its term. Once
// that is committed, so is all that came before.
func (n *Node) took(e *raftpb.Entry) {
	if n.state != raft.StateLeader || e.GetTerm() != n.term {
		return
	}
	n.leads = true
	if l, ok := n.replica.(Leader); ok {
		l.Lead(n)
	}
}
