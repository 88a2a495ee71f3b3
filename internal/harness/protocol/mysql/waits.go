package mysql

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"locksim/internal/harness/protocol/sqldb/stepped"
)

// wait is what a thread is blocked by.
type wait struct {
	blocked, onRow bool
	// identity changes if it goes on to wait for something else.
	identity string
	// deadline is when a wait for a row times out.
	deadline time.Duration
	// timedOut means that the current statement was cancelled for that.
	timedOut bool
}

// examineWait reports whether a blocked thread waits for a timer or another session, and sets the deadline of its turn.
func (d *driver) examineWait(turn *stepped.Turn, now time.Duration) (settled bool, err error) {
	if turn.Deadline != stepped.Never { // Every wait for a named lock or a table has one.
		rows, err := d.db.observer.query("SELECT group_concat(object_name ORDER BY 1) FROM performance_schema.metadata_locks " +
			"WHERE lock_status = 'PENDING' AND owner_thread_id = " + d.thread)
		if err != nil {
			return false, err
		}
		d.wait = wait{blocked: true, identity: rows[0][0]}
		return true, nil
	}
	// The lock on an inserted row is listed under the thread that first waits for it, so only transactions tell who holds it.
	edges, err := d.db.observer.query("SELECT requesting_engine_transaction_id, blocking_engine_transaction_id, " +
		"requesting_engine_lock_id, requesting_thread_id FROM performance_schema.data_lock_waits")
	own := slices.IndexFunc(edges, func(edge []string) bool { return edge[3] == d.thread })
	// One of the server's threads is about to choose the victim of a deadlock.
	if err != nil || own < 0 || waitsFor(edges, edges[own][0], edges[own][0], len(edges)) {
		return false, err
	}
	if identity := edges[own][2]; identity != d.identity {
		timeout, err := d.rowTimeout()
		if err != nil {
			return false, err
		}
		d.wait = wait{blocked: true, onRow: true, identity: identity, deadline: now + timeout}
	}
	// The server would time this out by the real clock. A cancellation also undoes just the statement.
	if turn.Deadline = d.deadline; now >= d.deadline {
		d.timedOut = true
		return false, d.Cancel()
	}
	return true, nil
}

// waitsFor reports whether one transaction waits for another, through a limited number of others.
func waitsFor(edges [][]string, waiter, holder string, limit int) bool {
	return limit > 0 && slices.ContainsFunc(edges, func(edge []string) bool {
		return edge[0] == waiter && (edge[1] == holder || waitsFor(edges, edge[1], holder, limit-1))
	})
}

func (d *driver) rowTimeout() (time.Duration, error) {
	rows, err := d.db.observer.query("SELECT variable_value FROM performance_schema.variables_by_thread " +
		"WHERE variable_name = 'innodb_lock_wait_timeout' AND thread_id = " + d.thread)
	if err != nil || len(rows) == 0 {
		return 0, fmt.Errorf("reading innodb_lock_wait_timeout: %w", cmp.Or(err, errors.New("it is not listed")))
	}
	seconds, err := strconv.Atoi(rows[0][0])
	return time.Duration(seconds) * time.Second, err
}
