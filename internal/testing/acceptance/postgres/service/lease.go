package main

import (
	"context"
	"crypto/rand"
	"database/sql"
	"errors"
	"time"
)

var errRefused = errors.New("no row matched")

// changed turns a statement that has changed no row into an error.
func changed(result sql.Result, err error) error {
	if err != nil {
		return err
	}
	if rows, err := result.RowsAffected(); err != nil || rows > 0 {
		return err
	}
	return errRefused
}

// hold runs a job under a lock, unless the lock is taken.
func hold(acquire, job, release func() error) error {
	mark("acquire", nil)
	err := acquire()
	if mark("acquired", err); err != nil {
		return err
	}
	jobErr := job()
	mark("release", nil)
	err = release()
	mark("released", err)
	return errors.Join(jobErr, err)
}

func withLease(ctx context.Context, db *sql.DB) error {
	const (
		takeOver = " ON CONFLICT (name) DO UPDATE SET owner = excluded.owner, expires_at = excluded.expires_at WHERE leases.expires_at < "
		byServer = "INSERT INTO leases VALUES ('account', $1, now() + '10s')" + takeOver + "now()"
		byClient = "INSERT INTO leases VALUES ('account', $1, $2)" + takeOver + "$3"
		extend   = "UPDATE leases SET expires_at = now() + '10s' WHERE name = 'account'"
		remove   = "DELETE FROM leases WHERE name = 'account'"
	)
	owner := rand.Text()
	acquire := func() error {
		if now := time.Now(); *bug == "client-clock" {
			return changed(db.ExecContext(ctx, byClient, owner, now.Add(10*time.Second), now)) // BUG client-clock
		}
		return changed(db.ExecContext(ctx, byServer, owner))
	}
	workAndRenew := func() error {
		if time.Sleep(time.Second); *bug == "foreign-renewal" {
			return changed(db.ExecContext(ctx, extend)) // BUG foreign-renewal
		}
		return changed(db.ExecContext(ctx, extend+" AND owner = $1", owner))
	}
	release := func() error {
		if *bug == "foreign-release" {
			return changed(db.ExecContext(ctx, remove)) // BUG foreign-release
		}
		return changed(db.ExecContext(ctx, remove+" AND owner = $1", owner))
	}
	if *recipe == "fenced" {
		return hold(acquire, func() error { return fencedDeposit(ctx, db) }, release)
	}
	return hold(acquire, func() error { return deposit(ctx, db, workAndRenew) }, release)
}

// fencedDeposit raises the fence as it reads, which shuts out all earlier readers.
func fencedDeposit(ctx context.Context, db *sql.DB) error {
	var balance, token int
	err := db.QueryRowContext(ctx, "UPDATE accounts SET fence = nextval('tokens') WHERE id = 1 RETURNING balance, fence").Scan(&balance, &token)
	if err != nil {
		return err
	}
	time.Sleep(time.Second)
	return changed(db.ExecContext(ctx, "UPDATE accounts SET balance = $2 WHERE id = 1 AND fence <= $1", token, balance+10))
}
