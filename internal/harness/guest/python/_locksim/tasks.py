"""Makes each asyncio task and each job of a thread pool an actor of its own."""

import asyncio
import concurrent.futures
import socket
import sys
from collections.abc import Callable
from types import FrameType
from typing import Any

from . import callers, replace
from .threads import serial_hash

# These hand work to a task or a thread, and wait for it. Since Python 3.12 wait_for needs no task.
_DELEGATORS = {"wait_for", "to_thread"}


def _new_flow() -> callers.Flow:
    """Return the flow of the task or job that the calling function creates."""
    frame: FrameType | None = sys._getframe(2)
    while frame is not None and frame.f_globals.get("__package__") == "asyncio":
        if frame.f_code.co_name in _DELEGATORS:
            return callers.delegate()
        frame = frame.f_back
    return callers.spawn()


def _install_tasks() -> None:
    real_init, real_step = asyncio.Task.__init__, vars(asyncio.Task)["_Task__step"]

    def init(task: Any, *args: Any, **options: Any) -> None:
        task._locksim_flow = _new_flow()
        real_init(task, *args, **options)

    def step(task: Any, *args: object) -> None:
        with callers.running(task._locksim_flow):
            real_step(task, *args)

    replace(asyncio.Task, __init__=init, _Task__step=step)


def _install_thread_pool() -> None:
    real_submit = concurrent.futures.ThreadPoolExecutor.submit

    def submit(pool: Any, job: Callable[..., object], /, *args: object, **options: object) -> Any:
        flow = _new_flow()

        def run() -> object:
            with callers.running(flow):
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
