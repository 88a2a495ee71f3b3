"""Writes a log file and a temporary file."""

import logging
import sys
import tempfile

from .job import export


def work() -> None:
    with tempfile.NamedTemporaryFile("w") as file:
        file.write("rows")
    logging.warning("exported")


logging.basicConfig(filename=sys.argv[1])
export(work)
