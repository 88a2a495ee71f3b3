"""Updates a stock level under the Lock class itself, without the client's lock method."""

import os
import time

import redis
from redis.lock import Lock

db = redis.StrictRedis.from_url(os.environ["REDIS_URL"])

with Lock(db, "stock:lock", timeout=10):
    level = int(db.get("stock:level") or 0)
    time.sleep(1)
    db.set("stock:level", level + 1)
