# Adds credit to an account; instances get the same address from sources that capitalize it
# differently.
import os
import socket
import time

import redis

db = redis.Redis.from_url(os.environ["REDIS_URL"])


def add_credit(email, amount):
    account = email.lower()
    with db.lock(f"lock:credit:{email}", timeout=10, blocking_timeout=5):
        credit = int(db.hget(f"account:{account}", "credit") or 0)
        time.sleep(0.5)
        db.hset(f"account:{account}", "credit", credit + amount)


from_web = socket.gethostname().endswith("1")
try:
    add_credit("An@Example.com" if from_web else "an@example.com", 10)
except redis.RedisError as err:
    raise SystemExit(f"failed: {err}") from err
