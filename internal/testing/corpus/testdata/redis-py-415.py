"""Adds a deposit to a balance under redis-py's lock."""

import os
import time

import redis

db = redis.StrictRedis.from_url(os.environ["REDIS_URL"])

with db.lock("account:7:lock", timeout=5):
    balance = int(db.get("account:7:balance") or 0)
    time.sleep(1)
    db.set("account:7:balance", balance + 1)
