# Keeps its key as a cooldown after work that only prints, and frees it if there was nothing to do.
import time

import redis

db = redis.Redis()
for due in (False, True):
    lock = db.lock("lock:compact", timeout=60)
    if lock.acquire(blocking=False):
        if due:
            time.sleep(1)
            print("compacted")
        else:
            lock.release()
    time.sleep(1)
