"""Runs a Python program on the native runtime, where clocks, sockets and threads are the shim's.

It tells the shim who makes each request (_shim/python.c), and sends HTTPS as plain HTTP.
"""

import sys

sys.modules["_asyncio"] = None  # type: ignore[assignment]  # Its tasks cannot be followed.


def describe_caller() -> bytes:
    """Return the caller of a request in the format of _shim/described.c."""
    fields: dict[str, object] = {**callers.take_step(greenlets.current_actor())}
    steps = fields.pop("newSteps")
    return f"{json.dumps(steps)[1:-1]}\n{json.dumps(fields)[1:-1]}".encode()


def ask_aside(question: str) -> str:
    """Return the answer to a question that is no request, through _shim/paths.c."""
    return os.readlink("/proc/locksim/aside/" + question)


def print_crash(_type: object, error: BaseException, _traceback: object) -> None:
    """Stand in for sys.excepthook."""
    print(crashes.describe(error), end="", file=sys.stderr, flush=True)


def follow_threads() -> None:
    """Make each thread an actor of its own."""
    real_start, real_run = threading.Thread.start, vars(threading.Thread)["_bootstrap_inner"]

    def start(thread: threading.Thread) -> None:
        replace(thread, _locksim_flow=callers.spawn(thread=True))
        real_start(thread)

    def run(thread: threading.Thread) -> None:
        with callers.running(vars(thread)["_locksim_flow"]):
            real_run(thread)

    replace(threading.Thread, start=start, _bootstrap_inner=run)


if __name__ == "__main__":
    import os

    from _locksim import bytecode

    bytecode.install(ask_aside)

    import atexit
    import gc
    import json
    import threading

    from _locksim import (
        callers,
        crashes,
        greenlets,
        identity,
        machine,
        replace,
        tasks,
        tls,
        transports,
        wakers,
        workers,
    )
    from _locksim.entry import entry

    # Collecting the cycles of all modules at exit would take longer than most runs.
    atexit.register(gc.freeze)
    follow_threads()
    tasks.install()
    transports.install()
    wakers.install()
    workers.install()
    machine.install()
    tls.install_on_real_sockets()
    identity.install()
    replace(sys, _locksim_caller=describe_caller, excepthook=print_crash)
    entry.prepare(sys.argv[3:])
    entry.execute()
