# Keeps its key as a cooldown after it has sent a report, and frees it if there was nothing to send.
import time
import urllib.request

import redis

db = redis.Redis()
for _ in range(2):
    lock = db.lock("lock:report", timeout=60)
    if lock.acquire(blocking=False):
        if int(db.get("events") or 0) == 0:
            lock.release()
        else:
            urllib.request.urlopen("http://mail/reports", b"report", timeout=5).close()
    db.incr("events")
    time.sleep(1)
