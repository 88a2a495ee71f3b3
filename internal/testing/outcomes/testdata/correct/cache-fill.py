# Fills a cache entry without a lock, and then does its work under one.
import json
import time

import redis

db = redis.Redis()
rates = db.get("cache:rates")
if rates is None:
    time.sleep(0.3)
    rates = json.dumps({"eur": 2, "fetched": time.time()})
    db.set("cache:rates", rates, ex=300)
with db.lock("lock:price", timeout=10, blocking_timeout=8):
    n = int(db.get("price") or 0)
    time.sleep(0.2)
    db.set("price", n + json.loads(rates)["eur"])
