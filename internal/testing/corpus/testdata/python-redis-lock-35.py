"""Runs an import that outlasts the TTL, under a lock that renews itself."""

import os
import time

import redis
import redis_lock

db = redis.StrictRedis.from_url(os.environ["REDIS_URL"])

with redis_lock.Lock(db, "import", expire=3, auto_renewal=True):
    imports = int(db.get("imports") or 0)
    time.sleep(5)
    db.set("imports", imports + 1)
