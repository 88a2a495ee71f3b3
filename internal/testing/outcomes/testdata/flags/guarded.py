# Adds to a total under a lock. With the argument "checked", only the holder's write is accepted.
import sys
import time
import uuid

import redis

IF_HELD = "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call(%s) end"
db, me = redis.Redis(), uuid.uuid4().hex
if db.set("lock:total", me, nx=True, ex=10):
    total = int(db.get("total") or 0)
    time.sleep(1)
    if "checked" in sys.argv:
        db.eval(IF_HELD % "'set', KEYS[2], ARGV[2]", 2, "lock:total", "total", me, total + 1)
    else:
        db.set("total", total + 1)
    db.eval(IF_HELD % "'del', KEYS[1]", 1, "lock:total", me)
