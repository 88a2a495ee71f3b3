"""A correct job under a renewed lock. The name of a rule as its argument plants a bug."""

import secrets
import sys
import threading
import time
from collections.abc import Callable

import redis

IF_OWNER = 'if redis.call("get", KEYS[1]) == ARGV[1] then return'
RENEW = f'{IF_OWNER} redis.call("pexpire", KEYS[1], ARGV[2]) else return 0 end'
RELEASE = f'{IF_OWNER} redis.call("del", KEYS[1]) else return 0 end'
KEY, TTL = "lock:doc", 10_000
bug, token = sys.argv[1], secrets.token_hex()
db = redis.Redis()
done, lost = threading.Event(), threading.Event()


def succeeds(step: Callable[[], object]) -> bool:
    try:
        return bool(step())
    except redis.RedisError:
        return False


def acquire() -> object:
    return db.set(KEY, token, nx=True, px=TTL)


def renew() -> object:
    return db.eval(RENEW, 1, KEY, token, TTL)  # BUG renews-after-release


def release() -> object:
    if bug == "releases-foreign-lock":
        return db.delete(KEY)  # BUG releases-foreign-lock
    return db.eval(RELEASE, 1, KEY, token)


def keep_renewing() -> None:
    while not done.wait(3):
        if not succeeds(renew):
            lost.set()


print("lock: acquire doc")
if not succeeds(acquire):
    print("lock: acquired doc failed")
    sys.exit()
print("lock: acquired doc")
threading.Thread(target=keep_renewing, daemon=True).start()
if not lost.wait(4):
    succeeds(lambda: db.set("doc", token))
if bug != "renews-after-release":
    done.set()
print("lock: release doc")
print("lock: released doc", "" if succeeds(release) else "failed")
time.sleep(3)
