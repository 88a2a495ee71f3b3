package zookeeper

import (
	"slices"
	"time"

	"locksim/clock"
	"locksim/models/raft"
	"locksim/sim"
)

// tracker is what a server knows of when sessions end. Only what the leader knows
// counts.
type tracker struct {
	// next is the reading of the server's monotonic clock at which half a tick is over.
	next time.Duration
	// heard are the sessions that a follower has not told the leader of yet, in the
	// order in which it heard of them; asking are clients that wait for the leader's
	// word on their session.
	heard  []int64
	asking []asking
	// sweep is the leader's next look for containers that are empty.
	sweep sim.Alarm
	// stopped means that the server has found itself idle, and has no timers.
	stopped bool
}

type asking struct {
	answer  func(reply)
	connect connect
}

// sweepEvery is how often the leader looks for empty containers
// (znode.container.checkIntervalMs, "ZooKeeper Administrator's Guide").
const sweepEvery = time.Minute

// bucket is when a session ends that was heard of at now: its timeout later, rounded
// up to the next whole tick (ExpiryQueue.roundToNextInterval), which is never now.
func bucket(now, timeout, tick time.Duration) time.Duration {
	return ((now+timeout)/tick + 1) * tick
}

// prolong lets a session begin anew, on the leader. It reports whether there is such a
// session and it is not about to end.
func (s *server) prolong(n *raft.Node, id int64) bool {
	x := s.tree.session(id)
	if x == nil || x.closing {
		return false
	}
	x.ends = bucket(n.Server().Now(clock.Monotonic), x.timeout, s.options.Tick)
	return true
}

// touch takes in that a session's client has been heard of. It reports whether that
// counts: on the leader not for a session that is about to end.
func (s *server) touch(n *raft.Node, id int64) bool {
	switch {
	case n.Leads():
		return s.prolong(n, id)
	case !slices.Contains(s.tracker.heard, id):
		s.tracker.heard = append(s.tracker.heard, id)
	}
	return true
}

// heard takes in the sessions that a follower has heard of.
func (s *server) heard(n *raft.Node, q touches) {
	if !n.Leads() {
		return
	}
	for _, id := range q.Sessions {
		s.prolong(n, id)
	}
}

// Lead lets all sessions begin anew, as a new leader does (SessionTrackerImpl's
// constructor), and looks after containers from now on.
func (s *server) Lead(n *raft.Node) {
	for _, x := range s.tree.sessions {
		x.closing = false
		s.prolong(n, x.id)
	}
	s.ask(n)
	s.sweepLater(n)
}

// Follow ends what only a leader does.
func (s *server) Follow(*raft.Node) { s.tracker.sweep.Cancel() }

func (s *server) sweepLater(n *raft.Node) {
	s.tracker.sweep.Cancel()
	if s.tracker.stopped {
		return
	}
	s.tracker.sweep = n.Server().After(clock.Monotonic, sweepEvery, func() {
		for _, z := range s.tree.nodes["/"].children {
			if z.container && len(z.children) == 0 {
				n.Propose(removeContainer{z.path}, nil)
			}
		}
		if s.wire != nil {
			s.wire.Sweep()
		}
		s.sweepLater(n)
	})
}

// tick sets the timer for the next half tick.
func (s *server) tick(n *raft.Node) {
	half, now := s.options.Tick/2, n.Server().Now(clock.Monotonic)
	s.tracker.next = (now/half + 1) * half
	n.Server().Machine().SetAlarm(clock.Monotonic, s.tracker.next, func() {
		s.halfTick(n)
		if s.Idle() {
			s.tracker.stopped = true
			s.tracker.sweep.Cancel()
			return
		}
		s.tick(n)
	})
}

func (s *server) resumeTimers(n *raft.Node) {
	if !s.tracker.stopped {
		return
	}
	s.tracker.stopped = false
	s.tick(n)
	if n.Leads() {
		s.sweepLater(n)
	}
}

// halfTick is what happens twice a tick. The leader ends sessions at whole ticks; a
// follower tells it of whom it has heard, as in its answer to the leader's ping
// (Leader.lead, Learner.ping); who knows of no leader serves nobody.
func (s *server) halfTick(n *raft.Node) {
	// An election ends every connection, and with it the requests that the old leader has lost.
	s.closeLinks(func(l *link) bool { return l.closed != nil && l.term != n.Term() })
	switch {
	case n.Leader() == nil:
		s.hangUp(0)
		for _, a := range s.tracker.asking {
			a.answer(reply{Code: connectionLoss})
		}
		s.tracker.asking = nil
	case n.Leads():
		s.expire(n)
	case len(s.tracker.heard) > 0:
		s.whisper(n, n.Leader().Name(), touches{s.tracker.heard})
		s.tracker.heard = nil
		s.ask(n)
	default:
		s.ask(n)
	}
}

// expire proposes to end the sessions whose time is over.
func (s *server) expire(n *raft.Node) {
	for _, x := range slices.Clone(s.tree.sessions) { // what is proposed may be done at once
		if !x.closing && x.ends <= s.tracker.next {
			x.closing = true
			n.Propose(closeSession{x.id}, nil)
		}
	}
}

// connect opens a session, or goes on with one if the leader says that it stands.
func (s *server) connect(n *raft.Node, client string, q connect, answer func(reply)) {
	s.resumeTimers(n)
	switch {
	case n.Leader() == nil || q.Zxid > n.Applied():
		// "as it has seen zxid ... client must try another server" (ZooKeeperServer)
		answer(reply{Code: connectionLoss})
	case q.Session == 0:
		timeout := min(max(q.Timeout, minTicks*s.options.Tick), maxTicks*s.options.Tick)
		n.Propose(createSession{client, timeout}, func(result any) {
			q.Session = result.(reply).Session
			s.attach(n, q)
			answer(s.stamped(n, result.(reply)))
		})
	default:
		s.tracker.asking = append(s.tracker.asking, asking{answer, q})
		s.ask(n)
	}
}

// ask asks the leader about the sessions of those who wait to be let in.
func (s *server) ask(n *raft.Node) {
	if n.Leads() {
		for len(s.tracker.asking) > 0 {
			id := s.tracker.asking[0].connect.Session
			s.admitted(n, validated{id, s.prolong(n, id)})
		}
		return
	}
	if n.Leader() == n { // it will ask itself when it leads
		return
	}
	for _, a := range s.tracker.asking {
		s.whisper(n, n.Leader().Name(), validate{a.connect.Session})
	}
}

// admitted answers those who wait to be let in.
func (s *server) admitted(n *raft.Node, v validated) {
	s.tracker.asking = slices.DeleteFunc(s.tracker.asking, func(a asking) bool {
		if a.connect.Session != v.Session {
			return false
		}
		x := s.tree.session(v.Session)
		if !v.OK || x == nil {
			a.answer(reply{Code: sessionExpired})
			return true
		}
		s.attach(n, a.connect)
		a.answer(s.stamped(n, reply{Session: x.id, Timeout: x.timeout}))
		s.rewatch(n, x.id, a.connect)
		return true
	})
}

// attach opens a connection for a session.
func (s *server) attach(n *raft.Node, q connect) {
	s.hangUp(q.Session)
	s.links = append(s.links, &link{on: q.on, closed: q.closed, term: n.Term()})
}

// rewatch sets a client's watches anew; those that have missed something fire.
func (s *server) rewatch(n *raft.Node, id int64, q connect) {
	for _, w := range q.Watches {
		z := s.tree.nodes[w.Path]
		if z != nil && z.czxid <= q.Zxid && (w.Kind == data || z.pzxid <= q.Zxid) {
			s.watch(id, w)
		} else {
			s.tell(n, id, w)
		}
	}
}

// whisper tells another server something.
func (s *server) whisper(n *raft.Node, to string, what any) {
	n.Server().Whisper(n.Server().World().Machine(to).Server(), what)
}
