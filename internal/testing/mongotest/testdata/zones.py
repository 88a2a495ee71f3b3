"""A job under a lease that goes by local time, or with the argument "utc" only records that."""

import os
import sys
import time
import uuid
from datetime import datetime, timedelta, timezone

from pymongo import MongoClient
from pymongo.errors import DuplicateKeyError

TTL = timedelta(seconds=10)
db = MongoClient(os.environ["MONGODB_URI"]).shop
me = uuid.uuid4().hex
now = datetime.now(timezone.utc if "utc" in sys.argv else None)
fields = {"by": me, "note": datetime.now()}
lapsed, take = {
    "expiry": (now, {"$set": {**fields, "at": now + TTL}}),
    "heartbeat": (now - TTL, {"$set": {**fields, "at": now}}),
    "server": (now - TTL, {"$set": fields, "$currentDate": {"at": True}}),
}[sys.argv[1]]

try:
    db.turns.update_one({"_id": "report", "at": {"$lt": lapsed}}, take, upsert=True)
except DuplicateKeyError:
    sys.exit()
try:
    time.sleep(1)
    db.reports.update_one({"_id": 1}, {"$inc": {"pages": 1}}, upsert=True)
finally:
    db.turns.delete_one({"_id": "report", "by": me})
