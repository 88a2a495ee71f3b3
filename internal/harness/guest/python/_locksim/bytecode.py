"""Loads a module that has no valid .pyc file from the simulator's cache (bytecode.go)."""

import _imp
import marshal
import os
import zlib
from collections.abc import Callable
from importlib.machinery import SourceFileLoader
from importlib.util import MAGIC_NUMBER, source_hash
from io import FileIO
from typing import Any

from . import replace

_BOOTSTRAP = os.path.dirname(os.path.dirname(__file__)) + "/"


def _load(name: str, source: bytes) -> Any:
    """Return the code in an entry, or None unless it is whole and for this very source."""
    with FileIO(f"{_BOOTSTRAP}bytecode/{name}") as file:
        entry = file.readall()
    header = MAGIC_NUMBER + source_hash(source)
    code = memoryview(entry)[len(header) + 4 :]
    if not entry.startswith(header + zlib.crc32(code).to_bytes(4, "big")):
        return None
    return marshal.loads(code)


def install(ask: Callable[[str], str]) -> None:
    """Take a function that returns the name of the entry for a source file, or ""."""
    compile_source: Any = SourceFileLoader.source_to_code

    def source_to_code(
        loader: object, data: object, path: object, *args: Any, **options: Any
    ) -> Any:
        if isinstance(data, bytes) and isinstance(path, str) and not options:
            plain = os.path.isabs(path) and path.isprintable()
            name = ask(path) if plain else ""
            if name and (code := _load(name, data)) is not None:
                vars(_imp)["_fix_co_filename"](code, path)
                return code
        return compile_source(loader, data, path, *args, **options)

    replace(SourceFileLoader, source_to_code=source_to_code)
