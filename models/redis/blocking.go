package redis

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"locksim/clock"
	"locksim/internal/base/resp"
	"locksim/internal/simulator/redistap"
	"locksim/sim"
)

// blockedCommand is a command that waits in virtual time.
type blockedCommand struct {
	// retry returns the reply of a blocking pop or read after a key has changed, or "" while there is nothing for it.
	retry   func(ready string) Reply
	timeout sim.Alarm
}

// blockingPop serves the commands whose name is that of a pop with a B in front.
func (s *session) blockingPop(name string, args []string) Reply {
	seconds, err := strconv.ParseFloat(args[len(args)-1], 64)
	if err != nil || math.IsNaN(seconds) || seconds > math.MaxInt32 {
		return "-ERR timeout is not a float or out of range\r\n"
	} else if seconds < 0 {
		return "-ERR timeout is negative\r\n"
	}
	name, args = name[1:], args[:len(args)-1]
	if name == "LMOVE" && !areSides(args[2:]) {
		return syntaxError
	}
	sources := args
	if moves(name) {
		sources = args[:1]
	}
	switch reply := s.pop(name, args, sources); {
	case reply != "":
		return reply
	case s.executing && moves(name):
		return null
	case s.executing:
		return nullArray
	}
	retry := func(ready string) Reply {
		switch {
		case !slices.Contains(qualifyAll(s.database, sources), ready) || !s.node.engine.canPop(name, ready):
			return ""
		case s.release().Before(redistap.Version{7, 2}): // Later ones run the whole command again.
			return s.pop(name, args, []string{nameOf(ready)})
		}
		return s.pop(name, args, sources)
	}
	timeout := time.Duration(seconds * float64(time.Second))
	if seconds > 0 {
		timeout = max(timeout, time.Nanosecond)
	}
	if blocks := s.queue[0].Blocks; blocks != nil {
		blocks()
	}
	s.block(timeout, retry)
	return ""
}

// block lets the current command wait until retry has a reply, or for a timeout unless that is 0.
func (s *session) block(timeout time.Duration, retry func(ready string) Reply) {
	s.blocked = &blockedCommand{retry: retry}
	s.node.blocked = append(s.node.blocked, s)
	if timeout > 0 {
		s.blocked.timeout = s.node.server.After(clock.Wall, timeout, func() {
			s.unblock(nullArray)
			s.node.retryBlocked()
		})
	}
}

func moves(pop string) bool { return pop == "LMOVE" || pop == "RPOPLPUSH" }

// canPop reports whether a qualified key has the type that a pop waits for.
func (e *engine) canPop(pop, key string) bool {
	key = e.locate(key)
	kind := e.database().Type(key)
	return kind == "zset" && pop[0] == 'Z' || kind == "list" && pop[0] != 'Z'
}

// pop pops from the first of the sources that is not empty, and returns "" if all are.
func (s *session) pop(name string, args, sources []string) Reply {
	s.expire(qualifyAll(s.database, sources))
	for _, key := range sources {
		if _, exists := s.node.keys[qualify(s.database, key)]; !exists {
			continue
		}
		if moves(name) {
			return s.node.answer(s.conn.Client(), name, append(Command{name}, args...))
		}
		reply := string(s.node.answer(s.conn.Client(), name, Command{name, key}))
		if memberAndScore, ok := strings.CutPrefix(reply, "*2\r\n"); ok {
			reply = "*3\r\n" + resp.Bulk(key) + memberAndScore
		} else if reply[0] != '-' {
			reply = resp.Array(resp.Bulk(key), reply)
		}
		return Reply(reply)
	}
	return ""
}

// signal notes that a qualified key has changed, which a blocked command may be waiting for.
func (n *Node) signal(key string) {
	if len(n.blocked) > 0 && !slices.Contains(n.ready, key) {
		n.ready = append(n.ready, key)
	}
}

// serveBlocked completes the blocked commands that can go on: key by key, and the oldest first. Redis does so after each
// command, so the rest of a pipeline cannot take back what it has pushed.
func (n *Node) serveBlocked() {
	for len(n.ready) > 0 {
		key := n.ready[0]
		n.ready = n.ready[1:]
		for _, s := range slices.Clone(n.blocked) {
			if !s.conn.Open() {
				continue
			}
			if reply := s.serve(func() Reply { return s.blocked.retry(key) }); reply != "" {
				s.unblock(reply)
			}
		}
	}
}

// retryBlocked is serveBlocked, and then lets the connections that are no longer blocked go on.
func (n *Node) retryBlocked() {
	n.signal("") // A read of a stream also ends for what changes no key, such as the end of its group.
	n.serveBlocked()
	if len(n.unblocked) > 0 {
		s := n.unblocked[0]
		n.unblocked = n.unblocked[1:]
		s.drain()
		s.flush()
		n.retryBlocked()
	}
}

// unblock completes the blocked command. Its reply is sent by retryBlocked.
func (s *session) unblock(reply Reply) {
	s.blocked.timeout.Cancel()
	s.blocked = nil
	s.node.blocked = slices.DeleteFunc(s.node.blocked, func(other *session) bool { return other == s })
	s.node.unblocked = append(s.node.unblocked, s)
	s.complete(reply)
}

// wait serves WAIT, which does not block inside a transaction.
func (s *session) wait(name string, args []string) (immediate Reply) {
	c := append(Command{name}, args...)
	if s.executing {
		c[1] = "0"
	}
	s.node.wait(c, s.offset, func(reply any) {
		if immediate = reply.(Reply); s.blocked != nil {
			// The node is going through its list of waiters, which the next command may change.
			s.node.server.After(clock.Monotonic, 0, func() {
				s.unblock(reply.(Reply))
				s.node.retryBlocked()
			})
		}
	})
	if immediate == "" {
		s.blocked = &blockedCommand{}
	}
	return immediate
}
