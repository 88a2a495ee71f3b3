# A Celery task reads a total before it has the lock, unless READ=late.
# Each copy queues one task and runs a solo worker.
import os

import redis
from celery import Celery

store = redis.Redis()
app = Celery("billing", broker="redis://localhost:6379/1")


@app.task(name="charge")
def charge(account):
    total = store.get("total")
    with store.lock(f"lock:account:{account}", timeout=10):
        if os.environ.get("READ") == "late":
            total = store.get("total")
        store.set("total", int(total or 0) + 1)


charge.delay(7)
app.worker_main(["--quiet", "worker", "--pool=solo"])
