# When Redis answers with an error the job is skipped; its work is only a wait.
import time

import redis

lock = redis.Redis().lock("lock:mail", timeout=10)
try:
    go = held = lock.acquire(blocking=False)
except redis.RedisError:
    go = held = False
if go:
    time.sleep(1)
    print("mail sent")
if held:
    lock.release()
