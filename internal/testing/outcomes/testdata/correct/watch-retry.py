# Adds to a balance with WATCH and MULTI, and tries again after a conflict.
import time

import redis

db = redis.Redis()
with db.pipeline() as pipe:
    while True:
        try:
            pipe.watch("balance")
            balance = int(pipe.get("balance") or 0)
            time.sleep(0.3)
            pipe.multi()
            pipe.set("balance", balance + 10)
            pipe.execute()
            break
        except redis.WatchError:
            pass
