"""Runs one thread at a time, until it waits. Time passes when all of them wait."""

import math
from _thread import allocate_lock
from collections.abc import Callable, Sequence

from . import channel, ignore

# So many clock readings or polls without a wait are a busy loop, in which each
# further one takes time.
FREE_POLLS = 1000
FOREVER = 1e9  # A timeout of so many seconds is none.


class Runner:
    """The scheduler's view of a thread."""

    def __init__(self, ident: int) -> None:
        self.ident = ident
        # The thread blocks on this lock until it is its turn.
        self.baton = allocate_lock()
        self.baton.acquire()
        # What it waits for.
        self.ready: Callable[[], object] = lambda: True
        self.deadline: int | None = None
        self.conns: Sequence[int] = ()
        # The signal handlers that it has to run.
        self.interrupts: list[Callable[[], object]] = []
        self.polls = 0
        self.busy_milliseconds = 0
        self.computed_milliseconds = 0  # Its CPU time, which only busy loops take.

    def can_run(self) -> bool:
        """Report whether its wait is over."""
        return bool(self.interrupts or self.ready()) or _has_passed(self.deadline)


main = current = Runner(1)
waiting: list[Runner] = []
readable: set[int] = set()  # The connections that are known to have input.
computed_milliseconds = 0  # The CPU time of all threads.
on_signal: Callable[[], None] = ignore
_polled_at: dict[int, int] = {}


def wait(ready: Callable[[], object], seconds: float | None, conns: Sequence[int] = ()) -> bool:
    """Block the thread until ready is true or the time is up, and report which."""
    if ready():
        return True
    if seconds is not None and seconds <= 0:
        note_poll()
        # Input takes time to arrive, so a second look in one instant can be saved.
        if any(_polled_at.get(conn) != channel.now for conn in conns):
            _poll(0, conns)
        return _block(ready, 0, conns)
    current.polls = current.busy_milliseconds = 0
    return _block(ready, seconds, conns)


def note_poll() -> None:
    """Let time pass, and other threads run, if this thread is in a busy loop."""
    global computed_milliseconds
    current.polls += 1
    if current.polls > FREE_POLLS:
        # The steps grow, but a loop overshoots by at most 50 ms or 1%.
        elapsed = current.busy_milliseconds
        step = math.ceil(max(1, min(elapsed / 8, 50), elapsed / 100))
        current.busy_milliseconds += step
        current.computed_milliseconds += step
        computed_milliseconds += step
        _block(lambda: False, step / 1000, ())


def pass_baton() -> None:
    """Wake the thread that has waited longest among those that can run."""
    global current
    while True:
        for runner in waiting:
            if runner.can_run():
                waiting.remove(runner)
                current = runner
                runner.baton.release()
                return
        timeouts = [r.deadline - channel.now for r in waiting if r.deadline is not None]
        _poll(min(timeouts, default=-1), sorted({conn for r in waiting for conn in r.conns}))


def _block(ready: Callable[[], object], seconds: float | None, conns: Sequence[int]) -> bool:
    runner, deadline = current, None
    if seconds is not None and seconds < FOREVER:
        deadline = channel.now + max(round(seconds * 1e6), int(seconds > 0))
    while True:
        runner.ready, runner.deadline, runner.conns = ready, deadline, conns
        waiting.append(runner)
        pass_baton()
        runner.baton.acquire()
        while runner.interrupts:
            runner.interrupts.pop(0)()
        if ready():
            return True
        if _has_passed(deadline):
            return False


def _has_passed(deadline: int | None) -> bool:
    return deadline is not None and deadline <= channel.now


def _poll(microseconds: int, conns: Sequence[int]) -> None:
    answer = channel.call("wait", timeout=microseconds, conns=conns)
    _polled_at.update(dict.fromkeys(conns, channel.now))
    readable.update(answer.get("ready", ()))
    if "signal" in answer:
        on_signal()
