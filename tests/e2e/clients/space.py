"""The cases of space.t. Arguments: DROVER CLUSTER-FILE BASE-PORT DIRECTORY."""
import json
import sys
import threading
from pathlib import Path

from cluster import Cluster, attempt, check, eventually

cluster = Cluster(*sys.argv[1:4])
cluster.patience = "--timeout", "120s"  # for large inserts under a sanitizer
DIRECTORY = Path(cluster.ini).parent
NODES = (1, 2, 3)
ROWS = 20000
NUMBERS = f"WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {ROWS})"
# The table has no INTEGER PRIMARY KEY, so VACUUM would number its rows anew.
ROWIDS = "SELECT count(*), sum(rowid = 3 * n) FROM loose"


def data_file(node):
    (path,) = DIRECTORY.glob(f"node{node}/data/group-1/ns-*.db")
    return path


def sizes():
    return [data_file(node).stat().st_size for node in NODES]


def on_node(node, sql):
    return cluster.native(sql, "main", node, "--read", "linearizable")


def used():
    return on_node(1, "SELECT page_count * 4096 FROM pragma_page_count")[0][0]


def fill():
    for done in range(0, ROWS, 2000):
        cluster.native(f"{NUMBERS} INSERT OR IGNORE INTO loose(rowid, n, pad) "
                       f"SELECT 3 * i, i, zeroblob(300) FROM n WHERE i > {done} LIMIT 2000")
    return used()


def have_shrunk(name, limit):
    check(name, eventually(lambda: [on_node(node, "PRAGMA page_count")[0][0] * 4096 < limit and size < limit
                                    for node, size in zip(NODES, sizes())], [True] * 3), [True] * 3)


def check_nodes(name, rows):
    check(f"{name}: rows keep their rowids", [on_node(node, ROWIDS) for node in NODES], [[(rows, rows)]] * 3)
    check(f"{name}: all nodes have the same rows",
          eventually(lambda: json.loads(cluster.run("verify", "-o", "json"))["ok"], True), True)


class Writer(threading.Thread):
    """Counts in two tables, and reads its own writes."""

    def __init__(self):
        super().__init__(daemon=True)
        self.n, self.stop, self.errors = 0, threading.Event(), []

    def run(self):
        run_sql = cluster.mysql("main", node=2)
        while not self.stop.wait(0.005):
            self.n += 1
            got = [attempt(run_sql, sql) for sql in (
                "BEGIN", "INSERT INTO ticks VALUES ()", "UPDATE counter SET n = n + 1", "COMMIT",
                "SELECT n, (SELECT MAX(id) FROM ticks) FROM counter")]
            if got != [[]] * 4 + [[(self.n, self.n)]]:
                self.errors.append(got)


def by_itself():
    full = fill()
    readers = [cluster.mysql("main", node=node) for node in NODES]
    for reader in readers:
        reader("BEGIN")
        reader("SELECT COUNT(*) FROM loose")
    cluster.native("DELETE FROM loose WHERE n % 10")
    have_shrunk("deleting nine rows in ten, evenly, returns their space", full // 5)
    check("open transactions keep their snapshots",
          [reader("SELECT COUNT(*), SUM(LENGTH(pad)) FROM loose") for reader in readers],
          [[(ROWS, 300 * ROWS)]] * 3)
    check("and later ones see the present",
          [reader("COMMIT") + reader("SELECT COUNT(*) FROM loose") for reader in readers],
          [[(ROWS // 10,)]] * 3)
    check_nodes("after deleting", ROWS // 10)

    cluster.native("CREATE TABLE big(a); CREATE INDEX big_a ON big(a)")
    for _ in range(6):
        cluster.native(f"{NUMBERS} INSERT INTO big SELECT randomblob(20) FROM n")
    cluster.native("DROP TABLE big")
    have_shrunk("so does dropping a table", full // 5)


def on_request():
    cluster.run("config", "set", "store.compact_mb=0")
    full = fill()
    cluster.native("DELETE FROM loose WHERE n % 4")
    check("OPTIMIZE TABLE reports each table", cluster.mysql("main", node=3)("OPTIMIZE TABLE ticks, missing"),
          [("main.ticks", "optimize", "status", "OK"),
           ("main.missing", "optimize", "Error", "Table 'main.missing' doesn't exist"),
           ("main.missing", "optimize", "status", "Operation failed")])
    check("and has shrunk every node's file when it returns",
          [size < full // 2 for size in sizes()], [True] * 3)
    cluster.native("DELETE FROM loose WHERE n % 20")
    cluster.native("VACUUM")
    check("so has VACUUM", [size < full // 6 for size in sizes()], [True] * 3)
    check_nodes("after VACUUM", ROWS // 20)


def after_a_crash():
    cluster.run("kill", "all", "--yes")
    leftover = Path(f"{data_file(1)}.copy")
    leftover.write_bytes(b"half a copy")
    cluster.run("start", "all")
    check_nodes("after a crash", ROWS // 20)
    check("an unfinished copy is removed", leftover.exists(), False)


cluster.native("CREATE TABLE loose(n, pad); CREATE INDEX loose_n ON loose(n)")
for statement in ("CREATE TABLE ticks(id INT PRIMARY KEY AUTO_INCREMENT)", "CREATE TABLE counter(n INT)",
                  "INSERT INTO counter VALUES (0)"):
    cluster.mysql("main")(statement)
writer = Writer()
writer.start()
by_itself()
on_request()
writer.stop.set()
writer.join()
check("writes succeed all the time", (writer.n > 0, writer.errors[:3]), (True, []))
after_a_crash()
check("and none is lost", [on_node(node, "SELECT count(*) FROM ticks") for node in NODES],
      [[(writer.n,)]] * 3)
