package redis

import (
	"math"
	"slices"
	"strconv"

	"github.com/alicebob/miniredis/v2"
)

// keyBuffer holds an engine's keys for as long as it has seen only plain commands, so that the most
// common runs never touch miniredis.
type keyBuffer struct {
	// buffered is the whole database until spilled is set, and empty afterwards.
	buffered []bufferedKey
	spilled  bool
}

type bufferedKey struct {
	name, value string
	when        int64 // as in item, but 0 too means never
}

// maxBuffered keeps the linear search of the buffer cheap.
const maxBuffered = 8

// database returns the miniredis database, after moving the buffered keys into it.
func (e *engine) database() *miniredis.RedisDB {
	if !e.spilled {
		e.spilled = true
		for _, key := range e.buffered {
			e.create(key)
		}
		e.buffered = e.buffered[:0]
	}
	return e.db
}

func (b *keyBuffer) index(name string) int {
	return slices.IndexFunc(b.buffered, func(key bufferedKey) bool { return key.name == name })
}

func (e *engine) get(name string) (string, error) {
	if e.spilled {
		return e.db.Get(name)
	}
	if i := e.index(name); i >= 0 {
		return e.buffered[i].value, nil
	}
	return "", miniredis.ErrKeyNotFound
}

func (e *engine) del(name string) bool {
	if i := e.index(name); i >= 0 {
		e.buffered = slices.Delete(e.buffered, i, i+1)
		return true
	}
	return e.spilled && e.db.Del(name)
}

// create adds a key that does not exist.
func (e *engine) create(key bufferedKey) {
	if !e.spilled && len(e.buffered) < maxBuffered {
		e.buffered = append(e.buffered, key)
		return
	}
	if err := e.database().Set(key.name, key.value); err != nil {
		panic(err) // Set fails only for an existing key of another type.
	}
	if key.when != never && key.when != 0 {
		e.setExpiry(key.name, key.when)
	}
}

// runPlain executes a command for which [execution.plain] holds. The common cases go straight
// to the database, because parsing a command and formatting its reply is most of the cost of a
// run. Everything else, including every error, is left to the dispatcher.
func (e *engine) runPlain(name string, args []string, now int64) Reply {
	switch {
	case name == "GET" && len(args) == 2:
		switch value, err := e.get(args[1]); err {
		case nil:
			return Reply("$" + strconv.Itoa(len(value)) + "\r\n" + value + "\r\n")
		case miniredis.ErrKeyNotFound:
			return null
		}
	case name == "DEL" && len(args) == 2:
		if e.del(args[1]) {
			return one
		}
		return zero
	case name == "SET": // SET key value NX PX ttl
		if _, err := e.get(args[1]); err != miniredis.ErrKeyNotFound {
			return null
		}
		e.create(bufferedKey{args[1], args[2], now + plainTTL(args)})
		return okay
	}
	return e.run(args...)
}

// plainTTL returns the TTL of SET key value NX PX ttl, or 0 if it is invalid or unusually long.
func plainTTL(args []string) int64 {
	if ttl, ok := parseInteger(args[5]); ok && 0 < ttl && ttl <= math.MaxInt32 {
		return ttl
	}
	return 0
}

// releasePlain executes the compareAndDelete script without issuing its GET. It reports false
// where that GET would do more than read a string: on a replica, for a connection that may track
// keys, and for a key that has expired or has another type.
func (n *Node) releasePlain(from, key, owner string) (Reply, bool) {
	if !n.serves() || n.serving != nil {
		return "", false
	}
	stored, exists := n.keys[key]
	if !exists {
		return zero, true
	}
	value, err := n.engine.get(n.engine.locate(key))
	if err != nil || stored.over(n.now()) {
		return "", false
	}
	if value != owner {
		return zero, true
	}
	return n.do(from, "DEL", []string{"DEL", key}), true
}
