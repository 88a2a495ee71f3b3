"""Runs the program as Python's own command line would."""

import os
import runpy
import sys
import types
from typing import NamedTuple


class Entry(NamedTuple):
    """A script, or the option -m or -c with its value."""

    mode: str
    target: str

    def prepare(self, args: list[str]) -> None:
        """Set the arguments and the start of the module search path."""
        sys.argv = [self.mode or self.target, *args]
        sys.path[0] = os.getcwd() if self.mode else os.path.dirname(os.path.realpath(self.target))

    def execute(self) -> None:
        """Run it as the main module."""
        module = sys.modules["__main__"] = types.ModuleType("__main__")
        if self.mode == "-m":
            vars(runpy)["_run_module_as_main"](self.target)
        elif self.mode == "-c":
            exec(self.target, vars(module))
        else:
            module.__file__ = self.target
            with open(self.target, "rb") as source:
                code = compile(source.read(), self.target, "exec")
            exec(code, vars(module))


# The simulator puts it first on the command line of the bootstrap.
entry = Entry(*sys.argv[1:3])
