# Delivers an event at least once; the receiver drops repeats by the ID in the body.
import json
import time
import urllib.request

import redis

db = redis.Redis()
if not db.sismember("delivered", "evt_7"):
    time.sleep(0.3)
    urllib.request.urlopen(
        "http://hooks/events", json.dumps({"id": "evt_7"}).encode(), timeout=5
    ).close()
    db.sadd("delivered", "evt_7")
