# Waits for the lock by polling ten times a second, retries once after a broken connection, and sets
# the TTL with the key.
import time
import uuid

import redis

db, me = redis.Redis(), uuid.uuid4().hex


def attempt():
    try:
        return db.set("lock:job", me, nx=True, ex=10)
    except redis.ConnectionError:
        return db.set("lock:job", me, nx=True, ex=10)


while not attempt():
    time.sleep(0.1)
time.sleep(1)
db.set("job", me)
db.eval(
    "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end",
    1,
    "lock:job",
    me,
)
