package postgres

import (
	"slices"

	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/declared"
	"locksim/internal/harness/protocol/sqldb"
)

// The real server executes all SQL. These lists are about what the simulation around it carries: virtual time, sessions,
// faults, the observation of rows, and the restoring of data between runs.

// The behaviours that the code reports by name.
const (
	requiredTLS       = "required TLS in PostgreSQL"
	setUpPrivileges   = "the privileges that a set-up grants or revokes"
	computedSQL       = "dynamic SQL that a routine builds from variables"
	computedNames     = "the names that a routine puts into dynamic SQL"
	computedSetting   = "set_config with a computed name"
	fastPath          = "a fast-path call to PostgreSQL"
	severalAddresses  = "separate PostgreSQL servers behind the program's addresses"
	unnamedPooler     = "the pooler that the program's address suggests"
	sessionLock       = "a session-level advisory lock behind a pooler"
	lateGrant         = "an advisory lock that is granted as its wait times out"
	keptRowAddress    = "the reuse of a ctid that the program has kept"
	cachedSequence    = "the order of values from a sequence with CACHE"
	sharedLastValue   = "races around the last_value of a sequence"
	unloggedState     = "the loss of earlier work in an unlogged table or sequence"
	manyConnections   = "the limit on connections to PostgreSQL"
	missingDetail     = "the DETAIL of a constraint's error in PostgreSQL"
	frozenFunction    = "an IMMUTABLE function that reads a table or the clock or has an effect"
	frozenLiteral     = "the quoted time 'now' in a statement that is prepared"
	racingSetval      = "races around setval"
	advancingSetval   = "a setval from the sequence's own value"
	exclusionDeadlock = "a deadlock on an exclusion constraint"
	deferredDeadlock  = "a deadlock on a deferrable unique constraint"
	repeatedSubquery  = "a plan that runs a locking subquery with LIMIT again"
	surplusLocks      = "a plan that takes advisory locks for rows that it does not return"
	notified          = "repeated or missing messages of NOTIFY"
	lastValue         = "lastval or currval in a later transaction"
	unnamedStatement  = "an unnamed statement that is prepared in one transaction and run in another"
	weakerIsolation   = "a session with a weaker isolation level than the default"
	namedStatement    = "a named prepared statement"
	earlyLogin        = "a login while PostgreSQL starts up"
	lockPerRow        = "an advisory lock for each of many rows of "
	smallSequence     = "the maximum of the small sequence "
	childrenOf        = "the tables that inherit from "
)

// Declared implements [protocol.Protocol].
func (Protocol) Declared() declared.Server {
	return declared.Server{Name: "PostgreSQL", Lists: []*declared.List{
		statements, settings, functions, views, extensions, pooledParameters, pooledState,
		sqldb.Pooling, sqldb.Checks, sqldb.InnerErrors, sqldb.Capacity, Product.Races.List, behaviours,
	}}
}

var statements = &declared.List{
	Title: "statement", Phrase: "%s in PostgreSQL",
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: `SELECT, INSERT, UPDATE, DELETE, MERGE, TRUNCATE, WITH, VALUES, TABLE, COPY, CALL, DO,
			EXPLAIN, PREPARE, EXECUTE, DEALLOCATE, DECLARE, FETCH, MOVE, CLOSE`,
			Reason: "the real server executes them, and reports their rows"},
		{Support: declared.Simulated, Names: `BEGIN, START, COMMIT, END, ROLLBACK, ABORT, SAVEPOINT, RELEASE, SET, RESET, SHOW,
			DISCARD, LISTEN, UNLISTEN, NOTIFY`,
			Reason: "each connection has a real session"},
		{Support: declared.Simulated, Names: "CREATE, ALTER, DROP, COMMENT, GRANT, REVOKE, REFRESH, RETURN",
			Reason: "they build the schema; a change after start-up is inconclusive"},
		{Support: declared.Harmless, Names: "ANALYZE, ANALYSE, VACUUM, REINDEX, CLUSTER, CHECKPOINT", Reason: "they change no row"},
		{Support: declared.Listed, Names: "LOCK",
			Reason: "it blocks others, but is not judged as a lock, so only the data is checked"},
		{Support: declared.Untested, Names: "PREPARE TRANSACTION, COMMIT PREPARED, ROLLBACK PREPARED",
			Reason: "the server has two-phase commit turned off"},
		{Support: declared.Untested, Names: "ALTER ROLE, ALTER USER, ALTER DATABASE",
			Reason: "it is not undone between runs; move it to the schema file or to --setup"},
		{Support: declared.Fatal, Names: "COPY FROM", Reason: "the rows that follow it are not passed on"},
	},
}

// settings has those of postgres --describe-config that a user may set, and the keywords of the other forms of SET.
var settings = &declared.List{
	Title: "setting", Phrase: "the PostgreSQL setting %s", IgnoresCase: true,
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: `statement_timeout, lock_timeout, transaction_timeout,
			idle_in_transaction_session_timeout, idle_session_timeout, deadlock_timeout, client_connection_check_interval`,
			Reason: "the server's timers run on virtual time, and faults let a statement exceed its statement_timeout or lock_timeout"},
		{Support: declared.Simulated, Names: `transaction, characteristics, constraints, transaction_*, default_transaction_*,
			search_path, schema, role, authorization, session_authorization, row_security, exit_on_error, seed, *.*`,
			Reason: "the real session has them"},
		{Support: declared.Simulated, Names: `time, timezone*, datestyle, intervalstyle, names, client_encoding, lc_*,
			extra_float_digits=1, extra_float_digits=2, extra_float_digits=3, extra_float_digits=default,
			bytea_output, xml*, standard_conforming_strings, backslash_quote, array_nulls,
			transform_null_equals, quote_all_identifiers, default_text_search_config, gin_fuzzy_search_limit`,
			Reason: "the real server reads and prints values by them"},
		{Support: declared.Listed, Names: "extra_float_digits",
			Reason: "below 1 a query rounds floats, so with a longer value an update is lost even under a lock; keep the default",
			Faults: []string{"contention"}, Assumption: "no float is rounded as it is read"},
		{Support: declared.Simulated, Names: `synchronous_commit=on, synchronous_commit=true, synchronous_commit=yes,
			synchronous_commit=1, synchronous_commit=default, synchronous_commit=remote_apply, session_replication_role=origin,
			session_replication_role=default`,
			Reason: "commits outlast a restart, and --lag says what a standby has"},
		{Support: declared.Harmless, Names: `user, database, password_encryption, scram_iterations, ssl_renegotiation_limit,
			createrole_self_grant`,
			Reason: "every login is let in, to the one database"},
		{Support: declared.Harmless, Names: `application_name, client_min_messages, log_*, debug_*, trace_*, track_*, stats_*,
			*_warning, *_warnings, icu_validation_level, check_function_bodies`,
			Reason: "they concern only messages and statistics"},
		{Support: declared.Harmless, Names: `enable_*, *_cost, *_mem, *_buffers, *_io_concurrency, *_collapse_limit, *parallel*,
			geqo*, jit*, *vacuum*, effective_cache_size, hash_mem_multiplier, constraint_exclusion, cursor_tuple_fraction,
			default_statistics_target, plan_cache_mode, recursive_worktable_factor, synchronize_seqscans, default_table*,
			default_toast_compression, default_with_oids, temp_*, gin_pending_list_limit, commit_*, wal_*, checkpoint_*, max_*,
			backend_flush_after, io_combine_limit, file_copy_method`,
			Reason: "they tune plans and storage, and computation takes no time"},
		{Support: declared.Listed, Names: "synchronous_commit=off",
			Reason: "a real server can lose such a commit in a crash, and a restart here keeps it",
			Faults: evidence.Crashes},
		{Support: declared.Listed, Names: "synchronous_commit", Reason: "with remote_write or a computed value, a crash may lose a commit",
			Faults: evidence.Crashes, Assumption: "each commit is durable"},
		{Support: declared.Listed, Names: "synchronous_commit=local",
			Reason: "such a commit waits for no standby, whatever --lag says",
			Faults: []string{"failover"}},
		{Support: declared.Listed, Names: "tcp_keepalives_*, tcp_user_timeout",
			Reason: "the server here never ends the session of a client that it cannot reach",
			Faults: []string{"partition", "suspend", "together"}, Assumption: "the server's TCP timeouts do not end the session"},
		{Support: declared.Untested, Names: "session_replication_role", Reason: "it turns off the triggers by which changes are seen"},
	},
}

var functions = &declared.List{
	Title: "system function", Phrase: "the PostgreSQL function %s",
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: `pg_advisory_*, pg_try_advisory_*, pg_sleep*, pg_notify, pg_listening_channels,
			pg_is_in_recovery, pg_trigger_depth`,
			Reason: "locks, waits and notifications are those of the real session, on the primary"},
		{Support: declared.Harmless, Names: `pg_get_*, pg_*_is_*, pg_*_size, pg_size_*, pg_typeof, pg_basetype, pg_has_role,
			pg_*encoding*, pg_collation_*, pg_column_*, pg_index*, pg_partition_*, pg_relation_*, pg_tablespace_*, pg_sequence_*,
			pg_input_*, pg_describe_object, pg_identify_*, pg_options_to_table, pg_my_temp_schema, pg_is_other_temp_schema,
			pg_show_*, pg_timezone_*, pg_available_*, pg_event_trigger_*, pg_notification_queue_usage`,
			Reason: "they only describe the schema or a value"},
		{Support: declared.Listed, Names: `pg_backend_pid, pg_blocking_pids, pg_lock_status, txid_*, pg_current_*, pg_snapshot_*,
			pg_visible_in_snapshot, pg_xact_status, pg_last_*, pg_wal_lsn_diff, pg_stat_*, pg_control_*, pg_postmaster_start_time,
			pg_conf_load_time`,
			Reason: "its value is the real server's, and differs between runs"},
		{Support: declared.Listed, Names: "inet_client_*, inet_server_*",
			Reason: "it is NULL here; in production, all clients behind one host, NAT or pooler have the same address",
			Faults: evidence.Races, Assumption: "no decision depends on a connection's address"},
		{Support: declared.Untested, Names: "pg_terminate_backend, pg_cancel_backend",
			Reason: "the process IDs that clients get at their login are not the real ones"},
		{Support: declared.Untested, Names: "lo_*, loread, lowrite",
			Reason: "large objects are neither observed nor restored between runs"},
		{Support: declared.Untested, Names: "dblink*", Reason: "its connection is outside the simulation"},
	},
}

var views = &declared.List{
	Title: "system view", Phrase: "the PostgreSQL view %s",
	Entries: []declared.Entry{
		{Support: declared.Untested, Names: "pg_stat_replication, pg_stat_wal_receiver, pg_replication_slots",
			Reason: "the real server has no standby, whatever the flags say"},
		{Support: declared.Listed, Names: "pg_locks, pg_stat_*",
			Reason: "its process IDs and statistics differ from production, and what a program concludes from it is not judged as a lock"},
	},
	Others: declared.Entry{Support: declared.Harmless, Reason: "it describes the schema or the settings"},
}

var extensions = &declared.List{
	Title: "extension", Phrase: "the PostgreSQL extension %s",
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: `plpgsql, bloom, btree_gin, btree_gist, citext, cube, dict_*, earthdistance,
			fuzzystrmatch, hstore, intagg, intarray, isn, ltree, moddatetime, autoinc, insert_username, refint, tcn, pg_trgm,
			pgcrypto, seg, tablefunc, tsm_system_rows, unaccent, uuid-ossp, xml2, postgis*, vector`,
			Reason: "its types and functions run inside the session"},
		{Support: declared.Harmless, Names: `amcheck, pageinspect, pg_buffercache, pg_freespacemap, pg_prewarm, pg_stat_statements,
			pg_visibility, pg_walinspect, pgrowlocks, pgstattuple, sslinfo`,
			Reason: "it only inspects the server"},
		{Support: declared.Harmless, Names: "dblink, lo, *_fdw",
			Reason: "it counts only once a statement uses its functions or a foreign table"},
	},
	Others: declared.Entry{Support: declared.Untested,
		Reason: "background workers do not run, and only tables are restored between runs"},
}

var pooledParameters = &declared.List{
	Title: "startup parameter behind the pooler", Phrase: "the startup parameter %s", IgnoresCase: true,
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: strings.Join(trackedParameters, ","),
			Reason: "they follow the client from one server connection to the next"},
		{Support: declared.Harmless, Names: "extra_float_digits", Reason: "JDBC always sends it, so every pooler is told to ignore it"},
	},
	Others: declared.Entry{Support: declared.Listed,
		Reason: "it has no effect behind the pooler: PgBouncer refuses it, or drops it if it is in ignore_startup_parameters"},
}

var pooledState = &declared.List{
	Title: "session state behind the pooler", Phrase: "%s behind the pooler", IgnoresCase: true,
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: "SET time, SET names, SET " + strings.Join(trackedParameters, ", SET "),
			Reason: "they follow the client"},
		{Support: declared.Harmless, Names: "SET extra_float_digits, SET intervalstyle", Reason: "they only format values"},
		{Support: declared.Untested, Names: "SET characteristics, SET default_transaction_isolation",
			Reason: staysBehind + "; set the isolation level in each transaction"},
		{Support: declared.Untested, Names: weakerIsolation,
			Reason: "other clients get its server connection with that level; set the isolation level in each transaction"},
		{Support: declared.Untested, Names: lastValue, Reason: staysBehind + "; use RETURNING"},
		{Support: declared.Untested, Names: unnamedStatement,
			Reason: "it follows the client here, but PgBouncer may run another client's statement instead; put it between BEGIN and COMMIT"},
		{Support: declared.Listed, Names: namedStatement,
			Reason: "it follows the client here, but in PgBouncer only from 1.21 on, and with max_prepared_statements"},
	},
	Others: declared.Entry{Support: declared.Listed, Reason: staysBehind,
		Faults: []string{"contention"}, Assumption: "no transaction needs the session state of an earlier one"},
}

const staysBehind = "it stays with one server connection, which the client gets again here, but not in a busy pool"

var behaviours = &declared.List{
	Title: "behaviour",
	Entries: []declared.Entry{
		{Support: declared.Listed, Names: "the settings of the role *",
			Reason: "a session logs in as another role; if it has this one in production, name that in PGUSER or DATABASE_URL with " +
				"--env"},
		{Support: declared.Listed, Names: unseededUUIDs,
			Reason: "it does not use libuuid, so its values differ between runs; use Debian's or conda-forge's build"},
		{Support: declared.Listed, Names: computedSetting,
			Reason: "the server applies it, but it cannot be looked up in the list of settings"},
		{Support: declared.Untested, Names: "ALTER SYSTEM SET *",
			Reason: "the server does not reload its configuration; use ALTER DATABASE in the schema"},
		{Support: declared.Refused, Names: requiredTLS, Reason: "the server declines it; only the JavaScript drivers are served all the same"},
		{Support: declared.Untested, Names: "the foreign table *", Reason: "its rows are neither observed nor restored between runs"},
		{Support: declared.Untested, Names: childrenOf + "*",
			Reason: "a row is taken for the parent's when it is read, and for the child's when it is written; use the child, or PARTITION BY"},
		{Support: declared.Untested, Names: "the setting * of only some databases",
			Reason: "all names lead to one database here, which gets it; leave the other databases out of the schema"},
		{Support: declared.Listed, Names: earlyLogin,
			Reason: "it succeeds as soon as it connects here, but a real one gets error 57P03 until the recovery is over; retry after that too"},
		{Support: declared.Untested, Names: "ALTER ROLE SET *",
			Reason: "a login gets only those settings of its role that any user may set; use ALTER DATABASE in the schema"},
		{Support: declared.Listed, Names: "the row security of *, the connection limit of *",
			Reason: "every session runs as the owner of the tables, to whom it does not apply"},
		{Support: declared.Listed, Names: "the reads through *", Reason: "its role bypasses row security, by which reads are seen"},
		{Support: declared.Untested, Names: "the use of * in two PostgreSQL databases",
			Reason: "each database has its own tables and advisory locks, but here all names lead to one"},
		{Support: declared.Listed, Names: severalAddresses,
			Reason: "all lead to the primary here; a real replica lags even without a fault, and has its own advisory locks",
			Faults: evidence.Races, Assumption: "the addresses name one server"},
		{Support: declared.Listed, Names: unnamedPooler,
			Reason: "each connection keeps its session here, with its locks and settings; use --pooler transaction",
			Faults: evidence.Races, Assumption: "the pooler is in session mode"},
		{Support: declared.Listed, Names: sessionLock,
			Reason: "PgBouncer in transaction mode lends the session, with its lock, to other clients; use --pooler transaction",
			Faults: []string{"contention"}, Assumption: "no pooler shares the lock's session"},
		{Support: declared.Listed, Names: lateGrant,
			Reason: "a real session can get the error and keep the lock; unlock or disconnect after it, or use pg_advisory_xact_lock",
			Faults: []string{"contention"}, Assumption: "the program unlocks or disconnects after a cancelled wait"},
		{Support: declared.Listed, Names: keptRowAddress,
			Reason: "after more writes or a vacuum, a later version or another row gets it; use the primary key and a version column",
			Faults: evidence.Races, Assumption: "no ctid is reused"},
		{Support: declared.Untested, Names: fastPath,
			Reason: "its function is not known; drivers use it for large objects, which are not observed"},
		{Support: declared.Untested, Names: computedSQL,
			Reason: "the server runs it, but its settings, functions and checks are not seen; use a constant text with USING"},
		{Support: declared.Listed, Names: computedNames, Reason: "their rows are observed, but their definitions are not looked up"},
		{Support: declared.Untested, Names: "the missing * privilege of *, the limited privileges of *, the policies for *",
			Reason: "every session runs as the owner of the tables, so it reaches rows that this login may not"},
		{Support: declared.Untested, Names: setUpPrivileges, Reason: "they are not kept, and every session runs as the owner of the tables"},
		{Support: declared.Listed, Names: cachedSequence,
			Reason: "each session draws from its own block, so a reused connection can get a lower value, even under a lock; use CACHE 1",
			Faults: evidence.Races, Assumption: "sequence values need not rise"},
		{Support: declared.Listed, Names: sharedLastValue,
			Reason: "sequences are not raced here, and a real one may show a rival's value; use the result of nextval, or RETURNING",
			Faults: evidence.Races, Assumption: "nobody draws from a sequence while its last_value is used"},
		{Support: declared.Listed, Names: unloggedState,
			Reason: "a crash resets it here too, but may come before any work is committed; in production, numbers repeat and rows are gone",
			Faults: evidence.Crashes, Assumption: "unlogged tables and sequences may be reset"},
		{Support: declared.Listed, Names: manyConnections,
			Reason: "idle ones do not count here, but by default a real server admits 97, and PgBouncer 100",
			Faults: evidence.Races, Assumption: "the limit on connections is raised"},
		{Support: declared.Untested, Names: advancingSetval,
			Reason: "they are one step here, but a real rival can draw a value in between; use INCREMENT BY for blocks of numbers"},
		{Support: declared.Listed, Names: missingDetail,
			Reason: "row security, by which reads are seen, hides its columns and values here; go by the name of the constraint",
			Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: "nothing reads the DETAIL of an error"},
		{Support: declared.Untested, Names: frozenFunction,
			Reason: "a session may keep its result in a cached plan from the sixth execution on; declare it STABLE or VOLATILE"},
		{Support: declared.Listed, Names: frozenLiteral,
			Reason: "it keeps the time at which that was done, and many drivers do it after a few executions; use now() without quotes",
			Faults: slices.Concat(evidence.Races, []string{"short-pause", "kill"}), Assumption: "no statement with a quoted time is prepared"},
		{Support: declared.Listed, Names: racingSetval, Reason: "a real rival can draw a value after the new one is computed",
			Faults: evidence.Races, Assumption: "nobody draws from a sequence while it is set"},
		{Support: declared.Listed, Names: exclusionDeadlock + "," + deferredDeadlock,
			Reason: "the loser gets 23P01 or 23505 here, but of two real writes at once it can get 40P01",
			Faults: []string{"contention"}, Assumption: "the program handles deadlock errors"},
		{Support: declared.Listed, Names: repeatedSubquery,
			Reason: "with other statistics the write can take more rows than the limit; move the subquery into WITH"},
		{Support: declared.Listed, Names: surplusLocks,
			Reason: "with other statistics the function can run before a filter or LIMIT; pick the rows in WITH ... AS MATERIALIZED"},
		{Support: declared.Listed, Names: lockPerRow + "*",
			Reason: "one session holds them all, and with some thousands every acquire fails with \"out of shared memory\"; " +
				"commit in batches, or use FOR UPDATE",
			Faults: []string{"contention"}, Assumption: "the locks fit into max_locks_per_transaction"},
		{Support: declared.Listed, Names: smallSequence + "*",
			Reason: "each holder draws from it, and after its last value nextval fails or starts again; use bigint without MAXVALUE",
			Faults: []string{"contention"}, Assumption: "no sequence runs out of values"},
		{Support: declared.Listed, Names: notified, Reason: "they are delivered, but only what a tested listener writes is judged"},
	},
}
