# Takes two locks in either order, but frees the first and starts again if the second stays busy.
import random
import socket
import time

import redis

db = redis.Redis()
order = ["lock:a", "lock:b"][:: 1 if socket.gethostname()[-1] in "13579" else -1]
for _ in range(20):
    first, second = (db.lock(name, timeout=10, sleep=0.02) for name in order)
    if first.acquire(blocking=False):
        if second.acquire(blocking_timeout=0.1):
            n = int(db.get("moves") or 0)
            time.sleep(0.3)
            db.set("moves", n + 1)
            second.release()
            first.release()
            break
        first.release()
    time.sleep(random.uniform(0.1, 0.5))
