# The key contains a fresh random part, so two copies never exclude each other.
import time
import uuid

import redis

store = redis.Redis()
lock = store.lock(f"lock:{uuid.uuid4().hex}:stock", timeout=10)
if lock.acquire(blocking=False):
    count = int(store.get("stock") or 0)
    time.sleep(1)
    store.set("stock", count + 1)
    lock.release()
