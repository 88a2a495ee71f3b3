# Logs the previous status and stores its own outside the lock; the last writer wins.
import socket
import time

import redis

db, me = redis.Redis(), socket.gethostname()
print("previous:", db.get("last-started"))
time.sleep(0.2)
db.set("last-started", me)
with db.lock("lock:sync", timeout=10, blocking_timeout=8):
    n = int(db.get("synced") or 0)
    time.sleep(0.5)
    db.set("synced", n + 1)
db.set("last-finished", me)
