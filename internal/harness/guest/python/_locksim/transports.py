"""Makes uvloop send each request while the task that writes it is still on the stack.

Up to 0.22, uvloop buffers a write for a later callback, unless it exceeds the high-water mark of
its transport. With a mark of 0 it sends at once, as asyncio and uvloop 0.24 do.
"""

import asyncio
import functools
from collections.abc import Awaitable, Callable
from typing import Any

from . import replace

_Connect = Callable[..., Awaitable[tuple[asyncio.Transport, object]]]


def _unbuffered(real_connect: _Connect) -> _Connect:
    @functools.wraps(real_connect)
    async def connect(*args: object, **options: object) -> tuple[asyncio.Transport, object]:
        transport, protocol = await real_connect(*args, **options)
        # A TLS transport pauses its protocol at the mark, not above it, and so would never resume.
        if not transport.is_closing() and transport.get_extra_info("sslcontext") is None:
            transport.set_write_buffer_limits(0)
        return transport, protocol

    return connect


def install() -> None:
    """Adapt uvloop.Loop once the program imports it."""

    def adapt(loop: Any, /, **options: object) -> None:
        super(asyncio.AbstractEventLoop, loop).__init_subclass__(**options)
        if loop.__module__ == "uvloop":
            for name in "create_connection", "create_unix_connection":
                setattr(loop, name, _unbuffered(getattr(loop, name)))

    replace(asyncio.AbstractEventLoop, __init_subclass__=classmethod(adapt))
