"""Brings a namespace into unusual states, restores its backup, and compares the two.

Usage: restore_random.py DROVER CLUSTER_INI BASE_PORT DIRECTORY FIRST_SEED SEEDS

The stories first run as written. A seed then shuffles them and puts random schema changes between
their statements; those that the cluster rejects are skipped.
"""
import os
import random
import sqlite3
import sys

from cluster import Cluster, Rejected, attempt, check, content, differences, eventually, quote

NATIVE = {
    "a view of a dropped table": "CREATE TABLE {a}(v)|CREATE VIEW {b} AS SELECT v FROM {a}|DROP TABLE {a}",
    "a trigger on such a view": "CREATE TABLE {a}(v)|CREATE VIEW {b} AS SELECT v FROM {a}"
    "|CREATE TRIGGER {c} INSTEAD OF INSERT ON {b} BEGIN INSERT INTO {a} VALUES(1); END|DROP TABLE {a}",
    "a dropped parent": "CREATE TABLE {a}(id INTEGER PRIMARY KEY)|CREATE TABLE {b}(v REFERENCES {a})"
    "|INSERT INTO {b} VALUES(NULL)|DROP TABLE {a}",
    "a parent that is no longer unique": "CREATE TABLE {a}(v)|CREATE UNIQUE INDEX {c} ON {a}(v)"
    "|CREATE TABLE {b}(v REFERENCES {a}(v))|INSERT INTO {a} VALUES(1)|INSERT INTO {b} VALUES(1)"
    "|DROP INDEX {c}",
    "a CHECK that no longer holds": "CREATE TABLE {a}(v CHECK(v = last_insert_rowid() OR v IS NULL))"
    "|INSERT INTO {a}(rowid, v) VALUES(9, NULL), (5, 9), (7, 5)",
    "later defaults": "CREATE TABLE {a}(v)|INSERT INTO {a} VALUES(1)|ALTER TABLE {a} ADD w TEXT DEFAULT 1.0"
    "|ALTER TABLE {a} ADD x REAL DEFAULT '3'",
    "NULL keys": "CREATE TABLE {a}(v TEXT PRIMARY KEY)|INSERT INTO {a} VALUES(NULL), (NULL)|ANALYZE",
    "counters": "CREATE TABLE {a}(id INTEGER PRIMARY KEY AUTOINCREMENT, v)"
    "|INSERT INTO {a} VALUES(90, 1), (7, 2)"
    "|DELETE FROM {a} WHERE id = 90",
    "the word AUTOINCREMENT": "CREATE TABLE {a}(id INTEGER PRIMARY KEY AUTOINCREMENT)|DROP TABLE {a}"
    "|CREATE TABLE {b}(v DEFAULT 'autoincrement')",
    "full-text settings": "CREATE VIRTUAL TABLE {a} USING fts5(v, prefix=2)|INSERT INTO {a} VALUES('red fox')"
    "|INSERT INTO {a}({a}, rank) VALUES('rank', 'bm25(2.0)')"
    "|CREATE VIRTUAL TABLE {b} USING fts5vocab({a}, row)",
    "external content": "CREATE VIRTUAL TABLE {b} USING fts5(v, content={a})|CREATE TABLE {a}(v)"
    "|INSERT INTO {a} VALUES('fox')|INSERT INTO {b}({b}) VALUES('rebuild')",
    "external content in FTS4": "CREATE TABLE {a}(v)|CREATE VIRTUAL TABLE {b} USING fts4(v, content={a})"
    "|INSERT INTO {a} VALUES('fox')|INSERT INTO {b}({b}) VALUES('rebuild')",
    "external content in a view": "CREATE TABLE {a}(v)|CREATE VIEW {c} AS SELECT rowid AS id, v FROM {a}"
    "|CREATE VIRTUAL TABLE {b} USING fts5(v, content={c}, content_rowid=id)|INSERT INTO {a} VALUES('fox')"
    "|INSERT INTO {b}({b}) VALUES('rebuild')",
    "dropped external content": "CREATE TABLE {a}(v)|CREATE VIRTUAL TABLE {b} USING fts5(v, content={a})"
    "|DROP TABLE {a}",
    "a per-user table": "CREATE TABLE {a}(v TEXT) WITH (TYPE = 'USER')|INSERT INTO {a} VALUES('mine')",
    "a trigger that forbids deleting": "CREATE TABLE {a}(id INTEGER PRIMARY KEY, v REFERENCES {a})"
    "|INSERT INTO {a} VALUES(1, 1)"
    "|CREATE TRIGGER {b} BEFORE DELETE ON {a} BEGIN SELECT raise(ABORT, 'no'); END",
}
MYSQL = {
    "an orphan": "CREATE TABLE {a}(id INT PRIMARY KEY)"
    "|CREATE TABLE {b}(v INT, FOREIGN KEY(v) REFERENCES {a}(id))"
    "|SET foreign_key_checks = 0|INSERT INTO {b} VALUES(7)",
    "a later CHECK": "CREATE TABLE {a}(v INT)|INSERT INTO {a} VALUES(1)"
    "|ALTER TABLE {a} ADD CHECK(v > 6) NOT ENFORCED",
    "lenient values": "SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO'"
    "|CREATE TABLE {a}(id INT AUTO_INCREMENT PRIMARY KEY, v ENUM('x'), d DATE) AUTO_INCREMENT = 50"
    "|INSERT INTO {a} VALUES(0, 'y', '0000-00-00')|ALTER TABLE {a} ADD j JSON NOT NULL, ADD e DATE NOT NULL",
    "routines": "CREATE TABLE {a}(v INT)|CREATE FUNCTION {b}(x INT) RETURNS INT DETERMINISTIC RETURN x * 2"
    "|CREATE PROCEDURE {c}() SELECT v FROM {a}|CREATE VIEW {c} AS SELECT {b}(v) AS v FROM {a}"
    "|CREATE TRIGGER {a}_t BEFORE INSERT ON {a} FOR EACH ROW SET NEW.v = 3|INSERT INTO {a} VALUES(1)"
    "|DROP FUNCTION {b}",
    "FULLTEXT": "CREATE TABLE {a}(id INT PRIMARY KEY, v TEXT, FULLTEXT(v))"
    "|INSERT INTO {a} VALUES(1, 'red fox')",
    "a temporary table": "CREATE TABLE {b}(id INT AUTO_INCREMENT PRIMARY KEY)"
    "|CREATE TEMPORARY TABLE {a}(id INT AUTO_INCREMENT PRIMARY KEY, v TEXT)"
    "|INSERT INTO {a}(v) VALUES('x')|ALTER TABLE {a} ADD FULLTEXT(v)",
    "a locked table": "CREATE TABLE {a}(v INT)|LOCK TABLES {a} WRITE|INSERT INTO {a} VALUES(1)",
}
CHANGES = ["DROP TABLE {a}", "ALTER TABLE {a} RENAME TO {b}", "ALTER TABLE {a} RENAME COLUMN v TO u",
           "ALTER TABLE {a} ADD COLUMN z INT DEFAULT 3", "CREATE INDEX {a}_i ON {a}(v)", "DELETE FROM {a}"]

cluster = Cluster(*sys.argv[1:4])
os.chdir(sys.argv[4])


def steps(story, names):
    text = (MYSQL.get(story) or NATIVE[story]).format(**dict(zip("abc", names)))
    return [(story in MYSQL, sql) for sql in text.split("|")]


def round_trip(*flags):
    """Restores over main, which still holds the previous round."""
    cluster.backup("source", "source.db")
    cluster.run("restore", "source.db", "-d", "main", "--yes", *flags)
    cluster.backup("main", "copy.db")
    return differences(readable("copy.db"), readable("source.db"))


def readable(path):
    """The content, with only the definition of full-text tables that lost their content table."""
    db = sqlite3.connect(path, isolation_level=None)
    broken = {}
    for name, sql in db.execute("SELECT name, sql FROM sqlite_schema WHERE sql LIKE '% fts%'").fetchall():
        try:
            db.execute(f"SELECT * FROM {quote(name)}").fetchall()
        except sqlite3.OperationalError:
            broken[name] = sql
            db.execute(f"DROP TABLE {quote(name)}")
    db.close()
    return content(path) | broken


def play(history):
    """Returns the rejections, and the session, which keeps its temporary tables and locks."""
    cluster.native("DROP NAMESPACE IF EXISTS source; CREATE NAMESPACE source")
    eventually(lambda: cluster.mysql("source")("SELECT 1"), [(1,)])
    session = cluster.mysql("source")
    results = [(sql, attempt(session, sql) if mysql else attempt(cluster.native, sql, "source"))
               for mysql, sql in history]
    return [r for r in results if isinstance(r[1], Rejected)], session


def generate(dice):
    stories = [*NATIVE, *MYSQL]
    if dice:
        stories = dice.sample(stories[:-1], 10)
    for i, story in enumerate(stories):
        names = [f"{letter}{i}" for letter in "abc"]
        for mysql, sql in steps(story, names):
            yield mysql, sql
            if dice and dice.random() < 0.3:
                yield mysql, dice.choice(CHANGES).format(a=dice.choice(names), b=dice.choice(names))


rejected, session = play(generate(None))
check("the cluster accepts the stories", rejected, [])
check("and they are restored", attempt(round_trip), [])
session("UNLOCK TABLES")
for seed in range(int(sys.argv[5]), int(sys.argv[5]) + int(sys.argv[6])):
    rejected, session = play(generate(random.Random(seed)))
    check(f"seed {seed}", attempt(round_trip), [])

added = "CREATE TABLE t(v); INSERT INTO t VALUES(1); ALTER TABLE t ADD w TEXT DEFAULT TRUE;"
play([(False, added + "CREATE VIRTUAL TABLE f USING fts5(v, content=''); INSERT INTO f VALUES('fox')")])
# Older versions of SQLite read that default as an integer, so that the restored row differs.
is_text = sqlite3.connect(":memory:").executescript(added).execute("SELECT w FROM t").fetchone() == ("1",)
check("a contentless index is left empty on request, and a default gets its column's type",
      [(name, rows) for name, rows, _ in round_trip("--allow-missing")],
      [("rows of f", [])] + ([] if is_text else [("rows of t", ["(1, 1, ('text', b'1'))"])]))
