"""Takes a lock without a TTL. uvicorn runs it on uvloop."""

import os
import uuid
from collections.abc import Awaitable, Callable

import redis.asyncio

from .job import RELEASE

store = redis.asyncio.Redis()


async def api(_scope: object, _receive: object, send: Callable[[object], Awaitable[None]]) -> None:
    key, token = "lock:order", uuid.uuid4().hex
    if await store.set(key, token, ex=10 if "FIXED" in os.environ else None, nx=True):  # bug
        await store.set("paid", "yes")
        await store.eval(RELEASE, 1, key, token)
    await send({"type": "http.response.start", "status": 200})
    await send({"type": "http.response.body"})
