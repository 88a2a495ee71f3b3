"""Bugs with MySQL's locks. The arguments are the name of a function, and "bug" or "twin"."""

import os
import sys
import time
import uuid
from typing import Any

import pymysql

BUG = sys.argv[2] == "bug"
OWNER = uuid.uuid4().hex
BALANCE = "SELECT balance FROM accounts WHERE id = 1"
STORE = "UPDATE accounts SET balance = %s WHERE id = 1"
ACQUIRE, RELEASE = "SELECT GET_LOCK('account', %s)", "DO RELEASE_LOCK('account')"


class Session:
    def __init__(self) -> None:
        self.db = pymysql.connect(host=os.environ["MYSQL_HOST"], user="x", autocommit=True)

    def run(self, sql: str, *values: object) -> Any:
        """Return the first value of the result, or else the number of rows."""
        with self.db.cursor() as cursor:
            count = cursor.execute(sql, values or None)
            row = cursor.fetchone()
            return row[0] if row else count

    def withdraw(self) -> None:
        balance = self.run(BALANCE)
        time.sleep(2)
        self.run(STORE, balance - 10)  # withdraws


def ignores_result(s: Session) -> None:
    if s.run(ACQUIRE, 1) == 1 or BUG:
        s.withdraw()
        s.run(RELEASE)


def releases_elsewhere(s: Session) -> None:
    other = Session() if BUG else s
    if s.run(ACQUIRE, 1) == 1:
        s.withdraw()
        other.run(RELEASE)  # releases_elsewhere


def reconnects(s: Session) -> None:
    if s.run(ACQUIRE, 1) == 1:
        balance = s.run(BALANCE)
        time.sleep(2)
        try:
            s.run("DO 0")
        except pymysql.OperationalError:
            if not BUG:
                return
            s = Session()
        s.run(STORE, balance - 10)  # reconnects
        s.run(RELEASE)


def releases_any_lease(s: Session) -> None:
    take = "UPDATE leases SET owner = %s, expires_at = NOW(3) + INTERVAL 10 SECOND"
    if s.run(take + " WHERE name = 'doc' AND expires_at < NOW(3)", OWNER):
        s.withdraw()
        free = "UPDATE leases SET owner = NULL, expires_at = NOW(3) WHERE name = 'doc'"
        s.run(free + ("" if BUG else f" AND owner = '{OWNER}'"))  # releases_any_lease


def owns_by_time(s: Session) -> None:
    token = f"{int(time.time() * 1000):x}" + ("" if BUG else OWNER)
    take = "UPDATE leases SET owner = %s, expires_at = NOW(3) + INTERVAL 10 SECOND"
    while not s.run(take + " WHERE name = 'doc' AND expires_at < NOW(3)", token):
        time.sleep(3)
    s.withdraw()
    free = "UPDATE leases SET owner = NULL, expires_at = NOW(3) WHERE name = 'doc'"
    s.run(free + " AND owner = %s", token)  # owns_by_time


def releases_any_claim(s: Session) -> None:
    lapsed = "expires_at < NOW(3)"
    if s.run(
        "INSERT INTO claims VALUES ('doc', %s, NOW(3) + INTERVAL 10 SECOND) ON DUPLICATE KEY UPDATE"
        f" owner = IF({lapsed}, VALUES(owner), owner),"
        f" expires_at = IF({lapsed}, VALUES(expires_at), expires_at)",
        OWNER,
    ):
        s.withdraw()
        free = "DELETE FROM claims WHERE name = 'doc'"
        s.run(free + ("" if BUG else f" AND owner = '{OWNER}'"))  # releases_any_claim


def ignores_duplicate(s: Session) -> None:
    s.run("DELETE FROM claims WHERE expires_at < NOW(3)")
    claim = "INSERT IGNORE INTO claims VALUES ('doc', %s, NOW(3) + INTERVAL 10 SECOND)"
    if s.run(claim, OWNER) or BUG:
        s.withdraw()
        s.run("DELETE FROM claims WHERE name = 'doc' AND owner = %s", OWNER)


def reads_unlocked(s: Session) -> None:
    s.run("BEGIN")
    balance = s.run(BALANCE + ("" if BUG else " FOR UPDATE"))
    s.run(STORE, balance - 10)  # reads_unlocked
    s.run("COMMIT")


def releases_before_commit(s: Session) -> None:
    if s.run(ACQUIRE, 10) == 1:
        s.run("BEGIN")
        s.withdraw()
        for sql in (RELEASE, "COMMIT") if BUG else ("COMMIT", RELEASE):
            s.run(sql)


def snapshot_before_lock(s: Session) -> None:
    s.run("BEGIN" if BUG else "DO 0")
    s.run("SELECT count(*) FROM jobs")
    if s.run(ACQUIRE, 10) == 1:
        s.withdraw()
        s.run("COMMIT")
        s.run(RELEASE)


def claims_outside_transaction(s: Session) -> None:
    s.run("DO 0" if BUG else "BEGIN")
    if s.run("SELECT id FROM jobs WHERE state = 'new' LIMIT 1 FOR UPDATE SKIP LOCKED"):
        s.withdraw()
        s.run("UPDATE jobs SET state = 'done' WHERE id = 1")
    s.run("COMMIT")


globals()[sys.argv[1]](Session())
