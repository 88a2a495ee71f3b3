# Each instance adds its count to the hour's bucket under the bucket's lock, and asks for a refresh.
import time
import urllib.request

import redis

db, hour = redis.Redis(), time.strftime("%Y%m%d%H")
with db.lock(f"lock:bucket:{hour}", timeout=3600, blocking_timeout=20):
    n = int(db.get(f"bucket:{hour}") or 0)
    time.sleep(0.5)
    db.set(f"bucket:{hour}", n + 3)
    urllib.request.urlopen("http://dashboard/refresh", b"", timeout=5).close()
