"""Runs the lines "SQL => RESULT" of a file in one session, and prints them with the actual results.

Usage: recorded.py PORT FILE [DATABASE]. Rows are sorted. Run it against MySQL to record the results.
"""
import sys

import pymysql

cursor = pymysql.connect(host="127.0.0.1", port=int(sys.argv[1]), user="root", autocommit=True).cursor()
database = sys.argv[3] if len(sys.argv) > 3 else "recorded"
for sql in "SET NAMES utf8mb4", f"CREATE DATABASE {database}", f"USE {database}":
    cursor.execute(sql)
for line in open(sys.argv[2], encoding="utf-8"):
    script = line.split(" =>")[0].strip()
    try:
        for sql in [script] if " BEGIN " in script else script.split(";"):
            cursor.execute(sql)
        result = sorted(",".join(map(str, row)) for row in cursor.fetchall())
    except pymysql.MySQLError as e:
        result = ["error", e.args[0]]
    print(script, "=>", *(str(row).replace("\n", "\\n") for row in result))
