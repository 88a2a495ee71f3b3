"""Releases without an owner check."""

import os
import uuid
from collections.abc import Callable

import redis

RELEASE = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0"


def export(work: Callable[[], object]) -> None:
    store, key, token = redis.Redis(), "lock:export", uuid.uuid4().hex
    if not store.set(key, token, ex=10, nx=True):
        return
    work()
    store.set("export", "done")
    if "FIXED" in os.environ:
        store.eval(RELEASE, 1, key, token)
    else:
        store.delete(key)  # bug
