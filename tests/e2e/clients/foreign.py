"""Foreign keys on collated strings, beyond single MySQL sessions. It goes on from foreign.txt.

Arguments: DROVER CLUSTER-FILE BASE-PORT DIRECTORY NODE.
"""
import subprocess
import sys
from pathlib import Path

from cluster import Cluster, attempt, check, check_error

cluster = Cluster(*sys.argv[1:4])
DIRECTORY, NODE = Path(sys.argv[4]), int(sys.argv[5])
one, two = (cluster.mysql("related", node=node) for node in (NODE, NODE % 3 + 1))
REFUSED = "FOREIGN KEY"


def native(sql):
    return cluster.native(sql, "related")


def http(sql):
    return cluster.http(sql, "related", "web", "web-pass-12", node=NODE)


def shops():
    return one("SELECT id, n FROM shop WHERE id >= 100 ORDER BY id")


def other_protocols():
    cluster.native("CREATE USER web PASSWORD 'web-pass-12' ROLE writer")
    for name, run in ("native", native), ("HTTP", http):
        run("INSERT INTO town(n) VALUES('Тверь'); INSERT INTO shop(id, n) VALUES(100, 'ТВЕРЬ')")
        check_error(f"{name}: a child needs a parent",
                    attempt(run, "INSERT INTO shop(id, n) VALUES(101, 'тверь'), (102, 'Тула')"), REFUSED)
        check_error(f"{name}: a parent in use stays", attempt(run, "DELETE FROM town"), REFUSED)
        check(f"{name}: RETURNING has each row once",
              run("INSERT INTO shop(id, n) VALUES(101, 'тверь'), (102, 'тверЬ') RETURNING n"),
              [("тверь",), ("тверЬ",)])
        run("UPDATE town SET n = 'Калинин' WHERE n = 'Тверь'")
        check(f"{name}: an UPDATE cascades", shops(), [(id, "Калинин") for id in (100, 101, 102)])
        run("UPDATE shop SET n = 'калинин' WHERE id > 100; DELETE FROM town WHERE n = 'Калинин'")
        check(f"{name}: so does a DELETE", shops(), [])

    late = "PRAGMA defer_foreign_keys = ON; INSERT INTO shop(id, n) VALUES(100, 'ОРЁЛ'); "
    check_error("a deferred key is checked", attempt(http, late + "SELECT 1"), REFUSED)
    http(late + "INSERT INTO town(n) VALUES('Орёл')")
    check("by its collation", shops(), [(100, "ОРЁЛ")])
    check_error("SQLite's DROP TABLE leaves no child behind", attempt(native, "DROP TABLE tree_top"), REFUSED)

    native("CREATE TABLE lite(k TEXT PRIMARY KEY, n TEXT DEFAULT 'KÖLN' REFERENCES TOWN "
           "ON DELETE SET DEFAULT) WITHOUT ROWID; INSERT INTO lite VALUES('a', 'орёл')")
    native("DELETE FROM town WHERE n = 'Орёл'")
    check("a child in SQLite's dialect follows its parent's collation",
          native("SELECT n FROM lite"), [("KÖLN",)])
    native("DROP TABLE lite")


def locks():
    """Only the weights make these spellings equal."""
    one("INSERT INTO town (n) VALUES ('さくら')")
    two("SET innodb_lock_wait_timeout = 0")
    child, parent = "INSERT INTO shop (id, n) VALUES (100, 'サクラ')", "DELETE FROM town WHERE n = 'さくら'"
    for name, first, second in ("parent", child, parent), ("child", parent, child):
        one("BEGIN")
        one(first)
        check_error(f"a write of the {name} waits for the other's transaction", attempt(two, second), "1205")
        one("ROLLBACK")

    one("BEGIN")
    for sql in child, "UPDATE shop SET at = '2020-01-01' WHERE id = 100", child.replace("100", "101"):
        one(sql)
        two("INSERT INTO town (n) VALUES (LEFT(UUID(), 20))")
    check_error("a failed statement names its cause while another transaction is open",
                attempt(two, "INSERT INTO depot VALUES (50, 'KÖLN'), (51, 'nowhere')"), "1452")
    one("COMMIT")
    check("a transaction keeps such children when others write in between",
          shops(), [(100, "サクラ"), (101, "サクラ")])
    one("BEGIN")
    for sql in child.replace("100", "102"), parent:
        one(sql)
        two("INSERT INTO town (n) VALUES (LEFT(UUID(), 20))")
    check_error("its parent is gone for itself", attempt(one, child), "1452")
    one("COMMIT")
    check("and its cascade has reached its own rows", shops(), [])


def indexes():
    """Scanning a table for each row would take 50 million comparisons by weights."""
    digits = "(SELECT 0 d" + "".join(f" UNION SELECT {d}" for d in range(1, 10)) + ")"
    numbers = f"(SELECT 1000 + a.d + 10 * b.d + 100 * c.d + 1000 * e.d i FROM {digits} a, {digits} b, " \
              f"{digits} c, {digits} e) x WHERE i < 8000"
    one(f"INSERT INTO town (n) SELECT CONCAT('город ', i) FROM {numbers}")
    one(f"INSERT INTO shop (id, n) SELECT i, CONCAT('ГОРОД ', i) FROM {numbers}")
    check("many children are stored", len(shops()), 7000)
    one("DELETE FROM town WHERE n LIKE 'город %'")
    check("and deleted with their parents", shops(), [])


def backups():
    path = DIRECTORY / "related.db"
    cluster.backup("related", path)
    cluster.run("restore", path, "-d", "related_again")
    check("a backup with such children is restored",
          cluster.native("SELECT count(*) FROM late", "related_again"), [(4,)])
    for name, orphans in ("whole", 0), ("broken", 1):
        one("SET foreign_key_checks = 0")
        one(f"INSERT INTO depot SELECT 60, 'nowhere' FROM DUAL WHERE {orphans}")
        path = DIRECTORY / f"{name}.db"
        check(f"backup warns only of real orphans: {name}", "missing row" in backup_says(path), bool(orphans))


def changed_parents():
    one("SET foreign_key_checks = 1")
    one("CREATE TABLE author (n VARCHAR(9) PRIMARY KEY)")
    one("CREATE TABLE book (n VARCHAR(9), FOREIGN KEY (n) REFERENCES author (n))")
    one("INSERT INTO author VALUES ('Ann'), ('b'), ('c'), ('d')")
    one("INSERT INTO book VALUES ('ann')")
    check_error("an upsert cannot change a key that is in use",
                attempt(one, "INSERT INTO author VALUES ('Ann') ON DUPLICATE KEY UPDATE n = 'x'"), "1451")
    convert = "ALTER TABLE author CONVERT TO CHARACTER SET utf8mb4 COLLATE utf8mb4_bin"
    check_error("a new collation must leave no orphan", attempt(one, convert), "1452")
    cluster.run("config", "set", "store.online_rows=1")
    check_error("nor in an online change", attempt(one, convert), "1452")
    one("UPDATE book SET n = 'Ann'")
    check("without one it is accepted", attempt(one, convert), [])


def backup_says(path):
    return subprocess.run([cluster.drover, "-c", cluster.ini, "backup", path, "-d", "related"], text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=True).stdout


one("DROP TRIGGER logged")  # other protocols fire it in a cascade
one("CREATE TABLE tree_top (n VARCHAR(9) PRIMARY KEY)")
one("CREATE TABLE leaf (n VARCHAR(9), FOREIGN KEY (n) REFERENCES tree_top (n) ON DELETE CASCADE)")
one("INSERT INTO tree_top VALUES ('é')")
one("INSERT INTO leaf VALUES ('É')")
other_protocols()
locks()
indexes()
backups()
changed_parents()
