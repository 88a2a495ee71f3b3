package etcd

import (
	"fmt"
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/declared"
	"locksim/internal/harness/protocol/pb"
)

// This file names the fields of a request, so that they can be checked against declared.go.

// requestTypes holds the message of each call.
var requestTypes = map[string]string{
	"KV/Range": "Range", "KV/Put": "Put", "KV/DeleteRange": "DeleteRange", "KV/Txn": "Txn", "Watch/Watch": "Watch",
	"Lease/LeaseGrant": "LeaseGrant", "Lease/LeaseRevoke": "LeaseRevoke", "Lease/LeaseKeepAlive": "LeaseKeepAlive",
}

// schema follows rpc.proto, without the suffix Request.
var schema = pb.Schema{
	"Range": {1: "key", 2: "range_end", 3: "limit", 4: "revision", 5: "sort_order", 6: "sort_target", 7: "serializable", 8: "keys_only",
		9: "count_only", 10: "min_mod_revision", 11: "max_mod_revision", 12: "min_create_revision", 13: "max_create_revision"},
	"Put":         {1: "key", 2: "value", 3: "lease", 4: "prev_kv"},
	"DeleteRange": {1: "key", 2: "range_end", 3: "prev_kv"},
	"Txn":         {1: "Compare", 2: "Op", 3: "Op"},
	"Op":          {1: "Range", 2: "Put", 3: "DeleteRange"},
	"Compare": {1: "result", 2: "target", 3: "key", 4: "version", 5: "create_revision", 6: "mod_revision", 7: "value", 8: "lease",
		64: "range_end"},
	"Watch":          {1: "WatchCreate", 2: "WatchCancel"},
	"WatchCreate":    {1: "key", 2: "range_end", 3: "start_revision", 5: "filters", 6: "prev_kv", 8: "fragment"},
	"WatchCancel":    {1: "watch_id"},
	"LeaseGrant":     {1: "TTL"},
	"LeaseRevoke":    {1: "ID"},
	"LeaseKeepAlive": {1: "ID"},
}

func (s *stream) use() declared.Use { return declared.Use{Client: s.conn.Client, Caller: s.caller} }

func (s *stream) useBy(r *evidence.Request) declared.Use {
	return declared.Use{Client: s.conn.Client, Caller: s.caller, Request: r}
}

// checkInput checks the stream's latest message. Its request is nil if it leaves no evidence.
func (s *stream) checkInput(r *evidence.Request) {
	use := s.useBy(r)
	if s.method == "Lease/LeaseGrant" { // Any key may get the lease.
		use.Service = service
	}
	metadata.Check(use, s.metadata...)
	fields.Check(use, schema.Names(requestTypes[s.method], s.latest)...)
	if s.requireLeader && s.method == "Watch/Watch" {
		behaviours.Check(use, leaderlessWatch)
	}
}

// checkTransaction looks at the values of the fields.
func (s *stream) checkTransaction(r *evidence.Request, t transaction, how consistency) {
	use := s.useBy(r)
	for _, c := range t.conditions {
		behaviours.CheckIf(c.relation > notEqual || c.target > byLease, use, unknownEnum)
		if c.relation == greater || c.relation == less {
			declared.CheckIDs(s.conn.Client.Process().World(), use, true, c.operand.value, fmt.Sprint(c.operand.lease))
		}
	}
	for _, op := range slices.Concat(t.then, t.otherwise) {
		behaviours.CheckIf(op.sortOrder > descending || op.sortBy > byValue, use, unknownEnum)
		behaviours.CheckIf(op.limit > 0 && op.sortBy != byKey && op.sortOrder == unordered, use, unorderedLimit)
		if op.kind == opRange {
			s.conn.noteRead(op.span, how == localRead && op.revision <= 0)
			continue
		}
		if op.lease == 0 { // A key under a lease often names that as its owner.
			declared.CheckIDs(s.conn.Client.Process().World(), use, false, op.value)
		}
		isCompared := slices.ContainsFunc(t.conditions, func(c comparison) bool { return c.contains(op.key) })
		behaviours.CheckIf(!isCompared && s.conn.hasStale(op.span), use, staleBasis)
	}
}

type staleRead struct {
	client protocol.Client
	span
}

func (c *conn) noteRead(keys span, stale bool) {
	read := staleRead{c.Client, keys}
	c.cluster.staleReads = slices.DeleteFunc(c.cluster.staleReads, func(other staleRead) bool { return other == read })
	if stale && c.Client.Role() == protocol.Subject {
		c.cluster.staleReads = append(c.cluster.staleReads, read)
	}
}

func (c *conn) hasStale(keys span) bool {
	return slices.ContainsFunc(c.cluster.staleReads, func(read staleRead) bool {
		return read.client == c.Client && (read.contains(keys.key) || keys.contains(read.key))
	})
}
