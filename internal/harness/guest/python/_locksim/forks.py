"""What a fork shares with its parent, and what it loses."""

import contextlib
import os
from fcntl import F_GETFL, fcntl
from os import fstat, listdir, lseek
from stat import S_ISCHR, S_ISDIR, S_ISREG

_inherited: set[tuple[int, int]] = set()


def note_inherited_files() -> None:
    """Exempt what is open before the program starts, such as the pipes to the simulator."""
    _inherited.update(_stateful_files())


def file_offsets() -> dict[int, int]:
    """Return the positions in all open files, which forks share."""
    offsets = {}
    for descriptor in map(int, listdir("/dev/fd")):
        with contextlib.suppress(OSError):  # A pipe has no position.
            offsets[descriptor] = lseek(descriptor, 0, os.SEEK_CUR)
    return offsets


def rewind(offsets: dict[int, int]) -> None:
    """Undo the reads of a fork."""
    for descriptor, offset in offsets.items():
        lseek(descriptor, offset, os.SEEK_SET)


def is_self_contained() -> bool:
    """Report whether a fork would be a whole copy, and could leave nothing to the next one."""
    try:
        with open("/proc/self/maps", "rb") as mappings:
            permissions = {line.split()[1] for line in mappings}
        return (
            len(listdir("/proc/self/task")) == 1
            and not permissions & {b"rw-s", b"rwxs", b"-w-s"}
            and _stateful_files() <= _inherited
        )
    except OSError:  # Only Linux tells.
        return False


def _stateful_files() -> set[tuple[int, int]]:
    """Return the descriptor and inode of each open pipe, writable file and the like."""
    files = set()
    for descriptor in map(int, listdir("/dev/fd")):
        with contextlib.suppress(OSError):  # One is that of the listing.
            status = fstat(descriptor)
            on_disk = S_ISREG(status.st_mode) or S_ISDIR(status.st_mode)
            read_only = fcntl(descriptor, F_GETFL) & os.O_ACCMODE == os.O_RDONLY
            if not ((on_disk and read_only) or S_ISCHR(status.st_mode)):
                files.add((descriptor, status.st_ino))
    return files
