"""The leader has lost a write, so its next one does not fit the right copies (tests/e2e/disks/repair.t).

It needs a cluster that has never had damage. Otherwise a node may start a comparison at any time, which
finds the lost write first.
"""
import contextlib
import sqlite3

from cluster import check, eventually
from damaged import await_agreement, await_problem, data, overwrite, page_with, repairs, stopped
from proxied import cluster

cluster.native("CREATE NAMESPACE lost")
cluster.native("CREATE TABLE k(id INTEGER PRIMARY KEY, s); INSERT INTO k VALUES (1, 'first-row')", "lost")
await_agreement()
with stopped(1):
    old = page_with(1, "first-row")
cluster.native("INSERT INTO k VALUES (2, 'acknowledged')", "lost")
await_agreement()
cluster.native("CREATE TABLE later(x)", "lost")
eventually(lambda: cluster.native("SELECT count(*) FROM later", "lost", 1, "--read", "stale"), [(0,)])
with stopped(1):
    overwrite(*old)
eventually(lambda: cluster.run("transfer", 1) is not None, True)
cluster.native("INSERT INTO k(s) VALUES ('new')", "lost")
for node in (2, 3):
    eventually(lambda: "leader's that is wrong" in await_problem(node, "damaged")["remedy"], True)
before = repairs(3)
cluster.run("repair", 2, "--yes")
cluster.run("restart", 3, "--yes")
eventually(lambda: "leader's that is wrong" in await_problem(3, "damaged")["remedy"], True)
check("a copy of the leader's does not outvote the last right one", repairs(3), before)
rows = data(3).parent / "rows.db"
with contextlib.closing(sqlite3.connect(data(3) / old[0].relative_to(data(1)))) as db:
    db.execute("VACUUM INTO ?", (str(rows),))
cluster.run("restore", rows, "-d", "lost", "--yes")
await_agreement()
check("which can be restored", cluster.native("SELECT s FROM k", "lost"),
      [("first-row",), ("acknowledged",)])
