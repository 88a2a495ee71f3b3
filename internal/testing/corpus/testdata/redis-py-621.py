"""Builds the next report, and does not wait long for another worker that is doing so."""

import os
import time

import redis

db = redis.StrictRedis.from_url(os.environ["REDIS_URL"])

try:
    with db.lock("report:lock", timeout=30, blocking_timeout=2):
        edition = int(db.get("report:edition") or 0)
        time.sleep(3)
        db.set("report:edition", edition + 1)
except redis.exceptions.LockError as error:
    print("no report:", error)
