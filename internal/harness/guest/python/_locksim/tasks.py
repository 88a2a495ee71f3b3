"""Makes each asyncio task and each job of a thread pool a flow of its own."""

import asyncio
import concurrent.futures
import socket
import sys
from collections.abc import Callable
from types import FrameType
from typing import Any

from . import callers, replace
from .threads import serial_hash


def _called_by_wait_for() -> bool:
    """Report whether wait_for is creating a task, as it does before Python 3.12."""
    frame: FrameType | None = sys._getframe(2)
    while frame is not None and frame.f_globals.get("__package__") == "asyncio":
        if frame.f_code.co_name == "wait_for":
            return True
        frame = frame.f_back
    return False


def _install_tasks() -> None:
    real_init, real_step = asyncio.Task.__init__, vars(asyncio.Task)["_Task__step"]

    def init(task: Any, *args: Any, **options: Any) -> None:
        inline = _called_by_wait_for()
        task._locksim_flow = (callers.current() if inline else callers.spawn(), inline)
        real_init(task, *args, **options)

    def step(task: Any, *args: object) -> None:
        with callers.running(*task._locksim_flow):
            real_step(task, *args)

    replace(asyncio.Task, __init__=init, _Task__step=step)


def _install_thread_pool() -> None:
    real_submit = concurrent.futures.ThreadPoolExecutor.submit

    def submit(pool: Any, job: Callable[..., object], /, *args: object, **options: object) -> Any:
        origin = callers.spawn()

        def run() -> object:
            with callers.running(origin):
                return job(*args, **options)

        return real_submit(pool, run)

    replace(concurrent.futures.ThreadPoolExecutor, submit=submit)


async def _getaddrinfo(_loop: object, host: str, port: int, **options: int) -> object:
    return socket.getaddrinfo(host, port, **options)


def install() -> None:
    """Adapt asyncio and concurrent.futures."""
    _install_tasks()
    _install_thread_pool()
    replace(asyncio.BaseEventLoop, getaddrinfo=_getaddrinfo)
    replace(asyncio.Future, __hash__=serial_hash)
    replace(concurrent.futures.Future, __hash__=serial_hash)
