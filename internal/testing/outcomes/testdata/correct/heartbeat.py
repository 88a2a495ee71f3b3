# A thread reports liveness to shared keys while the main thread works under a lock.
import socket
import threading
import time
import urllib.request

import redis

db, stop = redis.Redis(), threading.Event()


def beat():
    while not stop.wait(0.4):
        db.hset("workers", socket.gethostname(), int(time.time()))
        db.set("last-beat", time.time())
        urllib.request.urlopen("http://monitor/ping", b"alive", timeout=5).close()


thread = threading.Thread(target=beat)
print(db.hgetall("workers"), db.get("last-beat"))
thread.start()
try:
    with db.lock("lock:build", timeout=10, blocking_timeout=8):
        n = int(db.get("builds") or 0)
        time.sleep(1.5)
        db.set("builds", n + 1)
finally:
    stop.set()
    thread.join()
