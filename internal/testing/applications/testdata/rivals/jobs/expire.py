# Expires an open order. It trusts what it has read before it had the lock, unless CHECK=again.
import os

import redis

store = redis.Redis.from_url(os.environ["REDIS_URL"])

if not store.exists("order:7"):
    with store.lock("lock:order:7", timeout=10, sleep=0.5):
        if os.environ.get("CHECK") != "again" or not store.get("order:7"):
            store.pipeline().set("order:7", "expire").incr("count:expire").execute()
