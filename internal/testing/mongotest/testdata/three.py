"""Counts in three databases, under a lease in PostgreSQL. The SQL ones have the same tables.

With BUG=1 it reads MySQL's count before it has the lease. With "migrate" it creates its tables.
"""

import os
import sys
import time
import uuid
from pathlib import Path
from urllib.parse import urlsplit

import pg8000
import pymysql
from pymongo import MongoClient

postgres = pg8000.connect("app", host=urlsplit(os.environ["DATABASE_URL"]).hostname)
postgres.autocommit = True
mysql = pymysql.connect(
    host=urlsplit(os.environ["MYSQL_URL"]).hostname, user="app", password="x", autocommit=True
)
mongo = MongoClient("mongodb://clerk:s3%2Fcret@localhost/?authSource=admin").shop


def run(db, sql, *values):
    cursor = db.cursor()
    cursor.execute(sql, values)
    return cursor.fetchone()[0] if cursor.description else cursor.rowcount


if "migrate" in sys.argv:
    for db in postgres, mysql:
        if not run(db, "SELECT count(*) FROM information_schema.tables WHERE table_name = 'turns'"):
            for statement in Path(__file__).with_suffix(".sql").read_text().splitlines():
                run(db, statement)
    mongo.counts.create_index("n")

READ = "SELECT n FROM counts WHERE id = 1"
TAKE = "UPDATE turns SET owner = %s, ends = %s WHERE name = 'job' AND ends < %s"
early = run(mysql, READ) if os.environ.get("BUG") else None
me, now = uuid.uuid4().hex, int(time.time())
if run(postgres, TAKE, me, now + 10, now):
    try:
        for db in postgres, mysql:
            n = early if db is mysql and early is not None else run(db, READ)
            run(db, "UPDATE counts SET n = %s WHERE id = 1", n + 1)
        mongo.counts.update_one({"_id": 1}, {"$inc": {"n": 1}}, upsert=True)
    finally:
        run(postgres, "UPDATE turns SET owner = NULL, ends = 0 WHERE owner = %s", me)
