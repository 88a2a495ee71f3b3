"""A job under one of several leases in MongoDB. With BUG=1 its release does not check the owner."""

import os
import sys
import time
import uuid
from datetime import datetime, timedelta, timezone

from pymongo import MongoClient
from pymongo.errors import DuplicateKeyError

TTL = 10
db = MongoClient(os.environ["MONGODB_URI"]).shop
me = uuid.uuid4().hex
mine = {"_id": "report"} if os.environ.get("BUG") else {"_id": "report", "by": me}


def by_server_clock():
    lapsed = {"$lt": ["$until", "$$NOW"]}
    fields = {"by": me, "until": {"$add": ["$$NOW", TTL * 1000]}}
    take = [
        {"$set": {name: {"$cond": [lapsed, value, "$" + name]} for name, value in fields.items()}}
    ]
    return (
        db.turns.find_one_and_update({"_id": "report"}, take, upsert=True, return_document=True)[
            "by"
        ]
        == me
    )


def by_client_clock():
    now = datetime.now(timezone.utc)
    take = {"$set": {"by": me, "until": now + timedelta(seconds=TTL)}}
    db.turns.update_one({"_id": "report", "until": {"$lt": now}}, take, upsert=True)
    return True


def by_ttl_index():
    db.turns.create_index("since", expireAfterSeconds=TTL)
    db.turns.update_one({"_id": "report", "by": me}, {"$currentDate": {"since": True}}, upsert=True)
    return True


def by_insert():
    db.turns.create_index("since", expireAfterSeconds=TTL)
    db.turns.insert_one({"_id": "report", "by": me, "since": datetime.now(timezone.utc)})
    return True


def acquire():
    try:
        return globals()["by_" + sys.argv[1]]()
    except DuplicateKeyError:
        return False


deadline = time.monotonic() + TTL - 2
if acquire():
    try:
        report = db.reports.find_one({"_id": 1}) or {"pages": 0}
        time.sleep(1)
        if time.monotonic() < deadline:
            db.reports.update_one({"_id": 1}, {"$set": {"pages": report["pages"] + 1}}, upsert=True)
    finally:
        db.turns.delete_one(mine)
