# All copies use the same key.
import time

import redis

store = redis.Redis()
lock = store.lock("lock:stock", timeout=10)
if lock.acquire(blocking=False):
    count = int(store.get("stock") or 0)
    time.sleep(1)
    store.set("stock", count + 1)
    lock.release()
