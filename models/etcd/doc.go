// Package etcd models etcd as a lock service: its key-value store and leases on a Raft
// cluster (models/raft), and the session and mutex of its client library
// (go.etcd.io/etcd/client/v3/concurrency).
//
// The rules come from etcd's source (github.com/etcd-io/etcd, releases 3.4 to 3.6):
//
//   - A key has a create revision, a version and a lease. The store's revision increases by
//     one with each modifying transaction (server/storage/mvcc). A transaction compares and
//     then runs one of two lists of operations. Compaction and history, except for
//     deletions, are not modelled.
//   - Reads are linearizable (ReadIndex). Serializable reads and watches are served locally
//     by the contacted node (server/etcdserver/v3_server.go, api/v3rpc/watch.go).
//   - A lease's TTL is whole seconds, at least 1.5 election timeouts rounded up (server.go:
//     minTTL). Only the leader times it, on its monotonic clock; 3.4 and 3.0 also used the
//     wall clock (Counts). Every 500ms the leader revokes expired leases through the log
//     (server/lease/lessor.go: runLoop). A new leader resets every lease to its TTL plus an
//     election timeout (server.go: Promote). The limit of 1000 revocations a second and the
//     retry of slow revocations are not modelled: here a proposal is lost only with the
//     leadership.
//   - The leader answers keep-alives from memory, and followers forward them. An expired
//     lease is not renewed; the reply waits for its revocation (lessor.go: Renew). A leader
//     that was paused for more than three heartbeats first confirms its leadership
//     (v3_server.go: ensureLeadership, the fix for etcd#15247).
//   - A session is a lease with a keep-alive loop. The loop wakes every 500ms and sends
//     once a third of the TTL has passed since the last reply, or if there was none. The
//     client's deadline is one TTL after the last reply. It is checked every second and
//     closes Done (client/v3/lease.go: sendKeepAliveLoop, recvKeepAlive, deadlineLoop).
//   - A mutex creates its session's key under the lock's prefix, unless it exists. The
//     lowest create revision holds the lock. Every other client waits for its predecessor's
//     deletion and then checks that its own key still exists
//     (client/v3/concurrency/mutex.go, key.go).
//
// Unlike in etcd, a lease ID is the Raft term and log index of its grant, so a log that has
// lost entries never reuses one. Lease checkpoints, TCP's retransmission timeout and load
// balancing per request are not modelled.
package etcd
