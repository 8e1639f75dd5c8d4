"""Inserts into the table steady over one connection, and finally checks that every row is there once.

usage: steady_writes.py FILE HOST PORT [CA]

FILE is created after the first write, and the run ends when it is deleted. Any error ends it too.
"""
import os
import sys
import time

import pymysql

flag, host, port, *ca = sys.argv[1:]
connection = pymysql.connect(host=host, port=int(port), user='web', password='secret', database='main',
                             autocommit=True, read_timeout=120, ssl={'ca': ca[0]} if ca else None)
cursor = connection.cursor()
deadline = time.monotonic() + 900
written, longest = 0, 0
while written == 0 or os.path.exists(flag):
    began = time.monotonic()
    assert began < deadline
    cursor.execute('INSERT INTO steady VALUES(%s, %s)', (os.getpid(), written))
    longest = max(longest, time.monotonic() - began)
    written += 1
    if written == 1:
        open(flag, 'w').close()
    time.sleep(0.02)
cursor.execute('SELECT n FROM steady WHERE writer = %s ORDER BY n', (os.getpid(),))
assert [row[0] for row in cursor] == list(range(written))
print(f'# {written} writes, the longest took {longest:.2f} s')
