"""Two requests to one process share an owner, so both get the lock. uvicorn runs it on uvloop."""

import asyncio
import os
import uuid
from collections.abc import Awaitable, Callable

import redis.asyncio

from .job import RELEASE

store = redis.asyncio.Redis()
PROCESS = uuid.uuid4().hex


async def credit() -> bool:
    key, owner = "lock:wallet", uuid.uuid4().hex if "FIXED" in os.environ else PROCESS
    if not await store.set(key, owner, ex=10, nx=True) and await store.get(key) != owner.encode():
        return False
    total = int(await store.get("total") or 0)
    await asyncio.sleep(1)
    await store.set("total", total + 1)  # bug
    await store.eval(RELEASE, 1, key, owner)
    return True


async def api(_scope: object, _receive: object, send: Callable[[object], Awaitable[None]]) -> None:
    await send({"type": "http.response.start", "status": 200 if await credit() else 409})
    await send({"type": "http.response.body"})
