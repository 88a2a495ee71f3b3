// Package sql models locks in a database: a lease table with a fencing token ([Lease]),
// advisory locks and GET_LOCK ([Advisory]), application rows ([Row]) and a table of job
// runs ([JobRuns]). [Documents] and [Inbox] are protected resources, which can share the
// lock's [Database].
//
// # What is modelled
//
// A small engine that parses no SQL: a statement is a Go value, labelled in the history. It
// has versioned rows, atomic commit and rollback, row locks (FOR UPDATE, SKIP LOCKED,
// UPDATE), unique keys, user-level locks, sessions and deadlock detection. Waiters are
// served in FIFO order.
//
// A statement takes no server time. A transaction sees a snapshot from the start of each
// statement (read committed) or of its first (repeatable read). An UPDATE waits for a
// locked row and then re-evaluates it.
//
// A session is a connection (sim.Conn). When it ends, its transaction is rolled back and
// its locks are freed. The server notices a process crash after one network hop, and a
// partitioned or suspended client at the first unanswered keepalive. It never notices a
// paused process, whose kernel still answers (measured: a stopped client of PostgreSQL 15
// keeps its lock forever). MySQL, MariaDB and PgBouncer also close long-idle sessions (see
// [Advisory.IdleTimeout]).
//
// # Dialects
//
// These were measured on PostgreSQL 15, MariaDB 10.11 and MySQL 9.7, and each has a test.
//
//   - The token comes from RETURNING in PostgreSQL. The others use LAST_INSERT_ID(), which
//     keeps its old value if the UPDATE matches no row.
//   - now() is the start of the transaction in PostgreSQL, and of the statement in the
//     others. A lease cannot be acquired at exactly expires_at.
//   - A TIMESTAMP without time zone compares local times.
//   - GET_LOCK in MySQL: names are case-insensitive, up to 64 characters; an empty name is
//     error 3057; a negative timeout waits forever; fractions of a second are ignored; a
//     jump of the clock moves the timeout; a deadlock is error 3058.
//   - GET_LOCK in MariaDB: names are case-sensitive, although its documentation says
//     otherwise, and up to 192 characters; an empty name or a negative timeout gives NULL;
//     fractions count; a deadlock is error 1213.
//   - PostgreSQL's advisory locks have 64-bit keys and are reentrant. ROLLBACK frees only
//     transaction-level ones. An unlock from another session returns false.
//   - A deadlock is error 1213 immediately, or 40P01 in PostgreSQL after a second.
//   - InnoDB gives up a wait for a row after 50 s, with error 1205. PostgreSQL waits forever.
//   - PgBouncer in transaction pooling can put two clients on one session, route an unlock
//     to another, and keep a lock after all clients have left.
//
// # Differences from the real servers
//
//   - A connection opens instantly with its first statement. A blocked statement is
//     cancelled when its client disappears; PostgreSQL would keep waiting.
//   - TCP keepalive probes every two hours and gives up immediately. Linux retries nine
//     times over 11 minutes.
//   - SERIALIZABLE is not modelled; for single-row statements it equals REPEATABLE READ.
//     Nor are InnoDB's gap locks, or the deadlock errors that MariaDB gave in 2 of 400
//     inserts into an empty table.
//   - An UPDATE that does not match the committed row returns 0 rows immediately, even
//     where InnoDB would wait for the row lock. The InnoDB deadlock victim is always the
//     transaction that closes the cycle.
//   - GET_LOCK rejects a long name with error 4163 in MariaDB too.
//   - An acknowledged commit is durable. A standby is promoted only once, and its primary
//     never returns. Resources stay on the first server.
//   - PgBouncer runs on the database's machine and adds no latency. It reuses connections
//     last-in, first-out, without a reset query in transaction pooling. Its server_lifetime
//     (1 h) frees a working holder's locks.
//   - Not modelled are server_reset_query_always, synchronous replication, statement and
//     idle-in-transaction timeouts, and innodb_snapshot_isolation, with which recent releases
//     of MariaDB reject a lost update.
//   - Failover (except under JobRuns), Galera, the idle timeouts of MariaDB and PgBouncer, and
//     restarting an unfinished job run follow the documentation and were not measured.
package sql
