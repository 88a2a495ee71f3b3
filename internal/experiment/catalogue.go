package experiment

import (
	"slices"
	"time"

	"locksim/internal/fault"
)

// Class is a kind of fault as people tell them apart, such as a rolling restart. A planner turns it
// into the actions of package fault. Classes are compared as pointers, and never modified.
type Class struct {
	// Doc says what is injected. docs/reference/faults.md is generated from the classes.
	Doc string
	// Profile is the profile that the class belongs to, besides Anything.
	Profile Profile
	// Mild is the size up to which a search counts it as Everyday too, and Max the greatest that a
	// search tries, unless they are zero. The size of a drift is in parts per billion.
	Mild, Max time.Duration
	// Break and Test describe the class in those commands. The ID is empty in a command that lacks it.
	Break BreakRow
	Test  TestRow
}

// BreakRow is a class in "simrun break".
type BreakRow struct {
	// ID is released: JSON and the Go API have it.
	ID string
	// TableOnly means that "break LOCK" measures it, but a search of schedules has no such fault.
	TableOnly bool
	// Name stands for it in a list.
	Name string
	// Text is its row, in which % stands for the server.
	Text string
	// WithNext replaces Text if the next class in [BreakRows] has the same effect, and shares the row.
	WithNext string
	// OnBareMajority replaces Text if it does harm only when the lock is held on just # servers.
	OnBareMajority string
	// AsOutage replaces Text if it does harm only when it lasts.
	AsOutage string
}

// TestRow is a class in "simrun test". Classes with one ID share a row.
type TestRow struct {
	// ID is released: JSON and shard files have it.
	ID    string
	Title string
	// Essential means that the rules depend on it, so a test is inconclusive if it was tested nowhere.
	Essential bool
}

// BriefDelay is the longest pause or delay that counts as an everyday event.
const BriefDelay = 500 * time.Millisecond

// Faults of a client.
var (
	Contention = &Class{
		Doc:     "no fault: clients acquire at the same time",
		Profile: Everyday,
		Break:   BreakRow{ID: "race", TableOnly: true, Name: "concurrent acquires", Text: "two clients acquire concurrently"},
		Test:    TestRow{ID: "contention", Title: "Concurrent acquires", Essential: true},
	}
	ShortPause = &Class{
		Doc:     "a client is paused briefly, or while it has nothing that could expire",
		Profile: Everyday,
		Test:    TestRow{ID: "short-pause", Title: "Short pause"},
	}
	Pause = &Class{
		Doc:     "the holder is paused",
		Profile: Pauses,
		Mild:    BriefDelay,
		Break:   BreakRow{ID: "pause", Name: "holder pause", Text: "the holder is paused (GC, VM)", WithNext: "the holder is paused (GC, VM)"},
		Test:    TestRow{ID: "pause", Title: "Holder paused beyond its TTL", Essential: true},
	}
	AcquirePause = &Class{
		Doc:     "a program in `search.Use` is paused while it acquires",
		Profile: Pauses,
		Break:   BreakRow{ID: "asking", TableOnly: true, Name: "pause during acquire", Text: "the client is paused during acquire"},
	}
	StatementPause = &Class{
		Doc:     "a program without a lock is paused between two statements",
		Profile: Pauses,
		Test:    TestRow{ID: "stall", Title: "Client paused between statements"},
	}
	Suspend = &Class{
		Doc:     "the holder's machine is suspended, and its monotonic clock stops",
		Profile: Pauses,
		Break:   BreakRow{ID: "suspend", Name: "holder suspend", Text: "the holder's machine is suspended"},
		Test:    TestRow{ID: "suspend", Title: "Holder's VM suspended beyond its TTL"},
	}
	Kill = &Class{
		Doc:     "a client crashes",
		Profile: Everyday,
		Break:   BreakRow{ID: "death", Name: "holder death"},
		Test:    TestRow{ID: "kill", Title: "Client killed", Essential: true},
	}
	ClientRestart = &Class{
		Doc:     "a program is killed, and starts again a second later under the same host name",
		Profile: Everyday,
		Test:    TestRow{ID: "client-restart", Title: "Client restarts under its own name"},
	}
	Sigterm = &Class{
		Doc:     "a program gets SIGTERM",
		Profile: Everyday,
		Test:    TestRow{ID: "sigterm", Title: "Rolling deploy (SIGTERM)"},
	}
)

// Faults of the servers.
var (
	Restart = &Class{
		Doc:     "a server's process crashes and restarts",
		Profile: Crashes,
		Break: BreakRow{ID: "restart", Name: "server restart", Text: "% restarts", WithNext: "% restarts",
			OnBareMajority: "one node of a #-node majority restarts empty", AsOutage: "% is down"},
		Test: TestRow{ID: "restart", Title: "Server restarts"},
	}
	PowerLoss = &Class{
		Doc:     "a server restarts without what it had not synced",
		Profile: Crashes,
		Break: BreakRow{ID: "power", Name: "power loss on one server", Text: "% loses power",
			OnBareMajority: "one node of a #-node majority loses power"},
		Test: TestRow{ID: "power-loss", Title: "Server loses power"},
	}
	RollingRestart = &Class{
		Doc:     "all servers restart, one by one",
		Profile: Crashes,
		Break: BreakRow{ID: "rolling", Name: "rolling restart", Text: "all nodes restart without data, one by one",
			WithNext: "all nodes restart without their data", AsOutage: "all nodes restart one by one, each down"},
	}
	Blackout = &Class{
		Doc:     "all servers lose power at once",
		Profile: Crashes,
		Break:   BreakRow{ID: "blackout", Name: "power loss on all servers", Text: "all nodes lose power at once"},
	}
	Failover = &Class{
		Doc:     "the primary crashes, and a replica that lags takes over",
		Profile: Crashes,
		Break:   BreakRow{ID: "failover", Name: "failover", Text: "a failover occurs", AsOutage: "a failover leaves no primary"},
		Test:    TestRow{ID: "failover", Title: "Failover to a replica that is behind"},
	}
	SplitBrain = &Class{
		Doc:     "a partitioned primary is replaced, and keeps serving",
		Profile: Cuts,
		Break:   BreakRow{ID: "replaced", Name: "split brain", Text: "% is partitioned and replaced (split brain)"},
		Test:    TestRow{ID: "split-brain", Title: "Partitioned primary is replaced but stays up"},
	}
	Hang = &Class{
		Doc:     "a server is paused",
		Profile: Cuts,
		Mild:    BriefDelay,
		Break:   BreakRow{ID: "hang", Name: "server hang", Text: "% hangs or is down", OnBareMajority: "one node of a #-node majority hangs"},
		Test:    TestRow{ID: "hang", Title: "Server hangs beyond the TTL"},
	}
	FullMemory = &Class{
		Doc:     "other data fills a server's memory",
		Profile: Anything,
		Break: BreakRow{ID: "full", Name: "server out of memory", Text: "% runs out of memory",
			OnBareMajority: "one node of a #-node majority runs out of memory"},
		Test: TestRow{ID: "memory", Title: "Server runs out of memory"},
	}
	ServerError = &Class{
		Doc:     "one request gets an error reply, such as that for an SQL timeout or deadlock",
		Profile: Everyday,
		Test:    TestRow{ID: "server-error", Title: "Server error", Essential: true},
	}
	ErrorOutage = &Class{
		Doc:     "all requests, or only the renewals, get error replies for longer than the TTL",
		Profile: Cuts,
		Test:    TestRow{ID: "error-outage", Title: "Server errors beyond the TTL"},
	}
)

// Faults of the network.
var (
	Partition = &Class{
		Doc:     "a client is partitioned from the servers",
		Profile: Cuts,
		Break:   BreakRow{ID: "unreachable", Name: "holder partition", Text: "the holder is partitioned"},
		Test:    TestRow{ID: "partition", Title: "Client partitioned from the server"},
	}
	ServerPartition = &Class{
		Doc:     "a server, such as the leader, is partitioned from its peers",
		Profile: Cuts,
		Break:   BreakRow{ID: "cut", Name: "partition between servers", Text: "% is partitioned from the others"},
		Test:    TestRow{ID: "leader-loss", Title: "Consensus leader partitioned from its peers"},
	}
	LateMessage = &Class{
		Doc:     "a message is delayed: in `break LOCK` a write, in `test` a request",
		Profile: Pauses,
		Mild:    BriefDelay,
		Break:   BreakRow{ID: "late", Name: "delayed write", Text: "a timed-out write reaches the database late"},
		Test:    TestRow{ID: "late-request", Title: "Request delayed beyond the TTL"},
	}
	LateReply = &Class{
		Doc:     "a reply outlasts the usual client timeouts",
		Profile: Pauses,
		Test:    TestRow{ID: "late-reply", Title: "Reply delayed by 6 s"},
	}
	CallTimeout = &Class{
		Doc:     "an HTTP host takes a request, and does not answer for over a minute",
		Profile: Pauses,
		Test:    TestRow{ID: "call-timeout", Title: "External HTTP call times out"},
	}
	LostMessage = &Class{
		Doc:     "a message is lost with its connection: in `test`, a reply",
		Profile: Everyday,
		Break:   BreakRow{ID: "lost", Name: "lost message"},
		Test:    TestRow{ID: "lost-reply", Title: "Lost reply"},
	}
	Reset = &Class{
		Doc:     "a client's connections are reset",
		Profile: Everyday,
		Break:   BreakRow{ID: "reset", TableOnly: true, Name: "connection reset", Text: "the holder's connection is reset"},
		Test:    TestRow{ID: "reset", Title: "Connection reset"},
	}
)

var (
	serverClockRow = TestRow{ID: "server-clock", Title: "Server clock jumps"}
	clientClockRow = TestRow{ID: "client-clock", Title: "Client clock jumps"}
)

// Faults of a clock.
var (
	ServerClockAhead = &Class{
		Doc:     "a server's wall clock jumps ahead",
		Profile: Clocks,
		Break: BreakRow{ID: "ahead", Name: "server clock jump ahead", Text: "%'s clock jumps ahead",
			OnBareMajority: "one clock in a #-node majority jumps ahead"},
		Test: serverClockRow,
	}
	ServerClockBack = &Class{
		Doc:     "a server's wall clock jumps back",
		Profile: Clocks,
		Break: BreakRow{ID: "back", Name: "server clock jump back", Text: "%'s clock jumps back",
			OnBareMajority: "one clock in a #-node majority jumps back"},
		Test: serverClockRow,
	}
	ClientClockAhead = &Class{
		Doc:     "a client's wall clock jumps ahead",
		Profile: Clocks,
		Break:   BreakRow{ID: "my-ahead", Name: "holder clock jump ahead", Text: "the holder's clock jumps ahead"},
		Test:    clientClockRow,
	}
	ClientClockBack = &Class{
		Doc:     "a client's wall clock jumps back",
		Profile: Clocks,
		Break:   BreakRow{ID: "my-back", Name: "holder clock jump back", Text: "the holder's clock jumps back"},
		Test:    clientClockRow,
	}
	Drift = &Class{
		Doc:     "clocks run at different rates",
		Profile: Clocks,
		Mild:    200_000,
		Max:     10 * fault.Percent,
		Break:   BreakRow{ID: "drift", Name: "clock drift up to 50\u00a0%", Text: "clocks drift apart"},
		Test:    TestRow{ID: "drift", Title: "Server clock runs 10 % fast"},
	}
)

// Combined stands for the runs with more than one fault.
var Combined = &Class{
	Doc:     "with `--together`, several faults in one run",
	Profile: Everyday,
	Test:    TestRow{ID: "together", Title: "Several faults together"},
}

// classes is the catalogue. The table of "simrun test" has its rows in this order.
var classes = []*Class{
	Contention, ShortPause, Pause, AcquirePause, StatementPause, Suspend,
	Restart, PowerLoss, RollingRestart, Blackout, Failover, SplitBrain, ServerPartition, Partition, Hang, ErrorOutage,
	LateMessage, LateReply, CallTimeout, ServerClockAhead, ServerClockBack, Drift, ClientClockAhead, ClientClockBack, FullMemory,
	Kill, ClientRestart, Sigterm, Reset, LostMessage, ServerError, Combined,
}

// Classes returns the catalogue.
func Classes() []*Class { return slices.Clone(classes) }

// BreakRows returns the classes that can be a row in "simrun break", in the order in which it lists them.
func BreakRows() []*Class {
	return []*Class{
		Contention, Reset, AcquirePause, Pause, Suspend, Restart, PowerLoss, RollingRestart, Blackout, Failover, SplitBrain,
		Partition, Hang, ServerPartition, LateMessage, FullMemory, ServerClockAhead, ServerClockBack, ClientClockAhead, ClientClockBack, Drift,
	}
}

// ByBreakID returns the class that has an ID in "simrun break", or nil.
func ByBreakID(id string) *Class { return find(id, func(c *Class) string { return c.Break.ID }) }

// ByTestID returns the first class that has an ID in "simrun test", or nil.
func ByTestID(id string) *Class { return find(id, func(c *Class) string { return c.Test.ID }) }

func find(id string, idOf func(*Class) string) *Class {
	for _, c := range classes {
		if id != "" && idOf(c) == id {
			return c
		}
	}
	return nil
}

// Position returns the place of the class in the catalogue, or -1 for nil.
func (c *Class) Position() int { return slices.Index(classes, c) }

// IsClockJump reports whether the class makes a wall clock jump.
func (c *Class) IsClockJump() bool { return c != nil && c.Profile == Clocks && c != Drift }
