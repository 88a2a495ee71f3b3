package consul

import (
	"slices"
	"time"

	"locksim/clock"
	"locksim/models/keyed"
	"locksim/models/raft"
	"locksim/sim"
)

// What a client asks beside the commands. The answers are a bool, an outcome and an
// entry, and raft.Moved from a server that knows of no leader.
type (
	renew struct{ session string }
	// get asks for a key; once its ModifyIndex is greater than index, or after wait.
	// consistent: the leader first hears from a majority that it still is the leader.
	get struct {
		key        string
		index      int64
		wait       time.Duration
		consistent bool
	}
)

func (renew) Label() string { return "session renew" }
func (get) Label() string   { return "get" }

// replica is the state on one server: what the log says, and beside it what only
// this server has.
type replica struct {
	lock     *lock
	sessions []*session
	entries  keyed.List[entry]
	watches  []*watch // of this server alone
	// invalidated is the function that OnInvalidation has set, or nil.
	invalidated func(id, why string, e raft.Entry)
}

// watch is a blocking query that waits for a key to change.
type watch struct {
	key     string
	index   int64
	request sim.Request
	alarm   sim.Alarm
}

// Serve handles what a client asks: the leader does, and the others pass it on to that
// one (agent/consul/rpc.go: ForwardRPC).
func (x *replica) Serve(n *raft.Node, r sim.Request) {
	if !n.Leads() {
		if leader := n.Leader(); leader != nil && leader != n {
			r.PassOn(leader.Server())
			return
		}
		r.Reply(raft.Moved{})
		return
	}
	switch q := r.Body.(type) {
	case create:
		n.Propose(q, func(any) {
			x.arm(n, q.session)
			r.Reply(true)
		})
	case createChecked:
		n.Propose(q, func(any) {
			x.arm(n, q.session)
			x.probe(n, x.session(q.session), 0)
			r.Reply(true)
		})
	case destroy:
		n.Propose(q, func(any) { r.Reply(true) })
	case renew:
		r.Reply(x.arm(n, q.session))
	case put:
		if q.verb == acquire && x.entries.Of(q.key).delayed > n.Server().Now(clock.Monotonic) {
			r.Reply(refused)
			return
		}
		n.Propose(q, r.Reply)
	case get:
		if q.consistent {
			n.Read(func() { x.get(n, q, r) })
			return
		}
		x.get(n, q, r)
	}
}

// get answers a query, now or when the key has changed. The maximum of its wait is
// not drawn out by up to a sixteenth, as Consul does to spread the load.
func (x *replica) get(n *raft.Node, q get, r sim.Request) {
	if k := x.entries.Of(q.key); q.index == 0 || k.modify > q.index {
		r.Reply(*k)
		return
	}
	w := &watch{key: q.key, index: q.index, request: r}
	w.alarm = n.Server().After(clock.Monotonic, q.wait, func() { x.answer(w) })
	x.watches = append(x.watches, w)
}

// wake answers the queries that wait for a key to change.
func (x *replica) wake(key string) {
	for _, w := range slices.Clone(x.watches) {
		if w.key == key && x.entries.Of(key).modify > w.index {
			x.answer(w)
		}
	}
}

func (x *replica) answer(w *watch) {
	w.alarm.Cancel()
	x.watches = slices.DeleteFunc(x.watches, func(o *watch) bool { return o == w })
	w.request.Reply(*x.entries.Of(w.key))
}

// Lead begins the time of every session anew: when it was renewed last, the
// predecessor alone knew (initializeSessionTimers). It is a method of raft.Leader.
func (x *replica) Lead(n *raft.Node) {
	for _, s := range x.sessions {
		x.arm(n, s.id)
		x.probe(n, s, 0)
	}
}

// Follow stops the timers (clearAllSessionTimers). It is a method of raft.Leader.
func (x *replica) Follow(*raft.Node) {
	for _, s := range x.sessions {
		s.timer.Cancel()
		s.health.Cancel()
	}
}

// arm begins the time of a session anew, and reports whether there is one. One that
// is being ended just now is still there: its renewal is acknowledged, and then it
// ends all the same.
func (x *replica) arm(n *raft.Node, id string) bool {
	s := x.session(id)
	if s == nil {
		return false
	}
	s.timer.Cancel()
	s.used = n.Server().World().Now()
	if n.Leads() && s.ttl > 0 {
		s.timer = n.Server().After(clock.Monotonic, multiplier*s.ttl, func() {
			n.Propose(destroy{session: id, term: n.Term()}, nil)
		})
	}
	return true
}
