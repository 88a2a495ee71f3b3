"""Lets native extensions run for as long as they only compute.

The kernel ends the interpreter at a system call that opens a socket, waits, starts a
program or changes a file. The simulator then repeats the test on the native runtime.
"""

import functools
import os
import struct
import sys

# The numbers of the system calls on x86_64 and aarch64. None is one that does not exist there.
_MACHINES = ("x86_64", "aarch64")
_SECCOMP = (317, 277)
_FORBIDDEN = {
    **{"socket": (41, 198), "socketpair": (53, 199), "execve": (59, 221)},
    **{"nanosleep": (35, 101), "clock_nanosleep": (230, 115), "timerfd_create": (283, 85)},
    **{"poll": (7, None), "ppoll": (271, 73), "select": (23, None), "pselect6": (270, 72)},
    **{"epoll_wait": (232, None), "epoll_pwait": (281, 22), "epoll_pwait2": (441, 441)},
    **{"io_uring_setup": (425, 425), "flock": (73, 32), "truncate": (76, 45)},
    **{"creat": (85, None), "openat2": (437, 437), "mkdir": (83, None), "mkdirat": (258, 34)},
    **{"rmdir": (84, None), "unlink": (87, None), "unlinkat": (263, 35)},
    **{"rename": (82, None), "renameat": (264, 38), "renameat2": (316, 276)},
    **{"link": (86, None), "linkat": (265, 37), "symlink": (88, None), "symlinkat": (266, 36)},
    **{"chmod": (90, None), "fchmodat": (268, 53)},
}
# The calls open and openat, by the position of their flags.
_OPENS = {1: (2, None), 2: (257, 56)}
_WRITE_FLAGS = os.O_WRONLY | os.O_RDWR | os.O_CREAT | os.O_TRUNC

# From linux/filter.h and linux/seccomp.h.
_LOAD, _JUMP_IF_EQUAL, _JUMP_IF_ANY_BIT, _RETURN = 0x20, 0x15, 0x45, 0x06
_TRAP, _ALLOW = (_RETURN, 0, 0, 0x30000), (_RETURN, 0, 0, 0x7FFF0000)
_NUMBER_OFFSET, _ARGUMENTS_OFFSET = 0, 16
_SET_FILTER, _ALL_THREADS = 1, 1

confining = False  # Whether ctypes is in use for that.


def _filter(machine: int) -> list[tuple[int, int, int, int]]:
    program = [(_LOAD, 0, 0, _NUMBER_OFFSET)]
    for numbers in _FORBIDDEN.values():
        if (number := numbers[machine]) is not None:
            program += [(_JUMP_IF_EQUAL, 0, 1, number), _TRAP]
    for position, numbers in _OPENS.items():
        if (number := numbers[machine]) is not None:
            flags = (_LOAD, 0, 0, _ARGUMENTS_OFFSET + 8 * position)
            writes = (_JUMP_IF_ANY_BIT, 0, 1, _WRITE_FLAGS)
            program += [(_JUMP_IF_EQUAL, 0, 4, number), flags, writes, _TRAP, _ALLOW]
    return [*program, _ALLOW]


def _install(machine: int) -> bool:
    try:
        import ctypes
    except ImportError:
        return False
    libc = ctypes.CDLL(None)
    # glibc would ask its daemons about a user through a socket.
    if configure := getattr(libc, "__nss_configure_lookup", None):
        configure(b"passwd", b"files")
        configure(b"group", b"files")
    program = _filter(machine)
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *line) for line in program))
    header = struct.pack("HP", len(program), ctypes.addressof(code))
    return bool(libc.syscall(_SECCOMP[machine], _SET_FILTER, _ALL_THREADS, header) == 0)


@functools.cache
def confine() -> bool:
    """Have the kernel watch this process from now on, and report whether it can."""
    global confining
    machine = os.uname().machine
    confining = True
    try:
        return (
            sys.platform == "linux" and machine in _MACHINES and _install(_MACHINES.index(machine))
        )
    finally:
        confining = False
