"""Stops a program that reaches outside the simulation. No except clause can hide that."""

import _posixsubprocess
import os
import sys
from typing import Any, NoReturn

from . import callers, channel

_WRITE_FLAGS = os.O_WRONLY | os.O_RDWR | os.O_CREAT | os.O_TRUNC

_AUDIT_EVENTS = {
    "a subprocess": "subprocess.Popen os.system os.exec os.posix_spawn os.fork os.forkpty",
    "a signal to another process": "os.kill os.killpg signal.pthread_kill",
    "a real socket": "socket.__new__ syslog.syslog",
    "a DNS query": "socket.gethostbyname socket.gethostbyaddr socket.getnameinfo",
    "a file lock": "fcntl.flock fcntl.lockf",
    "SQLite": "sqlite3.connect",
}
_FORBIDDEN = {event: what for what, events in _AUDIT_EVENTS.items() for event in events.split()}
_FILE_CHANGES = {
    *("os.mkdir", "os.rmdir", "os.remove", "os.rename", "os.link", "os.symlink"),
    *("os.truncate", "os.chmod", "os.chown", "os.utime", "os.setxattr", "os.removexattr"),
}

# The native code of these packages only computes: it does no I/O and starts no threads.
_PURE_EXTENSIONS = {
    *("hiredis", "libvalkey", "xxhash", "msgpack", "orjson", "ujson", "simplejson", "yaml"),
    *("charset_normalizer", "chardet", "_brotli", "zstandard", "backports", "markupsafe"),
    *("aiohttp", "multidict", "yarl", "frozenlist", "propcache", "pydantic_core", "wrapt"),
    *("cryptography", "_cffi_backend"),
}


def unsupported(what: str, *, native: bool = False) -> NoReturn:
    """End the process. The test is inconclusive, or is repeated on the native runtime."""
    channel.end("unsupported", text=what, native=native, **callers.take_step())


def forbid(what: str, target: object, *functions: str) -> None:
    """Make calls of some functions unsupported."""
    for name in functions:
        setattr(target, name, lambda *_args, **_options: unsupported(what))


def _check_extension(module: str) -> None:
    package = module.partition(".")[0]
    known = package in sys.stdlib_module_names or package in _PURE_EXTENSIONS
    allowed = package in os.environ.get("LOCKSIM_ALLOW_NATIVE", "").split(",")
    if not (known or allowed or package.endswith("__mypyc")):
        hint = f"if it only computes, add --env LOCKSIM_ALLOW_NATIVE={package}"
        unsupported(f"the native extension {module} ({hint})", native=True)


def _audit(event: str, args: tuple[Any, ...]) -> None:
    if event in _FORBIDDEN and not channel.serving:
        unsupported(_FORBIDDEN[event])
    elif event == "ctypes.dlsym":
        unsupported("native code through ctypes", native=True)
    elif event in _FILE_CHANGES or (event == "open" and args[2] & _WRITE_FLAGS):
        if event != "open" or args[0] != os.devnull:
            unsupported(f"write access to the file {args[0]}")
    elif event == "import" and args[1]:  # Only an extension comes with a file name.
        _check_extension(args[0])


def install() -> None:
    """Guard the rest of the interpreter's life."""
    forbid("a subprocess", _posixsubprocess, "fork_exec")
    sys.addaudithook(_audit)
