# A rate-limit key that is left to expire comes before a correct lock.
import time

import redis

store = redis.Redis()
if store.set("refresh:throttle", 1, ex=5, nx=True):
    lock = store.lock("refresh:lock", timeout=5)
    if lock.acquire(blocking=False):
        time.sleep(0.1)
        store.set("choice", "a")
        lock.release()
