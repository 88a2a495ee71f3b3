# Fetches an access token with a POST if none is cached, and then works under a lock.
import time
import urllib.request

import redis

db = redis.Redis()
if not db.get("cache:token"):
    urllib.request.urlopen("http://auth/token", b"grant_type=client_credentials", timeout=5).close()
    db.set("cache:token", "t", ex=3000)
with db.lock("lock:import", timeout=10, blocking_timeout=8):
    time.sleep(0.5)
    db.incr("imports")
