"""A Consul lock without a session, which a waiter takes over once it is unchanged for 30 s."""

import json
import os
import sys
import time
import urllib.request
import uuid
from typing import Any
from urllib.error import HTTPError

KEY = "http://" + os.environ["CONSUL_HTTP_ADDR"] + "/v1/kv/locks/report"


def call(method: str, query: str, body: bytes | None = None) -> Any:
    request = urllib.request.Request(f"{KEY}?{query}", body, method=method)
    with urllib.request.urlopen(request, timeout=40) as response:
        return json.load(response)


def modify_index(query: str = "") -> int:
    try:
        return int(call("GET", query)[0]["ModifyIndex"])
    except HTTPError as error:
        if error.code != 404:
            raise
        return 0


seen = modify_index()
if seen:
    modify_index(f"index={seen}&wait=30s")
acquired = call("PUT", f"cas={seen}", uuid.uuid4().bytes.hex().encode())  # the acquire
if acquired or sys.argv[1] == "ignores-false":
    print("lock: acquired report", flush=True)
    mine = modify_index()
    time.sleep(1)
    print("lock: release report", flush=True)
    call("DELETE", f"cas={mine}")
