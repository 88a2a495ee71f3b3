"""With BUG=late-expiry, a crash between SETNX and EXPIRE leaves a lock without a TTL."""

import os
import uuid
from collections.abc import Iterator
from contextlib import contextmanager

import redis
from django.conf import settings
from rest_framework.exceptions import APIException

TTL_SECONDS = 10
RELEASE = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0"

store = redis.Redis.from_url(settings.REDIS_URL)


class Busy(APIException):
    status_code = 409
    default_detail = "The show is busy."


def acquire(key: str, token: str) -> bool:
    if os.environ.get("BUG") == "late-expiry":
        return bool(store.setnx(key, token) and store.expire(key, TTL_SECONDS))
    return bool(store.set(key, token, nx=True, ex=TTL_SECONDS))


@contextmanager
def locked(key: str) -> Iterator[None]:
    token = uuid.uuid4().hex
    if not acquire(key, token):
        raise Busy
    try:
        yield
    finally:
        store.eval(RELEASE, 1, key, token)
