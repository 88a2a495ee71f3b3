"""Credits a wallet. Its re-entrant lock names the process as the owner, unless OWNER=request."""

import os
import uuid

import redis
from flask import Flask, request

ENTER = """
local owner = redis.call('get', KEYS[1])
if owner and owner ~= ARGV[1] then return 0 end
return redis.call('set', KEYS[1], ARGV[1], 'EX', 10)
"""
LEAVE = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0"
PROCESS = uuid.uuid4().hex

app = Flask(__name__)
store = redis.Redis()


@app.post("/wallets/<int:wallet>/credit")
def credit(wallet: int) -> tuple[str, int]:
    owner = uuid.uuid4().hex if os.environ.get("OWNER") == "request" else PROCESS
    if not store.eval(ENTER, 1, f"lock:wallet:{wallet}", owner):
        return "busy", 409
    try:
        balance = int(store.get(f"wallet:{wallet}") or 0)
        store.set(f"wallet:{wallet}", balance + request.json["amount"])
    finally:
        store.eval(LEAVE, 1, f"lock:wallet:{wallet}", owner)
    return "credited", 200


app.run(port=5000)
