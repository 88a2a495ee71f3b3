package zookeeper

import (
	"fmt"
	"slices"
	"strings"

	"locksim/history"
	"locksim/models/raft"
	"locksim/sim"
)

// server is one server of the ensemble. The tree is the same on all of them; the
// rest is this server's own, and lost when it crashes.
type server struct {
	options *Mutex
	tree    tree
	links   []*link
	watches []set
	tracker tracker
	// wire is nil until a user's program has used the server.
	wire    wireTree
	mayIdle *bool
}

// link is a client's connection to this server.
type link struct {
	on
	// events that were sent on it, and whether the client listens for the next.
	events    []watch
	listening bool
	listener  sim.Request
	// closed is that of its connect, and term the server's at that time.
	closed func()
	term   int64
}

// set is a watch of a session: it fires once, and only here.
type set struct {
	session int64
	watch
}

func newServer(options *Mutex, n *raft.Node, mayIdle *bool) *server {
	s := &server{options: options, tree: newTree(), mayIdle: mayIdle}
	s.tick(n)
	return s
}

// Serve handles what a client asks, or what another server tells.
func (s *server) Serve(n *raft.Node, r sim.Request) {
	switch q := r.Body.(type) {
	case touches:
		s.heard(n, q)
	case validate:
		if n.Leads() { // else there is no answer, and it asks again
			s.whisper(n, r.From(), validated{q.Session, s.prolong(n, q.Session)})
		}
	case validated:
		s.admitted(n, q)
	case connect:
		s.connect(n, r.From(), q, func(a reply) { r.Reply(a) })
	case request:
		s.serve(n, r, q)
	}
}

// serve handles what comes on a connection. Where the server does not know that, or no
// leader, the client is told to go elsewhere.
func (s *server) serve(n *raft.Node, r sim.Request, q request) {
	i := slices.IndexFunc(s.links, func(l *link) bool { return l.on == q.on })
	if i < 0 || n.Leader() == nil {
		r.Reply(reply{Code: connectionLoss})
		return
	}
	l := s.links[i]
	answer := func(result any) { r.Reply(s.stamped(n, result.(reply))) }
	// All keep the session but listen, which no ZooKeeper client sends, since its server
	// sends events unasked. A leader that is ending the session drops the request
	// (ZooKeeperServer.touch, SessionTrackerImpl.touchSession).
	if after, ok := q.what.(listen); ok {
		if len(l.events) > after.Events {
			answer(reply{From: after.Events, Events: l.events[after.Events:]})
			return
		}
		l.listening, l.listener = true, r
		return
	}
	if !s.touch(n, q.Session) {
		return
	}
	switch o := q.what.(type) {
	case ping:
		answer(reply{From: o.Events, Events: l.events[o.Events:]})
	case get:
		answer(s.get(q.Session, o))
	default:
		n.Propose(q, answer)
	}
}

// stamped is a reply with the zxid that the server stands at.
func (s *server) stamped(n *raft.Node, a reply) reply {
	a.Zxid = n.Applied()
	return a
}

// get leaves no watch where there is no node.
func (s *server) get(session int64, q get) reply {
	z := s.tree.nodes[q.Path]
	if z == nil {
		return reply{Code: noNode}
	}
	if q.Watch {
		s.watch(session, q.watch)
	}
	return reply{Path: z.path, Data: z.data, Czxid: z.czxid, Children: z.names()}
}

func (s *server) watch(id int64, w watch) {
	if x := (set{id, w}); !slices.Contains(s.watches, x) {
		s.watches = append(s.watches, x)
	}
}

// Apply does what an entry of the log says. Its index is the zxid.
func (s *server) Apply(n *raft.Node, e raft.Entry) any {
	switch c := e.Command.(type) {
	case createSession:
		s.tree.sessions = append(s.tree.sessions, &session{id: e.Index, client: c.Client, timeout: c.Timeout})
		s.resumeTimers(n)
		if n.Leads() {
			s.prolong(n, e.Index)
		}
		return reply{Session: e.Index, Timeout: c.Timeout}
	case closeSession:
		s.hangUp(c.ID)
		for _, z := range s.tree.end(e.Index, c.ID) {
			s.gone(n, e, z, history.FreedExpired, "")
		}
		if s.wire != nil {
			s.wire.Expire(c.ID, e)
		}
		return reply{}
	case request:
		return s.change(n, e, c)
	case removeContainer:
		if z := s.tree.nodes[c.Path]; z != nil && z.container && len(z.children) == 0 {
			s.tree.remove(e.Index, c.Path)
			s.fire(n, watch{children, c.Path})
		}
		return nil
	}
	panic(fmt.Sprintf("zookeeper: there is no command %T", e.Command))
}

// change does what a client has asked for.
func (s *server) change(n *raft.Node, e raft.Entry, r request) reply {
	switch c := r.what.(type) {
	case create:
		z, code := s.tree.create(e.Index, r.Session, c)
		if code != ok {
			return reply{Code: code}
		}
		s.fire(n, watch{children, parent(z.path)})
		return reply{Path: z.path, Czxid: z.czxid}
	case remove:
		z, code := s.tree.remove(e.Index, c.Path)
		if code == ok {
			by := ""
			if owner := s.tree.session(r.Session); owner != nil {
				by = owner.client
			}
			s.gone(n, e, z, history.FreedDeleted, by)
		}
		return reply{Code: code}
	}
	return reply{} // a sync
}

// gone fires the watches on a node that is gone, and takes down that a lock's key is.
func (s *server) gone(n *raft.Node, e raft.Entry, z *znode, why, by string) {
	if e.First {
		lock := strings.TrimPrefix(parent(z.path), "/")
		n.Server().Record(history.Event{Kind: history.Freed, Lock: lock, Value: z.data, Why: why, Peer: by})
	}
	s.fire(n, watch{data, z.path})
	s.fire(n, watch{children, parent(z.path)})
}

// fire fires the watches w: each is over with that.
func (s *server) fire(n *raft.Node, w watch) {
	s.watches = slices.DeleteFunc(s.watches, func(x set) bool {
		if x.watch != w {
			return false
		}
		s.tell(n, x.session, w)
		return true
	})
}

// tell sends an event to the client of a session, at once if it listens.
func (s *server) tell(n *raft.Node, session int64, w watch) {
	for _, l := range s.links {
		if l.Session != session {
			continue
		}
		l.events = append(l.events, w)
		if l.listening {
			l.listening = false
			l.listener.Reply(s.stamped(n, reply{From: len(l.events) - 1, Events: l.events[len(l.events)-1:]}))
		}
	}
}

// hangUp closes the connection of a session, and with 0 all of them.
func (s *server) hangUp(id int64) {
	s.closeLinks(func(l *link) bool { return id == 0 || l.Session == id })
}

func (s *server) closeLinks(matches func(*link) bool) {
	s.links = slices.DeleteFunc(s.links, func(l *link) bool {
		if !matches(l) {
			return false
		}
		if l.closed != nil {
			l.closed()
		}
		if l.listening {
			l.listener.Reply(reply{Code: connectionLoss})
		}
		s.watches = slices.DeleteFunc(s.watches, func(x set) bool { return x.session == l.Session })
		return true
	})
}
