"""Deposits money under a lock. The arguments are the name of a function and of a driver."""

import os
import sys
import time
import uuid
from typing import Any

OWNER = uuid.uuid4().hex
TAKE_LEASE = """INSERT INTO leases VALUES ('account', %s, now() + '10s', 1)
    ON CONFLICT (name) DO UPDATE
    SET owner = excluded.owner, expires_at = excluded.expires_at, fence = leases.fence + 1
    WHERE leases.expires_at <= now() RETURNING fence"""

if sys.argv[2] == "pg8000":
    import pg8000.dbapi as driver  # type: ignore[import-untyped]
else:
    import psycopg2 as driver  # type: ignore[import-untyped]


def run(sql: str, *values: object) -> Any:
    """Return the first value of the result, if there is one."""
    cursor = connection.cursor()
    cursor.execute(sql, values)
    row = cursor.fetchone() if cursor.description else None
    return row[0] if row else None


def deposit() -> None:
    balance = run("SELECT balance FROM accounts WHERE id = 1")
    time.sleep(1)
    run("UPDATE accounts SET balance = %s WHERE id = 1", balance + 10)


def session_lock() -> None:
    if run("SELECT pg_try_advisory_lock(%s)", 42):
        deposit()
        run("SELECT pg_advisory_unlock(%s)", 42)


def transaction_lock() -> None:
    run("BEGIN")
    run("SELECT pg_advisory_xact_lock(%s)", 42)
    deposit()
    run("COMMIT")


def fenced_lease() -> None:
    token = run(TAKE_LEASE, OWNER)
    if token is None:
        return
    balance = run(
        "UPDATE accounts SET fence = %s WHERE id = 1 AND fence <= %s RETURNING balance",
        token,
        token,
    )
    if balance is not None:
        time.sleep(1)
        run("UPDATE accounts SET balance = %s WHERE id = 1 AND fence <= %s", balance + 10, token)
    run(
        "UPDATE leases SET owner = NULL, expires_at = now() WHERE name = 'account' AND owner = %s",
        OWNER,
    )


try:
    connection = driver.connect(user=os.environ["PGUSER"], host=os.environ["PGHOST"])
    connection.autocommit = True
    globals()[sys.argv[1]]()
    connection.close()
except (driver.Error, OSError) as error:
    sys.exit(str(error))
