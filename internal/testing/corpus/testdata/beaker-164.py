"""Updates a counter under the lock that Beaker's Redis backend uses to fill a cache entry."""

import os
import time

import redis
from beaker.ext.redisnm import RedisSynchronizer

db = redis.StrictRedis.from_url(os.environ["REDIS_URL"])
lock = RedisSynchronizer("visits", db)

lock.acquire_write_lock()
try:
    visits = int(db.get("visits") or 0)
    time.sleep(1)
    db.set("visits", visits + 1)
finally:
    lock.release_write_lock()
