package redis

import (
	"bufio"
	"slices"
	"strings"
	"time"

	"github.com/alicebob/miniredis/v2/server"

	"locksim/internal/simulator/redistap"
)

// executeTapped is execute, and reports each key's state before and after to
// the session that is being served.
func (n *Node) executeTapped(x *execution, keys []string) (Reply, bool) {
	if x.first == 0 && !x.writes { // It names no keys.
		n.serving.result.Keyless = append(n.serving.result.Keyless, x.name)
		return n.execute(x)
	}
	accesses := make([]redistap.Access, len(keys))
	for i, key := range keys {
		database, name := unqualify(key)
		accesses[i] = redistap.Access{Name: x.name, Args: x.args, Key: name, Database: database, Before: n.state(key)}
	}
	reply, changed := n.execute(x)
	for i, access := range accesses {
		if access.After = access.Before; x.writes {
			access.After, access.Modified = n.state(keys[i]), x.modifies(reply) && !x.onlyReads(keys[i])
		}
		n.serving.result.Accesses = append(n.serving.result.Accesses, access)
	}
	return reply, changed
}

// modifies reports whether a write command with that reply has written to a
// key that exists, possibly the value that was there before.
func (x *execution) modifies(reply Reply) bool {
	switch x.name {
	case "HSET", "HINCRBY", "ZADD": // They answer 0 for some changes.
		return reply[0] != '-'
	case "SET": // With GET it answers the old value, whether or not it has set a new one.
		return reply == okay || reply.Yes() && x.replaces()
	case "BITFIELD":
		return reply[0] != '-' && (indexFold(x.args[2:], "SET") >= 0 || indexFold(x.args[2:], "INCRBY") >= 0)
	case "XREADGROUP", "XACK", "XCLAIM", "XAUTOCLAIM", "XGROUP": // For WATCH, what a group does is no change.
		return false
	case "GETEX":
		return reply.Yes() && len(x.args) > 2
	}
	return reply.Yes()
}

func (n *Node) state(key string) redistap.State {
	stored, exists := n.keys[key]
	if !exists || stored.over(n.now()) {
		return redistap.State{}
	}
	state := redistap.State{Exists: true, Generation: stored.set, Value: stored.value, Members: n.engine.members(key)}
	if state.Members != nil {
		state.Items = n.engine.items(key)
	}
	if stored.value == "" && state.Members == nil {
		state.Deliveries = n.engine.stream(key).Deliveries
	}
	if stored.when != never {
		state.TTL = max(n.term(stored), time.Nanosecond)
	}
	return state
}

// members returns the content of a collection, or nil for any other qualified key.
func (e *engine) members(key string) map[string]string {
	key = e.locate(key)
	query, width := Command(nil), 1
	switch e.database().Type(key) {
	case "hash":
		query, width = Command{"HGETALL", key}, 2
	case "zset":
		query, width = Command{"ZRANGE", key, "0", "-1", "WITHSCORES"}, 2
	case "set":
		query = Command{"SMEMBERS", key}
	case "list":
		query = Command{"LRANGE", key, "0", "-1"}
	default:
		return nil
	}
	defer func(resp3 bool) { e.peer.Resp3 = resp3 }(e.peer.Resp3)
	e.peer.Resp3 = false
	list, err := server.ParseReply(bufio.NewReaderSize(strings.NewReader(string(e.run(query...))), 64))
	if err != nil {
		panic(err) // The query matches the key's type.
	}
	members := map[string]string{}
	for entry := range slices.Chunk(list.([]any), width) {
		members[entry[0].(string)] = entry[width-1].(string)
	}
	return members
}

// items returns the content of a list, or nil for any other qualified key.
func (e *engine) items(key string) []string {
	key = e.locate(key)
	items, err := e.database().List(key)
	if err != nil { // It has another type.
		return nil
	}
	return items
}

// unsupported tells the session that is being served of something that is not simulated.
func (n *Node) unsupported(what string) {
	if n.serving != nil {
		n.serving.result.Unsupported = what
	}
}

// deviates tells it of something that is served, but not as a real server would.
func (n *Node) deviates(what string) {
	if s := n.serving; s != nil && !slices.Contains(s.result.Deviations, what) {
		s.result.Deviations = append(s.result.Deviations, what)
	}
}

// abortsScript tells it that an error has ended its script.
func (n *Node) abortsScript() {
	if n.serving != nil {
		n.serving.result.Aborted = true
	}
}
