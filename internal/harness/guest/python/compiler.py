"""Turns sources into entries of the cache in bytecode.go. Each follows its size in eight bytes."""

import marshal
import os
import signal
import sys
import warnings
import zlib
from importlib.util import MAGIC_NUMBER, source_hash

FINISHED = 42  # The exit status of a fork that finds the input closed.


def entry_for(source: bytes) -> bytes:
    """Return the format of _locksim/bytecode.py, or nothing if the program must see a message."""
    warnings.simplefilter("error")
    try:
        code = marshal.dumps(compile(source, "", "exec", dont_inherit=True))
    except (SyntaxError, ValueError, Warning, RecursionError, MemoryError):
        return b""
    return MAGIC_NUMBER + source_hash(source) + zlib.crc32(code).to_bytes(4, "big") + code


def serve_one() -> None:
    """Answer for the next source, if there is one."""
    size = sys.stdin.buffer.read(8)
    if not size:
        os._exit(FINISHED)
    entry = entry_for(sys.stdin.buffer.read(int.from_bytes(size, "big")))
    sys.stdout.buffer.write(len(entry).to_bytes(8, "big") + entry)
    sys.stdout.buffer.flush()
    os._exit(0)


if __name__ == "__main__":
    # Ctrl-C is for the simulator, which then closes the input.
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    compile("", "", "exec")  # The first call sets up the types of the syntax tree.
    # What marshal writes depends on the strings that are interned, so each source gets a fork.
    status = 0
    while status == 0:
        if (child := os.fork()) == 0:
            serve_one()
        status = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
    sys.exit(status != FINISHED)
