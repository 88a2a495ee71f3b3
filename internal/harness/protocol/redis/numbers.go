package redis

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
	"locksim/internal/simulator/redistap"
)

// noteNumbers adds to [evidence.Request.Numbers] and [evidence.Request.Found].
func (c *conn) noteNumbers(r *evidence.Request, a redistap.Access) {
	if c.client.IsLock(a.Key) {
		return
	}
	add := func(field, text string) {
		if text == "" && strings.Contains(a.Name, "INCR") {
			text = "0"
		}
		if text != "" {
			r.AddNumber(evidence.Number{Key: a.Key, Table: c.databasePrefix() + strconv.Itoa(a.Database), Identity: a.Key, Column: field}, text)
		}
	}
	fields := a.Args[min(2, len(a.Args)):]
	if len(fields) == 0 && !a.Modified {
		r.Found += max(len(a.Before.Members), len(a.Before.Items))
	}
	if listsFields(a.Name) {
		fields = slices.Sorted(maps.Keys(a.Before.Members))
	}
	if a.After.Members == nil {
		add("", a.Before.Value)
	}
	for _, field := range fields {
		if _, exists := a.After.Members[field]; exists && a.Name[0] == 'H' {
			add(field, a.Before.Members[field])
		}
	}
}

// databasePrefix begins the [evidence.Number.Table] of each database of the server.
func (c *conn) databasePrefix() string { return "redis://" + c.endpoint.Name + "/" }

// countTo sets the whole part of a number. Unlike SET, it is no overwrite in the history.
const countTo = `redis.call("INCRBYFLOAT", KEYS[1], ARGV[1] - math.floor(redis.call("GET", KEYS[1]) or 0))`

// presetNumbers implements [protocol.Preset] as a [redistap.Batch.Setup]. A counter that does not exist yet is created.
func (c *conn) presetNumbers() func() [][]string {
	numbers, err := protocol.DuePresets(c.client)
	if err != nil {
		c.client.Log().AddUnsupported(err.Error())
	}
	if len(numbers) == 0 {
		return nil
	}
	return func() (commands [][]string) {
		if slices.Contains(c.keyspace.preset, c.endpoint.Name) {
			return nil
		}
		c.keyspace.preset = append(c.keyspace.preset, c.endpoint.Name)
		for _, n := range numbers {
			write := []string{"EVAL", countTo, "1", n.Identity, strconv.Itoa(n.Value)}
			if n.Column != "" {
				write = []string{"HSET", n.Identity, n.Column, strconv.Itoa(n.Value)}
			}
			if database, isOwn := strings.CutPrefix(n.Table, c.databasePrefix()); isOwn {
				commands = append(commands, []string{"SELECT", database}, write)
			}
		}
		return commands
	}
}
