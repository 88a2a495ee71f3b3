"""Uses up quota under a RedLock on one server."""

import os
import time

import redis
from redlock import RedLock

server = {"host": os.environ["REDIS_HOST"], "port": int(os.environ["REDIS_PORT"])}
db = redis.StrictRedis(**server)

try:
    with RedLock("quota:lock", connection_details=[server], ttl=10000):
        used = int(db.get("quota:used") or 0)
        time.sleep(1)
        db.set("quota:used", used + 1)
# Only the later version has an exception class of its own.
except Exception as error:
    print("quota not used:", error)
