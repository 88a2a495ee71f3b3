"""Describes the machine without the subprocess that the platform module would start."""

import os
import platform

from . import replace


def install() -> None:
    """Answer for the processor, which platform.platform() and platform.uname() include."""
    replace(vars(platform)["_Processor"], get=lambda: os.uname().machine)
