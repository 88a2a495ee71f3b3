"""Submits a task of which only one may be pending. Celery runs it in this process."""

import os
import time

import redis
from celery import Celery
from celery_once import AlreadyQueued, QueueOnce

url = os.environ["REDIS_URL"]
db = redis.StrictRedis.from_url(url)
app = Celery("billing", broker="memory://")
app.conf.task_always_eager = True
app.conf.task_eager_propagates = True
app.conf.ONCE = {
    "backend": "celery_once.backends.Redis",
    "settings": {"url": url, "default_timeout": 60},
}


@app.task(base=QueueOnce, name="bill")
def bill(customer):
    billed = int(db.get(f"billed:{customer}") or 0)
    time.sleep(1)
    db.set(f"billed:{customer}", billed + 1)


try:
    bill.delay(7)
except AlreadyQueued:
    print("already queued")
