// Package redistap lets the Redis protocol of user programs observe what a
// simulated Redis node does for each command, including inside scripts and
// transactions. None of this changes what the program sees.
package redistap

import "time"

// Batch is a piece on a connection to a node: the commands of one write.
type Batch struct {
	Commands []Command
	// Setup returns commands that the node executes first, as if on another connection. Their replies go nowhere. It may be nil.
	Setup func() [][]string
	// Name labels the batch in the history.
	Name string
	// Cluster makes the node act as a Redis Cluster with one shard.
	Cluster bool
	// Version makes the node refuse the commands of later releases, unless it is zero.
	Version Version
}

// Label implements the label of a simulated message.
func (b Batch) Label() string { return b.Name }

// Hashes is the state of a run, for sim.PerRun, that says how all its nodes list a hash.
type Hashes struct {
	// KeepOrder puts the oldest field first, as in a small real hash. Otherwise the fields come sorted.
	KeepOrder bool
}

// Uptimes is how the nodes of a run count theirs.
type Uptimes struct {
	// RoundUp lets each restart come at the very end of a second, so that a node seems older than it is.
	RoundUp bool
}

// Links is what the primaries of a run say of their replicas.
type Links struct {
	// Lost means that none is connected.
	Lost bool
}

// Streams is how the nodes of a run number their entries.
type Streams struct {
	// Crowd, unless it is nil, keeps them in the millisecond of the first. It returns the sequence number that follows one.
	Crowd func(last uint64) uint64
}

// Scripts is how the nodes of a run execute them.
type Scripts struct {
	// AreExact corrects [TableEnd] and [ErrorPlace].
	AreExact bool
}

// Command is one command of a [Batch].
type Command struct {
	Args []string
	// Rejected makes the node answer with an error and do nothing.
	Rejected bool
	// Loading makes that error LOADING, which most client libraries retry, in place of BUSY.
	Loading bool
	// Delay is how long the node serves only other connections before it, as if it had come in a later packet.
	Delay time.Duration
	// Instead is asked at its turn for a reply that the node gives without executing it, or "" for none. It may be nil.
	Instead func() string
	// Blocks is called when a pop begins to wait. It may be nil.
	Blocks func()
	// Done is called when the node has the reply. It may be nil.
	Done func(Result)
}

// Substitute returns the result of Instead, if there is one.
func (c Command) Substitute() string {
	if c.Instead == nil {
		return ""
	}
	return c.Instead()
}

// Result is what a command did.
type Result struct {
	Reply    string
	Accesses []Access
	// Keyless holds the names of the commands without a key that it has run, also in a script or a transaction.
	Keyless []string
	// Steps holds the commands that an EXEC has run.
	Steps []Step
	// Aborted means that an error has ended a script, rather than being returned by it.
	Aborted bool
	// Unsupported names a command or Lua library that is not simulated.
	Unsupported string
	// Deviations holds what it was served although a real server may act differently.
	Deviations []string
	// Forgetful means that the node does not sync every write, and Restarted that it has restarted.
	Forgetful, Restarted bool
	// TooNew is what the command has used of a later release than the node reports, or nil.
	TooNew *Feature
}

// Step is one command of a transaction.
type Step struct {
	Args     []string
	Reply    string
	Accesses []Access
}

// The values of [Result.Deviations].
const (
	WhileSubscribed     = "a Redis command on a subscribed connection"
	ReplicaSubscription = "a subscription on a Redis replica"
	WatchedExpiry       = "WATCH of a key with a TTL before Redis 6.0.9"
	UndeclaredKey       = "a key that a script in Redis Cluster has not declared"
	TypedReply          = "a RESP 3 table that a Redis script returns"
	ScriptRandom        = "math.random without a seed in a Redis script"
	RoughTrim           = "approximate trimming of a Redis stream"
	TableOrder          = "the order of a table's keys in a Redis script"
	TableLength         = "the length of a table with holes in a Redis script"
	CaughtWrite         = "the failure of a write that a Redis script catches"
	Address             = "the address of a table or function in a Redis script"
	SparseArray         = "higher indexes in a table with holes that a Redis script encodes as JSON"
	TableEnd            = "a table function that goes past the last item in a Redis script"
	ErrorPlace          = "the digest and line in the error of a Redis script"
	SortedHash          = "the order of the fields of a Redis hash"
	LargeHash           = "the order of the fields of a large Redis hash"
	SortedListing       = "the order in which Redis lists keys or channels or the members of a set"
	TextOrder           = "the order of numbers of different lengths in a Redis script"
	LetterOrder         = "the order of letters in the strings that a Redis script compares"
	UIDOrder            = "the order of UUIDs or ObjectIds that are compared by size"
	OddScore            = "an unusual score in Redis such as -0 or 1e999"
	OldScriptError      = "the code of an error in a script before Redis 7.0"
	ErrorWording        = "the wording of an error from Redis"
	OldRange            = "a number that is out of range before Redis 7.0"
	PastExpiry          = "a SET with an expiry in the past from Redis 8.0 on"
	SeveralConditions   = "a SET with IFEQ or IFNE and another condition"
	GeoDigits           = "the last digits of coordinates and distances in Redis"
	FailedBitfield      = "a BITFIELD that overflows on a watched or tracked key"
	LostStream          = "a blocked XREADGROUP whose stream or group is removed"
	CoarseUptime        = "INFO after a restart"
	ValkeyName          = "the name server in a Redis script"
)

// Access is what one basic command did to one key.
type Access struct {
	// Name is the command's name in capitals, and Args the whole command.
	Name string
	Args []string
	Key  string
	// Database is the one that the connection or the script has selected.
	Database int
	// Modified reports that the command wrote, even if it changed nothing.
	Modified      bool
	Before, After State
}

// State is the content of a key.
type State struct {
	Exists bool
	// Generation changes when the key is created or its string is replaced. It
	// survives replication and persistence.
	Generation int32
	Value      string
	// Members holds the fields of a hash, or the members of a set, sorted set or
	// list. It is nil for a string.
	Members map[string]string
	// Items holds the items of a list, with their repeats.
	Items []string
	// Deliveries counts the entries that the consumer groups of a stream have handed out.
	Deliveries int
	// TTL is the remaining time, or 0 if the key does not expire.
	TTL time.Duration
}

// Output is a node's piece on a connection that sends batches.
type Output struct {
	Data []byte
	// Completed is the number of commands that Data answers.
	Completed int
	// Closed means that the node closes the connection after Data.
	Closed bool
	// Name labels the output in the history.
	Name string
}

// Label implements the label of a simulated message.
func (o Output) Label() string { return o.Name }
