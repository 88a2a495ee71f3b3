"""Sends HTTPS as plain HTTP, because simulated servers have no certificates."""

import asyncio.selector_events
import importlib.util
from typing import Any

from . import guards, ignore, replace
from .network import Socket


def _wrap_socket(_context: object, sock: Socket, *_args: object, **_options: object) -> Socket:
    sock.wants_tls = True  # Its first write shows whether the protocol is HTTP.
    replace(sock, selected_alpn_protocol=ignore, getpeercert=ignore, do_handshake=ignore)
    return sock


def _make_transport(
    loop: Any, sock: Socket, protocol: object, context: object, waiter: object = None, **_: object
) -> Any:
    return loop._make_socket_transport(_wrap_socket(context, sock), protocol, waiter)


def install() -> None:
    """Replace the handshake, if this Python has TLS at all."""
    if importlib.util.find_spec("_ssl") is None:
        return
    import ssl

    replace(
        ssl.SSLContext,
        wrap_socket=_wrap_socket,
        load_verify_locations=ignore,
        set_default_verify_paths=ignore,
    )
    replace(asyncio.selector_events.BaseSelectorEventLoop, _make_ssl_transport=_make_transport)
    guards.forbid(guards.refuse_tls, ssl.SSLContext, "wrap_bio")
