package etcd

import "locksim/internal/harness/protocol/declared"

const leaderlessWatch = "the end of an etcd watch whose node has lost its leader"

// Declared implements [protocol.Protocol].
func (Protocol) Declared() declared.Server {
	return declared.Server{Name: "etcd", Lists: []*declared.List{calls, fields, behaviours}}
}

var calls = &declared.List{
	Title: "call", Phrase: "the gRPC call %s",
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: `KV/Range, KV/Put, KV/DeleteRange, KV/Txn, Lease/LeaseGrant, Lease/LeaseRevoke,
			Lease/LeaseKeepAlive, Watch/Watch`,
			Reason: "keys and leases are in the Raft log"},
		{Support: declared.Fatal, Names: `KV/* with ignore_value or ignore_lease, KV/Txn with a nested transaction,
			Lease/LeaseGrant with a chosen ID, Watch/Watch with progress reports or a chosen ID, * with a malformed message`,
			Reason: "it may be a part of the lock"},
	},
	Others: declared.Entry{Support: declared.Refused},
}

var fields = &declared.List{
	Title: "field", Phrase: "the etcd field %s",
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: `Range.key, Range.range_end, Range.limit, Range.sort_order, Range.sort_target,
			Range.serializable, Range.keys_only, Range.count_only, Range.min_*, Range.max_*, Put.key, Put.value, Put.lease,
			Put.prev_kv, DeleteRange.key, DeleteRange.range_end, DeleteRange.prev_kv, Compare.result, Compare.target, Compare.key,
			Compare.range_end, Compare.version, Compare.*_revision, Compare.value, Compare.lease`,
			Reason: "each node has its own copy of the keys"},
		{Support: declared.Simulated, Names: "LeaseGrant.TTL, LeaseRevoke.ID, LeaseKeepAlive.ID", Reason: "the leader times the leases"},
		{Support: declared.Simulated, Names: `WatchCreate.key, WatchCreate.range_end, WatchCreate.start_revision,
			WatchCreate.filters, WatchCreate.prev_kv, WatchCancel.watch_id`,
			Reason: "a node sends events as it applies them"},
		{Support: declared.Harmless, Names: "WatchCreate.fragment", Reason: "no response is large enough to be split"},
		{Support: declared.Listed, Names: "Range.revision",
			Reason: "the history is never compacted, so a read of an old revision never fails"},
	},
}

var behaviours = &declared.List{
	Title: "behaviour",
	Entries: []declared.Entry{
		{Support: declared.Listed, Names: leaderlessWatch, Reason: "WithRequireLeader is checked only when the watch begins",
			Faults: []string{"leader-loss", "together"}, Assumption: "the program handles a cancelled watch"},
	},
}
