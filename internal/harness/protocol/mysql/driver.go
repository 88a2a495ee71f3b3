package mysql

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"locksim/internal/harness/protocol/mysql/dialect"
	"locksim/internal/harness/protocol/mysql/wire"
	"locksim/internal/harness/protocol/sqldb"
	"locksim/internal/harness/protocol/sqldb/sqltext"
	"locksim/internal/harness/protocol/sqldb/stepped"
)

// doNothing takes the place of a statement that is played back.
const doNothing = "DO 0"

// unknownThread is the error ER_NO_SUCH_THREAD.
const unknownThread = 1094

// driver is the [sqldb.Driver] of a connection's thread.
type driver struct {
	*sqldb.Session
	db   *instance
	link *link
	seed uint64
	// thread is its number in performance_schema, and database the one that it has begun in.
	thread, database string
	// wanted is the program's name for that database.
	wanted string
	// login is the client's until it has been answered.
	login *wire.Login
	// modeStatement is the last that has set its sql_mode, or "".
	modeStatement string
	sharing       sharing
	capacity      capacity
	replacements  replacements
	// level is that of its open transaction, as asked for after levelAsked others had ended.
	level      string
	levelAsked int
	// reply is that to the current call, and partial the beginning of an incomplete packet of it.
	reply   wire.Reply
	partial []byte
	transaction
	wait
	// statementDeadline is when max_execution_time ends the current statement, or stepped.Never.
	statementDeadline  time.Duration
	terminated, exited bool
	// rollsBack means that the next packet of the server answers a ROLLBACK that the client has not sent.
	rollsBack bool
}

func (db *instance) Open(x *sqldb.Session, seed uint64) (sqldb.Driver, error) {
	d := &driver{Session: x, db: db, seed: seed, statementDeadline: stepped.Never}
	db.drivers = append(db.drivers, d)
	if len(db.drivers) > 1 {
		return d, nil
	}
	current := settingUp
	if x.Observed() {
		current = running
	}
	_, err := db.observer.query(seedingOfUUIDs(seed, current))
	return d, err
}

func (d *driver) command() *command { return d.Current().Detail.(*command) }

func (d *driver) Send(data []byte) {
	p, _, _ := wire.Next(data)
	x := d.command()
	d.db.usesNamedLocks = d.db.usesNamedLocks || mayTakeNamedLock(string(p.Body))
	d.reply, d.statementBegins = wire.Reply{Command: x.code}, len(d.open)
	d.changedTables, d.replacements = nil, replacements{unchangedBefore: d.replacements.unchanged}
	d.capacity.checkStream()
	switch {
	case x.code == 0:
		d.login = new(wire.ParseLogin(p.Body))
		d.checkConnections()
		return
	case d.Current().Rejected:
		p, d.reply.Command = d.injectError(), wire.Query
	case d.Current().Played != nil:
		p, d.reply.Command = wire.Command(wire.Query, doNothing), wire.Query
	case x.code == wire.InitDB:
		d.wanted = string(p.Body[1:])
		d.database = d.db.databaseFor(d.wanted)
		p = wire.Command(wire.InitDB, d.database)
	case x.code == wire.Query || x.code == wire.Prepare:
		p = wire.Command(x.code, dialect.ReportReads(dialect.ForOldDrivers(x.sql), d.conditionFor))
	}
	d.reply.Done = x.code == wire.CloseStatement || x.code == wire.SendLongData
	d.link.Send(p.Bytes())
}

// logIn starts the thread, and returns the server's answer to the client. Any user and password are accepted.
func (d *driver) logIn(wall, monotonic time.Duration) (answer []byte, err error) {
	if d.link, err = connect(d.db.server, d.seed, wall, monotonic); err != nil {
		return nil, err
	}
	d.wanted = d.login.Database
	d.login.Database = d.db.databaseFor(d.login.Database)
	d.link.Send(d.login.As(user).Bytes())
	if answer, err = d.link.runUntilIdle(monotonic); err != nil {
		return nil, err
	}
	if _, err := d.link.exchange(wire.Query, wire.Command(wire.Query, seedingOfRand(d.seed)), monotonic); err != nil {
		return nil, fmt.Errorf("logging in: %w: %q", err, answer)
	}
	rows, err := d.db.observer.queryf("SELECT ps_thread_id(%d)", d.link.id())
	if err != nil {
		return nil, err
	}
	if d.login.Scrambled {
		answer = wire.AcceptScramble(answer)
		behaviours.CheckIf(d.HasRestarted(), d.Current().UseOfServer(), uncachedLogin)
	}
	d.thread, d.database, d.login = rows[0][0], d.login.Database, nil
	return answer, nil
}

func (d *driver) Hangup() error {
	d.capacity.checkStream()
	if d.link == nil {
		return nil
	}
	return d.link.Hangup()
}

func (d *driver) Cancel() error {
	_, err := d.db.observer.queryf("KILL QUERY %d", d.link.id())
	// A thread that is ending can no longer be named, although it may still wait for one of the server's own.
	if refusal, ok := errors.AsType[*wire.Error](err); ok && refusal.Code == unknownThread {
		return nil
	}
	return err
}

func (d *driver) Terminate() (err error) {
	if d.terminated = true; d.blocked {
		err = d.Cancel()
	}
	return errors.Join(err, d.Hangup())
}

func (d *driver) Run(wall, monotonic time.Duration) (turn sqldb.Turn, err error) {
	var answer []byte
	if d.login != nil {
		if answer, err = d.logIn(wall, monotonic); err != nil {
			return turn, err
		}
	}
	before := d.wait
	ran, err := d.runUntilSettled(wall, monotonic)
	if d.exited = ran.Exited; err != nil || d.terminated {
		return sqldb.Turn{Exited: ran.Exited}, err
	}
	turn = sqldb.Turn{Deadline: ran.Deadline, ByWallClock: d.blocked && !d.onRow, Exited: ran.Exited}
	if d.Current() != nil {
		if err := d.takeNotes(ran.Notes); err != nil {
			return turn, err
		}
		if turn.Output, turn.Ready, err = d.filterReply(append(answer, d.withoutRollback(ran.Output)...)); err != nil {
			return turn, err
		}
	} else {
		turn.Output = ran.Output // It says why the server closes the connection.
	}
	if d.blocked && d.statementDeadline < turn.Deadline {
		turn.Deadline, turn.ByWallClock = d.statementDeadline, false
	}
	if turn.Ready || turn.Exited {
		d.timedOut = false
	}
	// The server does not say whom it wakes, so each waiter gets a look whenever anything has happened.
	if !d.blocked || d.wait.identity != before.identity {
		for _, other := range d.db.drivers {
			if other != d && other.blocked && !other.exited {
				turn.Woken = append(turn.Woken, other.Session)
			}
		}
	}
	return turn, nil
}

// runUntilSettled gives the thread turns until it waits for its client, a timer or another session. A
// wait for one of the server's own threads takes no simulated time.
func (d *driver) runUntilSettled(wall, monotonic time.Duration) (all stepped.Turn, err error) {
	all.Blocked = true
	turns := 0
	run := func() error {
		if !all.Blocked {
			return nil
		}
		turn, err := d.link.Run(wall, monotonic)
		turn.Output, turn.Notes = append(all.Output, turn.Output...), append(all.Notes, turn.Notes...)
		all, turns = turn, turns+1
		return err
	}
	// A thread that waits for one of InnoDB's latches may hold another, which the observer needs to look at it.
	d.db.observer.whileBlocked = run
	defer func() { d.db.observer.whileBlocked = nil }()
	for began := time.Now(); time.Since(began) < patience; {
		if err := run(); err != nil || !all.Blocked {
			d.wait = wait{timedOut: d.timedOut}
			return all, err
		}
		examined, turnsBefore := all, turns
		settled, err := d.examineWait(&examined, monotonic)
		if err != nil || settled && !d.terminated && turns == turnsBefore {
			return examined, err
		}
		if d.terminated {
			if err := d.Cancel(); err != nil {
				return all, err
			}
		}
		time.Sleep(nap)
	}
	return all, errStuck
}

func (d *driver) Locks() (locks sqldb.Locks, err error) {
	rows, err := d.namedLocks()
	for _, row := range rows {
		if row[1] == "GRANTED" {
			locks.Named = append(locks.Named, row[0])
		} else if d.blocked {
			locks.Awaited = row[0]
		}
	}
	if locks.Waits = d.blocked && (d.onRow || locks.Awaited != ""); d.InTransaction {
		locks.Transactions = []string{fmt.Sprint("transaction ", d.ended)}
	}
	d.named, d.namedBefore = locks.Named, d.named
	return locks, err
}

func mayTakeNamedLock(sql string) bool { return strings.Contains(strings.ToLower(sql), "get_lock") }

// namedLocks returns the name and status of each that the session has or awaits. Asking costs more than most statements.
func (d *driver) namedLocks() ([][]string, error) {
	if !d.db.usesNamedLocks {
		return nil, nil
	}
	return d.db.observer.query("SELECT object_name, lock_status FROM performance_schema.metadata_locks " +
		"WHERE object_type = 'USER LEVEL LOCK' AND owner_thread_id = " + d.thread + " ORDER BY 1")
}

// LockedRows implements [sqldb.Driver]. A locking read reports only the rows that it has locked.
func (d *driver) LockedRows([]string) (keys []string, err error) {
	for _, t := range d.db.public {
		keys = append(keys, d.Current().RowsRead(t)...)
	}
	return keys, nil
}

// Complete implements [sqldb.Driver]. A statement may discard the result of its release.
func (d *driver) Complete() error {
	c := d.Current()
	c.ReadsLatest = c.Tokens.LocksRows() && !c.Tokens[1:].Has("select")
	d.checkSteps(c)
	d.checkSharing(c)
	d.checkCovering(c)
	behaviours.CheckIf(d.replacements.unchangedBefore > 0 && c.Tokens.Has("row_count"), c.Use(), replacedCount)
	behaviours.CheckIf(slices.ContainsFunc(c.Tokens.Statements(), sqltext.Tokens.ReadsAssignmentOfJoin), c.Use(), joinedAssignment)
	d.noteMode(c)
	d.checkCapacity(c)
	d.noteUnseenReads(c)
	if c.Tokens.Has("release_lock") && !c.Failed {
		c.NotOwner = slices.Equal(d.named, d.namedBefore) && (len(d.named) == 0 || c.Reply == "0" || c.Reply == "NULL")
	}
	isRepeat, meetsBatch := !c.ReadsLatest && d.RepeatsQuery(), c.SearchesRivalsBatch()
	if !isRepeat && !meetsBatch {
		return nil
	}
	level, err := d.isolationLevel()
	c.Frozen, c.UnlocksMisses = isRepeat && level == "REPEATABLE READ", meetsBatch && strings.HasPrefix(level, "READ ")
	return err
}

// isolationLevel returns that of the session's current or last transaction, or "". SET TRANSACTION can make it differ from the variable.
func (d *driver) isolationLevel() (string, error) {
	if d.level != "" && d.levelAsked == d.ended && d.InTransaction {
		return d.level, nil
	}
	rows, err := d.db.observer.query("SELECT isolation_level FROM performance_schema.events_transactions_current " +
		"WHERE thread_id = " + d.thread)
	if err != nil || len(rows) == 0 {
		return "", err
	}
	if d.InTransaction {
		d.level, d.levelAsked = rows[0][0], d.ended
	}
	return rows[0][0], nil
}

// variable returns the session's value of a system variable.
func (d *driver) variable(name string) (string, error) {
	rows, err := d.db.observer.queryf("SELECT variable_value FROM performance_schema.variables_by_thread "+
		"WHERE variable_name = '%s' AND thread_id = %s", name, d.thread)
	if err != nil || len(rows) == 0 {
		return "", fmt.Errorf("reading %s: %w", name, cmp.Or(err, errors.New("it is not listed")))
	}
	return rows[0][0], nil
}
