# A correct lock that raises when it is taken; the caller lets the exception end the run.
import time

import redis

store = redis.Redis()
with store.lock("lock:invoice", timeout=10, blocking_timeout=0.2):
    total = int(store.get("total") or 0)
    time.sleep(1)
    store.set("total", total + 1)
