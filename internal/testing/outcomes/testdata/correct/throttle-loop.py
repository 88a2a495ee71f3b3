# Checks every second, and lets a key that is left to expire limit its alerts to one in 30 s.
import time
import urllib.request

import redis

db = redis.Redis()
for _ in range(4):
    if db.lock("alert:disk", timeout=30).acquire(blocking=False):
        urllib.request.urlopen("http://pager/alerts", b"disk is full", timeout=5).close()
    time.sleep(1)
