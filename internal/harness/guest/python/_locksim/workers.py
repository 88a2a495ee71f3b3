"""Makes multiprocessing fork, so that the shim can follow a server's worker (_shim/forks.c).

Its other start methods, which uvicorn uses, pass sockets and pipes to a new interpreter.
"""

from multiprocessing import context

from . import replace


def install() -> None:
    """Start every kind of process as a forked one."""
    for kind in context.SpawnProcess, context.ForkServerProcess:
        replace(kind, _Popen=vars(context.ForkProcess)["_Popen"])
