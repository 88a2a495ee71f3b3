"""Deposits money under a row lock. With the argument "buggy", it takes no lock.

With "subquery", it reads and writes in one statement, which is not atomic either.
"""

import os
import sys
import time

import pg8000.native  # type: ignore[import-untyped]


def deposit(db: pg8000.native.Connection) -> None:
    if "subquery" in sys.argv:
        raised = "SELECT balance + 10 FROM accounts WHERE id = 1"
        db.run(f"UPDATE accounts SET balance = ({raised}) WHERE id = 1")
        return
    lock = "" if "buggy" in sys.argv else " FOR UPDATE"
    db.run("BEGIN")
    [[balance]] = db.run("SELECT balance FROM accounts WHERE id = :id" + lock, id=1)
    time.sleep(1)
    db.run("UPDATE accounts SET balance = :new WHERE id = 1", new=balance + 10)  # BUG lost-update
    db.run("COMMIT")


try:
    with pg8000.native.Connection(os.environ["PGUSER"], host=os.environ["PGHOST"]) as connection:
        deposit(connection)
except (pg8000.native.Error, OSError) as error:
    sys.exit(str(error))
