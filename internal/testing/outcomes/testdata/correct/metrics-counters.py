# Counts its attempts and its waiting time beside a correct lock.
import time

import redis

db = redis.Redis()
lock, began = db.lock("lock:index", timeout=10), time.monotonic()
for _ in range(20):
    db.incr("metrics:attempts")
    if lock.acquire(blocking=False):
        waited = round(time.monotonic() - began, 1)
        n = int(db.get("indexed") or 0)
        time.sleep(1)
        db.set("indexed", n + 1)
        lock.release()
        db.set("metrics:last-wait", waited)
        break
    db.incr("metrics:busy")
    time.sleep(0.3)
