"""Updates a score under a lock with a TTL of five seconds."""

import os
import time

from walrus import Database

db = Database.from_url(os.environ["REDIS_URL"])

with db.lock("scores", ttl=5000):
    score = int(db.get("score") or 0)
    time.sleep(1)
    db.set("score", score + 1)
