package redis

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"locksim/clock"
	"locksim/internal/base/resp"
	"locksim/sim"
)

// blockedCommand is a command that waits in virtual time.
type blockedCommand struct {
	// retry returns the reply of a blocking pop or read, or "" while there is nothing for it.
	retry   func() Reply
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
	retry := func() Reply { return s.pop(name[1:], args[:len(args)-1]) }
	if reply := retry(); reply != "" {
		return reply
	}
	if s.executing {
		return nullArray
	}
	timeout := time.Duration(seconds * float64(time.Second))
	if seconds > 0 {
		timeout = max(timeout, time.Nanosecond)
	}
	s.block(timeout, retry)
	return ""
}

// block lets the current command wait until retry has a reply, or for a timeout unless that is 0.
func (s *session) block(timeout time.Duration, retry func() Reply) {
	s.blocked = &blockedCommand{retry: retry}
	s.node.blocked = append(s.node.blocked, s)
	if timeout > 0 {
		s.blocked.timeout = s.node.server.After(clock.Wall, timeout, func() {
			s.unblock(nullArray)
			s.node.retryBlocked()
		})
	}
}

// pop pops from the first of the keys that is not empty, and returns "" if all are.
func (s *session) pop(name string, args []string) Reply {
	moves, sources := name == "LMOVE" || name == "RPOPLPUSH", args
	if moves {
		sources = args[:1]
	}
	s.expire(qualifyAll(s.database, sources))
	for _, key := range sources {
		if _, exists := s.node.keys[qualify(s.database, key)]; !exists {
			continue
		}
		if moves {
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

// retryBlocked serves the blocked commands that can go on, the oldest first.
func (n *Node) retryBlocked() {
	for i := 0; i < len(n.blocked); i++ {
		if s := n.blocked[i]; s.conn.Open() {
			if reply := s.serve(s.blocked.retry); reply != "" {
				s.unblock(reply)
				i = -1 // Its commands may have pushed something.
			}
		}
	}
}

func (s *session) unblock(reply Reply) {
	s.blocked.timeout.Cancel()
	s.blocked = nil
	s.node.blocked = slices.DeleteFunc(s.node.blocked, func(other *session) bool { return other == s })
	s.complete(reply)
	s.drain()
	s.flush()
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
			s.node.server.After(clock.Monotonic, 0, func() { s.unblock(reply.(Reply)) })
		}
	})
	if immediate == "" {
		s.blocked = &blockedCommand{}
	}
	return immediate
}
