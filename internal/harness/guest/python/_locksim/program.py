"""The identity of a process, its output, and its way from start to exit."""

import atexit
import encodings.idna  # noqa: F401 (Otherwise every fork would import it.)
import io
import os
import platform
import re
import resource
import sys
import uuid
import zlib
from base64 import b64encode
from typing import Any, NoReturn

from . import callers, channel, crashes, guards, replace, signals, threads
from .entry import entry

MEMORY_LIMIT = 2 << 30  # lockstep sets it. It includes the untouched stacks of threads.
_ADDRESS = re.compile(rb"(?<= at 0x)[0-9a-f]{6,}")


def _print(data: bytes) -> int:
    # The addresses in default reprs differ from one interpreter to the next.
    text = _ADDRESS.sub(b"0", data)
    if not channel.add_to_batch(text):
        channel.call("print", data=b64encode(text).decode(), **callers.take_step())
    return len(data)


class _Output(io.RawIOBase):
    def __init__(self, descriptor: int, name: str) -> None:
        self._descriptor, self.name = descriptor, name

    def fileno(self) -> int:
        return self._descriptor

    def writable(self) -> bool:
        return True

    def write(self, data: Any) -> int:
        return _print(bytes(data))


def _install_output() -> None:
    for descriptor, name in (1, "stdout"), (2, "stderr"):
        raw = _Output(descriptor, f"<{name}>")
        stream = io.TextIOWrapper(raw, "utf-8", "backslashreplace", line_buffering=True)
        replace(sys, **{name: stream, f"__{name}__": stream})
    write = os.write
    replace(os, write=lambda fd, data: _print(data) if fd in (1, 2) else write(fd, data))


def _kill(pid: int, number: int) -> None:
    if pid != os.getpid():
        guards.refuse("a signal to another process")
    if number:
        signals.raise_signal(number)


def prepare(start: channel.Start) -> None:
    """Give the process its arguments, environment, identity and output."""
    entry.prepare(start.args)
    for name in set(os.environ) - {"TZ"}:
        del os.environ[name]
    for pair in start.env:
        name, _, os.environ[name] = pair.partition("=")

    system, _, *details = os.uname()
    uname = os.uname_result((system, start.name, *details))
    replace(os, getpid=lambda: start.pid, getppid=lambda: int(start.pid != 1))
    replace(os, uname=lambda: uname, kill=_kill)
    replace(os, _exit=lambda status: channel.end("exit", code=status))
    idle = resource.struct_rusage((0.0, 0.0, *[0] * 14))
    replace(resource, getrusage=lambda _who: idle)
    replace(os, getloadavg=lambda: (0.0, 0.0, 0.0))
    replace(platform, _uname_cache=None)
    replace(uuid, getnode=lambda: zlib.crc32(start.name.encode()))
    _install_output()


def _report_crash(error: BaseException) -> None:
    if sys.excepthook is not sys.__excepthook__:
        sys.excepthook(type(error), error, error.__traceback__)
    _print(crashes.describe(error).encode(errors="backslashreplace"))


def _exit_status(request: SystemExit) -> int:
    if request.code is None or isinstance(request.code, int):
        return (request.code or 0) & 0xFF
    print(request.code, file=sys.stderr)
    return 1


def run() -> NoReturn:
    """Run the program as the main module, and then shut down as Python does."""
    status, crashed = 0, False
    for stage in entry.execute, threads.shut_down, atexit._run_exitfuncs:
        try:
            stage()
        except SystemExit as request:
            status = _exit_status(request)
        except MemoryError:
            channel.end("exhausted", text=f"{MEMORY_LIMIT >> 30} GB")
        except BaseException as error:
            _report_crash(error)
            status, crashed = 1, True
    for stream in sys.stdout, sys.stderr:
        if stream is not None and not getattr(stream, "closed", False):
            stream.flush()
    channel.end("exit", code=status, crashed=crashed)
