package redis

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"locksim/clock"
	"locksim/history"
	"locksim/sim"
)

// group is a primary and its asynchronous replicas, of which there may be none. Clients
// find all of them here.
type group struct {
	primary  *Node
	replicas []*Node // without those that were promoted
	lag      time.Duration
	// minReplicas is min-replicas-to-write; 0 for a primary that writes alone too.
	minReplicas int
	sent        int            // changes by the primary, or in its buffer
	began       int            // how many when it began to serve
	answered    map[string]int // how many when the last command of each client was answered
	waiting     []*waiting
	// replaced is the last primary, if that was alive. It has a group of its own, in which
	// gone is what it last heard of its replicas.
	replaced *Node
	gone     []follower
}

// follower is how far a replica has come.
type follower struct {
	have  int // by its own account
	acked int // as the primary knows
	// connected: the primary has a connection to it, on which it has reported last at
	// seen, a second of the primary's wall clock.
	connected bool
	seen      int64
}

// serves tells whether the node serves clients that write.
func (n *Node) serves() bool { return n.group.primary == n }

// follows tells whether the node is a replica. A primary that was replaced is none.
func (n *Node) follows() bool { return slices.Contains(n.group.replicas, n) }

// Replicas names the replicas that a primary has. It is a method of faults.Replicated.
func (n *Node) Replicas(*sim.Server) (names []string) {
	if n.serves() {
		for _, r := range n.group.replicas {
			names = append(names, r.server.Name())
		}
	}
	return names
}

// Promote makes a replica the primary in the place of s, which has crashed and
// whose memory is still there to compare with: the keys that only s has are
// lost. The replica holds its keys by their absolute dates and judges them by
// its own clock. The other replicas follow it from now on, and ask it for
// everything; s takes no part any more. It is a method of faults.Replicated.
func (n *Node) Promote(s, promoted *sim.Server) string {
	g := n.group
	i := slices.IndexFunc(g.replicas, func(r *Node) bool { return r.server == promoted })
	if !n.serves() || i < 0 {
		return fmt.Sprintf("was not promoted: it is no replica of %s", s.Name())
	}
	g.primary = g.replicas[i]
	g.replicas = slices.Delete(g.replicas, i, i+1)
	lost := n.lose(g.primary, n.keys, g.primary.keys, history.FreedFailover)
	g.begin()
	for _, r := range g.replicas {
		r.server.After(clock.Monotonic, 0, func() { // when it can
			if !r.server.Down() {
				r.report(psync, 0)
			}
		})
	}
	if lost == 0 {
		return "was promoted with every key of " + s.Name()
	}
	return fmt.Sprintf("was promoted without %s of %s", count(lost), s.Name())
}

// TakeOver lets a replica take the place of s, which is only cut off, as Redis Sentinel does:
// s goes on for the clients that are connected to it, until it is reached again. It is a
// method of faults.Divisible.
func (n *Node) TakeOver(s, promoted *sim.Server) string {
	if s.Reaches(promoted) {
		return "was not promoted: it hears of " + s.Name()
	}
	g := n.group
	alone := group{primary: n, minReplicas: g.minReplicas, answered: maps.Clone(g.answered), gone: g.followers()}
	what := n.Promote(s, promoted)
	if g.primary.server == promoted {
		n.alone = alone
		n.group, g.replaced = &n.alone, n
		g.primary.reclaim(n)
	}
	return what
}

// reclaim lets a new primary, for the Sentinels, tell the old one every second that it is
// replaced.
func (n *Node) reclaim(old *Node) {
	n.server.After(clock.Monotonic, time.Second, func() {
		if old.group != n.group && n.serves() {
			n.server.Whisper(old.server, &message{from: n, name: replicaOf})
			n.reclaim(old)
		}
	})
}

// join makes a replaced primary a replica of the new one. What only it has is lost, and its
// clients are cut off.
func (n *Node) join(g *group) {
	if n.group == g {
		return
	}
	n.lose(n, n.keys, g.primary.keys, history.FreedReplaced)
	for _, s := range n.sessions {
		s.conn.Close()
	}
	n.sessions = nil
	n.group, g.replaced = g, nil
	g.replicas = append(g.replicas, n)
	n.report(psync, 0)
	n.beat()
}

// of is the primary that a client uses: a replaced one as long as it is connected to that.
func (g *group) of(client string) *Node {
	if old := g.replaced; old != nil && !old.server.Down() {
		if _, connected := old.group.answered[client]; connected {
			return old
		}
	}
	return g.primary
}

// hungUp notes that a client has lost its connection, if it was to a replaced primary.
func (g *group) hungUp(client string) {
	if g.replaced != nil {
		delete(g.replaced.group.answered, client)
	}
}

func nodeName(i int) string { return "r" + strconv.Itoa(i+1) }

// good is how many replicas the primary counts on: those that are connected, and have
// reported no more than ten seconds ago (min-replicas-max-lag). Redis takes both in whole
// seconds of the primary's wall clock. (It counts anew once a second; here for each write.)
func (g *group) good() int {
	good := 0
	for _, r := range g.followers() {
		if r.connected && g.primary.second()-r.seen <= 10 {
			good++
		}
	}
	return good
}

// followers are the replicas, or what a replaced primary last heard of them.
func (g *group) followers() []follower {
	list := g.gone
	for _, r := range g.replicas {
		list = append(list, r.follower)
	}
	return list
}

// beat lets a replica tell its primary every second that it is there, and what it has
// (REPLCONF ACK), until it is promoted. Where nothing hangs on that, it does not.
func (n *Node) beat() {
	if n.group.minReplicas == 0 {
		return
	}
	n.server.After(clock.Monotonic, time.Second, func() {
		if n.follows() {
			n.server.Whisper(n.group.primary.server, &message{from: n, name: ack, at: n.have})
			n.beat()
		}
	})
}

// message is what the servers of a group tell each other. Nobody waits for an answer.
type message struct {
	from *Node
	name string // in the history
	// at is a place in the stream of changes on their way from a primary to its replicas,
	// counted from the first. A replica that misses one asks for everything, as Redis
	// does when the primary cannot tell what is missing.
	at      int
	changes []execution
}

// The names of the messages. Any other is a command that has changed something.
const (
	psync    = "PSYNC"           // a replica asks for everything
	fullSync = "FULLRESYNC"      // and gets it
	getAck   = "REPLCONF GETACK" // the primary asks how far a replica has come
	ack      = "REPLCONF ACK"    // and is told
	// A replaced primary is told so. Sentinels wait for 8 s before they believe that it is
	// back (sentinel_publish_period*4 in sentinel.c).
	replicaOf = "REPLICAOF"
)

// sentAs has the commands that are called something else on their way to a replica.
var sentAs = map[string]string{"DELEX": "DEL", "PEXPIRE": "PEXPIREAT"}

// Label is the message's name in the history.
func (m *message) Label() string { return cmp.Or(sentAs[m.name], m.name) }

// begin is a primary's first moment: whoever follows it has to begin anew, and
// the connections to an earlier one are gone.
func (g *group) begin() {
	g.sent++ // which nobody is sent, so everybody misses it
	g.began, g.waiting, g.gone = g.sent, nil, nil
	clear(g.answered)
	for _, r := range g.replicas {
		r.connected = false
	}
	if g.replaced != nil {
		g.primary.reclaim(g.replaced)
	}
}

// replicate takes a message. What a dead primary, whose place the node has taken, had still
// under way is lost, and so is what comes to a primary that was replaced.
func (n *Node) replicate(m *message) {
	switch {
	case m.name == replicaOf:
		n.server.After(clock.Monotonic, 8*time.Second, func() { n.join(m.from.group) })
	case n.serves() && m.name == ack:
		n.acknowledged(m)
	case n.serves() && m.name == psync:
		n.sendAll(m.from)
	case n.follows():
		n.follow(m)
		n.synced()
	}
}

// follow takes a message of the primary's.
func (n *Node) follow(m *message) {
	switch {
	case m.name == fullSync:
		n.replace(m.changes)
		n.have = m.at
		n.report(ack, n.have)
	case n.have >= m.at && m.name == getAck:
		n.report(ack, n.have)
	case n.have >= m.at: // it has come twice, or late
	case n.have == m.at-1 && m.name != getAck:
		n.execute(&m.changes[0])
		n.log(&m.changes[0])
		n.have = m.at
	default: // something was lost on the way
		n.report(psync, 0)
	}
}

// report sends the primary a message of a replica's.
func (n *Node) report(name string, at int) {
	n.server.Forward(n.group.primary.server, &message{from: n, name: name, at: at})
}

// replace takes a snapshot in the place of all that the replica had. Its
// append-only file is written anew, and synced.
func (n *Node) replace(all []execution) {
	n.journal = append(n.journal[:0], all...)
	n.load()
	if n.config.Persistence != None {
		n.fsync()
	}
}

// sendAll sends replicas everything. What they have is of no matter: where the
// primary came back empty, they lose all.
func (n *Node) sendAll(to ...*Node) {
	n.send(&message{name: fullSync, at: n.group.sent, changes: slices.Clone(n.journal)}, to...)
}

// send sends a message from the primary to replicas, a lag after those before
// it: until then it is in a buffer of the primary's, which a crash empties.
func (n *Node) send(m *message, to ...*Node) {
	forward := func() {
		for _, r := range to {
			n.server.Forward(r.server, m)
		}
	}
	g := n.group
	if g.lag == 0 {
		forward()
		return
	}
	n.server.After(clock.Monotonic, g.lag, func() {
		if n.group == g { // and has not been replaced
			forward()
		}
	})
}

// waiting is a WAIT that has not been answered.
type waiting struct {
	respond  func(any)
	replicas int // that it wants
	at       int // what they must have come to
	alarm    sim.Alarm
}

// wait serves a WAIT: for all that was written when the client's last command was
// answered, since both are up.
func (n *Node) wait(c Command, offset int, respond func(any)) {
	if !n.serves() {
		respond(noWait)
		return
	}
	if !areIntegers(c[1:]...) {
		respond(notInteger)
		return
	}
	if wrong := n.engine.run(c...); wrong[0] == '-' {
		respond(wrong)
		return
	}
	g := n.group
	replicas, _ := strconv.Atoi(c[1])
	timeout, _ := strconv.Atoi(c[2])
	x := &waiting{respond: respond, replicas: replicas, at: offset}
	if g.reply(x) {
		return
	}
	g.waiting = append(g.waiting, x)
	if timeout > 0 {
		x.alarm = n.server.After(clock.Wall, time.Duration(timeout)*time.Millisecond, func() {
			x.replicas = 0
			g.waiting = slices.DeleteFunc(g.waiting, g.reply)
		})
	}
	if len(g.replicas) > 0 {
		n.send(&message{name: getAck, at: g.sent}, g.replicas...)
	}
}

// reply answers x if so many replicas are known to have come so far.
func (g *group) reply(x *waiting) bool {
	n := 0
	for _, r := range g.replicas {
		if r.acked >= x.at {
			n++
		}
	}
	if n < x.replicas {
		return false
	}
	x.alarm.Cancel()
	x.respond(Reply(":" + strconv.Itoa(n) + "\r\n"))
	return true
}

// acknowledged takes down what a replica has told the primary: that it is there, and how
// far it has come. One that speaks of an earlier primary is sent everything.
func (n *Node) acknowledged(m *message) {
	g, r := n.group, m.from
	if m.at < g.began {
		n.sendAll(r)
		return
	}
	r.connected, r.seen, r.acked = true, g.primary.second(), max(r.acked, m.at)
	g.waiting = slices.DeleteFunc(g.waiting, g.reply)
}
