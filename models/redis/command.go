package redis

import (
	"strconv"
	"strings"
	"time"

	"locksim/sim"
)

// Command is what a client sends to a node: a command of Redis with its arguments, such
// as SET key value NX PX 10000. The answer is a [Reply]. Nobody changes a command once it
// is sent, so one may go to several nodes.
type Command []string

// Label is the command's name in the history.
func (c Command) Label() string {
	if s, ok := c.script(); ok {
		return s.label
	}
	return c[0]
}

// Keys returns the keys that the command names, or that its script declares.
func (c Command) Keys() []string {
	name := strings.ToUpper(c[0])
	if info, _ := describe(name, c); info.first > 0 {
		return info.keysIn(name, c)
	}
	if strings.HasPrefix(name, "EVAL") && len(c) > 3 {
		if count, err := strconv.Atoi(c[2]); err == nil && count > 0 && count <= len(c)-3 {
			return c[3 : 3+count]
		}
	}
	return nil
}

// Reply is a node's answer, as it goes over the wire: "+OK\r\n".
type Reply string

const (
	okay      Reply = "+OK\r\n"
	null      Reply = "$-1\r\n"
	null3     Reply = "_\r\n" // in RESP 3
	nullArray Reply = "*-1\r\n"
	zero      Reply = ":0\r\n"
	one       Reply = ":1\r\n"
)

func integer(n int64) Reply { return Reply(":" + strconv.FormatInt(n, 10) + "\r\n") }

// boxed is a Reply as the body of a message. The most frequent cost no memory.
func boxed(text []byte) any {
	switch string(text) {
	case string(okay):
		return okay
	case string(null):
		return null
	case string(zero):
		return zero
	case string(one):
		return one
	}
	return Reply(text)
}

// Label is the answer as redis-cli shows it; of an error the first word.
func (r Reply) Label() string {
	switch text := string(r[1 : len(r)-2]); {
	case r == null, r == null3, r == nullArray:
		return "nil"
	case r == "%0\r\n":
		return "0"
	case r[0] == '%', r[0] == '>': // HELLO, and what a client is told unasked
		return strings.Fields(text)[2]
	case r[0] == '$':
		_, text, _ = strings.Cut(text, "\r\n")
		return text
	case r[0] == '-':
		word, _, _ := strings.Cut(text, " ")
		return word
	default:
		return text
	}
}

// Yes tells whether the node has done what it was asked, or has found something: the
// answer is neither an error nor nil nor 0.
func (r Reply) Yes() bool { return r[0] != '-' && r != null && r != zero }

// empty tells whether the node has found nothing, or done nothing.
func (r Reply) empty() bool { return r == null || r == null3 || r == zero }

// Int is the answer as a number; 0 where it is none.
func (r Reply) Int() int64 {
	if r[0] != ':' {
		return 0
	}
	n, _ := strconv.ParseInt(r.Label(), 10, 64)
	return n
}

// Error is an error that a node has answered: "NOREPLICAS Not enough good replicas to
// write." The command did nothing.
type Error string

func (e Error) Error() string { return string(e) }

// Call sends a command to a node and waits for its answer. The error is that of sim.Call,
// or an [Error].
func Call(p *sim.Process, to *sim.Server, timeout time.Duration, command ...string) (Reply, error) {
	reply, err := sim.Call[Reply](p, to, Command(command), timeout)
	if err == nil && reply[0] == '-' {
		err = Error(strings.TrimSpace(string(reply[1:])))
	}
	return reply, err
}

// ms is a duration in whole milliseconds, as commands have it.
func ms(d time.Duration) string { return strconv.FormatInt(d.Milliseconds(), 10) }
