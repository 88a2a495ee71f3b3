package sqldb

import (
	"cmp"
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/declared"
)

// Race is what a rival can do on a real server and no run shows: it happens within what is one step here, or takes a third
// client, more rows or other settings. The result names it if a run shows the calls that it takes.
// A correct program may send the same and cope with the outcome, so no race rules out a pass.
type Race struct {
	name, reason, assumption string
	// faults holds the IDs of those that need the assumption. The default is contention.
	faults []string
	// spansCalls means that the data at stake may be that of other calls than the one which shows it.
	spansCalls bool
	// One of these finds it in a finished call. With onTable, "*" in the name stands for the table.
	inCall  func(*Call) bool
	onTable func(*Call, *tableWrites) bool
	// inRun finds it in a run that has ended without a fault, since any later call could have ruled it out. It may use any order.
	inRun func(*tableWrites) []culprit
	// quotesCall means that the table is followed by the statement.
	quotesCall bool
	// elsewhere returns the requests to other servers that it puts at stake.
	elsewhere func(*Call) []*evidence.Request
}

// culprit is a call that shows a race, and the table or column at stake.
type culprit struct {
	call  *Call
	place string
}

const (
	handlesDeadlocks = "the program handles deadlock errors"
	expectsLocks     = "the program copes with a row that is briefly locked"
)

// The races from which a product picks those of its server.
var (
	TornRead = Race{name: "a write to * in the middle of a read", onTable: (*Call).readsTorn,
		reason:     "the request is one step here, but has no single snapshot on a real server; read in a transaction or under the lock",
		assumption: "reads outside a transaction need no snapshot"}
	OppositeLocks = Race{name: "a deadlock between statements that take several locks in opposite orders", inCall: (*Call).opposesRival,
		reason:     "each takes them in one step here, but a real one can fail even outside a transaction; sort the values",
		assumption: handlesDeadlocks}
	UnsortedLocks = Race{name: "a deadlock between statements that take several locks in no fixed order", inCall: (*Call).mayOpposeRival,
		reason:     "each takes them in one step here; sort the values, or first lock the rows with ORDER BY and FOR UPDATE",
		assumption: handlesDeadlocks}
	UnsortedInserts = Race{name: "a deadlock between inserts that take several locks in no fixed order", inCall: (*Call).repeatsBatch,
		reason:     "the second finds all rows here, but real ones can each insert some and wait for the rest; sort the values",
		assumption: handlesDeadlocks}
	RowByRow = Race{name: "a deadlock between transactions that lock the same rows in an untested order", inCall: (*Call).commitsRowByRow,
		reason:     "a transaction locks rows of one table one by one, and only the orders in these runs are tested; lock them sorted by key",
		assumption: "all transactions lock their rows in one order", spansCalls: true}
	UniqueGaps = Race{name: "a deadlock between batches of upserts into *", onTable: (*Call).locksUniqueGaps,
		reason:     "a duplicate in a secondary unique index locks gaps, so even sorted batches with different keys can fail on a real server",
		assumption: handlesDeadlocks}
	IndexOrder = Race{name: "a deadlock between a secondary index and the primary key of *", onTable: (*Call).crossesIndex,
		reason:     "a search locks the index first, and a write by ID the row; select the IDs without a lock, and then write by ID",
		assumption: handlesDeadlocks}
	LockUpgrade = Race{name: "a deadlock between requests that share a row of * and then change it", onTable: (*Call).upgradesLock,
		reason:     "a foreign key or a write's query takes a shared lock, which two real requests can both get; lock the row FOR UPDATE first",
		assumption: handlesDeadlocks, spansCalls: true}
	PassedRow = Race{name: "a search that misses a row which a rival moves within an index of *", onTable: (*Call).scansShiftingRange,
		reason:     "under READ COMMITTED a write or locking read locks no gaps, so the row can get behind it; write by ID",
		assumption: "a search may miss a row that moves in an index"}
	HalfSeenCommit = Race{name: "a search that sees only a part of a rival's changes to *", onTable: (*Call).seesHalfACommit,
		reason:     "under READ COMMITTED a write or locking read has no snapshot, so a commit can come between two rows; use REPEATABLE READ",
		assumption: "a search may see a part of a commit", spansCalls: true}
	RolledBackKey = Race{name: "a deadlock between inserts that wait for one key of *", onTable: (*Call).inheritsKey,
		reason:     "one waiter gets the key after a rollback here, but of two, one fails",
		assumption: handlesDeadlocks}
	WideScan = Race{name: "a plan that locks fewer rows of *", onTable: (*Call).meetsOtherRows,
		reason:     "a statement was kept from a row only by the locks of a scan; with more rows or another index, both clients may go on",
		assumption: "nothing relies on locks on rows that a statement does not match", spansCalls: true}
	WidePredicate = Race{name: "a serialization failure between transactions on different rows of *", onTable: (*Call).writesBesideReader,
		reason:     "SERIALIZABLE tracks single rows here, but with another plan whole pages or the table",
		assumption: "the program retries after a serialization failure"}
	SharedRow = Race{name: "a shared lock on a row of * as a mutex", onTable: (*Call).sharesRow,
		reason:     "several clients can have it at once; to keep each other out, they need FOR UPDATE",
		assumption: "clients with a shared lock may work at the same time", spansCalls: true}
	Collation = Race{name: "the order of text in * under another collation", onTable: (*Call).ranksByCollation,
		reason:     `it is by bytes here, and differs for these values in a locale such as en_US; add COLLATE "C"`,
		assumption: "the database has the C collation", spansCalls: true}
	TextOrder = Race{name: "the order of numbers of different lengths in *", onTable: (*Call).ranksNumberAsText,
		reason:     "they are compared as text, so 10 is less than 9; cast them to a number",
		assumption: declared.SameLength, faults: evidence.Races}
	SweptFence = Race{name: declared.ExpiringFence, onTable: (*Call).advancesSweptFence,
		reason:     declared.FenceExpiry.Reason,
		assumption: declared.FenceExpiry.Assumption, faults: declared.FenceExpiry.Faults}
	TimeZone = Race{name: "a time in * that the client and the server take for different zones", onTable: (*Call).mixesZones,
		reason:     "one stores it without a zone, and the other compares it; both are in UTC here, so use the server's clock for both",
		assumption: "the program and its database session have one time zone"}
	ConvertedTime = Race{name: "a time in * that is used both in UTC and in the session's zone", onTable: (*Call).mixesServerClocks,
		reason:     "they agree only in a session in UTC, and otherwise a lease ends hours early or late; store and compare it in one way",
		assumption: "every database session is in UTC", spansCalls: true}
	DaylightSaving = Race{name: "a change of daylight saving time for the local times in *", onTable: (*Call).comparesSeasonalTime,
		reason:     "they are stored without their zone, so a lease can then end an hour early or late; use timestamptz or UTC_TIMESTAMP()",
		assumption: "the session's zone has no daylight saving time", spansCalls: true}
	CoarseVersion = Race{name: "a time in whole seconds as the version of a row of *", onTable: (*Call).versionsBySeconds,
		reason:     "a further write in the same second leaves it as it is, so a stale update passes the check; use a counter",
		assumption: "no row is updated twice in one second"}
	MillisecondVersion = Race{name: "a time in milliseconds as the version of a row of *", onTable: (*Call).versionsByMilliseconds,
		reason:     "two real writes can store the same one, so a stale update passes the check; use a counter",
		assumption: "no two updates of a row store the same millisecond"}
	RoundedLease = Race{name: "a short lease in * that is rounded to whole seconds", onTable: (*Call).needsLastSecond,
		reason:     "one that begins late in a second is up to 1 s shorter; store and compare fractions",
		assumption: "the work ends a second before its lease", spansCalls: true}
	CalendarLease = Race{name: "a lease in * that goes by calendar units", onTable: (*Call).agesLeaseByCalendar,
		reason:     "runs begin at 00:00, but when a day, hour or minute turns, such a lease ends at once or never; compare whole times",
		assumption: "no date or time of day decides a lock", spansCalls: true,
		faults: slices.Concat(evidence.Races, evidence.Interruptions, []string{"short-pause"})}
	FrozenTime = Race{name: "a lease in * that begins at a fixed time", onTable: (*Call).insertsOldLease,
		reason:     "the schema is new here, but a default such as 'now()' in quotes keeps the time of CREATE TABLE; use now()",
		assumption: "the table is younger than a lease", faults: slices.Concat(evidence.Races, []string{"short-pause"})}
	UnsortedAggregate = Race{name: "another order of the rows of * in an aggregate", onTable: (*Call).collectsUnsorted,
		reason:     "they come as they were written here, and an update or another query plan can reorder them; add ORDER BY",
		assumption: "the order of unsorted rows does no harm", faults: []string{"contention"}}
	FloatTime = Race{name: "a Unix time in a 4-byte float of *", onTable: (*Call).storesFloatTime,
		reason:     "it has steps of about 2 min, so a lease that begins at another time can be a minute shorter; use double precision",
		assumption: "stored times may be off by a minute", faults: slices.Concat(evidence.Races, []string{"short-pause"})}
	LostTransaction = Race{name: "an error that rolls back the whole transaction", inCall: (*Call).commitsDespiteError,
		reason:     "the program goes on after an error and commits, but a deadlock would have undone its earlier writes; start over",
		assumption: "no error ends a transaction", faults: []string{"contention", "server-error", "error-outage"}}
	Reinsertion = Race{name: "a deadlock between inserts of a deleted key in *", onTable: (*Call).reinserts,
		reason:     "an insert takes its locks in one step here, but a real one can fail even outside a transaction",
		assumption: handlesDeadlocks}
	GuardedInsert = Race{name: "a collision between inserts that first search *", onTable: (*Call).searchesBeforeInsert,
		reason:     "the second finds the row here; on a real server both can miss it, and one fails",
		assumption: "the program handles deadlock and duplicate key errors"}
	OtherIndex = Race{name: "an upsert that collides on another unique index of *", onTable: (*Call).repeatsTwoKeys,
		reason:     "ON CONFLICT covers only the index that it names, so one of two real inserts at once can fail",
		assumption: "the program handles duplicate key errors"}
	CommitOrder = Race{name: "writes to * that commit out of order", onTable: (*Call).reliesOnCommitOrder,
		reason:     "a real server can show a row before another with a lower ID or time, which a reader that goes by those then misses",
		assumption: "nothing relies on rows appearing in order"}
	EarlyStamp = Race{name: "the server's time as the version of a copy in *", onTable: (*Call).ranksUnsplitStamp,
		reason:     "a write reads the clock before it has its row, so the later of two can store the earlier time; increment a version",
		assumption: "later writes to a row store later times", spansCalls: true}
	BackwardStamp = Race{name: "a write to * that finds a later time than its own", onTable: (*Call).measuresFromLaterStamp,
		reason:     "it reads the clock before it has its row, so the time since the last write can be negative; lock the row first",
		assumption: "later writes to a row store later times", spansCalls: true}
	StillClock = Race{name: "two times in * that are equal only here", onTable: (*Call).storesOneTimeTwice,
		reason:     "a statement takes no time here, but a real clock_timestamp() or SYSDATE() goes on; use now() for equal times",
		assumption: "nothing relies on two readings of the clock being equal", spansCalls: true}
	SplitDecision = Race{name: "a deadline that passes during an update of *", onTable: (*Call).decidesTwiceByRunningClock,
		reason:     "each real clock_timestamp() or SYSDATE() is later than the last, so only some columns may change; use now()",
		assumption: "nothing relies on two readings of the clock being equal", spansCalls: true, faults: evidence.Races}
	EarlyDraw = Race{name: "a number that an upsert draws before it has its row of *", onTable: (*Call).storesEarlyDraw,
		reason:     "the later of two can store the lower one; call nextval in DO UPDATE SET, or add 1 to the row's own number",
		assumption: "later writes to a row store higher numbers", spansCalls: true}
	EarlyTime = Race{name: "the newest row of * by a time from before its lock", onTable: (*Call).appendsWithEarlyTime,
		reason:     "a later holder can have an earlier time, as now() is that of BEGIN; sort by a serial ID",
		assumption: "transactions get the lock in the order in which they begin", spansCalls: true}
	TiedTime = Race{name: "a tie for the newest row of *", onTable: (*Call).appendsWithCoarseTime,
		reason:     "two real rows can get the same time, even under a lock, and the older may then be read; sort by a counter",
		assumption: "no two rows get the same time"}
	UUIDOrder = Race{name: "the newest row of * by a UUID or ULID", onTable: (*Call).appendsWithUUID,
		reason:     "even under a lock, version 7 and ULIDs have no order within a millisecond, and version 1 wraps in 7 min; sort by a counter",
		assumption: "nothing takes the highest UUID for the newest"}
	UIDToken = Race{name: declared.UIDOrder.Names, onTable: (*Call).advancesUID,
		reason:     declared.UIDOrder.Reason,
		assumption: declared.UIDOrder.Assumption, faults: declared.UIDOrder.Faults}
	LockRowID = Race{name: "the generated ID of a lock's row as a fencing token", onTable: (*Call).fencesByRowID,
		elsewhere:  (*Call).sentRowIDAsFence,
		reason:     "an insert draws it before it has the key, so a later holder can have a lower one; draw the token under the lock",
		assumption: "later holders insert higher IDs", faults: evidence.Races}
	StoredConnectionID = Race{name: "the ID of a connection in * after a restart", onTable: (*Call).storesConnectionID,
		reason:     "here no two clients get the same one, but a real server gives it out again; use a random owner",
		assumption: "no ID of a connection outlives its server", faults: evidence.Crashes}
	TimeAsKey = Race{name: "a time in milliseconds as the key of a row of *", onTable: (*Call).keysByTime,
		reason:     "two real writes can read the same time, even under a lock, and one then replaces or refuses the other; use a random ID",
		assumption: "no two rows get the same time"}
	UnstablePages = Race{name: "further pages of * by OFFSET without a unique order", onTable: (*Call).updatesPage,
		reason:     "an update can move a row to another page, so with more rows some are skipped or repeated; sort by the primary key",
		assumption: "all rows fit on one page", spansCalls: true}
	BeyondBatch = Race{name: "a write to more rows of * than the limited query before it has read", onTable: (*Call).writesBeyondBatch,
		reason:     "all rows fit into a batch here, but with more, others are changed or deleted unread; write by the keys that it read",
		assumption: "all rows fit into one batch", spansCalls: true, quotesCall: true}
	ShiftedPages = Race{name: "further pages by OFFSET of a result that changes as it is processed in *",
		onTable: (*Call).skipsMovedRows, inRun: (*tableWrites).lastShiftedPage,
		reason:     "with more rows, the offset passes over unprocessed ones; read the first page again, or continue after the last key",
		assumption: "all rows fit on one page", spansCalls: true, quotesCall: true}
	TiedCursor = Race{name: "rows that a cursor skips at the end of a page of *", onTable: (*Call).continuesAmongTies,
		reason:     "it goes on after a value that is not a unique order of the rows; sort by and compare a unique key, such as (time, id)",
		assumption: "no page ends among equal or unsorted values", spansCalls: true, quotesCall: true}
	GrowingValue = Race{name: "a value that outgrows the column *", inRun: (*tableWrites).growingValues,
		reason:     "each operation adds to it, until the server cuts it off or refuses the write; trim it, or use rows or a wider type",
		assumption: "no value outgrows its column", spansCalls: true, quotesCall: true}
	ArbitraryRow = Race{name: "another choice of the row that a LIMIT without ORDER BY locks", inCall: (*Call).commitsUnderArbitraryRow,
		reason:     "an update or another plan changes which row is first, so two clients can lock different ones; sort by the primary key",
		assumption: "all clients lock the same row", spansCalls: true}
	ArbitraryPick = Race{name: "another choice of the rows of * that a LIMIT without ORDER BY returns", onTable: (*Call).changesArbitraryPick,
		reason:     "they come in the order of the table here, but a real plan may go by any index that covers the query; add ORDER BY",
		assumption: "the order of unsorted rows does no harm", spansCalls: true}
	InvisibleConflict = Race{name: "a statement that neither inserts nor finds a row of *", onTable: (*Call).getsOrCreates,
		reason:     "DO NOTHING also yields to a rival's row that the statement cannot see yet; select it in a second statement",
		assumption: "the program copes with an empty result of its get-or-create", spansCalls: true}
	ScatteredIDs = Race{name: "gaps between the IDs that one statement draws", inCall: (*Call).drawsSeveralIDs,
		reason: "they are consecutive here, but a real rival can draw in between"}
	PurgedRow = Race{name: "a lock on a deleted row of *", onTable: (*Call).waitsForDeletedRow,
		reason:     "deleted rows stay lockable here; a real server purges them, and then grants the gap to several clients at once",
		assumption: "a locking read that finds no row need not exclude others"}
	DividedBatch = Race{name: "a SKIP LOCKED batch of * that is divided between two clients", onTable: (*Call).claimsBatch,
		reason:     "one takes its rows in one step here, but a real rival can get any of them",
		assumption: "the rows of a batch are independent"}
	DividedLocks = Race{name: "the advisory locks of one statement that are divided between two clients", inCall: (*Call).triesSeveralLocks,
		reason:     "one gets them in one step here, but a real rival can get any of them",
		assumption: "a client may get only some of the locks that it tries", spansCalls: true}
	CaseFolding = Race{name: "the case of letters beyond ASCII under another locale", inCall: (*Call).foldsSentLetters,
		onTable:    (*Call).foldsStoredLetters,
		reason:     "only A to Z have another case here, so on a real server more rows can match, or two keys be one",
		assumption: "the database has the C locale", spansCalls: true}
	WrappingToken = Race{name: "xmin as a fencing token", inCall: (*Call).readsXminAsHolder,
		reason:     "it has 32 bits, so a later holder can get a lower one; use pg_current_xact_id() or a counter",
		assumption: "no xmin is compared by size", faults: evidence.Overlaps, spansCalls: true}
	BriefLock = Race{name: "NOWAIT or SKIP LOCKED on a row of * that a single statement is writing", onTable: (*Call).missesWrittenRow,
		reason:     "that write takes no time here, but a real query can fail or miss the row",
		assumption: expectsLocks}
	BriefScan = Race{name: "NOWAIT or SKIP LOCKED on a row of * that a single statement is scanning", onTable: (*Call).missesScannedRow,
		reason:     "a scan also locks rows that it does not match; it takes no time here, but a real query can fail or miss the row",
		assumption: expectsLocks}
	ParentLock = Race{name: "NOWAIT or SKIP LOCKED on a row of * that a foreign key has locked", onTable: (*Call).missesParentRow,
		reason:     "a write that refers to the row locks it until the commit, so a real FOR UPDATE can fail or miss it",
		assumption: expectsLocks}
	WriteConflict = Race{name: "a transaction's conflict with a single write to *", onTable: (*Call).conflictsWithWrite,
		reason:     "that write takes no time here, but a real one in flight aborts the transaction",
		assumption: "the program retries a transaction after a write conflict"}
	UncommittedNextval = Race{name: "the loss of an uncommitted nextval", inCall: (*Call).leaksNextval,
		reason:     "the program calls another server before the commit, and after a real crash the sequence can repeat the value",
		assumption: "no sequence value is used elsewhere before its commit", faults: evidence.Crashes, spansCalls: true}
	UncommittedID = Race{name: "the reuse of an uncommitted row's ID", inCall: (*Call).leaksID,
		reason:     "the program sends it to another server before the commit, and after a real crash another row can get it",
		assumption: "no generated ID is used elsewhere before its commit", faults: evidence.Crashes, spansCalls: true}
	UnseenRead = Race{name: "an update of * after an unseen read", onTable: (*Call).followsUnseenRead,
		reason:     "the rows behind a view, routine, INSERT ... SELECT or $lookup are not known, so a lost update may need --invariant to show",
		assumption: "no update depends on an unseen read", faults: evidence.Races}
	UnseenLock = Race{name: "the loss of an unrecognized lock during work on another server", elsewhere: (*Call).workUnderUnseenLock,
		reason:     "table locks, shared locks, gap locks and locks in routines are not judged; send a FOR UPDATE on one existing row",
		assumption: "work outside the database needs none of its locks", faults: evidence.Races}
	LateRelease = Race{name: "a lock that outlasts the close of its connection", inCall: (*Call).triesAfterDisconnect,
		reason:     "a real server frees it after the close has returned, so the client's next try can fail; unlock or roll back first",
		assumption: "a client may be refused a lock that it has just given up", spansCalls: true}
	LostSetting = Race{name: "races in a session that lacks a SET of the one that it replaces", inCall: (*Call).writesWithoutSetting,
		reason:     "the program reconnects without repeating it; send it on each new connection, or set it for the role",
		assumption: "no setting is needed after a reconnect", faults: evidence.Interruptions}
	EarlyRelease = Race{name: "the order of a release and a write in one request", inCall: (*Call).releasesAndWrites,
		reason:     "they are one step here, but on a real server the next holder can come between them",
		assumption: "a request commits its writes before it releases the lock"}
)

// Races holds those of a product, and their declaration.
type Races struct {
	List *declared.List
	all  []Race
}

// DeclareRaces returns the value of [Product.Races].
func DeclareRaces(all ...Race) Races {
	list := &declared.List{Title: "race that no run shows"}
	for _, r := range all {
		entry := declared.Entry{Support: declared.Listed, Names: r.name, Reason: r.reason, Assumption: r.assumption}
		entry.Faults = r.faults
		if r.assumption != "" && r.faults == nil {
			entry.Faults = []string{"contention"}
		}
		list.Entries = append(list.Entries, entry)
	}
	return Races{list, all}
}

// noteRaces compares a finished call with the earlier ones, and then adds it to those.
func (s *Server) noteRaces(c *Call) {
	if c.isTested() {
		races, tables := s.product.Races, s.tablesOf(c)
		c.batch = c.lockBatch()
		for _, r := range races.all {
			use := c.Use()
			if r.spansCalls {
				use = c.UseOfServer()
			}
			races.List.CheckIf(r.inCall != nil && r.inCall(c), use, r.name)
			if r.elsewhere != nil {
				for _, q := range r.elsewhere(c) {
					races.List.Check(declared.Use{Client: c.client, Request: q}, r.name)
				}
			}
			for _, t := range tables {
				if r.onTable != nil && r.onTable(c, t) {
					races.List.Check(use, r.nameFor(culprit{c, t.Name}))
				}
			}
		}
		for _, t := range tables {
			t.offerSeamsRankedBy(c)
			if c.newestBy() != "" {
				t.newest[c.Client] = c
			}
			if c.picksArbitrarily(t) {
				t.picked[c.Client] = c
			}
			t.addLocks(c)
			t.noteRankedTexts(c)
		}
		s.noteBatches(c, tables)
		s.batches.add(c)
	}
	for _, ch := range c.commits {
		s.indexWrite(ch, c)
	}
	s.indexBatches(c)
}

// noteLastRaces is for a run that has ended.
func (s *Server) noteLastRaces() {
	for _, r := range s.product.Races.all {
		if r.inRun == nil {
			continue
		}
		var found []culprit
		for _, t := range s.writes.byTable {
			found = append(found, r.inRun(t)...)
		}
		if len(found) == 0 || !declared.IsUndisturbed(s.node.World(), s.log) {
			continue
		}
		slices.SortFunc(found, func(a, b culprit) int { return cmp.Compare(r.nameFor(a), r.nameFor(b)) })
		for _, x := range found {
			s.product.Races.List.Check(x.call.UseOfServer(), r.nameFor(x))
		}
	}
}

var punctuation = strings.NewReplacer(" ,", ",", " . ", ".", "( ", "(", " )", ")", "> =", ">=", "< =", "<=", "| |", "||", " : : ", "::")

// nameFor quotes a statement without its values, so that all runs give one name.
func (r Race) nameFor(x culprit) string {
	if r.quotesCall {
		x.place += " (" + Shorten(punctuation.Replace(x.call.Tokens.String()), 80) + ")"
	}
	return strings.Replace(r.name, "*", x.place, 1)
}
