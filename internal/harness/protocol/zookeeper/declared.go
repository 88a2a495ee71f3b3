package zookeeper

import (
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/declared"
	"locksim/internal/harness/protocol/raftconn"
)

// The behaviours that the code reports by name.
const (
	staleRead        = "read from a follower that lags"
	pendingWrite     = "write that takes effect after its client has reconnected and looked for it"
	staleUpdate      = "set without a version after a read that may be stale"
	deposedLeader    = "a read after sync from a former leader of ZooKeeper"
	shortenedID      = "the last digits of a ZooKeeper session ID as an identity"
	isolatedFollower = "follower that is partitioned from its leader"
	otherTimeout     = "a shorter session than ZooKeeper grants by default"
	sequenceOverflow = "the overflow of a ZooKeeper lock's sequence number"
	containerToken   = "sequence number in a container as a fencing token"
	restartedToken   = "sequence number as a fencing token after its parent is deleted"
	truncatedZxid    = "fencing token from the lower 32 bits of a zxid"
	lostPredecessor  = "waiter whose predecessor leaves the queue without the lock"
	sweptContainer   = "container that is deleted between two uses"
	containerValue   = "value of a container"
	connectionLimit  = "limit of 60 connections from one host"
	mixedWatches     = "persistent watch with another kind of watch on its path"
	foreignWatch     = "check for a watch that only another session has"
	numberedNodes    = "the order of ZooKeeper nodes with numbers of different lengths"
	sharedCursor     = "a zxid of several ZooKeeper nodes as a cursor"
	timeAsOrder      = "the order of ZooKeeper nodes by ctime or mtime"
	mergedEvents     = "creations and deletions that a ZooKeeper watch merges"
	growingValue     = "a ZooKeeper value that grows to its size limit"
	invalidPath      = "the work after a create with a path that ZooKeeper refuses"
	earlyRequest     = "a request to ZooKeeper before its handshake"
	missedChange     = "a value that a ZooKeeper watch misses"
	growingBatch     = "a longer ZooKeeper multi with an operation for each child of a node or item of a list"
	growingListing   = "a ZooKeeper listing that grows to its size limit"
)

// Declared implements [protocol.Protocol].
func (Protocol) Declared() declared.Server {
	return declared.Server{Name: "ZooKeeper", Lists: []*declared.List{
		operations, commands, options, behaviours, declared.Addresses, declared.IDs, declared.Names, declared.Leases,
		raftconn.Values,
	}}
}

var operations = &declared.List{
	Title: "operation", Phrase: "the ZooKeeper operation %s",
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: "create, delete, set, check, multi, sync, close session",
			Reason: "they go through the leader"},
		{Support: declared.Simulated, Names: "exists, get, list, ping, watch, set watches, check watches, remove watches",
			Reason: "the client's own node answers, and may be behind"},
		{Support: declared.Harmless, Names: "auth", Reason: "its scheme is an option"},
	},
	Others: declared.Entry{Support: declared.Refused, Reason: "this includes getACL, setACL, SASL, TTL nodes and reads in a multi"},
}

var commands = &declared.List{
	Title: "four-letter command", Phrase: "the ZooKeeper command %q",
	Entries: []declared.Entry{
		{Support: declared.Listed, Names: statusCommand,
			Reason: "it gives the version, zxid and mode, and counts no traffic; two real servers can both call themselves the leader",
			Faults: []string{"hang", "leader-loss", "together"}, Assumption: "a server's mode does not serve as a lock"},
	},
	Others: declared.Entry{Support: declared.Refused, Reason: "a real server answers them only if its whitelist is extended"},
}

var options = &declared.List{
	Title: "option", Phrase: "the ZooKeeper %s",
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: "create mode 0, create mode 1, create mode 2, create mode 3, create mode 4",
			Reason: "these are persistent and ephemeral nodes, both also sequential, and containers"},
		{Support: declared.Simulated, Names: "watch mode 0, watch mode 1", Reason: "these are persistent and recursive watches"},
		{Support: declared.Harmless, Names: "auth scheme=digest, auth scheme=ip", Reason: "they matter only through an ACL"},
		{Support: declared.Listed, Names: "auth scheme", Reason: "a real server ends the connection unless a provider accepts the login"},
		{Support: declared.Untested, Names: "write under /zookeeper", Reason: "quotas and the configuration have no effect here"},
		{Support: declared.Untested, Names: "invalid ACL", Reason: "a real server refuses to create the node"},
		{Support: declared.Harmless, Names: "open ACL", Reason: "it refuses nobody"},
		{Support: declared.Listed, Names: "ACL for certain users",
			Reason: "it is not enforced, so every copy is taken to be such a user"},
		{Support: declared.Untested, Names: "ACL that withholds a permission from all",
			Reason: "it is not enforced, so what a real server refuses succeeds here"},
		{Support: declared.Listed, Names: "read-only mode",
			Reason: "a real server without a quorum may keep such a client connected while its session expires",
			Faults: []string{"restart", "power-loss", "hang", "partition", "leader-loss", "together"}, Assumption: "readonlymode.enabled is off"},
		{Support: declared.Listed, Names: staleRead,
			Reason: "followers keep up here; a real one can miss a write that another session has finished, so call sync first",
			Faults: evidence.Races, Assumption: "a stale read from ZooKeeper does no harm"},
		{Support: declared.Listed, Names: pendingWrite,
			Reason:     "the read finds it here; a real follower may not have it yet, so call sync first, or use a name that cannot be created twice",
			Faults:     slices.Concat(evidence.Crashes, []string{"reset", "lost-reply", "partition", "leader-loss"}),
			Assumption: "a read shows whether a lost write was applied"},
		{Support: declared.Untested, Names: staleUpdate, Unprovoked: true,
			Reason: "the lock is not this session's, so a real follower can miss the last holder's write; call sync first, or pass the version"},
		{Support: declared.Listed, Names: isolatedFollower,
			Reason: "a real one answers pings for syncLimit, usually 10 s, so a session of under 30 s can expire before its client has stopped",
			Faults: []string{"partition", "together"}, Assumption: "the holder's ZooKeeper server reaches the leader"},
		{Support: declared.Listed, Names: containerToken,
			Reason: "a real server may delete the container whenever it is empty, and the numbers then restart at 0; use the node's czxid",
			Faults: evidence.Races, Assumption: "sequence numbers need not rise"},
		{Support: declared.Listed, Names: restartedToken,
			Reason: "the numbers restart at 0 in the new parent, so later holders have lower tokens; keep the parent, or use the node's czxid",
			Faults: evidence.Races, Assumption: "sequence numbers need not rise"},
		{Support: declared.Listed, Names: truncatedZxid,
			Reason: "they keep rising here, but restart at 0 after each real election; use all 64 bits",
			Faults: slices.Concat(evidence.Crashes, []string{"hang", "leader-loss"}), Assumption: "no token is compared across an election"},
		{Support: declared.Listed, Names: lostPredecessor,
			Reason: "a client works once the node ahead is gone, but a third may still hold the lock; list the queue again after each wait",
			Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: "a waiter waits for all nodes ahead of it"},
		{Support: declared.Listed, Names: sweptContainer,
			Reason: "a real server may delete it whenever it is empty; create it again after NoNode, or use a persistent node",
			Faults: []string{"contention"}, Assumption: "the program creates a missing container again"},
		{Support: declared.Listed, Names: containerValue,
			Reason: "a real server may delete the container whenever it is empty, with its value and version; use a persistent node",
			Faults: evidence.Races, Assumption: "a container's value may be lost"},
		{Support: declared.Listed, Names: connectionLimit, Reason: "a real server refuses further ones",
			Faults: evidence.Races, Assumption: "maxClientCnxns is raised"},
		{Support: declared.Listed, Names: mixedWatches,
			Reason: "both stay here, but in ZooKeeper 3.8 the later one replaces the earlier, whose events are then lost"},
		{Support: declared.Listed, Names: foreignWatch, Reason: "it fails here, but succeeds in ZooKeeper 3.8"},
		{Support: declared.Fatal, Names: "semaphore with several holders", Reason: "its nodes look like the queue of a mutex"},
		{Support: declared.Listed, Names: severalPrefixes,
			Reason: "the sequential nodes under one parent count as one lock; if each prefix is a lock, pass --lock '/PARENT/*'"},
	},
}

var behaviours = &declared.List{
	Title: "behaviour",
	Entries: []declared.Entry{
		declared.FenceExpiry,
		raftconn.SharedCursor(sharedCursor),
		{Support: declared.Listed, Names: deposedLeader,
			Reason: "a real one answers sync without a quorum, and can miss its successor's writes; write first, or check the version",
			Faults: []string{"hang", "leader-loss", "together"}, Assumption: "no former leader answers a sync"},
		{Support: declared.Listed, Names: otherTimeout,
			Reason: "a server grants at most maxSessionTimeout, or 20 ticks, whatever the client asks for; go by the negotiated timeout",
			Faults: []string{"partition", "hang", "leader-loss", "together"}, Assumption: "the server grants the same session timeout"},
		{Support: declared.Listed, Names: sequenceOverflow,
			Reason: "after 2^31 creates under one parent the numbers repeat or turn negative, and two clients can both rank first; " +
				"recreate the parent before that",
			Faults: []string{"contention"}, Assumption: "no sequence number overflows"},
		{Support: declared.Listed, Names: shortenedID,
			Reason: "they differ here, but each real server counts its sessions from 0; use the whole ID, or a UUID",
			Faults: evidence.Races, Assumption: "no two session IDs end alike"},
		{Support: declared.Listed, Names: numberedNodes,
			Reason: "as text, 10 comes before 9; compare the numbers, or use sequential nodes",
			Faults: evidence.Races, Assumption: "nodes are sorted by their numbers"},
		{Support: declared.Listed, Names: timeAsOrder,
			Reason: "real nodes can share a millisecond; go by their sequence numbers, and fence with a zxid",
			Faults: evidence.Races, Assumption: "nothing relies on nodes having different times"},
		{Support: declared.Listed, Names: missedChange,
			Reason: "a real node can change again between an event and the next read; create a node for each message",
			Faults: []string{"contention"}, Assumption: "a watcher needs only the latest value"},
		{Support: declared.Listed, Names: mergedEvents,
			Reason: "several can come between an event and the next read; handle all that the read shows, and do not count events",
			Faults: []string{"contention"}, Assumption: "a watcher needs only the latest state"},
		{Support: declared.Untested, Names: invalidPath, Unprovoked: true,
			Reason: "the path has an empty part, a dot as a part, or a character such as an emoji, so every try fails"},
		{Support: declared.Untested, Names: earlyRequest, Unprovoked: true,
			Reason: "it ends the connection; a real server does so too, unless it can read the request as a handshake"},
		raftconn.GrowingValue(growingValue, "1 MB"),
		{Support: declared.Listed, Names: growingBatch,
			Reason: "a real server ends the connection over one beyond 1 MB, however often it is repeated; work in batches",
			Faults: []string{"contention"}, Assumption: "no multi is larger than 1 MB"},
		{Support: declared.Listed, Names: growingListing,
			Reason: "each copy adds a child, and the Java client loses its connection over 1 MB of names; remove old nodes, or use exists",
			Faults: []string{"contention"}, Assumption: "no listing outgrows the client's limit"},
	},
}
