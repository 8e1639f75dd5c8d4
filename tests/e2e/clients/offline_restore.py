"""The cases of offline_restore.t. Arguments: DROVER CLUSTER-FILE BASE-PORT DIRECTORY."""
import json
import shutil
import sqlite3
import sys
from pathlib import Path

from cluster import Cluster, attempt, check, check_error, eventually

cluster = Cluster(*sys.argv[1:4])
DIRECTORY = Path(sys.argv[4])
DATA = Path(cluster.ini).parent / "node2/data"
IMAGE = DIRECTORY / "image"
NAMES = ("main", "kept", "before", "after", "replayed", "shipped", "old", "unfinished", "dropped")


def offline(field):
    nodes = json.loads(cluster.run("status", "-o", "json", allowed=range(10)))["nodes"]
    return nodes[1].get("offline", {}).get(field)


def sell(n, names=NAMES):
    """Each sale adds another power of ten, so the total shows how often each was applied."""
    for name in names:
        cluster.native(f"UPDATE t SET total = total + {n}, last = 1", name, "n2")


def state(name):
    reasons = cluster.native(f"SELECT reason FROM system.conflicts WHERE namespace = '{name}' ORDER BY id")
    return cluster.native("SELECT total FROM t", name, "n1")[0][0], [reason for (reason,) in reasons]


def file(name):
    return DIRECTORY / f"{name}.db"


def back_up(*names):
    for name in names:
        cluster.backup(name, file(name), "--node", "n1")


def edit_backup(name, sql):
    db = sqlite3.connect(file(name))
    db.executescript(sql)
    db.close()


def merge_once():
    """Leaves an image with the sale 1, and a cluster that has merged 1 and 10."""
    for name in NAMES:
        verb = "ALTER" if name == "main" else "CREATE"
        cluster.native(f"{verb} NAMESPACE {name} WITH (CONFLICTS = 'MERGE')")
        cluster.native("CREATE TABLE t(id TEXT PRIMARY KEY, total INT, last INT); "
                       "INSERT INTO t VALUES('a', 0, 0)", name)
        cluster.native("ALTER TABLE t ALTER COLUMN total SET (CONFLICTS = 'ADD')", name)
    back_up("main", "before", "replayed", "unfinished")
    cluster.run("backup", "enable", DIRECTORY / "repository")
    for name in NAMES:
        eventually(lambda: cluster.native("SELECT total FROM t", name, "n2", "--read", "stale"), [(0,)])
    cluster.run("stop", "n1", "--yes")
    eventually(lambda: offline("cut_off"), True)
    sell(1)
    cluster.run("stop", "n2", "--yes")
    shutil.copytree(DATA, IMAGE)
    cluster.run("start", "n2")
    sell(10)
    cluster.run("start", "n1")
    eventually(lambda: offline("queued_bytes"), 0)
    check("the original's writes are merged", [state(name) for name in NAMES], [(11, [])] * len(NAMES))


def restore_all():
    back_up("after", "old")
    edit_backup("old", 'DROP TABLE "merged writes @ drover"')
    edit_backup("unfinished", "CREATE VIEW unfinished_drover_restore AS SELECT ''")
    for name in ("main", "before", "after", "old", "unfinished"):
        cluster.run("restore", file(name), "--yes", "--allow-missing")
    seq = cluster.backup("replayed", file("scratch"), "--node", "n1")
    cluster.run("restore", file("replayed"), "--until", seq, "--yes")
    cluster.run("backup", "now")
    cluster.run("restore", DIRECTORY / "repository", "--only", "shipped", "--yes")
    cluster.native("DROP NAMESPACE dropped")
    cluster.native("CREATE NAMESPACE dropped WITH (CONFLICTS = 'MERGE')")
    cluster.native("CREATE TABLE t(id TEXT PRIMARY KEY, total INT, last INT); "
                   "INSERT INTO t VALUES('a', 0, 0)", "dropped")
    back_up("dropped")
    cluster.run("user", "add", "ann", "--role", "writer")
    ann = Cluster(cluster.drover, Path(cluster.ini).with_name("ann.ini"), cluster.base_port)
    ann.run("restore", file("dropped"), "-d", "anns")
    check("a writer can restore a merging namespace", state("anns"), (0, []))


def merge_image():
    cluster.run("stop", "n1", "--yes")
    shutil.rmtree(DATA)
    shutil.copytree(IMAGE, DATA)
    cluster.run("start", "n2")
    sell(100)
    cluster.run("start", "n1")
    eventually(lambda: len(list(DATA.glob("offline/ns-*.queue"))), 1)
    check("a copy's new write is merged, and its old one not again", state("kept"), (111, []))
    check("a backup from before the merge gets the whole queue", state("before"), (101, []))
    check("main remembers a request that the restore has undone", state("main"), (100, ["unknown"]))
    check("a later backup gets only what it lacks", state("after"), (111, []))
    check("so does one that the log has brought forward", state("replayed"), (111, []))
    check("and a continuous backup", state("shipped"), (111, []))
    check("what a backup without positions may contain is listed", state("old"), (111, ["unknown"]))
    check("a namespace that was only created again gets nothing", state("dropped"), (0, []))
    check("nor does an unfinished restore", state("unfinished"), (0, []))
    check_error("and no write overtakes its queue", attempt(sell, 1000, ["unfinished"]), "finish the restore")
    cluster.native("DROP VIEW unfinished_drover_restore", "unfinished", "n1")
    eventually(lambda: offline("queued_bytes"), 0)
    check("until it is finished", state("unfinished"), (101, []))


def rebuild():
    """The namespaces get other ids, also each other's."""
    names = ("main", "kept", "after")
    cluster.native("ALTER NAMESPACE before WITH (ACCESS = 'READ_ONLY')")
    cluster.run("backup", f"{DIRECTORY}/all/", "--node", "n1")
    for name in names:
        eventually(lambda: cluster.native("SELECT total >= 100 FROM t", name, "n2", "--read", "stale"),
                   [(1,)])
    cluster.run("stop", "n1", "--yes")
    eventually(lambda: offline("cut_off"), True)
    sell(1000, names)
    cluster.run("stop", "n2", "--yes")
    shutil.move(DATA / "offline", DIRECTORY / "offline")
    cluster.run("clean", "--yes")
    cluster.run("restore", DIRECTORY / "all", "--yes")
    cluster.run("stop", "n2", "--yes")
    shutil.rmtree(DATA)
    shutil.copytree(DIRECTORY / "offline", DATA / "offline")
    cluster.run("start", "n2")
    eventually(lambda: list(DATA.glob("offline/ns-*.queue")), [])
    check("an emptied replica merges its queues into a rebuilt cluster", [state(name) for name in names],
          [(1100, ["unknown"]), (1111, []), (1111, [])])


def reload():
    """A new cluster gets the merged data by SQL, in a namespace with the same name and id."""
    eventually(lambda: cluster.native("SELECT total FROM t", "main", "n2", "--read", "stale"), [(1100,)])
    cluster.run("stop", "n1", "--yes")
    eventually(lambda: offline("cut_off"), True)
    sell(10000, ["main"])
    cluster.run("stop", "n2", "--yes")
    saved = Path(shutil.move(DATA / "offline", DIRECTORY / "saved"))
    cluster.run("clean", "--yes")
    cluster.run("start", "all")
    cluster.native("ALTER NAMESPACE main WITH (CONFLICTS = 'MERGE')")
    cluster.run("stop", "n2", "--yes")
    cluster.native("CREATE TABLE t(id TEXT PRIMARY KEY, total INT, last INT); "
                   "INSERT INTO t VALUES('a', 11100, 1)")
    cluster.native("ALTER TABLE t ALTER COLUMN total SET (CONFLICTS = 'ADD')")
    check_error("a queue's file is not merged into a cluster that was loaded from a dump",
                attempt(cluster.run, "offline", "merge", "--file", saved / "ns-1.queue", "--yes"), "--from")
    shutil.copytree(saved, DATA / "offline", dirs_exist_ok=True)
    cluster.run("start", "n2")
    eventually(lambda: list(DATA.glob("offline/ns-*.queue")), [])
    check("and a replica sets it aside", (state("main"), len(list(DATA.glob("offline/aside-main-*")))),
          ((11100, []), 1))


merge_once()
cluster.run("stop", "n2", "--yes")
restore_all()
merge_image()
rebuild()
reload()
