"""Adds to a counter under a Consul lock, with plain HTTP. The argument selects the bug."""

import base64
import json
import os
import sys
import time
import urllib.request
from typing import Any
from urllib.error import HTTPError

import redis

AGENT = "http://" + os.environ.get("CONSUL_HTTP_ADDR", "localhost:8500")
MODE = sys.argv[1]
store = redis.Redis()


def call(method: str, path: str, body: object = None) -> Any:
    request = urllib.request.Request(
        f"{AGENT}/v1/{path}", json.dumps(body).encode() if body else None, method=method
    )
    with urllib.request.urlopen(request, timeout=3) as response:
        return json.loads(response.read() or "null")


def increment() -> None:
    count = int(store.get("count") or 0)
    time.sleep(0.1)
    store.set("count", count + 1)  # the write


def long_job(session: str) -> None:
    for _ in range(4):
        time.sleep(4)
        if MODE != "never-renews":
            call("PUT", f"session/renew/{session}")
        store.incr("steps")  # each step


def increment_in_consul(session: str) -> None:
    try:
        count = call("GET", "kv/count?raw")
    except HTTPError as error:
        if error.code != 404:
            raise
        count = 0
    time.sleep(0.1)
    write = {"Verb": "set", "Key": "count", "Value": base64.b64encode(b"%d" % (count + 1)).decode()}
    check = {"Verb": "check-session", "Key": "locks/report", "Session": session}
    call(
        "PUT",
        "txn",
        [{"KV": step} for step in ([check, write] if MODE == "fenced-write" else [write])],
    )


def main() -> None:
    call("PUT", "agent/service/register", {"Name": "worker", "Port": 8080})
    session = call(
        "PUT", "session/create", {"Name": "report"} if MODE == "no-ttl" else {"TTL": "10s"}
    )["ID"]
    try:
        acquired = call("PUT", f"kv/locks/report?acquire={session}")  # the acquire
        if not acquired and MODE != "ignores-false":
            return
        if MODE in ("renews", "never-renews"):
            long_job(session)
        elif MODE in ("plain-write", "fenced-write"):
            increment_in_consul(session)
        else:
            increment()
        call("PUT", f"kv/locks/report?release={session}")
    finally:
        call("PUT", f"session/destroy/{session}")


main()
