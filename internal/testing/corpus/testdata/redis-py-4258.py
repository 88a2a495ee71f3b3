"""Numbers an invoice, and retries a failed release so that others need not wait for the TTL."""

import os
import time

import redis

db = redis.Redis.from_url(os.environ["REDIS_URL"], socket_timeout=2)
lock = db.lock("invoices:lock", timeout=60, sleep=0.5)


def release():
    for _ in range(4):
        try:
            return lock.release()
        except (redis.ConnectionError, redis.TimeoutError) as error:
            print("retrying the release:", error)
            time.sleep(1)
    return lock.release()


lock.acquire()
try:
    number = int(db.get("invoices:last") or 0)
    time.sleep(1)
    db.set("invoices:last", number + 1)
finally:
    release()
