"""The cases of conflicts.t. Arguments: DROVER CLUSTER-FILE BASE-PORT DIRECTORY.

A log entry has 1 MiB. Each case is a generator, which yields when it is ready for the cut and for the merge.
"""
import json
import sqlite3
import sys
from datetime import datetime
from decimal import Decimal

from cluster import Cluster, attempt, check, check_error, eventually

cluster = Cluster(*sys.argv[1:4])
PASSWORD = "some-pass-12"


class Namespace:
    def __init__(self, name, schema="", options=""):
        self.name = name
        cluster.native(f"CREATE NAMESPACE {name} WITH (CONFLICTS = 'MERGE'{options})")
        if schema:
            self.sql(schema)

    def sql(self, text):
        return cluster.native(text, self.name)

    def http(self, text, user="adm", node=1):
        return cluster.http(text, self.name, user, PASSWORD, node)

    def offline(self, text, user="adm"):
        self.http(f"BEGIN; {text}; COMMIT", user, 2)

    def lines(self, columns, rest=""):
        return self.sql(f"SELECT {columns} FROM system.conflicts WHERE namespace = '{self.name}' {rest}")

    def retries(self):
        return [f"RETRY CONFLICT {number}" for (number,) in self.lines("DISTINCT id")]


def numbers(n):
    return f"(WITH RECURSIVE c(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM c WHERE x < {n}) SELECT x FROM c)"


def status(node):
    return json.loads(cluster.run("status", "-o", "json", allowed=range(10)))["nodes"][node - 1]


def long_conflict():
    ns = Namespace("long", "CREATE TABLE t(id INTEGER PRIMARY KEY, code UNIQUE)")
    yield
    ns.offline(f"INSERT INTO t SELECT x, x FROM {numbers(5000)}")
    ns.sql("INSERT INTO t VALUES(9000, 4000)")
    yield
    check("each row has its line", ns.lines("count(*), sum(line = offline ->> 'code')"), [(5000, 5000)])
    check("the cause keeps its place", ns.lines("line, cluster ->> 'id', cut", "AND detail NOT NULL"),
          [(4000, 9000, None)])
    check("a line says what it lacks", ns.lines("cut", "AND line IN (2, 4001)"), [(None,), ("cluster",)])
    ns.sql("RETRY CONFLICT 1 SET code = -1 WHERE line = 4000 SET code = NULL WHERE line BETWEEN 1 AND 10")
    check("corrections go to their lines", ns.sql("SELECT id, code FROM t WHERE code IS NOT id ORDER BY id"),
          [(i, None) for i in range(1, 11)] + [(4000, -1), (9000, 4000)])


def huge_values():
    ns = Namespace("huge", "CREATE TABLE t(id INTEGER PRIMARY KEY, v)", ", FEED_ROWS = 'FULL'")
    yield
    for i in range(1, 16):
        ns.offline(f"INSERT INTO t VALUES({i}, hex(zeroblob(100000)))")
    ns.sql(f"INSERT INTO t SELECT x, zeroblob(50000 * (x = 1)) FROM {numbers(15)}")
    yield
    check("huge values that lost are complete", ns.lines("length(offline ->> 'v'), cut"),
          [(200000, "cluster")] + [(200000, None)] * 14)
    ns.sql("DISCARD CONFLICTS")
    check("discarding may take several log entries", ns.lines("id"), [])


def many_overwritten():
    ns = Namespace("many", "CREATE TABLE t(id INTEGER PRIMARY KEY, a, b);"
                           f"INSERT INTO t SELECT x, 0, 0 FROM {numbers(6000)}")
    yield
    ns.sql("UPDATE t SET a = id")
    ns.offline("UPDATE t SET a = -1, b = 1 WHERE id < 6000; DELETE FROM t WHERE id = 6000")
    yield
    check("all overwritten values are listed",
          ns.lines("loser, count(DISTINCT id), count(DISTINCT cluster ->> 'a')"), [("cluster", 101, 6000)])
    check("the later ones in short", ns.lines("operation, offline, cluster, cut", "AND line >= 5899"),
          [("update", '{"id":5999,"a":-1,"b":1}', '{"a":5999}', "base,cluster"),
           ("delete", None, '{"id":6000,"a":6000,"b":0}', "base")])
    ns.sql("RETRY CONFLICT 101")
    check("one retry restores them", ns.sql("SELECT sum(a = id), sum(b) FROM t"), [(5900, 5999)])


def too_large():
    ns = Namespace("large", "CREATE TABLE t(id INTEGER PRIMARY KEY, a_column_with_quite_a_long_name, b);"
                            f"INSERT INTO t SELECT x, 0, 0 FROM {numbers(12000)}")
    yield
    ns.offline("UPDATE t SET a_column_with_quite_a_long_name = 1, b = 1")
    yield
    check("a merge that exceeds a log entry is listed", ns.lines("reason, count(*)"), [("too_large", 12000)])
    ns.sql("RETRY CONFLICT 1")
    check("and can be retried", ns.sql("SELECT sum(b) FROM t"), [(12000,)])


def keys():
    ns = Namespace("orders", """
        CREATE TABLE orders(id INTEGER PRIMARY KEY, note, total CHECK (total >= 0), twice AS (2 * total));
        CREATE TABLE parts(o REFERENCES orders DEFERRABLE INITIALLY DEFERRED, n, note, PRIMARY KEY(o, n));
        CREATE TABLE marks(o, n, FOREIGN KEY(o, n) REFERENCES parts);
        INSERT INTO orders VALUES(1, 'old', 0)""")
    yield
    ns.offline("INSERT INTO parts VALUES(2, 1, ''); INSERT INTO orders VALUES(2, 'till', 0);"
               "INSERT INTO parts VALUES(2, 2, ''), (1, 2, ''), (2, 3, ''); DELETE FROM parts WHERE n = 3;"
               "INSERT INTO marks VALUES(2, 2), (1, 2); UPDATE orders SET total = 5 WHERE id = 2")
    ns.offline("UPDATE orders SET total = 6 WHERE id = 2")
    ns.sql("INSERT INTO orders VALUES(2, 'office', 0); INSERT INTO parts VALUES(2, 3, '')")
    yield
    first, second = ns.retries()
    for clause, error in [
            ("nope = 1", "no row with this column"), ("id = 3 WHERE line = 1", "in these lines"),
            ("note = 1", "name its table"), ("parts.note = 1", "several rows"), ("twice = 1", "computes"),
            ("id = 3, id = 4", "set twice"), ("id = NULL", "needs a value"), ("id = 1", "UNIQUE"),
            ("id = 'x'", "mismatch"), ("id = 3, total = -.5", "CHECK"),
            ("id = 3 SET o = 9 WHERE line = 1", "FOREIGN KEY"),
            ("n = 9 WHERE line BETWEEN 1 AND 3", "row by row"),
            *((bad, "expected SET") for bad in ("", "id =", "id = 1 + 2", "id = total", "id = x'1'",
                                                "id = 1e", "id = 3,", "id = 3 WHERE id = 2"))]:
        check_error(f"SET {clause} is rejected", attempt(ns.http, f"{first} SET {clause}"), error)
    ns.http(f"{first} SET id = 3, orders.note = 'it''s' SET n = 7 WHERE line = 3", node=2)
    check("rows follow a corrected key",
          [ns.sql(f"SELECT o, n FROM {table} ORDER BY 1, 2") for table in ("parts", "marks")],
          [[(1, 2), (2, 3), (3, 1), (3, 7)], [(1, 2), (3, 7)]])
    ns.sql(f"{second} SET id = 3")
    check("an update goes to the corrected key", ns.sql("SELECT * FROM orders WHERE id > 1"),
          [(2, "office", 0, 0), (3, "it's", 6, 12)])


def corrected_updates():
    ns = Namespace("saved", "CREATE TABLE t(id INTEGER PRIMARY KEY, a, b);"
                            "ALTER TABLE t SET (CONFLICTS = 'REJECT');"
                            "INSERT INTO t VALUES(1, 'old', 'old'), (2, 'old', 'old'), (3, 'old', 'old')")
    yield
    ns.offline("UPDATE t SET a = 'new', b = 'old' WHERE id = 1")  # as an ORM saves a change of a
    ns.offline("UPDATE t SET a = 'old', b = 'old' WHERE id = 2")
    ns.offline("UPDATE t SET a = 'new', b = 'old' WHERE id = 3")
    ns.sql("UPDATE t SET b = 'cluster'")
    yield
    ns.sql("ALTER TABLE t ADD c")
    for retry, correction in zip(sorted(ns.retries()), ("a = 'old'", "a = 'new'", "c = 'added'")):
        ns.sql(f"{retry} SET {correction}")
    check("a correction does not decide which other columns are written",
          ns.sql("SELECT a, b, c FROM t ORDER BY id"),
          [("old", "cluster", None), ("new", "old", None), ("new", "cluster", "added")])


def mysql_types():
    ns = Namespace("my")
    my = cluster.mysql("my", "adm", PASSWORD)
    my("CREATE TABLE t(id BIGINT PRIMARY KEY, s VARCHAR(5), d DECIMAL(30, 2), at TIMESTAMP NULL, "
       "n INT CHECK (n >= 0), twice INT AS (2 * n) STORED)")
    my("ALTER TABLE t ALTER COLUMN n SET (CONFLICTS = 'ADD')")
    my("INSERT INTO t(id, s, n) VALUES(9, 'base', 5)")
    yield
    till = cluster.mysql("my", "adm", PASSWORD, 2)
    till("INSERT INTO t(id, n) VALUES(1, 1)")
    till("UPDATE t SET n = 0 WHERE id = 9")
    my("INSERT INTO t(id) VALUES(1)")
    my("UPDATE t SET n = 2, s = 'new' WHERE id = 9")
    my("ALTER TABLE t ADD added BLOB")
    yield
    insert, update = ns.retries()
    for clause, error in [("s = 'too long'", "too long"), ("n = 1e20", "Out of range"),
                          ("at = 'soon'", "Incorrect datetime")]:
        check_error(f"SET {clause} is rejected", attempt(my, f"{insert} SET id = 2, {clause}"), error)
    my("SET time_zone = '+05:00'")
    my(rf"""{insert} SET `id` = "2", s = 'a\'\n', d = -12345678901234567890.126, at = '2024-1-2 3:04', """
       "n = 3.6, added = x'00ff'")
    check("values are converted for their columns", my("SELECT * FROM t WHERE id = 2"),
          [(2, "a'\n", Decimal("-12345678901234567890.13"), datetime(2024, 1, 2, 3, 4), 4, 8, b"\0\xff")])
    my(f"PREPARE p FROM '{update} SET n = ?, s = ?'")
    my("SET @n = 1, @s = 'base'")
    my("EXECUTE p USING @n, @s")
    check("a column gets the value whatever the replica saw", my("SELECT s, n, twice FROM t WHERE id = 9"),
          [("base", 1, 2)])


def changed_schema():
    ns = Namespace("altered")
    my = cluster.mysql("altered", "adm", PASSWORD)
    my("CREATE TABLE t(id BIGINT PRIMARY KEY, a VARCHAR(9), gone INT)")
    yield
    ns.offline("INSERT INTO t VALUES(1, 'one', 1), (2, '2', 2)")
    my("ALTER TABLE t MODIFY a INT, DROP gone")
    yield
    my("ALTER TABLE t RENAME COLUMN a TO b")
    for clause, error in [("gone = 1", "no row with"), ("gone = NULL", "not be converted"),
                          ("b = 1, gone = NULL WHERE line = 1", "no longer has")]:
        check_error(f"SET {clause} is rejected", attempt(my, f"RETRY CONFLICT 1 SET {clause}"), error)
    my("RETRY CONFLICT 1 SET gone = NULL SET b = 1 WHERE line = 1")
    check("corrections mend what a schema change has broken", my("SELECT * FROM t"), [(1, 1), (2, 2)])


def users():
    ns = Namespace("own", "CREATE TABLE t(a UNIQUE); CREATE TABLE u(b);"
                          "CREATE TRIGGER g BEFORE INSERT ON u WHEN new.b < 0 BEGIN "
                          "SELECT RAISE(ABORT, 'negative'); END")
    ns.sql("GRANT SELECT, INSERT ON own.* TO ann")
    yield
    for i in range(1, 81):
        ns.offline(f"INSERT INTO t VALUES({i}); INSERT INTO u VALUES(1)", "ann" if i % 2 else "adm")
    ns.sql(f"INSERT INTO t SELECT x FROM {numbers(80)}")
    yield
    check("users see only their own",
          ns.http("SELECT user, count(*) FROM system.conflicts GROUP BY 1", "ann"), [("ann", "80")])
    own, other = ns.retries()[:2]
    check_error("and correct only their own", attempt(ns.http, f"{other} SET a = 0", "ann"), "of yours")
    check_error("a correction does not evade a trigger",
                attempt(ns.http, f"{own} SET a = 0, b = -1", "ann"), "privilege TRIGGER")
    ns.http(f"{own} SET a = 0", "ann")
    check("other tables need no more privileges", ns.sql("SELECT min(a), b FROM t, u"), [(0, 1)])


def compare_queries():
    """The oracle is an ordinary table with the same lines."""
    db = sqlite3.connect(":memory:")
    db.executescript("ATTACH ':memory:' AS system;"
                     "CREATE TABLE system.conflicts(namespace TEXT, id INTEGER, line INTEGER)")
    select = "SELECT namespace, id, line FROM system.conflicts"
    db.executemany("INSERT INTO conflicts VALUES(?, ?, ?)", cluster.native(select))
    my = cluster.mysql("main", "adm", PASSWORD)
    conditions = [f"id {op} {value}" for op in ("=", "<", "<=", ">", ">=", "<>")
                  for value in (7, 7.5, "'7'", "'x'", "NULL", -1, 2 ** 63 - 1)]
    conditions += ["id IN (9, 3)", "(id, line) > (7, 1)", "(id, line) < (7, 2)", "(id = 5 OR id < 8)",
                   "id IN (SELECT max(id) FROM system.conflicts GROUP BY namespace)"]
    queries = [f"{select} WHERE {place} AND {condition} ORDER BY {order} LIMIT 150"
               for condition in conditions
               for place in ("1", "namespace = 'own'", "namespace = 'OWN' COLLATE NOCASE",
                             "namespace IN ('own', 'many', 'none')")
               for order in ("1, 2, 3", "2, 3, 1", "1, 2 DESC, 3")]
    check("filters and pages are right", [q for q in queries if my(q) != db.execute(q).fetchall()], [])


def applied(node):
    return [group["applied"] for group in status(node)["groups"]]


def advance(cases):
    for case in cases:
        next(case, None)


def main():
    for name, role in (("adm", "admin"), ("ann", "none")):
        cluster.native(f"CREATE USER {name} PASSWORD '{PASSWORD}' ROLE {role}")
    cases = [long_conflict(), huge_values(), many_overwritten(), too_large(), keys(), corrected_updates(),
             mysql_types(), changed_schema(), users()]
    advance(cases)
    eventually(lambda: applied(1) == applied(2), True)
    cluster.run("partition", "isolate", 2, "--for", "10m", "--yes")
    eventually(lambda: status(2).get("offline", {}).get("cut_off"), True)
    advance(cases)
    cluster.run("heal")
    eventually(lambda: [status(2).get("offline", {}).get(k) for k in ("cut_off", "queued_bytes")], [False, 0])
    advance(cases)
    compare_queries()
    eventually(lambda: status(1).get("offline", {}).get("conflicts"), 100 + 79)


main()
