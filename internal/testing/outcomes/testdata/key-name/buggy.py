# Reads before it locks. The key merely has "fenc" in its name.
import time

import redis

store = redis.Redis()
count = int(store.get("geofence:count") or 0)
lock = store.lock("lock:zones", timeout=10, blocking_timeout=6)
if lock.acquire():
    time.sleep(1)
    store.set("geofence:count", count + 1)
    lock.release()
