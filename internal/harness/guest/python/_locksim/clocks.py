"""Virtual clocks. Computing takes no time, unless it keeps reading a clock."""

import datetime
import gc
import importlib
import sys
import time
from base64 import b64decode
from collections.abc import Callable

from . import channel, replace, scheduler

# The monotonic clock starts at one second, because programs take 0 for "never".
BOOT_MICROSECONDS = 10**6
# The wall time at which every simulation begins: 2026-01-01T00:00:00Z.
EPOCH_MICROSECONDS = 1_767_225_600 * 10**6

# Programs seed generators with the monotonic clock, so its nanoseconds differ between processes.
_phase = 0


def _wall_ns() -> int:
    scheduler.note_poll()
    return 1000 * int(channel.wall or channel.call("wall").get("wall", 0))


def _monotonic_ns() -> int:
    scheduler.note_poll()
    return 1000 * (BOOT_MICROSECONDS + channel.now) + _phase


def _boottime_ns() -> int:
    return _monotonic_ns() + 1000 * int(channel.call("suspended").get("suspended", 0))


def _process_ns() -> int:
    scheduler.note_poll()
    return 10**6 * scheduler.computed_milliseconds


def _thread_ns() -> int:
    scheduler.note_poll()
    return 10**6 * scheduler.current.computed_milliseconds


# The clocks by their numbers on Linux, because the time module names only some of them.
_CLOCKS = {
    **dict.fromkeys((0, 5, 8, 11), _wall_ns),  # REALTIME, its COARSE and ALARM forms, TAI
    **dict.fromkeys((7, 9), _boottime_ns),  # BOOTTIME, BOOTTIME_ALARM
    2: _process_ns,
    3: _thread_ns,
}


def _clock_ns(clock: int) -> int:
    return _CLOCKS.get(clock, _monotonic_ns)()


def _in_seconds(read: Callable[[], int]) -> Callable[[], float]:
    return lambda: read() / 10**9


def _sleep(seconds: float) -> None:
    if seconds < 0:
        raise ValueError("sleep length must be non-negative")
    scheduler.wait(lambda: False, seconds)


def _defaulting_to_now(convert: Callable[[float], object]) -> Callable[..., object]:
    return lambda seconds=None: convert(time.time() if seconds is None else seconds)


class _Builtin:
    """A function that, like a built-in one, does not become a method in a class."""

    def __init__(self, name: str, function: Callable[..., object]) -> None:
        self.__name__, self._function = name, function

    def __call__(self, *args: object) -> object:
        return self._function(*args)


def _install_datetime() -> None:
    """Patch the C types in place, because extension modules depend on them."""
    utc = datetime.timezone.utc
    gc.get_referents(vars(datetime.date))[0].update(
        today=classmethod(lambda cls: cls.fromtimestamp(time.time())),
    )
    gc.get_referents(vars(datetime.datetime))[0].update(
        now=classmethod(lambda cls, tz=None: cls.fromtimestamp(time.time(), tz)),
        utcnow=classmethod(lambda cls: cls.now(utc).replace(tzinfo=None)),
    )
    (getattr(sys, "_clear_internal_caches", None) or sys._clear_type_cache)()


def install(start: channel.Start) -> None:
    """Replace the clocks of the time and datetime modules."""
    global _phase
    _phase = int.from_bytes(b64decode(start.seed)[8:], "little") % 1000
    strftime, asctime = time.strftime, time.asctime
    functions: dict[str, Callable[..., object]] = {
        "clock_gettime": lambda clock: _clock_ns(clock) / 10**9,
        "clock_gettime_ns": _clock_ns,
        "sleep": _sleep,
        "strftime": lambda layout, moment=None: strftime(layout, moment or time.localtime()),
        "asctime": lambda moment=None: asctime(moment or time.localtime()),
    }
    for name, read in (
        ("time", _wall_ns),
        ("monotonic", _monotonic_ns),
        ("perf_counter", _monotonic_ns),
        ("process_time", _process_ns),
        ("thread_time", _thread_ns),
    ):
        functions[name], functions[name + "_ns"] = _in_seconds(read), read
    # Timeouts are rounded up from this one, so a phase would give each process another timing.
    functions["monotonic"] = lambda: (_monotonic_ns() - _phase) / 10**9
    for name in "gmtime", "localtime", "ctime":
        functions[name] = _defaulting_to_now(getattr(time, name))
    replace(time, **{name: _Builtin(name, function) for name, function in functions.items()})
    _install_datetime()


def import_logging() -> None:
    """Import logging, whose look at the clock would start the fork server too early."""
    channel.wall = EPOCH_MICROSECONDS
    importlib.import_module("logging")
    channel.wall = None
