"""Takes a lock without a TTL."""

import os
import uuid
from collections.abc import Callable

import redis

RELEASE = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0"


def export(work: Callable[[], object]) -> None:
    store, key, token = redis.Redis(), "lock:export", uuid.uuid4().hex
    if store.set(key, token, ex=10 if "FIXED" in os.environ else None, nx=True):  # bug
        work()
        store.set("export", "done")
        store.eval(RELEASE, 1, key, token)
