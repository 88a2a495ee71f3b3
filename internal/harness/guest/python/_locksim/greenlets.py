"""Makes each of gevent's greenlets an actor of its own.

Other greenlets, such as SQLAlchemy's, only carry a call for the task that they run in.
"""

import sys
from typing import Any

from . import callers


def _actor_of(greenlet: Any) -> callers.Actor | None:
    if not hasattr(greenlet, "spawning_greenlet"):
        return None
    if not hasattr(greenlet, "_locksim_actor"):
        spawner = greenlet.spawning_greenlet and _actor_of(greenlet.spawning_greenlet())
        greenlet._locksim_actor = callers.Actor(spawner) if spawner else callers.spawn().actor
    actor: callers.Actor = greenlet._locksim_actor
    return actor


def current_actor() -> callers.Actor | None:
    """Return the actor of the running greenlet, if that is gevent's."""
    getcurrent = getattr(sys.modules.get("gevent"), "getcurrent", None)
    return _actor_of(getcurrent()) if getcurrent else None
