"""Finds the user's code and the thread or task behind a write."""

import functools
import itertools
import os
import sys
from _thread import _local
from collections.abc import Iterator
from contextlib import contextmanager
from types import FrameType
from typing import TypedDict

_LIBRARIES = (os.path.dirname(os.__file__) + "/", os.path.dirname(os.path.dirname(__file__)) + "/")
_COMPREHENSIONS = {"<listcomp>", "<setcomp>", "<dictcomp>"}
_ids = itertools.count(2)


class Site(TypedDict):
    """A line of source code."""

    file: str
    line: int


class Caller(TypedDict):
    """The counterpart of guest.Caller."""

    stack: list[Site]
    thread: int
    parent: int


class _Flow(_local):
    """The sequential flow that a thread is running."""

    def __init__(self) -> None:
        # Its ids, and the stack that started it.
        self.origin = Caller(stack=[], thread=1, parent=0)
        # The frames from here outward belong to another flow.
        self.base: FrameType | None = None
        # Whether it merely continues the flow that started it.
        self.inline = False


_flow = _Flow()


@functools.cache
def is_user_file(file: str) -> bool:
    """Report whether a file is neither installed nor part of Python."""
    installed = "/site-packages/" in file or "/dist-packages/" in file
    return not installed and not file.startswith(("<", *_LIBRARIES))


def current() -> Caller:
    """Return the caller. A flow without user code is attributed to what started it."""
    stack = []
    frame: FrameType | None = sys._getframe(1)
    base, origin = _flow.base, _flow.origin
    in_comprehension = False  # Before Python 3.12, one has a frame of its own.
    while frame is not None and frame is not base:
        code = frame.f_code
        if is_user_file(code.co_filename) and not in_comprehension:
            stack.append(Site(file=os.path.abspath(code.co_filename), line=frame.f_lineno))
        in_comprehension = code.co_name in _COMPREHENSIONS
        frame = frame.f_back
    if _flow.inline or not stack:
        stack += origin["stack"]
    return Caller(stack=stack, thread=origin["thread"], parent=origin["parent"])


def spawn() -> Caller:
    """Return the origin of a new flow that the current one starts."""
    creator = current()
    return Caller(stack=creator["stack"], thread=next(_ids), parent=creator["thread"])


@contextmanager
def running(origin: Caller, inline: bool = False) -> Iterator[None]:
    """Attribute the calls in a with block to a flow."""
    outer = _flow.origin, _flow.base, _flow.inline
    _flow.origin, _flow.base, _flow.inline = origin, sys._getframe(2), inline
    try:
        yield
    finally:
        _flow.origin, _flow.base, _flow.inline = outer
