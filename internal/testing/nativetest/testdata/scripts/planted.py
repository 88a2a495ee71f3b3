"""Deposits money under an advisory lock, through libpq. The last argument plants a bug."""

import importlib
import sys
import time
from typing import Any

driver = importlib.import_module(sys.argv[1])
bug = sys.argv[2]


def connect() -> Any:
    connection = driver.connect("")
    connection.autocommit = True
    return connection.cursor()


def deposit(sql: Any) -> None:
    sql.execute("SELECT balance FROM accounts WHERE id = 1")
    (balance,) = sql.fetchone()
    time.sleep(1)
    update = "UPDATE accounts SET balance = %s WHERE id = 1"
    sql.execute(update, (balance + 1,))


def main() -> None:
    sql = connect()
    sql.execute("SELECT pg_try_advisory_lock(42)")
    if not sql.fetchone()[0]:
        return
    deposit(sql)
    releasing = connect() if bug == "releases-on-wrong-connection" else sql
    releasing.execute("SELECT pg_advisory_unlock(42)")  # BUG releases-on-wrong-connection
    time.sleep(3)


try:
    main()
except driver.Error as error:
    print(type(error).__name__)
