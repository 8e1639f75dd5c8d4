"""The cases of offline.t. Arguments: DROVER CLUSTER-FILE BASE-PORT DIRECTORY."""
import base64
import json
import re
import sys
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal
from pathlib import Path

from cluster import Cluster, Rejected, attempt, check, check_error, eventually

cluster = Cluster(*sys.argv[1:4])
DIRECTORY = Path(sys.argv[4])
OFFICE, FRONT, BACK = 1, 4, 5
ADMIN, ANN, BOB = ("adm", "adm-pass-12"), ("ann", "ann-pass-12"), ("bob", "bob-pass-12")
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def url(node, path):
    return f"http://127.0.0.1:{cluster.base_port + 4 * node - 2}{path}"


def post(node, sql, namespace="shop", login=ADMIN, headers=None):
    """The whole response."""
    request = urllib.request.Request(
        url(node, "/v1/api/sql"), json.dumps({"sql": sql, "namespace_id": namespace}).encode(),
        {"Authorization": "Basic " + base64.b64encode(":".join(login).encode()).decode(),
         "Content-Type": "application/json", **(headers or {})})
    try:
        with OPENER.open(request) as response:
            return json.load(response)
    except urllib.error.HTTPError as error:
        raise Rejected(error.read().decode()) from None


def rows(node, sql, namespace="shop", login=ADMIN):
    """HTTP returns integers as strings."""
    return [tuple(int(v) if isinstance(v, str) and v.isdigit() else v for v in row)
            for row in cluster.http(sql, namespace, *login, node=node)]


def queued(node, sql, namespace="shop", login=ADMIN, headers=None):
    return post(node, sql, namespace, login, headers).get("queued", False)


def says(name, result, words):
    check_error(name, result, re.escape(words))


def status(node):
    nodes = json.loads(cluster.run("status", "-o", "json", allowed=range(10)))["nodes"]
    return next(each for each in nodes if each["id"] == node)


def offline(node, field):
    return status(node).get("offline", {}).get(field)


def metric(node, name):
    with OPENER.open(url(node, "/metrics")) as response:
        return [float(line.split()[1]) for line in response.read().decode().splitlines()
                if line.startswith(name + " ")]


def catch_up(*nodes):
    """Waits until the nodes have everything that is committed now."""
    def caught_up(node):
        return {group["group"] for group in status(node).get("groups", [])
                if group["applied"] >= committed[group["group"]]}

    committed = {group["group"]: group["committed"] for group in status(OFFICE)["groups"]}
    for node in nodes:
        eventually(lambda: caught_up(node), {0, 1})


def cut():
    rows(OFFICE, "INSERT INTO ticks DEFAULT VALUES", "main")
    catch_up(FRONT, BACK)
    cluster.run("partition", "isolate", FRONT, BACK, "--for", "10m", "--yes")


def wait_cut_off():
    check("both replicas say that they are cut off",
          [eventually(lambda: offline(node, "cut_off"), True) for node in (FRONT, BACK)], [True, True])


def heal():
    cluster.run("heal")
    for node in (FRONT, BACK):
        check(f"n{node} empties its queues",
              eventually(lambda: (offline(node, "cut_off"), offline(node, "queued_bytes")), (False, 0)),
              (False, 0))
    rows(OFFICE, "INSERT INTO ticks DEFAULT VALUES", "main")
    catch_up(FRONT, BACK)


def conflicts(namespace, columns="node, loser, reason, table_name", login=ADMIN):
    return rows(OFFICE, f"SELECT {columns} FROM system.conflicts WHERE namespace = '{namespace}' "
                        "AND detail IS NOT NULL ORDER BY node, id", namespace, login)


def sale(item, n):
    return (f"BEGIN; INSERT INTO sales(item, n) VALUES({item}, {n}); "
            f"UPDATE items SET stock = stock - {n} WHERE id = {item}; COMMIT")


def set_up():
    for name, password in (ADMIN, ANN, BOB):
        role = "admin" if name == "adm" else "none"
        cluster.native(f"CREATE USER {name} PASSWORD '{password}' ROLE {role}")
    cluster.native("CREATE TABLE ticks(id INTEGER PRIMARY KEY)")
    for name in ("shop", "my", "misc", "doomed", "big", "tight"):
        cluster.native(f"CREATE NAMESPACE {name} WITH (CONFLICTS = 'MERGE')")
        cluster.native(f"GRANT writer ON {name} TO ann")
        if name != "misc":
            cluster.native(f"GRANT writer ON {name} TO bob")
    cluster.native("GRANT INSERT ON misc.t TO bob; GRANT INSERT ON misc.log TO bob")


def two_tills():
    for sql in ("CREATE TABLE items(id INTEGER PRIMARY KEY, name TEXT, price REAL, "
                "stock INTEGER CHECK (stock >= 0))",
                "CREATE TABLE sales(id INTEGER PRIMARY KEY, item INTEGER REFERENCES items, n INTEGER)",
                "CREATE TABLE customers(id INTEGER PRIMARY KEY, email TEXT UNIQUE)",
                "CREATE TABLE orders(id INTEGER PRIMARY KEY, customer INTEGER REFERENCES customers)",
                "CREATE TABLE vouchers(code TEXT PRIMARY KEY, used_at TEXT)",
                "ALTER TABLE items ALTER COLUMN stock SET (CONFLICTS = 'ADD')",
                "ALTER TABLE vouchers SET (CONFLICTS = 'REJECT')",
                "INSERT INTO items VALUES(1, 'tea', 3, 100), (2, 'cake', 4, 1), (3, 'jam', 5, 10)",
                "INSERT INTO vouchers VALUES('XMAS', NULL)"):
        rows(OFFICE, sql)
    check("a connected till forwards its sales", queued(FRONT, sale(1, 1)), False)

    cut()
    with ThreadPoolExecutor() as pool:
        strict = pool.submit(attempt, post, FRONT, "INSERT INTO ticks DEFAULT VALUES", "main")
        wait_cut_off()
        check("both tills queue their sales",
              [queued(FRONT, sale(1, 2)), queued(BACK, sale(1, 3))], [True, True])
        check_error("another namespace is never queued", strict.result(),
                    '"code":"(NO_LEADER|UNKNOWN_OUTCOME)"')
    check("each till sees its own sales",
          [rows(node, "SELECT stock, (SELECT count(*) FROM sales) FROM items WHERE id = 1")
           for node in (OFFICE, FRONT, BACK)], [[(99, 1)], [(97, 2)], [(96, 2)]])
    says("a till checks constraints", attempt(post, FRONT, sale(2, 2)), "CHECK constraint failed")

    rows(OFFICE, sale(1, 10))
    rows(OFFICE, "UPDATE items SET price = 3.5 WHERE id = 1")
    queued(FRONT, "UPDATE items SET price = 2.5 WHERE id = 1")
    queued(BACK, "UPDATE items SET price = 4.5 WHERE id = 3")
    rows(OFFICE, "UPDATE items SET price = 5.5 WHERE id = 3")
    for node in (OFFICE, BACK):
        rows(node, sale(2, 1))
        rows(node, f"UPDATE vouchers SET used_at = 'n{node}'")
        rows(node, "INSERT INTO customers(email) VALUES('eve@example.org')")
    queued(BACK, "INSERT INTO orders(customer) SELECT id FROM customers")
    queued(BACK, sale(1, 4))

    check("the status counts the queue", eventually(lambda: offline(BACK, "queued"), 7), 7)
    check("so do the metrics", metric(BACK, "drover_replica_queued_writes"), [7])
    check("and the text of the status", eventually(
        lambda: "7 offline writes are queued for shop" in cluster.run("status", allowed=range(10)), True),
          True)
    heal()

    for node in (OFFICE, FRONT, BACK):
        check(f"n{node} has the merged stock and prices",
              rows(node, "SELECT price, stock FROM items ORDER BY id"),
              [(2.5, 80), (4, 0), (5.5, 10)])
    check("the sales have the keys that the tills gave them",
          rows(OFFICE, "SELECT id, n FROM sales ORDER BY id"),
          [(1, 1), (2, 10), (3, 1), (5040000001, 2), (5050000001, 3), (5050000003, 4)])
    check("the office continues beyond them",
          rows(OFFICE, "INSERT INTO sales(item, n) VALUES(3, 0) RETURNING id"), [(10000000001,)])
    check("everything that lost is listed", conflicts("shop"),
          [("n4", "cluster", "overwritten", "items"), ("n5", "offline", "overwritten", "items"),
           ("n5", "offline", "constraint", "items"), ("n5", "offline", "changed", "vouchers"),
           ("n5", "offline", "constraint", "customers"), ("n5", "offline", "dependent", "orders")])
    check("with both versions",
          conflicts("shop", "offline ->> 'price', cluster ->> 'price', cluster ->> 'email'")[:5:4],
          [(2.5, 3.5, None), (None, None, "eve@example.org")])
    check("the status counts them", eventually(lambda: offline(OFFICE, "conflicts"), 6), 6)
    check("so do the metrics", metric(OFFICE, "drover_conflicts"), [6])

    office_price, back_price, cake, *_ = [number for (number,) in conflicts("shop", "id")]
    says("a retry that does not fit is rejected", attempt(post, OFFICE, f"RETRY CONFLICT {cake}"), "CHECK")
    rows(OFFICE, "UPDATE items SET stock = 5 WHERE id = 2")
    rows(FRONT, f"RETRY CONFLICT {cake}")
    cluster.native(f"RETRY CONFLICT {office_price}", "shop")
    cluster.mysql("shop", *ADMIN)(f"RETRY CONFLICT {back_price}")
    check("retries make the lost changes", rows(OFFICE, "SELECT price, stock FROM items ORDER BY id"),
          [(3.5, 80), (4, 4), (4.5, 10)])
    says("only once", attempt(post, OFFICE, f"RETRY CONFLICT {cake}"), "no conflict")
    check("another user sees none of the rest", conflicts("shop", login=ANN), [])
    check("and discards none",
          (rows(OFFICE, "DISCARD CONFLICTS", login=ANN), len(conflicts("shop"))), ([], 3))
    rows(OFFICE, "DISCARD CONFLICTS")
    check("the admin discards them", conflicts("shop"), [])
    check("a till forwards again", queued(BACK, sale(1, 1)), False)


def prepare_mysql():
    office = cluster.mysql("my", *ADMIN)
    office("CREATE TABLE lines_(id BIGINT AUTO_INCREMENT PRIMARY KEY, price DECIMAL(8,2), n INT UNSIGNED, "
           "total DECIMAL(10,2) AS (price * n), code VARCHAR(9) CHECK (code REGEXP '^a'), "
           "changed TIMESTAMP(6) DEFAULT NOW(6) ON UPDATE NOW(6))")
    office("CREATE TABLE small(id INT AUTO_INCREMENT PRIMARY KEY, a INT)")
    office("CREATE TABLE audit(id BIGINT AUTO_INCREMENT PRIMARY KEY, line BIGINT)")
    office("CREATE TRIGGER note AFTER INSERT ON lines_ FOR EACH ROW INSERT INTO audit(line) VALUES(NEW.id)")
    office("ALTER TABLE lines_ ALTER n SET (CONFLICTS = 'ADD')")
    office("INSERT INTO lines_(price, n, code) VALUES(0.10, 5, 'a'), (1, 1, 'a')")
    check("MySQL's clients see no table of drover's",
          office("SHOW TABLES"), [("audit",), ("lines_",), ("small",)])


def write_mysql():
    till, other = cluster.mysql("my", *ANN, node=FRONT), cluster.mysql("my", *BOB, node=FRONT)
    till("BEGIN")
    check("a transaction reads offline", till("SELECT n FROM lines_ WHERE id = 1"), [(5,)])
    till("UPDATE lines_ SET n = n + 2 WHERE id = 1")
    till("SAVEPOINT a")
    till("DELETE FROM lines_")
    till("ROLLBACK TO a")
    till("INSERT INTO lines_(price, n, code) VALUES(2, 2, 'ab')")
    check("it generates a key of its node", till("SELECT LAST_INSERT_ID()"), [(5040000001,)])
    check("others do not see it before its end", other("SELECT sum(n) FROM lines_"), [(6,)])
    other("BEGIN")
    other("SELECT sum(n) FROM lines_")
    till("COMMIT")
    check("its COMMIT warns", [text for _, _, text in till("SHOW WARNINGS")],
          ["The write is queued at this replica, not yet replicated"])
    says("a transaction that read the old rows ends", attempt(other, "UPDATE lines_ SET n = 0"), "1213")
    check("the next one sees the new rows", other("SELECT sum(n) FROM lines_"), [(10,)])
    till("BEGIN")
    till("DELETE FROM lines_")
    till("ROLLBACK")
    till("UPDATE lines_ SET n = n - 1 WHERE id = 2")
    says("an INT key is rejected by name", attempt(till, "INSERT INTO small(a) VALUES(1)"),
         "table small cannot")
    till("INSERT INTO small VALUES(7, 1)")
    says("so is a schema change", attempt(till, "ALTER TABLE small ADD b INT"), "schema changes")

    office = cluster.mysql("my", *ADMIN)
    says("a policy's error reaches MySQL's clients",
         attempt(office, "ALTER TABLE small ALTER id SET (CONFLICTS = 'ADD')"), "needs a numeric column")
    office("UPDATE lines_ SET price = 0.20, n = n + 10 WHERE id = 1")
    office("UPDATE lines_ SET n = 0 WHERE id = 2")


def check_mysql():
    office = cluster.mysql("my", *ADMIN)
    check("a merged MySQL row gets its generated column again",
          office("SELECT id, n, total FROM lines_ ORDER BY id"),
          [(1, 17, Decimal("3.40")), (2, 0, 0), (5040000001, 2, 4)])
    check("a trigger has run once",
          office("SELECT line FROM audit ORDER BY line"), [(1,), (2,), (5040000001,)])
    check("a sum outside of the column's type conflicts",
          conflicts("my"), [("n4", "offline", "constraint", "lines_")])
    check("an explicit INT key is merged", office("SELECT id FROM small"), [(7,)])


def prepare_spellings():
    cluster.native("CREATE NAMESPACE towns WITH (CONFLICTS = 'MERGE')")
    office = cluster.mysql("towns", *ADMIN)
    office("CREATE TABLE town(n VARCHAR(9) PRIMARY KEY, size INT)")
    office("CREATE TABLE shop(id INT PRIMARY KEY, n VARCHAR(9), "
           "FOREIGN KEY (n) REFERENCES town(n) ON DELETE CASCADE)")
    office("INSERT INTO town(n) VALUES('Омск'), ('Köln'), ('Łódź')")
    office("INSERT INTO shop VALUES(1, 'lodz')")


def write_spellings():
    till, office = cluster.mysql("towns", *ADMIN, node=FRONT), cluster.mysql("towns", *ADMIN)
    for sql in ("INSERT INTO shop VALUES(2, 'ОМСК')", "DELETE FROM town WHERE n = 'Łódź'",
                "DELETE FROM town WHERE n = 'Köln'", "INSERT INTO town VALUES('Тула', 1)",
                "INSERT INTO shop VALUES(4, 'ТУЛА')"):
        till(sql)
    office("INSERT INTO shop VALUES(3, 'KÖLN')")
    office("INSERT INTO town VALUES('тула', 2)")


def check_spellings():
    check("a merge follows foreign keys by their collation",
          (rows(OFFICE, "SELECT * FROM shop ORDER BY id", "towns"), conflicts("towns", "reason, table_name")),
          ([(2, "ОМСК"), (3, "KÖLN")],
           [("constraint", "town"), ("constraint", "town"), ("dependent", "shop")]))


def prepare_rest():
    for sql in ("CREATE TABLE t(id INTEGER PRIMARY KEY, a)", "CREATE TABLE log(line)",
                "CREATE TABLE old(a, b)",
                "CREATE VIRTUAL TABLE words USING fts5(text)", "INSERT INTO log VALUES(0)",
                "CREATE TABLE notes(id INTEGER PRIMARY KEY, text) WITH (TYPE = 'USER')"):
        rows(OFFICE, sql, "misc")
    rows(OFFICE, "INSERT INTO notes(text) VALUES('first')", "misc", ANN)
    for namespace in ("doomed", "big", "tight"):
        rows(OFFICE, "CREATE TABLE t(id INTEGER PRIMARY KEY, a)", namespace)


def write_rest():
    key = {"Idempotency-Key": "once"}
    check("a request that is sent twice is queued once",
          [queued(FRONT, "INSERT INTO t(a) VALUES('key')", "misc", headers=key) for _ in range(2)],
          [True, True])
    both = {"Idempotency-Key": "both"}
    for node in (FRONT, OFFICE):
        queued(node, "INSERT INTO t(a) VALUES('both')", "misc", headers=both)
    cluster.native("BEGIN; INSERT INTO t(a) VALUES('native'); COMMIT", "misc", FRONT)
    check("drover sql reads the queue", cluster.native("SELECT count(*) FROM t", "misc", FRONT), [(3,)])
    queued(FRONT, "INSERT INTO log VALUES(1)", "misc", BOB)
    says("table grants apply offline", attempt(post, FRONT, "INSERT INTO old VALUES(3, 4)", "misc", BOB),
         "INSERT command denied")
    queued(FRONT, "INSERT INTO notes(text) VALUES('second')", "misc", ANN)
    queued(FRONT, "INSERT INTO t(a) VALUES('revoked')", "misc", BOB)
    queued(FRONT, "INSERT INTO old VALUES(1, 2)", "misc", headers={"Idempotency-Key": "loses"})
    queued(FRONT, "INSERT INTO t(a) VALUES('lost')", "doomed")
    queued(FRONT, "INSERT INTO t(a) VALUES('late')", "tight")
    for sql, words in (("DELETE FROM log", "table log has no primary key"),
                       ("INSERT INTO words VALUES('a')", "full-text"),
                       ("CREATE TABLE u(a)", "schema changes"),
                       ("DISCARD CONFLICTS", "changed at the cluster"),
                       ("INSERT INTO t(a) VALUES(zeroblob(400000))", "at most")):
        says(f"{sql} is rejected", attempt(post, FRONT, sql, "misc"), words)

    results = [attempt(queued, BACK, "INSERT INTO t(a) VALUES(zeroblob(200000))", "big") for _ in range(6)]
    check("a queue takes writes up to its limit", results[:5], [True] * 5)
    says("and then says so", results[5], "offline_mb")

    cluster.run("kill", FRONT, "--yes")
    cluster.run("start", FRONT, allowed=range(10))
    check("the queue survives a kill",
          eventually(lambda: rows(FRONT, "SELECT a FROM t ORDER BY id", "misc"),
                     [("key",), ("both",), ("native",), ("revoked",)]),
          [("key",), ("both",), ("native",), ("revoked",)])
    check("and remembers its requests",
          queued(FRONT, "INSERT INTO t(a) VALUES('key')", "misc", headers=key), True)

    cluster.native("REVOKE INSERT ON misc.t FROM bob")
    cluster.native("ALTER TABLE old DROP COLUMN b; ALTER TABLE t ADD COLUMN added DEFAULT 7", "misc")
    cluster.native("DROP NAMESPACE doomed")
    cluster.native("ALTER NAMESPACE tight WITH (CONFLICTS = 'STRICT')")
    for _ in range(30):
        rows(OFFICE, "INSERT INTO ticks DEFAULT VALUES", "main")
    cluster.run("snapshot", "all")
    had = status(FRONT)["groups"][1]["applied"]
    check("the replicas will need a snapshot", eventually(
        lambda: all(status(node)["groups"][1]["first_index"] > had + 1 for node in (1, 2, 3)), True), True)


def check_rest():
    queued(OFFICE, "INSERT INTO t(a) VALUES('key')", "misc", headers={"Idempotency-Key": "once"})
    check("each request has been executed once", rows(OFFICE, "SELECT a, added FROM t ORDER BY a", "misc"),
          [("both", 7), ("key", 7), ("native", 7)])
    for node in (OFFICE, FRONT):
        says(f"n{node} does not confirm a repeated request that has conflicted",
             attempt(post, node, "INSERT INTO old VALUES(1, 2)", "misc", ADMIN, {"Idempotency-Key": "loses"}),
             "see conflict 2")
    check("a table without a key gets inserts", rows(OFFICE, "SELECT line FROM log", "misc"), [(0,), (1,)])
    check("so does a per-user table",
          rows(OFFICE, "SELECT text FROM notes", "misc", ANN), [("first",), ("second",)])
    check("a revoked right and a dropped column conflict", conflicts("misc", "user, reason"),
          [("bob", "privilege"), ("adm", "schema")])
    check("so does a namespace that has become strict", conflicts("tight", "reason"), [("strict",)])
    check("a full queue is merged", rows(OFFICE, "SELECT count(*) FROM t", "big"), [(5,)])
    kept = [json.loads(line)["after"]["a"]
            for path in Path(cluster.ini).parent.glob("node4/data/offline/doomed-*")
            for line in path.read_text().splitlines()]
    check("the writes of a dropped namespace stay in a file", kept, ["lost"])
    check("which the status mentions", eventually(
        lambda: "namespace was dropped" in cluster.run("status", allowed=range(10)), True), True)
    for path in Path(cluster.ini).parent.glob("node4/data/offline/doomed-*"):
        path.unlink()

    tables = {json.loads(line).get("table") for line in
              cluster.run("wal", OFFICE, "-o", "json", "-d", "misc").splitlines()}
    check("the feed has the merged tables, and no bookkeeping",
          ({"t", "log"} - tables, [name for name in tables if name and "drover_" in name]), (set(), []))
    found = json.loads(cluster.run("search", "wal", "table:misc.t", "op:insert", "-o", "json"))["matches"]
    check("merged writes have their user", {bool(change["user"]) for change in found}, {True})
    cluster.backup("my", DIRECTORY / "my.db")
    cluster.native("CREATE NAMESPACE copy WITH (CONFLICTS = 'MERGE')")
    cluster.run("restore", DIRECTORY / "my.db", "-d", "copy", "--yes")
    check("a backup has the conflicts", conflicts("copy"), conflicts("my"))
    check("and the policies", rows(OFFICE, "SELECT namespace, table_name, column_name, policy FROM "
                                           "system.conflict_policies WHERE namespace <> 'shop' ORDER BY 1"),
          [("copy", "lines_", "n", "ADD"), ("my", "lines_", "n", "ADD")])
    rows(OFFICE, "DISCARD CONFLICTS", "copy")
    cluster.run("restore", DIRECTORY / "my.db", "--into", "copy", "--yes")
    check("resolved conflicts are not brought back", conflicts("copy"), [])

    cluster.run("backup", "now")
    cluster.run("restore", DIRECTORY / "repository", "--only", "my", "-d", "again")
    check("a continuous backup has the merged rows, conflicts and policies",
          (rows(OFFICE, "SELECT n FROM lines_ ORDER BY id", "again"), conflicts("again"),
           rows(OFFICE, "SELECT policy FROM system.conflict_policies WHERE namespace = 'again'")),
          ([(17,), (0,), (2,)], conflicts("my"), [("ADD",)]))

    cluster.backup("shop", DIRECTORY / "shop.db")
    cluster.run("restore", DIRECTORY / "shop.db", "-d", "copy", "--yes")
    check("a restored shop continues with the cluster's keys",
          rows(OFFICE, "INSERT INTO sales(item, n) VALUES(3, 0) RETURNING id / 10000000000", "copy"), [(1,)])


def without_a_leader():
    cluster.run("partition", "isolate", 1, 2, "--for", "10m", "--yes")
    cluster.run("stop", 2, "--yes")
    wait_cut_off()
    eventually(lambda: [group["leader_id"] or 0 for group in status(OFFICE)["groups"]], [0, 0])
    check_error("a write that is sent to a voter is not queued at some replica",
                attempt(cluster.native, "UPDATE items SET stock = stock + 1", "shop", f"n{OFFICE}",
                        "--timeout", "2s"), "^exit code [456]")
    cluster.run("kill", 1, 3, "--yes")
    check_error("nor does a replica reject it for good, if it is the first use of a per-user table",
                attempt(cluster.native, "INSERT INTO notes(text) VALUES('new')", "misc", "--timeout", "2s"),
                "^exit code [456]")
    cluster.run("start", "all")
    heal()


set_up()
two_tills()
prepare_mysql()
prepare_spellings()
prepare_rest()
cluster.run("backup", "enable", DIRECTORY / "repository")
cut()
wait_cut_off()
write_mysql()
write_spellings()
write_rest()
heal()
check_mysql()
check_spellings()
check_rest()
without_a_leader()
