"""Runs queries.sql on drover and on MariaDB, and compares their results and their processor time.

    compare.py load|measure PORT PID PORT PID [REGEX]

The first server is drover. `load` creates the database `shop` on both; SHOP_SCALE (1) multiplies its rows.
`measure` runs the queries whose class or text matches REGEX, in alternating rounds. It prints a line for
each, the worst last, and then "shop: MEDIAN PERCENT_OVER_3 WORST". It fails if any results differ.
"""
import itertools
import os
import pathlib
import re
import statistics
import sys
import time

import pymysql

from rows import Shop

HERE = pathlib.Path(__file__).parent
ROUNDS = 3
ROUND_SECONDS = float(os.environ.get("SHOP_ROUND_MS", 30)) / 1000
ZONE = "+02:00"  # MariaDB knows no names unless its zone tables are loaded


class Server:
    def __init__(self, port, pid):
        self.cursor = pymysql.connect(host="127.0.0.1", port=int(port), user="root", autocommit=True,
                                      charset="utf8mb4").cursor()
        self.clock = ~int(pid) << 3 | 2  # what clock_getcpuclockid() returns on Linux

    def run(self, sql):
        self.cursor.execute(sql)
        return list(self.cursor.fetchall())

    def load(self, scale):
        shop = Shop(scale)
        self.run("CREATE DATABASE shop CHARACTER SET utf8mb4 COLLATE utf8mb4_general_ci")
        self.run("USE shop")
        self.run("SET time_zone = '+00:00'")
        for statement in (HERE / "schema.sql").read_text().split(";")[:-1]:
            self.run(statement)
        for table in shop.TABLES:
            rows = getattr(shop, table)()
            while batch := list(itertools.islice(rows, 1000)):
                self.cursor.executemany(f"INSERT INTO {table} VALUES ({','.join(['%s'] * len(batch[0]))})",
                                        batch)

    def cost(self, sql):
        """The server's processor time for one execution, in seconds."""
        n, began, used = 0, time.monotonic(), time.clock_gettime(self.clock)
        while n == 0 or time.monotonic() - began < ROUND_SECONDS:
            self.run(sql)
            n += 1
        return (time.clock_gettime(self.clock) - used) / n


def queries(pattern):
    kind = ""
    for line in (HERE / "queries.sql").read_text().splitlines():
        if line.startswith("-- "):
            kind = line[3:]
        elif re.search(pattern, f"{kind}: {line}"):
            yield kind, line


def measure(servers, pattern):
    lines, wrong = [], 0
    for server in servers:
        server.run("USE shop")
        server.run(f"ANALYZE TABLE {', '.join(Shop.TABLES)}")
    for kind, sql in queries(pattern):
        for server in servers:
            server.run(f"SET time_zone = '{ZONE if kind == 'zone' else '+00:00'}'")
        ours, theirs = (server.run(sql) for server in servers)
        if not re.search(r"ORDER BY [^()]*$", sql):
            ours, theirs = sorted(ours, key=repr), sorted(theirs, key=repr)
        if ours != theirs:
            wrong += 1
            print(f"different results: {sql}\n  drover  {ours!r:.300}\n  MariaDB {theirs!r:.300}")
        rounds = [[server.cost(sql) for server in servers] for _ in range(ROUNDS)]
        costs = [statistics.median(each) for each in zip(*rounds)]
        lines.append((costs[0] / costs[1], *costs, kind, sql))
    for ratio, ours, theirs, kind, sql in sorted(lines):
        print(f"{ratio:7.2f} {ours * 1000:8.3f} ms {theirs * 1000:8.3f} ms  {kind}: {sql}")
    if wrong:
        sys.exit(f"{wrong} queries have different results")
    ratios = [line[0] for line in lines]
    print(f"shop: {statistics.median(ratios):.3f} {100 * sum(r > 3 for r in ratios) / len(ratios):.1f}",
          f"{max(ratios):.2f}")


def main(action, *arguments):
    servers = [Server(*arguments[0:2]), Server(*arguments[2:4])]
    if action == "measure":
        measure(servers, "".join(arguments[4:]))
    else:
        for server in servers:
            server.load(float(os.environ.get("SHOP_SCALE", 1)))


if __name__ == "__main__":
    main(*sys.argv[1:])
