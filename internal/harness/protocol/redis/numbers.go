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

// noteFound adds to the Numbers, the Records, Found and Lists of a request.
func (c *conn) noteFound(r *evidence.Request, a redistap.Access) {
	if c.client.IsLock(a.Key) {
		return
	}
	record := evidence.Record{Key: a.Key, Table: c.databasePrefix() + strconv.Itoa(a.Database), Identity: a.Key}
	if a.Before.Exists && !slices.Contains(r.Records, record) {
		r.Records = append(r.Records, record)
	}
	add := func(field, text string) {
		if text == "" && strings.Contains(a.Name, "INCR") {
			text = "0"
		}
		if text != "" {
			r.AddNumber(evidence.Number{Record: record, Column: field}, text)
		}
	}
	fields := a.Args[min(2, len(a.Args)):]
	if len(fields) == 0 && !a.Modified {
		r.Found += max(len(a.Before.Members), len(a.Before.Items))
	}
	r.Lists = r.Lists || size(a.Before) > 1 && (extentOf(a) != fewItems || strings.HasSuffix(a.Name, "SCAN"))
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

// databasePrefix begins the [evidence.Record.Table] of each database of the server.
func (c *conn) databasePrefix() string { return "redis://" + c.endpoint.Name + "/" }

// countTo sets the whole part of a number. Unlike SET, it is no overwrite in the history.
const countTo = `redis.call("INCRBYFLOAT", KEYS[1], ARGV[1] - math.floor(redis.call("GET", KEYS[1]) or 0))`

// dueEdits returns each [protocol.Edit] as a [redistap.Batch.Setup].
func (c *conn) dueEdits() func() [][]string {
	edits, err := protocol.DueEdits(c.client)
	if err != nil {
		c.client.Log().AddUnsupported(err.Error())
	}
	if len(edits) == 0 {
		return nil
	}
	return func() (commands [][]string) {
		if slices.Contains(c.keyspace.preset, c.endpoint.Name) {
			return nil
		}
		c.keyspace.preset = append(c.keyspace.preset, c.endpoint.Name)
		for _, e := range edits {
			if database, isOwn := strings.CutPrefix(e.Table, c.databasePrefix()); isOwn {
				commands = append(commands, []string{"SELECT", database}, commandFor(e))
			}
		}
		return commands
	}
}

// commandFor returns the one that makes an edit. A counter that does not exist yet is created.
func commandFor(e protocol.Edit) []string {
	switch {
	case e.Removes:
		return []string{"DEL", e.Identity}
	case e.Column != "":
		return []string{"HSET", e.Identity, e.Column, strconv.Itoa(e.Value)}
	}
	return []string{"EVAL", countTo, "1", e.Identity, strconv.Itoa(e.Value)}
}
