"""Delivers the simulation's SIGTERM. A program installs no real handlers."""

import signal
import sys

from . import channel, guards, ignore, network, replace, scheduler

_handlers: dict[int, object] = {signal.SIGINT: signal.default_int_handler}
_wakeup_descriptor = -1


def _get_handler(number: int) -> object:
    return _handlers.get(number, signal.SIG_DFL)


def _set_handler(number: int, handler: object) -> object:
    if scheduler.current is not scheduler.main:
        raise ValueError("signal only works in main thread of the main interpreter")
    previous, _handlers[number] = _get_handler(number), handler
    return previous


def _set_wakeup_descriptor(descriptor: int, **_: object) -> int:
    global _wakeup_descriptor
    previous, _wakeup_descriptor = _wakeup_descriptor, descriptor
    return previous


def deliver(number: int) -> None:
    """Have the main thread run the handler, or leave a signal without one to the kernel."""
    handler = _get_handler(number)
    if handler == signal.SIG_DFL:
        channel.call("unhandled", code=number)
    if callable(handler):
        scheduler.main.interrupts.append(lambda: handler(number, sys._getframe()))
        if wakeup := network.sockets.get(_wakeup_descriptor):
            wakeup.send(bytes([number]))


def raise_signal(number: int) -> None:
    """Send a signal to the process itself."""
    deliver(number)
    scheduler.wait(lambda: False, 0)


def install() -> None:
    """Replace the signal module's functions."""
    scheduler.on_signal = lambda: deliver(signal.SIGTERM)
    replace(
        signal,
        signal=_set_handler,
        getsignal=_get_handler,
        set_wakeup_fd=_set_wakeup_descriptor,
        siginterrupt=ignore,
        raise_signal=raise_signal,
    )
    guards.forbid(lambda: guards.unsupported("a timer signal"), signal, "alarm", "setitimer")
    waits = "pause", "sigwait", "sigwaitinfo", "sigtimedwait"
    guards.forbid(lambda: guards.unsupported("a wait for a signal"), signal, *waits)
