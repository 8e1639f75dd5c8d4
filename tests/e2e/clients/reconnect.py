"""Opens one connection after another to a proxy, for each ADDRESS (a port or a socket).

usage: reconnect.py FILE ADDRESS...

FILE is created after the first round, and the run ends one round after it is deleted. Any error ends it too.
"""
import os
import sys
import time

import pymysql


def one_round():
    for address in sys.argv[2:]:
        place = {'host': '127.0.0.1', 'port': int(address)} if address.isdigit() else {'unix_socket': address}
        with pymysql.connect(user='web', password='secret', read_timeout=60, **place) as connection:
            assert connection.cursor().execute('SELECT 1') == 1


one_round()
open(sys.argv[1], 'w').close()
deadline = time.monotonic() + 600
while os.path.exists(sys.argv[1]):
    assert time.monotonic() < deadline
    one_round()
    time.sleep(0.005)
one_round()
