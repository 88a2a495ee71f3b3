package protocol

import "strconv"

// Which of two operations gets which generated ID says nothing about either. To see where such IDs end up,
// a run is repeated with servers that skip some.

const (
	// SkipIDs is the protocol option with which a database's sequences skip numbers, a consensus group's revisions and session IDs,
	// and a broker's names of queues.
	SkipIDs = "skip-ids"
	// KeepFirstID is the one with which each generator still hands out its first as usual, since a request may name it.
	KeepFirstID = "keep-first-id"
)

// QuietCluster is the protocol option with which a consensus group's revisions leave no room for the writes of strangers.
const QuietCluster = "quiet-cluster"

// FirstNumbers holds the numbers at which the sequential nodes of a parent can be made to begin. A parser that takes their zero
// padding for octal fails from 7 to 8, and one that keeps too few digits at the carry.
var FirstNumbers = []int32{7, 99_999_999}

// NumbersFrom returns the protocol option for one of them.
func NumbersFrom(first int32) string { return "numbers-from=" + strconv.Itoa(int(first)) }

// FirstNumber returns the one that a client's run has, or 0.
func FirstNumber(c Client) int32 {
	for _, first := range FirstNumbers {
		if c.Option(NumbersFrom(first)) {
			return first
		}
	}
	return 0
}

// LongerVersions is the protocol option with which each of a consensus group's first versions has a digit more than the last.
const LongerVersions = "longer-versions"

// Longer returns what becomes of a version with that option: 90, 800, 7000 and so on, which fall as text. They stay within 31 bits.
func Longer(version int64) int64 {
	for first, unit := int64(9), int64(10); first > 0; first, unit = first-1, unit*10 {
		if version <= first*unit {
			return first * unit
		}
	}
	return version
}

// HugeVersions is the protocol option with which a consensus group's versions no longer fit into 31 bits.
const HugeVersions = "huge-versions"

// VersionShift returns what becomes of the next version under one of those options, or nil if a client's run has neither.
func VersionShift(c Client) func(version int64) int64 {
	switch {
	case c.Option(LongerVersions):
		return Longer
	case c.Option(HugeVersions):
		return func(version int64) int64 { return max(version, 3_000_000_000) }
	}
	return nil
}

// CrowdedStreams is the protocol option with which all entries of a stream share a millisecond, and have [Longer] sequence numbers.
const CrowdedStreams = "crowded-streams"

// AlikeSessions is the protocol option with which the IDs of ZooKeeper's sessions end alike, as those of different servers can.
const AlikeSessions = "alike-sessions"

// LaterSessions is the protocol option with which they end in the bytes from 0x80 on, as after a server's first 128 sessions.
const LaterSessions = "later-sessions"

// HighLockIndex is the protocol option with which the first LockIndex of a key in Consul is a number that no counter of a run has.
const HighLockIndex = "high-lock-index"

// ShortestWaits is the protocol option with which a server adds no random time to the wait that a request asks for.
const ShortestWaits = "shortest-waits"

// LateConfirms is the protocol option with which a broker confirms a persistent message only some time after it has passed it on.
const LateConfirms = "late-confirms"

// SkippedIDs is about how many they skip at a time.
const SkippedIDs = 101

// Skipped returns how many numbers a server skips for a client's write or session because of [SkipIDs].
func Skipped(c Client) int64 {
	if c.Option(SkipIDs) {
		return SkippedIDs
	}
	return 0
}

// SkipIDsOf returns the protocol option with which the counter in a key does so.
func SkipIDsOf(key string) string { return SkipIDs + "=" + key }
