"""Reports a program that reaches outside the simulation. No except clause can hide that."""

import _posixsubprocess
import contextlib
import os
import sys
from collections.abc import Callable
from functools import partial
from typing import Any, NoReturn

from . import callers, channel, extensions, replace

_WRITE_FLAGS = os.O_WRONLY | os.O_RDWR | os.O_CREAT | os.O_TRUNC
_FILE_CHANGES = {
    *("os.mkdir", "os.rmdir", "os.remove", "os.rename", "os.link", "os.symlink"),
    *("os.truncate", "os.chmod", "os.chown", "os.utime", "os.setxattr", "os.removexattr"),
}
# An application imports these early in its boot, and would be stopped at its first query.
_NATIVE_DRIVERS = {"psycopg2._psycopg", "psycopg_binary.pq", "psycopg_c.pq", "MySQLdb._mysql"}
_refused_modules: set[str] = set()


def unsupported(what: str) -> NoReturn:
    """End the process. The test is repeated on the native runtime."""
    channel.end("unsupported", text=what, native=True, **callers.take_step())


def refuse(
    what: str, remedy: str = "replace it with a stub for the test", *, server: bool = False
) -> NoReturn:
    """Let the program go on with an error. Server means that it needs this to reach one."""
    channel.call("refused", text=what, remedy=remedy, server=server, **callers.take_step())
    raise PermissionError(f"{what} is not simulated")


def refuse_tls() -> NoReturn:
    """Refuse TLS for a protocol other than HTTP."""
    refuse("TLS", "turn it off for the test", server=True)


def forbid(stop: Callable[[], object], target: object, *functions: str) -> None:
    """Make calls of some functions end in unsupported or refuse."""
    for name in functions:
        setattr(target, name, lambda *_args, **_options: stop())


def _subprocess() -> NoReturn:
    """Fail, and have the test repeated on the native runtime if there is one."""
    remedy = "name the command that it starts, or replace it with a stub"
    channel.call("refused", text="a subprocess", remedy=remedy, native=True, **callers.take_step())
    raise PermissionError("a subprocess is not simulated")


_AUDIT_EVENTS: dict[Callable[[], object], str] = {
    _subprocess: "subprocess.Popen os.system os.exec os.posix_spawn os.fork os.forkpty",
    partial(refuse, "a signal to another process"): "os.kill os.killpg",
    partial(unsupported, "a signal to a thread"): "signal.pthread_kill",
    partial(unsupported, "a real socket"): "socket.__new__ syslog.syslog",
    partial(
        unsupported, "a DNS query"
    ): "socket.gethostbyname socket.gethostbyaddr socket.getnameinfo",
    partial(unsupported, "a file lock"): "fcntl.flock fcntl.lockf",
    partial(unsupported, "SQLite"): "sqlite3.connect",
}
_FORBIDDEN = {event: stop for stop, events in _AUDIT_EVENTS.items() for event in events.split()}


def _check_extension(module: str) -> None:
    package = module.partition(".")[0]
    if module in _refused_modules:
        unsupported(f"native code in {package}")
    allowed = package in os.environ.get("LOCKSIM_ALLOW_NATIVE", "").split(",")
    if not (package in sys.stdlib_module_names or allowed or extensions.confine()):
        hint = f"if it only computes, add --env LOCKSIM_ALLOW_NATIVE={package}"
        unsupported(f"the native extension {module} ({hint})")


def _audit(event: str, args: tuple[Any, ...]) -> None:
    if event in _FORBIDDEN and not channel.serving:
        _FORBIDDEN[event]()
    elif event == "ctypes.dlsym" and not extensions.confining:
        unsupported("native code through ctypes")
    elif event in _FILE_CHANGES or (event == "open" and args[2] & _WRITE_FLAGS):
        if event != "open" or args[0] != os.devnull:
            unsupported(f"write access to the file {args[0]}")
    elif event == "import" and args[1]:  # Only an extension comes with a file name.
        _check_extension(args[0])


def _system(_command: object) -> int:
    """Fail as os.system does, by its result."""
    with contextlib.suppress(PermissionError):
        _subprocess()
    return -1


def install(start: channel.Start) -> None:
    """Guard the rest of the interpreter's life."""
    if start.early:
        _refused_modules.update(_NATIVE_DRIVERS)
    forbid(_subprocess, _posixsubprocess, "fork_exec")
    replace(os, system=_system)
    sys.addaudithook(_audit)
