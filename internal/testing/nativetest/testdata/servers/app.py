"""A counter for WSGI and ASGI servers. BUG=1 makes it release the lock whoever holds that."""

import os
import uuid
from collections.abc import Awaitable, Callable
from typing import Any

import redis

RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end"
db: Any = redis.Redis()


def count(method: str) -> int:
    """Return the status of the response."""
    token = uuid.uuid4().hex
    if method != "POST":
        return 405
    if not db.set("lock:n", token, nx=True, ex=10):
        return 409
    db.set("n", int(db.get("n") or 0) + 1)
    if os.environ.get("BUG"):
        db.delete("lock:n")  # BUG releases-foreign-lock
    else:
        db.eval(RELEASE, 1, "lock:n", token)
    return 200


def wsgi(request: dict[str, str], respond: Callable[..., object]) -> list[bytes]:
    """Serve one request."""
    respond(f"{count(request['REQUEST_METHOD'])} Done", [("Content-Length", "0")])
    return []


async def asgi(scope: dict[str, str], _: object, send: Callable[[object], Awaitable[None]]) -> None:
    """Serve one request."""
    if scope["type"] == "http":
        await send({"type": "http.response.start", "status": count(scope["method"])})
        await send({"type": "http.response.body"})
