"""The AUTO_INCREMENT numbers that transactions are told while leaders change.

Usage: id_ranges.py DROVER INI BASE_PORT DIRECTORY
"""
import collections
import concurrent.futures
import json
import re
import sys
import threading
import time

from cluster import Cluster, Rejected, check, eventually

cluster = Cluster(*sys.argv[1:4])


def lead(node):
    eventually(lambda: json.loads(cluster.run("status", "-o", "json"))["health"], "healthy")
    eventually(lambda: cluster.run("transfer", node) is not None, True)


def session(node=2):
    eventually(lambda: cluster.mysql("main", node=node)("SELECT COUNT(*) >= 0 FROM plain"), [(1,)])
    return cluster.mysql("main", node=node)


def insert(sql, table):
    return sql(f"INSERT INTO {table}(n) VALUES (0)") or sql("SELECT LAST_INSERT_ID()")[0][0]


def in_transaction(sql, table, end):
    sql("BEGIN")
    number = insert(sql, table)
    sql(end)
    return number


def shown(sql, table):
    return re.findall(r"AUTO_INCREMENT=(\d+)", sql(f"SHOW CREATE TABLE {table}")[0][1])


def one_leader_and_a_transfer():
    sql = session()
    check("one leader's numbers are consecutive",
          [in_transaction(sql, "wide", "COMMIT") for _ in range(100)], list(range(1, 101)))
    check("SHOW CREATE TABLE has no range", shown(sql, "wide"), ["101"])
    in_transaction(sql, "wide", "ROLLBACK")
    lead(3)
    check("a transfer skips only the number that was rolled back", insert(sql, "wide"), 102)
    lead(1)


def a_kill_after_schema_changes():
    sql, opened = session(), session()
    for table in ("emptied", "lowered", "moved", "dropped"):
        sql(f"CREATE TABLE {table} LIKE wide")
        in_transaction(sql, table, "COMMIT")
        in_transaction(sql, table, "ROLLBACK")
    opened("BEGIN")
    # It is long enough to run beside the writer.
    opened("INSERT INTO bulk(n) SELECT a.n FROM wide a, wide b, wide c WHERE c.id <= 10")
    bulk = opened("SELECT MAX(id) FROM bulk")[0][0]
    wide, narrow = insert(opened, "wide"), insert(opened, "narrow")
    sql("TRUNCATE emptied")
    sql("ALTER TABLE lowered AUTO_INCREMENT = 2")
    sql("RENAME TABLE moved TO renamed")
    sql("DROP TABLE dropped")
    sql("CREATE TABLE dropped LIKE wide")
    insert(sql, "plain")
    cluster.run("kill", 1)
    sql = session()
    check("an open transaction's number is not reused", insert(sql, "wide") > wide, True)
    check("nor are those of a long INSERT", insert(sql, "bulk") > bulk > 100000, True)
    check("a TINYINT loses at most four numbers", 0 < insert(sql, "narrow") - narrow <= 5, True)
    check("a table without transactions loses none", insert(sql, "plain"), 2)
    check("TRUNCATE, AUTO_INCREMENT = 2, RENAME and DROP have their effect",
          [insert(sql, table) for table in ("emptied", "lowered", "renamed", "dropped")], [1, 2, 3, 1])
    cluster.run("start", 1)


def faults_under_load():
    told, stop = [[] for _ in range(4)], threading.Event()

    def work(client):
        while not stop.is_set():
            try:
                sql = cluster.mysql("main", node=client % 3 + 1)
                while not stop.is_set():
                    sql("BEGIN")
                    for _ in range(1 + client * 3):
                        told[client].append(insert(sql, "wide"))
                    sql("COMMIT" if client == 0 and len(told[0]) % 50 == 0 else "ROLLBACK")
            except Rejected:
                time.sleep(0.05)

    def await_progress():
        before = [len(numbers) for numbers in told]
        eventually(lambda: all(len(now) > n + 40 for now, n in zip(told, before)), True)

    with concurrent.futures.ThreadPoolExecutor(len(told)) as pool:
        clients = [pool.submit(work, i) for i in range(len(told))]
        try:
            for killed in ([1], [2], [1, 2, 3]):
                lead(killed[0])
                await_progress()
                cluster.run("kill", *killed, "--yes")
                cluster.run("start", *killed)
                await_progress()
        finally:
            stop.set()
    check("the clients run to their end", [f.exception() for f in clients if f.exception()], [])
    counts = collections.Counter(number for numbers in told for number in numbers)
    check("no number is told twice", [number for number, n in counts.items() if n > 1], [])


lead(1)
admin = cluster.mysql("main", node=2)
for name, kind in (("wide", "INT"), ("plain", "INT"), ("bulk", "BIGINT"), ("narrow", "TINYINT")):
    admin(f"CREATE TABLE {name}(id {kind} AUTO_INCREMENT PRIMARY KEY, n INT)")
one_leader_and_a_transfer()
a_kill_after_schema_changes()
faults_under_load()
