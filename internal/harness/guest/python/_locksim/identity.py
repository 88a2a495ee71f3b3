"""Numbers objects by first use, in place of their addresses, which differ between interpreters.

Addresses show in names that libraries derive from id(), and in the order of a set of objects.
"""

import builtins
import gc
import itertools
import sys
import weakref

from . import replace

_address_of = id
# The numbers are odd, unlike the addresses of the objects that allow no weak reference.
_serials = itertools.count(1, 2)
_known: dict[int, tuple[int, object]] = {}


def _serial_id(instance: object, /) -> int:
    address = _address_of(instance)
    if address not in _known:
        if not type(instance).__weakrefoffset__:
            return address
        _known[address] = next(_serials), weakref.ref(instance, lambda _: _known.pop(address))
    return _known[address][0]


def install() -> None:
    """Replace id, and the default hash of the classes that are defined from now on."""
    replace(builtins, id=_serial_id)
    gc.get_referents(vars(object))[0]["__hash__"] = _serial_id
    (getattr(sys, "_clear_internal_caches", None) or sys._clear_type_cache)()
