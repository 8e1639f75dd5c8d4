"""Time and memory limits of statements.

Arguments: DROVER CLUSTER_INI BASE_PORT DIRECTORY PID..., for three nodes.
"""
import json
import re
import socket
import sys
import threading

import pymysql

import shapes
from cluster import Cluster, Rejected, attempt, check, eventually

cluster = Cluster(*sys.argv[1:4])
pids = sys.argv[5:]
PASSWORD = "a-long-password"
NUMBERS = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {}) "


class Client:
    """A MySQL connection that accepts several statements at once, and can run them in the background."""

    def __init__(self, node=1):
        self.link = pymysql.connect(host="127.0.0.1", port=cluster.base_port + 4 * node - 1, user="root",
                                    database="main", autocommit=True,
                                    client_flag=pymysql.constants.CLIENT.MULTI_STATEMENTS)
        self.id = self.link.thread_id()

    def __call__(self, sql):
        try:
            with self.link.cursor() as cursor:
                cursor.execute(sql)
                rows = list(cursor.fetchall())
                while cursor.nextset():
                    rows = list(cursor.fetchall()) or rows
                return rows
        except pymysql.MySQLError as error:
            raise Rejected(str(error)) from None

    def start(self, sql):
        self.thread = threading.Thread(target=lambda: setattr(self, "result", attempt(self, sql)))
        self.thread.start()

    def finish(self):
        self.thread.join()
        return self.result


def configure(key, value):
    def unconfirmed():
        return json.loads(cluster.run("config", "set", "-o", "json",
                                      f"limits.{key}={value}"))["settings"][0]["unconfirmed"]
    eventually(unconfirmed, [])


def says(result, *parts):
    """True, or what was returned instead."""
    return isinstance(result, Rejected) and all(part in str(result) for part in parts) or result


def runs(client):
    return any(row[0] == client.id and row[4] == "Query" for row in admin("SHOW PROCESSLIST"))


def long_statements_give_the_right_results():
    n = 3000
    wanted = {"or_numbers": [(1,), (2,)], "or_pairs": [(1,), (2,)], "and_numbers": [(1,), (2,)], "in_rows":
              [(1,), (2,)],
              "case_simple": [(1,), (7,)], "case_searched": [("v1",), ("v7",)], "or_having": [(1,), (7,)],
              "sum_tree": [(n * (n + 1) // 2,), (7 * n * (n + 1) // 2,)], "values": [(n,)], "json_array":
              [(n,)]}
    for name, rows in wanted.items():
        check(f"the result of {name}", sorted(admin(shapes.SHAPES[name](n))), rows)
    for level in "READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE":
        admin(f"SET TRANSACTION ISOLATION LEVEL {level}; BEGIN; SELECT * FROM t; UPDATE t SET d = d + 1")
        check(f"and after a write at {level}", sorted(admin(shapes.SHAPES["or_pairs"](2 * n))), [(1,), (2,)])
        admin("COMMIT")
    admin("INSERT INTO u VALUES " + shapes.each(n, "(#, # + 1, lower('V#'))"))
    check("rows with expressions", admin("SELECT count(*) FROM u WHERE a = id + 1 AND s = concat('v', id)"),
          [(n,)])
    check("and their errors",
          says(attempt(admin, "INSERT INTO u VALUES " +
                       shapes.each(n, "(-#, 1, repeat('x', 40 + (# = 2500)))")),
               "1406", "at row 2500"), True)
    admin("SET @a = 1, @b = 7")
    admin("PREPARE q FROM '" + shapes.where(f"a IN ({shapes.each(1500, '? + 100')}, ?)") + "'")
    check("many parameters", admin("EXECUTE q USING " + "@a, " * 1500 + "@b"), [(2,)])
    admin("CREATE PROCEDURE long_one() BEGIN DECLARE x INT DEFAULT 0; " +
          shapes.each(n, "SET x = x + #;", " ") +
          " SELECT x; END")
    check("a long routine", admin("CALL long_one()"), [(n * (n + 1) // 2,)])
    padding = " /*" + " " * 40000 + "*/"
    check("a long statement sees what sessions share",
          admin("SELECT @@global.max_connections, count(*) FROM information_schema.schemata" + padding),
          admin("SELECT @@global.max_connections, count(*) FROM information_schema.schemata"))
    check("and its transaction and temporary tables",
          admin("CREATE TEMPORARY TABLE own(a INT); BEGIN; INSERT INTO own VALUES (5)" + padding +
                "; SELECT a FROM own" + padding + "; ROLLBACK"), [(5,)])


# Each would take minutes.
REGEXP = "SELECT repeat('a', 3000000) REGEXP '(a|b){1,50}a*[0-9]'"
WIDE = f"SELECT {shapes.each(1900, 'a + # AS c#')} FROM t WHERE 0"
SLOW = {
    "planning": f"SELECT 1 FROM ({WIDE}) a JOIN ({WIDE.replace('AS c', 'AS d')}) b WHERE 1 IN (" +
                "c1," * 1000000 + "0)",
    "compilation": shapes.SHAPES["or_join"](30000),
    "a regular expression": REGEXP,
    "a query": NUMBERS.format(10 ** 12) + "SELECT count(*) FROM n",
}
ENDLESS = {"a routine": "BEGIN NOT ATOMIC LOOP COMMIT; END LOOP; END"}


def slow_statements_stall_nobody_and_end():
    configure("statement_ms", 600000)
    for name, sql in {**SLOW, **ENDLESS}.items():
        slow = Client()
        slow.start(sql)
        eventually(lambda: runs(slow), True)
        other = Client()
        other("CREATE TABLE meanwhile(a INT); INSERT INTO meanwhile VALUES (1)")
        check(f"others are served during {name}",
              (other("SELECT a FROM meanwhile; DROP TABLE meanwhile"), runs(slow)),
              ([(1,)], True))
        admin(f"KILL QUERY {slow.id}")
        check(f"KILL QUERY ends {name}", (says(slow.finish(), "1317"), slow("SELECT 1")), (True, [(1,)]))
    gone = {name: Client() for name in SLOW}
    for name, client in gone.items():
        client.start(SLOW[name])
        eventually(lambda: runs(client), True)
        client.link._sock.shutdown(socket.SHUT_RDWR)
    for name, client in gone.items():
        check(f"a disconnection ends {name}", eventually(lambda: runs(client), False), False)
    configure("statement_ms", 200)
    for name, sql in SLOW.items():
        check(f"statement_ms ends {name}", says(attempt(admin, sql), "longer than 200 ms"), True)
    for name, protocol in protocols.items():
        check(f"and a compilation over {name}",
              says(attempt(protocol, shapes.SHAPES["windows"](15000)), "longer than 200 ms"),
              True)
    configure("statement_ms", 600000)


def limits_change_without_a_write():
    """No write wakes the executors between a change and the reads."""
    clients = [Client(node) for node in (1, 2, 3)]
    for client in clients:
        client("BEGIN; SELECT * FROM t")
    for rows in 5, 7, 3:
        configure("rows", rows)
        check(f"open transactions on all nodes get a limit of {rows} rows",
              [says(attempt(client, "SELECT id FROM u"), f"than {rows} rows") is True for client in clients],
              [True] * 3)
    for client in clients:
        client("COMMIT")


def peak_mib(pid):
    with open(f"/proc/{pid}/status") as status:
        return int(re.search(r"VmHWM:\s*(\d+)", status.read())[1]) // 1024


def forget_peaks():
    for pid in pids:
        with open(f"/proc/{pid}/clear_refs", "w") as file:
            file.write("5")
    return [peak_mib(pid) for pid in pids]


def growth_mib(before):
    return max(peak_mib(pid) - mib for pid, mib in zip(pids, before))


def memory_is_limited():
    configure("statement_mb", 32)
    limit = ("more than 32 MiB of memory", "limits.statement_mb")
    hungry = {
        "values": f"SELECT {shapes.each(1000, 'hex(repeat(s, 500000 + #))')} FROM t",
        "aggregates": NUMBERS.format(10 ** 6) +
        f"SELECT {shapes.each(100, 'length(group_concat(repeat(i + #, 500)))')} FROM n",
        "writes": "INSERT INTO u SELECT -id, " +
        shapes.balanced(500, "length(max(repeat(s, 1000000 + #)))", " + ") +
        ", '' FROM t GROUP BY id",
        "expanding CTEs": shapes.EXPANDING["doubling_ctes"](15),
    }
    before = forget_peaks()
    for name, protocol in {**protocols, "MySQL": Client(1), "another node": Client(2)}.items():
        for what, sql in hungry.items():
            check(f"{what} over {name} exceed the memory limit", says(attempt(protocol, sql), *limit), True)
    check("so does planning", says(attempt(admin, shapes.SHAPES["or_numbers"](200000)), *limit), True)
    check("and nothing was written", admin("SELECT count(*) FROM u WHERE id < 0"), [(0,)])
    # Each of these would take a gigabyte or more.
    check("no node grew by more than 400 MiB", growth_mib(before) < 400 or growth_mib(before), True)
    admin("BEGIN; INSERT INTO u VALUES (-7, 0, 'mine')")
    for what, sql in hungry.items():
        check(f"a transaction survives {what}",
              (says(attempt(admin, sql), *limit), admin("SELECT s FROM u WHERE id < 0")),
              (True, [("mine",)]))
    admin("COMMIT")


def large_sorts_spill():
    """50 MB go through each statement, under the limit of 32 MiB."""
    rows = NUMBERS.format(25000)
    rows += ", wide AS (SELECT i, concat(i * 7919 % 25000, repeat('x', 2000)) AS s FROM n) "
    spilling = {
        "ORDER BY": ("SELECT i FROM wide ORDER BY s LIMIT 1 OFFSET 24999", next(
            i for i in range(1, 25001) if i * 7919 % 25000 == 9)),
        "DISTINCT": ("SELECT count(DISTINCT s) FROM wide", 25000),
        "GROUP BY": ("SELECT count(*) FROM (SELECT max(i) FROM wide GROUP BY s) g", 25000),
        "UNION": ("SELECT count(*) FROM (SELECT s FROM wide UNION SELECT 'y') x", 25001),
    }
    for (name, (sql, value)), protocol in zip(spilling.items(), [*protocols.values(), admin, admin]):
        check(f"{name} spills", str(attempt(protocol, rows + sql)).replace("'", ""), f"[({value},)]")
    cluster.native("CREATE NAMESPACE empty")
    sql, value = spilling["DISTINCT"]
    check("also in a database without tables", attempt(cluster.native, rows + sql, "empty"), [(value,)])
    write = rows + "INSERT INTO u SELECT -8, count(*), '' FROM (SELECT max(i) FROM wide GROUP BY s); "
    check("a write spills", attempt(cluster.native, write + "SELECT a FROM u WHERE id = -8"), [(25000,)])
    cluster.native("CREATE TABLE narrow(i INTEGER); " + NUMBERS.format(25000) +
                   "INSERT INTO narrow SELECT i FROM n")
    check("every node builds an index that is larger than the limit",  # bounded.t compares them
          attempt(cluster.native,
                  "CREATE INDEX wide_key ON narrow(printf('%d%1500s', i * 7919 % 25000, ''))"), [])


cluster.patience = ("--timeout", "4m")
cluster.native(f"CREATE USER web PASSWORD '{PASSWORD}' ROLE admin")
protocols = {"the native protocol": cluster.native, "HTTP": lambda sql:
             cluster.http(sql, "main", "web", PASSWORD)}
admin = Client()
for statement in shapes.SCHEMA:
    admin(statement)
long_statements_give_the_right_results()
slow_statements_stall_nobody_and_end()
memory_is_limited()
large_sorts_spill()
limits_change_without_a_write()
