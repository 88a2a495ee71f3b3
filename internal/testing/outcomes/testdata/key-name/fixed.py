# Reads under the lock.
import time

import redis

store = redis.Redis()
lock = store.lock("lock:zones", timeout=10, blocking_timeout=6)
if lock.acquire():
    count = int(store.get("geofence:count") or 0)
    time.sleep(1)
    store.set("geofence:count", count + 1)
    lock.release()
