package mysql

import (
	"maps"
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/declared"
	"locksim/internal/harness/protocol/sqldb"
)

// The real server executes all SQL. These lists are about what the simulation around it carries: virtual time, sessions,
// faults, the observation of rows, and the restoring of data between runs.

const (
	severalAddresses  = "separate MySQL servers behind the program's addresses"
	lockBesideTable   = "GET_LOCK or RELEASE_LOCK in a request that uses a table"
	lockProbe         = "IS_FREE_LOCK or IS_USED_LOCK in a request that acquires or writes"
	computedLevel     = "an isolation level that is set from an expression"
	laterComment      = "a versioned comment for a MySQL after 8.4.0"
	uncachedLogin     = "the first login after a restart of MySQL"
	leakedStatement   = "the limit on prepared statements in MySQL"
	manyConnections   = "the limit on connections to MySQL"
	innerCommit       = "a request that commits and then leaves writes or row locks open"
	caughtLockTimeout = "a lock wait timeout inside a MySQL routine that catches it"
	timeAsDigits      = "arithmetic on a MySQL time without INTERVAL"
	partOfTime        = "a comparison with MySQL's date or time of day across midnight"
	cachedStatistics  = "the age of MySQL's table statistics"
	replacedCount     = "the count of a REPLACE of an identical row in ROW_COUNT() or a routine"
	joinedAssignment  = "the order of the assignments in an UPDATE of several MySQL tables"
	coercedKey        = "a long number that is compared with text in "
	longList          = "a longer result of GROUP_CONCAT"
	shiftedEpoch      = "UNIX_TIMESTAMP of a time in UTC in another time zone"
	unreadResult      = "a large result on the lock's connection from a query of "
)

const sharedTransaction = "the harm of a MySQL transaction that concurrent requests share"

const wholeStatements = "no query sees half of a statement"

// Declared implements [protocol.Protocol].
func (Protocol) Declared() declared.Server {
	return declared.Server{Name: "MySQL", Lists: []*declared.List{
		commands, statements, variables, functions, engines,
		sqldb.Checks, sqldb.InnerErrors, sqldb.Capacity, Product.Races.List, behaviours,
	}}
}

var commands = &declared.List{
	Title: "command", Phrase: "the command %s in MySQL",
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: strings.Join(slices.Compact(slices.Sorted(maps.Values(purposes))), ","),
			Reason: "each connection has a real session"},
	},
	Others: declared.Entry{Support: declared.Fatal, Reason: "this includes a change of user"},
}

var statements = &declared.List{
	Title: "statement", Phrase: "%s in MySQL",
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: "SELECT, INSERT, UPDATE, DELETE, REPLACE, TRUNCATE, WITH, VALUES, TABLE, CALL, DO",
			Reason: "the real server executes them, and reports their changes"},
		{Support: declared.Simulated, Names: "BEGIN, START, COMMIT, ROLLBACK, SAVEPOINT, RELEASE, SET, USE, UNLOCK, SIGNAL",
			Reason: "the real session has them"},
		{Support: declared.Simulated, Names: "CREATE, ALTER, DROP, RENAME",
			Reason: "they build the schema; a change after start-up is inconclusive"},
		{Support: declared.Harmless, Names: "SHOW, DESCRIBE, DESC, EXPLAIN, GET, HELP, ANALYZE, CHECK, CHECKSUM, OPTIMIZE",
			Reason: "they change no row; the commit that ANALYZE, CHECK and OPTIMIZE imply is simulated"},
		{Support: declared.Listed, Names: "LOCK",
			Reason: "it blocks others, but is not judged as a lock, so only the data is checked"},
		{Support: declared.Fatal, Names: "KILL, XA, PREPARE, HANDLER",
			Reason: "the simulation cannot follow what they do to rows and sessions"},
	},
}

// variables also has the keywords of the other forms of SET.
var variables = &declared.List{
	Title: "variable", Phrase: "the MySQL variable %s",
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: `innodb_lock_wait_timeout, max_execution_time, wait_timeout, interactive_timeout, timestamp`,
			Reason: "the server's timers run on virtual time, and a fault lets each query of a table exceed its max_execution_time"},
		{Support: declared.Listed, Names: "lock_wait_timeout",
			Reason: "it runs on virtual time, but no backup or schema change holds a lock here; behind one, even a COMMIT can get error " +
				"1205 and be rolled back, so start the transaction over",
			Faults: []string{"server-error"}, Assumption: "no COMMIT times out"},
		{Support: declared.Simulated, Names: `autocommit, transaction, transaction_isolation, transaction_read_only,
			unique_checks=1, unique_checks=on, unique_checks=true, unique_checks=default, sql_select_limit=default,
			foreign_key_checks, sql_mode, sql_auto_is_null, sql_big_selects, sql_safe_updates,
			max_join_size, sql_require_primary_key, innodb_strict_mode, innodb_table_locks, explicit_defaults_for_timestamp,
			default_*storage_engine, auto_increment_*, insert_id, last_insert_id, cte_max_recursion_depth, max_sp_recursion_depth,
			max_allowed_packet, max_connections, completion_type=0, completion_type=no_chain`,
			Reason: "the real server applies them"},
		{Support: declared.Listed, Names: "unique_checks",
			Reason: "once it is off, a real server may accept a duplicate in a secondary index whose page is not in memory",
			Faults: evidence.Races, Assumption: "no unique index has to refuse a duplicate"},
		{Support: declared.Listed, Names: "sql_select_limit",
			Reason: "with more rows it cuts off each result without a warning, but no UPDATE or DELETE",
			Faults: evidence.Races, Assumption: "no result reaches sql_select_limit"},
		{Support: declared.Listed, Names: "transaction_isolation=read-uncommitted, transaction_isolation=0",
			Reason: "a statement is one step here, but a real query can see a part of its changes, even if it then fails",
			Faults: evidence.Races, Assumption: wholeStatements},
		{Support: declared.Simulated, Names: `names, character, charset, character_set_*, collation_*, default_collation_*,
			time_zone, lc_*, group_concat_max_len, div_precision_increment, default_week_format, block_encryption_mode,
			max_sort_length, sql_quote_show_create`,
			Reason: "the real server reads and prints values by them"},
		{Support: declared.Harmless, Names: "tx_isolation, tx_read_only, query_cache_*, storage_engine, max_statement_time",
			Reason: "drivers try them, and a real MySQL refuses them too"},
		{Support: declared.Harmless, Names: "net_read_timeout", Reason: "a packet arrives whole"},
		{Support: declared.Harmless, Names: "net_write_timeout", Reason: "a result that could run into it is named, whatever its value"},
		{Support: declared.Harmless, Names: "binlog_format=row, binlog_format=mixed", Reason: "a replica gets the same rows"},
		{Support: declared.Listed, Names: "binlog_format",
			Reason: "a real server that logs statements refuses writes under READ COMMITTED, and its replica may get other rows",
			Faults: []string{"failover"}},
		{Support: declared.Harmless, Names: `session_track_*, sql_notes, sql_warnings, profiling*, long_query_time, *_log, log_*,
			max_error_count, information_schema_stats_expiry, gtid_purged, binlog_*, role`,
			Reason: "they concern only messages, logs and privileges"},
		{Support: declared.Harmless, Names: `optimizer_*, *_size, big_tables, sql_buffer_result, eq_range_index_dive_limit,
			innodb_file_per_table, innodb_default_row_format, local_infile`,
			Reason: "they tune plans and storage, and computation takes no time"},
		{Support: declared.Harmless, Names: "event_scheduler", Reason: "events are reported by the tables that they use"},
		{Support: declared.Simulated, Names: "innodb_flush_log_at_trx_commit=1, sync_binlog=1, sql_log_bin=1, sql_log_bin=on",
			Reason: "commits outlast a restart, and reach the standby"},
		{Support: declared.Listed, Names: "innodb_flush_log_at_trx_commit, sync_binlog, sql_log_bin",
			Reason: "a real crash or failover can lose more commits than here",
			Faults: evidence.Crashes},
	},
}

var functions = &declared.List{
	Title: "function", Phrase: "the MySQL function %s",
	Entries: []declared.Entry{
		{Support: declared.Listed, Names: "connection_id",
			Reason: "its value is the real server's, and differs between runs; a restarted server gives it out again"},
		{Support: declared.Listed, Names: "user, session_user, system_user",
			Reason: "it is the same in all copies here, but a real one ends in the client's host; use CURRENT_USER()",
			Faults: evidence.Races, Assumption: "no decision depends on a connection's address"},
		{Support: declared.Listed, Names: "uuid_short",
			Reason: "it always rises here, but begins with the server's ID, so a new primary can give lower ones; count in a row",
			Faults: []string{"failover"}, Assumption: "nothing relies on UUID_SHORT() rising"},
		{Support: declared.Untested, Names: "load_file, source_pos_wait, master_pos_wait, wait_for_executed_gtid_set",
			Reason: "the server has no files of the user's, and no real replica"},
	},
	Others: declared.Entry{Support: declared.Simulated, Reason: "the real server evaluates it on virtual time, and has no plugins"},
}

var engines = &declared.List{
	Title: "storage engine", Phrase: "the MySQL engine %s",
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: "InnoDB", Reason: "its locks and transactions are observed"},
		{Support: declared.Listed, Names: "MEMORY, MyISAM", Reason: "a real crash can lose its rows, and a restart here keeps them",
			Faults: evidence.Crashes},
	},
}

var behaviours = &declared.List{
	Title: "behaviour",
	Entries: []declared.Entry{
		{Support: declared.Untested, Names: "a transaction on the * table *, a partly failed write to the * table *",
			Reason: "the engine has neither row locks nor a rollback, but is judged as if it had"},
		{Support: declared.Untested, Names: lockBesideTable,
			Reason: "they are one step here, but a real snapshot can precede the acquire, and a commit follow the release; send it by itself"},
		{Support: declared.Untested, Names: coveredShare + "*",
			Reason: "the index has all that the query needs, so a real server leaves the row open to a rival that comes by another key; " +
				"select one more column, or use FOR UPDATE"},
		{Support: declared.Untested, Names: caughtLockTimeout, Unprovoked: true,
			Reason: "it ends the whole call here, but a real server runs the handler, and the routine may go on without the lock",
			Faults: slices.Concat(evidence.Races, evidence.Overlaps, []string{"short-pause"}), Assumption: "no routine hides a lock wait timeout"},
		{Support: declared.Listed, Names: unseededUUIDs,
			Reason: "it hides the symbols by which they are seeded, so they differ between runs; use conda-forge's build"},
		{Support: declared.Listed, Names: computedLevel,
			Reason: "it may be READ UNCOMMITTED, under which a real query can see a part of a statement's changes",
			Faults: evidence.Races, Assumption: wholeStatements},
		{Support: declared.Listed, Names: timeAsDigits,
			Reason: "it works on the digits, so 12:01:00 is 41 after 12:00:59, and a lease can end early; use INTERVAL or TIMESTAMPDIFF",
			Faults: slices.Concat(evidence.Races, []string{"short-pause"}), Assumption: "no such arithmetic decides a lock or a write"},
		{Support: declared.Listed, Names: shiftedEpoch,
			Reason: "it takes its argument for the session's time, so a lease can end hours early or late; give it NOW(6) or nothing",
			Faults: []string{"contention"}, Assumption: "every session is in UTC"},
		{Support: declared.Listed, Names: partOfTime,
			Reason:     "runs begin at 00:00, but when a day, hour or minute turns, such a lease ends at once or never; compare whole times",
			Faults:     slices.Concat(evidence.Races, evidence.Interruptions, []string{"short-pause"}),
			Assumption: "no date or time of day decides a lock"},
		{Support: declared.Listed, Names: cachedStatistics,
			Reason: "AUTO_INCREMENT, TABLE_ROWS and UPDATE_TIME are cached for a day, even under a lock; query the table itself",
			Faults: evidence.Races, Assumption: "no write depends on table statistics"},
		{Support: declared.Listed, Names: sharedTransaction,
			Reason: "on one connection no row lock keeps them apart, and each commits or rolls back the work of all; give each its own",
			Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: "concurrent requests may share a transaction"},
		{Support: declared.Listed, Names: "a longer host name in *",
			Reason: "IGNORE or a lenient sql_mode cuts it off, so an owner no longer matches, or matches a rival; widen the column",
			Faults: evidence.Races, Assumption: "real host names fit their column"},
		{Support: declared.Listed, Names: "the maximum of a small version column in *",
			Reason: "with IGNORE or a lenient sql_mode a TINYINT or SMALLINT stays there, so a stale update passes the check; use BIGINT",
			Faults: evidence.Races, Assumption: "no version reaches the maximum of its type"},
		{Support: declared.Listed, Names: replacedCount,
			Reason: "it is 2 here, but 1 on a real server, as for a new row; use INSERT IGNORE to learn whether a row is new",
			Faults: evidence.Races, Assumption: "nothing goes by the count of a REPLACE"},
		{Support: declared.Listed, Names: joinedAssignment,
			Reason: "one reads a column that another sets, and with other rows the plan may set that first; use two statements",
			Faults: evidence.Races, Assumption: "the plan of a joined UPDATE stays as it is"},
		{Support: declared.Listed, Names: coercedKey + "*",
			Reason: "both become a DOUBLE of 15 digits, so rows with similar keys match too, whatever their locks; send it as a string",
			Faults: evidence.Races, Assumption: "no two keys are equal as a DOUBLE"},
		{Support: declared.Listed, Names: longList,
			Reason: "a query cuts it off at 1024 bytes with only a warning; use JSON_ARRAYAGG, or set group_concat_max_len",
			Faults: []string{"contention"}, Assumption: "no write depends on a list that is cut off"},
		{Support: declared.Listed, Names: unreadResult + "*",
			Reason: "if the holder streams it and is paused, net_write_timeout (60 s) ends the session and frees the lock while the " +
				"holder goes on writing elsewhere; read all rows first, or use LIMIT and short columns",
			Faults: []string{"pause", "suspend", "partition", "together"}, Assumption: "the holder reads each result before it works"},
		{Support: declared.Listed, Names: "the rounding of a FLOAT in * that is read and then written",
			Reason: "a query returns only 6 digits, so with a longer value an update is lost even under a lock; use DECIMAL or DOUBLE",
			Faults: []string{"contention"}, Assumption: "no FLOAT needs over 6 digits"},
		{Support: declared.Untested, Names: laterComment, Reason: "the server may execute it, but its locks and settings are not seen"},
		{Support: declared.Listed, Names: lockProbe,
			Reason: "they are one step here, but a real rival can take the lock in between; go by the result of GET_LOCK",
			Faults: evidence.Races, Assumption: "nothing relies on a named lock staying free"},
		{Support: declared.Listed, Names: "what the event * does to * behind a trigger or cascade",
			Reason: "scheduled events do not run, so the rows that it would change stay as they are",
			Faults: evidence.Races, Assumption: "no write depends on rows that an event changes"},
		{Support: declared.Listed, Names: "the * table * behind a trigger",
			Reason: "the engine has neither row locks nor a rollback, and a real crash can lose its rows",
			Faults: evidence.Races, Assumption: "no write depends on a table outside InnoDB"},
		{Support: declared.Untested, Names: innerCommit, Reason: "nothing shows which of its changes are committed; send the COMMIT by itself"},
		{Support: declared.Listed, Names: "what a foreign key's cascade does to *",
			Reason: "the server does not report those rows, so only an invariant or a check sees them"},
		{Support: declared.Listed, Names: "the expression in a unique index of *",
			Reason: "the server enforces it, but locks and collisions are recognized by plain columns only",
			Faults: evidence.Races, Assumption: "no lock depends on an expression in an index"},
		{Support: declared.Untested, Names: "SET PERSIST_ONLY *", Reason: "it never takes effect here; use SET GLOBAL"},
		{Support: declared.Untested, Names: "SET GLOBAL *, CREATE EVENT",
			Reason: "only the schema file can change the whole server; move it there"},
		{Support: declared.Fatal, Names: "MySQL's event *", Reason: "scheduled events do not run"},
		{Support: declared.Fatal, Names: "TLS in MySQL, a packet of 16 MB in MySQL", Reason: "the connection cannot be read"},
		{Support: declared.Untested, Names: "the use of * in two MySQL databases",
			Reason: "each database has its own tables, but here all names that the schema lacks lead to one"},
		{Support: declared.Listed, Names: uncachedLogin,
			Reason: "a real server has then forgotten the password's hash, and refuses a client that uses neither TLS nor its RSA key"},
		{Support: declared.Listed, Names: leakedStatement,
			Reason: "a session keeps several of one kind; if it goes on, all clients fail after 16,382, so bind the values, or close them",
			Faults: []string{"contention"}, Assumption: "no prepared statement leaks"},
		{Support: declared.Listed, Names: manyConnections, Reason: "it is 1000 here, but by default a real server admits 151",
			Faults: evidence.Races, Assumption: "the limit on connections is raised"},
		{Support: declared.Listed, Names: severalAddresses,
			Reason: "all lead to the primary here; a real replica lags even without a fault, and has its own named locks",
			Faults: evidence.Races, Assumption: "the addresses name one server"},
	},
}
