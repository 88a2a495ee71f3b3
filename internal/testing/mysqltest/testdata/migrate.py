"""Creates and fills the table that planted.py works on."""

import pymysql

with pymysql.connect(host="localhost", autocommit=True) as db, db.cursor() as cursor:
    cursor.execute(
        "CREATE TABLE accounts (id int PRIMARY KEY, balance int, note blob, open bit(1))"
    )
    cursor.execute("CREATE VIEW rich AS SELECT id FROM accounts WHERE balance > 1000")
    cursor.execute("INSERT INTO accounts VALUES (1, 100, x'00ff', 1)")
