"""Waits for the lock, then draws a ticket number."""

import os
import time

import redis
import redis_lock

db = redis.StrictRedis.from_url(os.environ["REDIS_URL"])

with redis_lock.Lock(db, "tickets", expire=60):
    number = int(db.get("tickets:last") or 0)
    time.sleep(0.5)
    db.set("tickets:last", number + 1)
