# A thread renews a 6 s lock during 9 s of work; after a Redis error it tries again.
import threading
import time
import uuid

import redis

db, me, stop, lost = redis.Redis(), uuid.uuid4().hex, threading.Event(), threading.Event()
OWNED = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call(%s) end return 0"


def beat():
    while not stop.wait(1.5):
        try:
            if not db.eval(OWNED % "'expire', KEYS[1], 6", 1, "lock:scan", me):
                return lost.set()
        except redis.RedisError:
            pass


if db.set("lock:scan", me, nx=True, ex=6):
    threading.Thread(target=beat, daemon=True).start()
    for step in range(3):
        time.sleep(3.1)
        if lost.is_set():
            break
        db.set("scan", step)
    stop.set()
    db.eval(OWNED % "'del', KEYS[1]", 1, "lock:scan", me)
