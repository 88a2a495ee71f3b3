package consul

import (
	"fmt"
	"slices"
	"time"

	"locksim/clock"
	"locksim/history"
	"locksim/models/raft"
	"locksim/sim"
)

// The commands of the log.
type (
	// create makes a session. Its id comes from the client, where in Consul the
	// server that is asked draws it.
	create struct {
		session    string
		ttl, delay time.Duration
	}
	// createChecked makes a session that is tied to the serfHealth check of an agent's machine.
	createChecked struct {
		create
		agent string
	}
	// destroy ends a session: at a client's request, or, with no client, since its
	// TTL is over. That counts only from the leader in whose term it was proposed.
	destroy struct {
		session, client string
		term            int64
		unhealthy       bool // Its health check failed before the TTL was over.
	}
	// put writes a key: plainly, or if the session acquires or releases it by that.
	put struct {
		key, value, session, client string
		verb                        verb
	}
)

// verb is what a put does with the lock of the key.
type verb uint8

const (
	plain verb = iota
	acquire
	release
)

// outcome is what came of a put.
type outcome uint8

const (
	done    outcome = iota
	refused         // the lock is another's, or nobody's
	invalid         // there is no such session
)

func (create) Label() string  { return "session create" }
func (destroy) Label() string { return "session destroy" }
func (c put) Label() string   { return [...]string{"put", "acquire", "release"}[c.verb] }

// session is one that is alive.
type session struct {
	id         string
	ttl, delay time.Duration
	timer      sim.Alarm     // the leader's
	agent      string        // the machine whose health the session is tied to, if any
	health     sim.Alarm     // the leader's next probe of that machine
	used       time.Duration // the true time at which its TTL last began
}

// entry is a key, as structs.DirEntry.
type entry struct {
	value, session string
	lock, modify   int64 // its indexes; modify is 0 where nothing has written it yet
	// delayed is until when, on this server's monotonic clock, the key cannot be acquired.
	// Each server counts that by itself, so no command may depend on it: it is looked at
	// before one is proposed.
	delayed time.Duration
}

// Apply does what the log says.
func (x *replica) Apply(n *raft.Node, e raft.Entry) any {
	switch c := e.Command.(type) {
	case create:
		x.sessions = append(x.sessions, &session{id: c.session, ttl: c.ttl, delay: c.delay})
		return nil
	case createChecked:
		x.sessions = append(x.sessions, &session{id: c.session, ttl: c.ttl, delay: c.delay, agent: c.agent})
		return nil
	case destroy:
		x.destroy(n, e, c)
		return nil
	case put:
		return x.put(n, e, c)
	}
	panic(fmt.Sprintf("consul: no command %T", e.Command))
}

// destroy ends a session, and with it what it holds, which nobody may acquire for
// the session's lock-delay.
func (x *replica) destroy(n *raft.Node, e raft.Entry, c destroy) {
	s := x.session(c.session)
	if s == nil || c.client == "" && c.term != e.Term {
		return
	}
	s.timer.Cancel()
	s.health.Cancel()
	why := history.FreedDeleted
	switch {
	case c.unhealthy:
		why = history.FreedSession
	case c.client == "":
		why = history.FreedExpired
	}
	x.sessions = slices.DeleteFunc(x.sessions, func(o *session) bool { return o == s })
	if x.invalidated != nil && c.client == "" {
		x.invalidated(s.id, why, e)
	}
	for key, k := range x.entries.All() {
		if k.session != c.session {
			continue
		}
		x.free(n, e, key, k.session, c.client, why)
		x.set(e, key, entry{value: k.value, lock: k.lock})
		k.delayed = n.Server().Now(clock.Monotonic) + s.delay
	}
}

// put writes a key, if it may.
func (x *replica) put(n *raft.Node, e raft.Entry, c put) outcome {
	k := x.entries.Of(c.key)
	next := entry{value: c.value, session: k.session}
	switch c.verb {
	case acquire:
		if x.session(c.session) == nil {
			return invalid
		}
		if k.session != "" && k.session != c.session {
			return refused
		}
		next.session, next.lock = c.session, k.lock
		if k.session == "" {
			next.lock++
		}
	case release:
		if k.session != c.session {
			return refused
		}
		x.free(n, e, c.key, k.session, c.client, history.FreedDeleted)
		next.session, next.lock = "", k.lock
	}
	x.set(e, c.key, next)
	return done
}

// set gives a key what next has, and wakes who watches it. What changes nothing leaves
// its ModifyIndex too.
func (x *replica) set(e raft.Entry, key string, next entry) {
	k := x.entries.Of(key)
	next.modify, next.delayed = k.modify, k.delayed
	if *k == next && k.modify != 0 {
		return
	}
	next.modify = e.Index
	*k = next
	x.wake(key)
}

// free puts on record that a session's lock ends, by a client's request or, with no
// client, since the session is over.
func (x *replica) free(n *raft.Node, e raft.Entry, key, session, client, why string) {
	if !e.First {
		return
	}
	n.Server().Record(history.Event{Kind: history.Freed, Lock: key, Value: session, Why: why, Peer: client})
}

// session is the one with that id; nil where there is none.
func (x *replica) session(id string) *session {
	if i := slices.IndexFunc(x.sessions, func(s *session) bool { return s.id == id }); i >= 0 {
		return x.sessions[i]
	}
	return nil
}
