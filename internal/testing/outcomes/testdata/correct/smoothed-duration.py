# Keeps a rough moving average of its run time outside the lock; a lost sample does not matter.
import time

import redis

db = redis.Redis()
lock = db.lock("lock:crawl", timeout=10)
if lock.acquire(blocking=False):
    time.sleep(1)
    db.incr("crawls")
    lock.release()
average = float(db.get("stats:average") or 0)
time.sleep(0.05)
db.set("stats:average", 0.8 * average + 0.2)
