"""Describes an uncaught exception briefly, and alike in all versions and on both runtimes."""

import builtins
import sys

from . import callers

MAX_FRAMES = 3


def describe(error: BaseException) -> str:
    """Return the program's own last frames and the cause, since a result quotes few lines."""
    error = _first_failure(error)
    frames, step = [], error.__traceback__
    while step:
        code = step.tb_frame.f_code
        if callers.is_user_file(code.co_filename):
            frames.append(
                f'  File "{code.co_filename}", line {step.tb_lineno}, in {code.co_name}\n'
            )
        step = step.tb_next
    return "".join(frames[-MAX_FRAMES:]) + f"{type(error).__name__}: {error}\n"


def _first_failure(error: BaseException) -> BaseException:
    """Look into an exception group, such as that of a TaskGroup, which itself names no cause."""
    if sys.version_info >= (3, 11) and isinstance(error, builtins.BaseExceptionGroup):
        return _first_failure(error.exceptions[0])
    return error
