"""Releases its lock before COMMIT, and so loses an update. It is given the read and the write."""

import os
import sys
import time

import pymysql

db = pymysql.connect(
    host=os.environ["MYSQL_HOST"],
    user=os.environ["MYSQL_USER"],
    database=os.environ["MYSQL_DATABASE"],
)
cursor = db.cursor()
cursor.execute("SET sql_mode = 'ANSI,TRADITIONAL'")
cursor.execute("SELECT GET_LOCK('counter', 30)")
if cursor.fetchall()[0][0] == 1:
    cursor.execute(sys.argv[1])
    count = int(cursor.fetchall()[0][-1])
    time.sleep(1)
    cursor.execute(sys.argv[2], (count + 1,))
    cursor.execute("SELECT RELEASE_LOCK('counter')")
    time.sleep(0.2)
    db.commit()
