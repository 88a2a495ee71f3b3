"""Sends HTTPS as plain HTTP, because simulated servers have no certificates."""

import asyncio.selector_events
import importlib.util
from collections.abc import Callable
from types import ModuleType
from typing import Any

from . import guards, ignore, replace
from .network import Socket


def _certificate_for(host: object) -> Callable[..., object]:
    """Return a getpeercert for clients that check the host name themselves, as botocore does."""
    is_address = ":" in str(host) or str(host).replace(".", "").isdigit()
    certificate = {"subjectAltName": (("IP Address" if is_address else "DNS", host),)}
    return lambda *_args, binary_form=False: None if binary_form else certificate


def _wrap_socket(_context: object, sock: Socket, *_args: object, **options: object) -> Socket:
    sock.wants_tls = True  # Its first write shows whether the protocol is HTTP.
    getpeercert = _certificate_for(options.get("server_hostname"))
    replace(sock, selected_alpn_protocol=ignore, getpeercert=getpeercert, do_handshake=ignore)
    return sock


def _wrap_real_socket(_context: object, sock: Any, *_args: object, **options: object) -> Any:
    methods: dict[str, object] = dict.fromkeys(("selected_alpn_protocol", "do_handshake"), ignore)
    methods["getpeercert"] = _certificate_for(options.get("server_hostname"))
    sock.__class__ = type("PlainSocket", (type(sock),), {"__slots__": (), **methods})
    return sock


def _replace_handshake(wrap_socket: Callable[..., object]) -> ModuleType | None:
    """Return the ssl module, if this Python has TLS at all."""
    if importlib.util.find_spec("_ssl") is None:
        return None
    import ssl

    def make_transport(
        loop: Any, sock: Any, protocol: object, context: object, waiter: object = None, **_: object
    ) -> Any:
        return loop._make_socket_transport(wrap_socket(context, sock), protocol, waiter)

    replace(
        ssl.SSLContext,
        wrap_socket=wrap_socket,
        load_verify_locations=ignore,
        set_default_verify_paths=ignore,
    )
    replace(asyncio.selector_events.BaseSelectorEventLoop, _make_ssl_transport=make_transport)
    return ssl


def install() -> None:
    """Replace the handshake of simulated sockets."""
    if ssl := _replace_handshake(_wrap_socket):
        guards.forbid(guards.refuse_tls, ssl.SSLContext, "wrap_bio")


def install_on_real_sockets() -> None:
    """Replace the handshake on the native runtime."""
    _replace_handshake(_wrap_real_socket)
