# Mails a digest under a lock unless it is marked as sent. A long pause lets a rival mail it again.
import time
import urllib.request

import redis

db = redis.Redis()
with db.lock("lock:digest", timeout=10, blocking_timeout=3):
    if not db.exists("digest:sent"):
        time.sleep(1)
        urllib.request.urlopen("http://mail/digest", b"march", timeout=5).close()
        db.set("digest:sent", 1)
