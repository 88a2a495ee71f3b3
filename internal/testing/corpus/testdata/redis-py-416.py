"""Two threads take seats under one Lock object, which the module creates once."""

import os
import time
from concurrent.futures import ThreadPoolExecutor

import redis

db = redis.StrictRedis.from_url(os.environ["REDIS_URL"])
seats_lock = db.lock("seats:lock", timeout=5)


def book(seats):
    with seats_lock:
        taken = int(db.get("seats:taken") or 0)
        time.sleep(1)
        db.set("seats:taken", taken + seats)


with ThreadPoolExecutor(2) as pool:
    list(pool.map(book, [1, 2]))
