// Mysql writes a report under a lease in a MySQL table. The lease's fencing token keeps a client that
// was paused from overwriting a newer report, and from releasing a newer lease.
package main

import (
	"crypto/rand"
	"database/sql"
	"errors"
	"log"
	"os"
	"time"

	_ "github.com/go-sql-driver/mysql"
)

func main() {
	db, err := sql.Open("mysql", os.Getenv("MYSQL_DSN"))
	if err == nil {
		err = report(db)
	}
	if err != nil {
		log.Fatal(err)
	}
}

func report(db *sql.DB) error {
	owner := rand.Text()
	// LAST_INSERT_ID(expr) hands the new token to the client, in the statement that acquires.
	result, err := db.Exec(`UPDATE leases SET owner = ?, expires_at = NOW(3) + INTERVAL 10 SECOND, fence = LAST_INSERT_ID(fence + 1)
		WHERE name = 'report' AND expires_at < NOW(3)`, owner)
	if err != nil {
		return err
	}
	fence, err := result.LastInsertId()
	if err != nil || fence == 0 {
		return err // Without an error, another client has the lease.
	}

	time.Sleep(time.Second)
	_, err = db.Exec("UPDATE reports SET author = ?, fence = ? WHERE id = 1 AND fence <= ?", owner, fence, fence)

	_, releaseErr := db.Exec("UPDATE leases SET owner = NULL, expires_at = NOW(3) WHERE name = 'report' AND owner = ? AND fence = ?", owner, fence)
	return errors.Join(err, releaseErr)
}
