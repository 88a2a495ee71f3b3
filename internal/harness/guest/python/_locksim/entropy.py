"""Randomness from the seed of the process."""

import gc
import os
import sys
from typing import Any

from . import ignore, replace
from .channel import Start


def install(start: Start) -> None:
    """Seed os.urandom, and with it random, secrets and uuid."""
    # The timing of cycle collection would show through finalizers.
    gc.disable()
    # A program must not notice the fork server. Among others, random would reseed itself.
    replace(os, register_at_fork=ignore)
    sys.modules.pop("random", None)
    import random

    stream = random.Random(start.seed)
    real_seed = random.Random.seed

    def seed(self: random.Random, a: Any = None, version: int = 2) -> None:
        real_seed(self, stream.getrandbits(128) if a is None else a, version)

    replace(os, urandom=stream.randbytes, getrandom=lambda size, flags=0: stream.randbytes(size))
    replace(random.Random, seed=seed)
    replace(random, _urandom=stream.randbytes, seed=vars(random)["_inst"].seed)
    random.seed()
