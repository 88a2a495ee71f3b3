"""Reproduces the redis-py finding of docs/reference/library-findings.md in real time.

Usage: found.py REDIS_PORT FINDING plain|mitigated
"""

import socket
import sys
import threading
import time

import redis

TTL = 1
port, mitigated = int(sys.argv[1]), sys.argv[3] == "mitigated"
listener = socket.create_server(("127.0.0.1", 0))


def relay() -> None:
    """Pass on requests at once, and hold back the reply to the acquire."""
    client, _ = listener.accept()
    server = socket.create_connection(("127.0.0.1", port))
    while request := client.recv(4096):
        server.sendall(request)
        reply = server.recv(4096)
        if b"NX" in request:
            time.sleep(2 * TTL)
        client.sendall(reply)


threading.Thread(target=relay, daemon=True).start()
lock = redis.Redis(*listener.getsockname()).lock("doc", timeout=TTL)
began = time.monotonic()
acquired = lock.acquire(blocking=False)
if mitigated:
    acquired = acquired and time.monotonic() - began < TTL
assert redis.Redis("127.0.0.1", port).set("doc", "rival", nx=True), "the lock has not expired"
print("affected" if acquired else "not affected")
