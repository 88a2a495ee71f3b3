"""Makes each asyncio task and each job of a thread pool an actor, until it is joined."""

import asyncio
import concurrent.futures
import socket
import sys
import threading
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


def _promise(future: object, flow: callers.Flow) -> None:
    """Note that the running actor has started a flow for the result of a future."""
    replace(future, _locksim_actors=(callers.running_actor(), flow.actor))


def _join_on(future_type: type, getter: str) -> None:
    """Let an actor follow what it has started, once a method has fetched the result.

    A lock that a task or a job acquires is thus held by the code that has waited for it. The one
    to fetch may be a callback of the loop, as in gather and run_in_executor.
    """
    real_get = getattr(future_type, getter)

    def get(future: Any, *args: object, **options: object) -> object:
        try:
            return real_get(future, *args, **options)
        finally:
            if "_locksim_actors" in vars(future) and future.done():
                starter, worker = vars(future).pop("_locksim_actors")
                starter.follow(worker)

    replace(future_type, **{getter: get})


def _install_tasks() -> None:
    real_init, real_step = asyncio.Task.__init__, vars(asyncio.Task)["_Task__step"]

    def init(task: Any, *args: Any, **options: Any) -> None:
        task._locksim_flow = _new_flow()
        _promise(task, task._locksim_flow)
        real_init(task, *args, **options)

    def step(task: Any, *args: object) -> None:
        with callers.running(task._locksim_flow):
            real_step(task, *args)

    replace(asyncio.Task, __init__=init, _Task__step=step)
    _join_on(asyncio.Task, "result")


def _install_thread_pool() -> None:
    real_submit = concurrent.futures.ThreadPoolExecutor.submit

    def submit(pool: Any, job: Callable[..., object], /, *args: object, **options: object) -> Any:
        flow = _new_flow()

        def run() -> object:
            with callers.running(flow):
                return job(*args, **options)

        future = real_submit(pool, run)
        _promise(future, flow)
        return future

    replace(concurrent.futures.ThreadPoolExecutor, submit=submit)
    for getter in ("result", "_get_snapshot"):  # asyncio uses the latter where Python has it.
        if hasattr(concurrent.futures.Future, getter):
            _join_on(concurrent.futures.Future, getter)


def _install_thread_join() -> None:
    real_join = threading.Thread.join

    def join(thread: Any, timeout: float | None = None) -> None:
        real_join(thread, timeout)
        if "_locksim_flow" in vars(thread) and not thread.is_alive():
            callers.running_actor().follow(thread._locksim_flow.actor)

    replace(threading.Thread, join=join)


async def _getaddrinfo(_loop: object, host: str, port: int, **options: int) -> object:
    return socket.getaddrinfo(host, port, **options)


def install() -> None:
    """Adapt asyncio, concurrent.futures, and the threads that are already adapted."""
    _install_tasks()
    _install_thread_pool()
    _install_thread_join()
    replace(asyncio.BaseEventLoop, getaddrinfo=_getaddrinfo)
    replace(asyncio.Future, __hash__=serial_hash)
    replace(concurrent.futures.Future, __hash__=serial_hash)
