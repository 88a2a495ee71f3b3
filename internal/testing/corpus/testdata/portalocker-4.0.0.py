"""Counts a backup under portalocker's Redis lock, which is a subscription and has no TTL."""

import os
import time

import portalocker
import redis

db = redis.Redis.from_url(os.environ["REDIS_URL"], decode_responses=True)

with portalocker.RedisLock("backup", connection=db, timeout=30):
    backups = int(db.get("backups") or 0)
    time.sleep(1)
    db.set("backups", backups + 1)
