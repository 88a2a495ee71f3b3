"""Works through a batch, and renews the lock before each step."""

import os
import time

import redis
from sherlock import RedisLock

db = redis.StrictRedis.from_url(os.environ["REDIS_URL"])
lock = RedisLock("ledger", client=db, expire=5, timeout=30)

with lock:
    for _ in range(3):
        if not lock.renew():
            raise SystemExit("lost the lock")
        total = int(db.get("ledger:total") or 0)
        time.sleep(1)
        db.set("ledger:total", total + 1)
