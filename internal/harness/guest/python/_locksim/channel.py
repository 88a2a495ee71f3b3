"""The pipes to the simulator, and the fork server.

lockstep/protocol.go defines the messages. All processes with the same start are
alike up to their first request, which usually follows the imports. At that
point the interpreter becomes a server that forks each of them.
"""

import contextlib
import json
import os
from os import _exit, fork, killpg, read, write
from signal import SIGHUP, SIGKILL, raise_signal, signal
from typing import Any, NamedTuple, NoReturn

ANSWERS, REQUESTS = 3, 4
STOPPED = 42  # The exit status of a fork that was told to stop.

now = 0  # The microseconds since the process started.
wall: int | None = None  # The wall time, if it was read since the last request.
serving = False  # Whether this is the fork server, which the guards leave alone.
_must_fork = False


class Start(NamedTuple):
    """The description of a process."""

    file: str
    name: str
    pid: int
    args: list[str]
    env: list[str]
    seed: str


def await_start() -> Start:
    """Return the process that this interpreter is to run."""
    global _must_fork
    signal(SIGHUP, _die_with_simulator)
    message = _receive()
    _must_fork = message.pop("reuse")
    return Start(args=message.pop("args", []), **message)


def call(op: str, **fields: object) -> dict[str, Any]:
    """Make a request, and return its answer unless the process is stopped."""
    global now, wall
    ensure_forked()
    _send(json.dumps({"op": op, **fields}))
    answer = _receive()
    if "stop" in answer:
        _exit(STOPPED)
    now, wall = answer["now"], answer.get("wall")
    return answer


def end(op: str, **fields: object) -> NoReturn:
    """Make the last request of the process."""
    call(op, **fields)
    _exit(STOPPED)


def ensure_forked() -> None:
    """Start the fork server if that is still to do. Only its forks return."""
    global _must_fork, serving
    if not _must_fork:
        return
    _must_fork, serving = False, True
    offsets = _file_offsets()
    while child := fork():
        status = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
        if status < 0:
            raise_signal(-status)
        if status != STOPPED:
            _exit(status)
        for descriptor, offset in offsets.items():
            os.lseek(descriptor, offset, os.SEEK_SET)
        _send("idle")
        _receive()
    serving = False


def _file_offsets() -> dict[int, int]:
    """Return the positions in all open files, which forks share."""
    offsets = {}
    for descriptor in map(int, os.listdir("/dev/fd")):
        with contextlib.suppress(OSError):  # A pipe has no position.
            offsets[descriptor] = os.lseek(descriptor, 0, os.SEEK_CUR)
    return offsets


def _die_with_simulator(*_: object) -> None:
    global serving
    serving = True
    killpg(0, SIGKILL)  # The group consists of the interpreter and its fork.


def _send(line: str) -> None:
    data = line.encode() + b"\n"
    while data:
        data = data[write(REQUESTS, data) :]


def _receive() -> dict[str, Any]:
    line = b""
    while not line.endswith(b"\n"):
        part = read(ANSWERS, 1 << 15)
        if not part:
            _exit(0)
        line += part
    message: dict[str, Any] = json.loads(line.decode())
    return message
