# Waits for the lock by polling ten times a second, retries once after a broken connection, and sets
# the TTL in a second command.
import time
import uuid

import redis

db, me = redis.Redis(), uuid.uuid4().hex


def attempt():
    try:
        return db.set("lock:job", me, nx=True)
    except redis.ConnectionError:
        return db.set("lock:job", me, nx=True)


while not attempt():
    time.sleep(0.1)
db.expire("lock:job", 10)
time.sleep(1)
db.set("job", me)
db.eval(
    "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end",
    1,
    "lock:job",
    me,
)
