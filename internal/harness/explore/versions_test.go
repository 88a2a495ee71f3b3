package explore_test

import (
	"testing"

	"locksim/internal/harness/guest"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/thorough"
)

// The third item flushes a buffer. One who has read the first item could overwrite the next buffer's, if the flush resets the version.
func TestVersionThatStartsOverIsAnAssumption(t *testing.T) {
	thorough.Only(t)
	for name, reset := range map[string]string{
		"deleted":  `redis.call("del", KEYS[1]) return 1`,
		"set back": `redis.call("hset", KEYS[1], "items", "", "version", 0) return 1`,
	} {
		t.Run(name, func(t *testing.T) {
			requireAssumed(t, "contention", "no version is used twice", func(p proc, flawed bool) { addToBuffer(p, flawed, reset) })
		})
	}
}

func addToBuffer(p proc, resets bool, reset string) {
	const (
		check = `if (redis.call("hget", KEYS[1], "version") or "0") ~= ARGV[1] then return 0 end `
		store = `redis.call("hset", KEYS[1], "items", ARGV[2], "version", ARGV[1] + 1) return 1`
		flush = `redis.call("rpush", KEYS[2], "xxx") `
	)
	read := func(field, absent string) string {
		reply := p.Redis("HGET", "buffer", field)
		if reply == guesttest.Failed {
			p.Exit(guest.Exit{Code: 1})
		} else if reply == "nil" {
			return absent
		}
		return reply
	}
	script, version, items := store, read("version", "0"), read("items", "")+"x"
	if items == "xxx" && resets {
		script = flush + reset
	} else if items == "xxx" {
		script, items = flush+store, ""
	}
	if p.Redis("EVAL", check+script, 2, "buffer", "batches", version, items) != "1" {
		p.Exit(guest.Exit{Code: 1})
	}
}
