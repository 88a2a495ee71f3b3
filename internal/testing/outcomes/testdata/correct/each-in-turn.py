# Every instance uploads its own logs, one at a time, under a lock for the day's archive.
import datetime
import socket
import time
import urllib.request

import redis

db = redis.Redis()
with db.lock(f"lock:archive:{datetime.date.today()}", timeout=30, blocking_timeout=20):
    time.sleep(1)
    urllib.request.urlopen("http://archive/logs", socket.gethostname().encode(), timeout=5).close()
