// Command service deposits money under each kind of PostgreSQL lock, through
// database/sql. It is correct unless -bug plants one of the bugs that the
// comments name.
package main

import (
	"context"
	"database/sql"
	"errors"
	"flag"
	"log"
	"os"
	"time"

	_ "github.com/jackc/pgx/v5/stdlib"
	_ "github.com/lib/pq"
)

var (
	driver  = flag.String("driver", "postgres", "postgres (lib/pq) or pgx")
	recipe  = flag.String("recipe", "session", "the kind of lock")
	bug     = flag.String("bug", "", "the bug to plant")
	markers = flag.Bool("markers", true, "log the lock's markers")
)

var recipes = map[string]func(context.Context, *sql.DB) error{
	"session": withSessionLock, "transaction": inTransaction, "row": inTransaction, "serializable": inTransaction,
	"lease": withLease, "fenced": withLease,
}

// querier is a pool, a connection or a transaction.
type querier interface {
	ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error)
	QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row
}

func main() {
	flag.Parse()
	db, err := sql.Open(*driver, os.Getenv("DATABASE_URL"))
	if err == nil {
		err = recipes[*recipe](context.Background(), db)
	}
	if err != nil {
		log.Fatal(err)
	}
}

func mark(verb string, err error) {
	if *markers {
		log.Print("lock: ", verb, " account ", err)
	}
}

func work() error {
	time.Sleep(time.Second)
	return nil
}

func deposit(ctx context.Context, q querier, work func() error) error {
	var balance int
	if err := q.QueryRowContext(ctx, "SELECT balance FROM accounts WHERE id = 1").Scan(&balance); err != nil {
		return err
	}
	if err := work(); err != nil {
		return err
	}
	_, err := q.ExecContext(ctx, "UPDATE accounts SET balance = $1 WHERE id = 1", balance+10) // BUG reconnect, BUG read-committed
	return err
}

func withSessionLock(ctx context.Context, db *sql.DB) error {
	conn, err := db.Conn(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	var worker, releaser querier = conn, conn
	switch *bug {
	case "reconnect":
		worker = db
	case "pooled-unlock":
		releaser = db
	}

	mark("acquire", nil)
	_, err = conn.ExecContext(ctx, "SELECT pg_advisory_lock($1)", 42)
	if mark("acquired", err); err != nil {
		return err
	}
	workErr := deposit(ctx, worker, work)
	mark("release", nil)
	_, err = releaser.ExecContext(ctx, "SELECT pg_advisory_unlock($1)", 42) // BUG pooled-unlock
	mark("released", err)
	return errors.Join(workErr, err)
}

func inTransaction(ctx context.Context, db *sql.DB) error {
	options := &sql.TxOptions{}
	if *recipe == "serializable" {
		options.Isolation = sql.LevelSerializable
	}
	tx, err := db.BeginTx(ctx, options)
	if err != nil {
		return err
	}
	lock := map[string]string{
		"transaction": "SELECT pg_advisory_xact_lock(hashtext('account'))",
		"row":         "SELECT FROM accounts WHERE id = 1 FOR UPDATE",
	}[*recipe]
	if lock == "" || *bug == "read-committed" {
		return finish(tx, deposit(ctx, tx, work))
	}

	mark("acquire", nil)
	_, err = tx.ExecContext(ctx, lock)
	if mark("acquired", err); err != nil {
		return finish(tx, err)
	}
	err = deposit(ctx, tx, work)
	mark("release", nil)
	err = finish(tx, err)
	mark("released", err)
	return err
}

func finish(tx *sql.Tx, err error) error {
	if err != nil {
		return errors.Join(err, tx.Rollback())
	}
	return tx.Commit()
}
