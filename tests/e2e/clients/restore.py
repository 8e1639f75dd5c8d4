"""Restores to every point of a history and compares the result with what the source held there.

Usage: restore.py DROVER CLUSTER_INI BASE_PORT DIRECTORY [OLD_DROVER]

The reference for each point is a backup taken at that point, which is a copy of the source's pages
and involves no replay. Plain SQLite reads both sides. With OLD_DROVER, the cluster runs that
release, and its command line writes the backups and the feed.
"""
import json
import os
import re
import shutil
import subprocess
import sys

from cluster import Cluster, Rejected, attempt, check, content, differences, eventually

TYPES = {
    "TINYINT": "-128", "BIGINT": "-9223372036854775808", "BIGINT UNSIGNED": "18446744073709551615",
    "DECIMAL(6,2)": "1234.5", "DECIMAL(65,30)": "-" + "9" * 35 + "." + "1" * 30, "FLOAT": "0.1",
    "DOUBLE": "1.7976931348623157e308", "DOUBLE PRECISION": "4.9e-324", "REAL": "1e15", "BIT(64)": "~0",
    "DATE": "'9999-12-31'", "TIME(6)": "'-838:59:58.000001'", "DATETIME(6)": "'2024-02-29 1:2:3.000004'",
    "TIMESTAMP(3) NULL": "'2024-07-01 12:00:00.5'", "YEAR": "2155", "CHAR(3)": "''",
    "VARCHAR(9)": "'a\\0\"\\\\\\n😀'", "BINARY(3)": "x'ff'", "VARBINARY(4) DEFAULT x'ff00fe'": "x''",
    "MEDIUMBLOB": "REPEAT(x'00ff80', 100000)", "ENUM('a','b')": "'b'", "SET('x','y')": "'y,x'",
    "JSON": "'{\"a\": [1.0, null]}'", "UUID": "'123e4567-e89b-12d3-a456-426614174000'", "INET6": "'::1'",
    **{f"VARCHAR(9) COLLATE {name} UNIQUE": "'Straße é'" for name in (
        "utf8mb4_bin", "utf8mb4_general_ci", "utf8mb4_unicode_ci", "utf8mb4_0900_ai_ci",
        "utf8mb4_nopad_bin", "utf8mb3_general_ci", "latin1_swedish_ci", "latin1_bin")},
    "ENUM(x'ff','b') CHARACTER SET binary": "'b'",  # the definition is not UTF-8
}
COLUMNS = ", ".join(f"c{i} {declared}" for i, declared in enumerate(TYPES))
VALUES = ", ".join(TYPES.values())

# Name, protocol, statements. The state after each step is a point to restore to.
HISTORY = [
    ("a temporary table is the first with a counter", "mysql", [
        "CREATE TEMPORARY TABLE tmp(id INT AUTO_INCREMENT PRIMARY KEY, v VARCHAR(3))",
        "INSERT INTO tmp(v) VALUES('1'), ('2')", "ALTER TABLE tmp MODIFY v INT",
        "CREATE TABLE kept AS SELECT * FROM tmp", "TRUNCATE tmp", "INSERT INTO t VALUES(2, 'b')"]),
    ("a trigger that sets NEW, without any counter", "mysql", [
        "CREATE TRIGGER upper_name BEFORE INSERT ON t FOR EACH ROW SET NEW.name = UPPER(NEW.name)",
        "INSERT INTO t VALUES(3, 'c')"]),
    ("every type and collation, and a foreign key to a missing table", "mysql", [
        f"CREATE TABLE typed({COLUMNS})", f"INSERT INTO typed VALUES({VALUES})",
        "SET foreign_key_checks = 0", "CREATE TABLE early(p INT, FOREIGN KEY(p) REFERENCES later(id))",
        "INSERT INTO early VALUES(NULL)", "SET foreign_key_checks = 1",
        "INSERT INTO typed() VALUES()", "UPDATE typed SET c3 = c3 * 2, c4 = c4 + 1, c19 = REVERSE(c19)"]),
    ("ALTER that replaces the definition", "mysql", [
        "ALTER TABLE t MODIFY name VARCHAR(40)", "ALTER TABLE t ALTER name SET DEFAULT 'none'",
        "CREATE TABLE child(id INT AUTO_INCREMENT PRIMARY KEY, t INT, n VARCHAR(20), e ENUM('x','y'))",
        "INSERT INTO child(t, n, e) VALUES(1, '1.50', 'x'), (2, '22', 'y'), (3, NULL, 'y')",
        "ALTER TABLE child ADD FOREIGN KEY(t) REFERENCES t(id) ON DELETE CASCADE",
        "ALTER TABLE child ADD CHECK(t > 0), COMMENT 'children'", "DELETE FROM t WHERE id = 3"]),
    ("ALTER that copies and converts the rows", "mysql", [
        "ALTER TABLE child MODIFY n DECIMAL(40,10), MODIFY e ENUM('y','z','x')",
        "ALTER TABLE child ADD first INT NOT NULL DEFAULT 7 FIRST, ADD twice INT AS (t * 2) STORED",
        "ALTER TABLE child CHANGE n amount DECIMAL(40,10), ADD UNIQUE KEY(amount)",
        "ALTER TABLE kept ADD serial INT AUTO_INCREMENT PRIMARY KEY", "ALTER TABLE kept DROP id",
        "ALTER TABLE t CONVERT TO CHARACTER SET utf8mb4 COLLATE utf8mb4_unicode_ci",
        "ALTER TABLE typed DROP c0, MODIFY c3 VARCHAR(20), ADD FULLTEXT(c16)",
        "UPDATE child SET amount = amount + 1", "UPDATE typed SET c1 = 5"]),
    ("ALTER that converts timestamps in a named time zone", "mysql", [
        "CREATE TABLE times(id INT PRIMARY KEY, at TIMESTAMP NULL, local DATETIME)",
        "SET time_zone = '+00:00'",
        "INSERT INTO times VALUES(1, '2024-01-15 12:00', '2024-01-15 12:00'),"
        " (2, '2024-07-15 12:00', '2024-07-15 12:00')",
        "SET time_zone = 'Europe/Berlin'",
        "ALTER TABLE times MODIFY at DATETIME, MODIFY local TIMESTAMP NULL",
        "SET time_zone = '+00:00'"]),
    ("views, routines, RENAME, TRUNCATE and counters", "mysql", [
        "CREATE VIEW hashed AS SELECT id, MD5(name) AS h FROM t", "CREATE VIEW plain AS SELECT id FROM t",
        "CREATE PROCEDURE count_t() SELECT COUNT(*) FROM t",
        "CREATE FUNCTION twice(a INT) RETURNS INT DETERMINISTIC RETURN a * 2",
        "ALTER DATABASE source COLLATE utf8mb4_general_ci", "CREATE TABLE next LIKE kept",
        "INSERT INTO next(v) VALUES(9)", "RENAME TABLE kept TO old, next TO kept", "TRUNCATE old",
        "ALTER TABLE old AUTO_INCREMENT = 500", "INSERT INTO kept(v) VALUES(10)",
        "DELETE FROM kept WHERE v = 10", "ALTER TABLE child RENAME COLUMN e TO kind, RENAME TO children"]),
    ("a schema that calls drover's functions", "native", [
        "CREATE TABLE f(id INTEGER PRIMARY KEY, v TEXT CHECK(my_length(v) < 9), g AS (my_md5(v)),"
        " s AS (my_reverse(v)) STORED)", "CREATE INDEX f_hash ON f(my_md5(v)) WHERE my_length(v) > 0",
        "INSERT INTO f(v) VALUES('one'), ('two')", "UPDATE f SET v = 'three', id = 9 WHERE id = 1"]),
    ("a schema that uses drover's collations", "native", [
        "CREATE TABLE k(name TEXT COLLATE my_ci PRIMARY KEY, v COLLATE my_times) WITHOUT ROWID",
        "CREATE TABLE tree(name TEXT COLLATE my_ci UNIQUE, up TEXT REFERENCES tree(name))",
        "INSERT INTO k VALUES('é', '1:00'), ('Z', 9e999), ('a', CAST(x'61ff' AS TEXT))",
        "UPDATE k SET name = 'b' WHERE name = 'E'", "DELETE FROM k WHERE name = 'A'",
        "INSERT INTO tree VALUES('leaf', 'E'), ('é', NULL)",
        "CREATE TABLE ring(k TEXT PRIMARY KEY, next REFERENCES ring) WITHOUT ROWID",
        "INSERT INTO ring VALUES('a', 'b'), ('b', 'a')"]),
    ("full-text and per-user tables", "native", [
        "CREATE VIRTUAL TABLE words USING fts5(title, body)",
        "INSERT INTO words(words, rank) VALUES('rank', 'bm25(0.0, 1.0)')",
        "INSERT INTO words VALUES('fox fox fox', 'a fox and much more'), ('dog', 'fox'), ('gone', 'fox')",
        "DELETE FROM words WHERE title = 'gone'", "ALTER TABLE words RENAME TO texts",
        "CREATE TABLE notes(id INTEGER PRIMARY KEY, v TEXT) WITH (TYPE = 'USER')",
        "INSERT INTO notes VALUES(1, 'mine')", "PRAGMA user_version = 7", "ANALYZE"]),
]

# What a restored namespace must do, by the step from which on it must: statements and the last rows.
BEHAVIOUR = {
    1: [("mysql", ["INSERT INTO t VALUES(50, 'new')", "SELECT name FROM t WHERE id = 50"], [("NEW",)])],
    5: [("mysql", ["SET time_zone = '+00:00'", "SELECT HOUR(at), HOUR(local) FROM times ORDER BY id"],
         [(13, 11), (14, 10)])],
    6: [("mysql", ["CALL count_t()"], [(2,)]),
        ("mysql", ["SELECT twice(id), LEFT(h, 4) FROM hashed WHERE id = 1"], [(2, "0cc1")]),
        ("mysql", ["INSERT INTO old(v) VALUES(1)", "INSERT INTO kept(v) VALUES(1)",
                   "SELECT (SELECT MAX(serial) FROM old), (SELECT MAX(serial) FROM kept)"], [(500, 3)])],
    9: [("native", ["SELECT title FROM texts('fox') ORDER BY rank"], [("dog",), ("fox fox fox",)]),
        ("native", ["SELECT v FROM notes"], [("mine",)])],
}

# The type in the backup, a value, the type now, and the value now; None: the restore is rejected.
RETYPED = [
    ("VARCHAR(9)", "'1.5'", "DECIMAL(40,10)", "1.5"),
    ("DECIMAL(40,10)", "-12.25", "DECIMAL(50,12)", "-12.25"),
    ("DECIMAL(30,2)", "-12.25", "DOUBLE", "-12.25"),
    ("DECIMAL(6,2)", "3", "VARCHAR(9)", "'3.00'"),
    ("BIGINT UNSIGNED", "18446744073709551615", "VARCHAR(30)", "'18446744073709551615'"),
    ("DATE", "'2024-02-29'", "DATETIME(3)", "'2024-02-29 00:00:00'"),
    ("VARCHAR(9)", "'abc'", "VARBINARY(9)", "x'616263'"),
    ("ENUM('x','y')", "'y'", "ENUM('z','y','x')", "'y'"),
    ("ENUM('7','8')", "'8'", "INT", "2"),
    ("VARCHAR(9)", "'long text'", "VARCHAR(4)", None),
    ("DATETIME", "'2024-02-29'", "TIMESTAMP NULL", "'2024-02-29 00:00:00'"),
]

cluster = Cluster(*sys.argv[1:4])
os.chdir(sys.argv[4])


def execute(protocol, statements, namespace, session=None):
    if protocol == "native":
        return cluster.native("; ".join(statements), namespace)
    session = session or cluster.mysql(namespace)
    return [session(sql) for sql in statements][-1]


def restored(reference, *arguments, **more):
    """Restores into the namespace `copy`; returns how it differs from the reference."""
    cluster.run("restore", *arguments, "-d", "copy", "--yes", **more)
    cluster.backup("copy", "copy.db")
    return differences(content("copy.db"), content(reference))


def make_namespace(name):
    cluster.native(f"CREATE NAMESPACE {name}")
    eventually(lambda: cluster.mysql(name)("SELECT 1"), [(1,)])
    return cluster.mysql(name)


def save_feed(path, **more):
    with open(path, "w") as feed:
        feed.write(cluster.run("wal", "leader", "--group", 1, "--from", 1, "-o", "json", **more))


def every_point():
    session = make_namespace("source")
    session("CREATE TABLE t(id INT PRIMARY KEY, name VARCHAR(20))")
    session("INSERT INTO t VALUES(1, 'a')")
    cluster.backup("source", "first.db")
    points = []
    for i, (name, protocol, statements) in enumerate(HISTORY):
        execute(protocol, statements, "source", session)
        said = attempt(cluster.backup, "source", f"{i}.db")
        check(f"{name}: backup", said if isinstance(said, Rejected) else "done", "done")
        points.append(cluster.backup("source", f"{i}.db", "--fast") if isinstance(said, Rejected) else said)
    save_feed("feed")
    with open("feed") as feed:
        check("the feed has nothing of temporary tables", [x for x in feed if "drover_temp_" in x], [])
    for i, (name, _, _) in enumerate(HISTORY):
        # From the first backup with the log, and from the previous one with the saved feed, in turn.
        start = [f"{i - 1}.db", "--changes", "feed"] if i % 2 else ["first.db"]
        check(f"{name}: restore --until", attempt(restored, f"{i}.db", *start, "--until", points[i]), [])
        for protocol, statements, wanted in BEHAVIOUR.get(i, []):
            check(f"{name}: {statements[-1]}", attempt(execute, protocol, statements, "copy"), wanted)
    last = f"{len(HISTORY) - 1}.db"
    check("the whole saved feed", attempt(restored, last, "first.db", "--changes", "feed"), [])
    check("a plain restore", attempt(restored, last, last), [])
    return points


def single_tables(points):
    session = cluster.mysql("source")
    for sql in ("TRUNCATE typed", "DROP TABLE children", "DROP TABLE kept", "DELETE FROM t"):
        session(sql)
    cluster.native("DROP TABLE f; DELETE FROM k; DELETE FROM tree; DELETE FROM notes", "source")
    said = attempt(cluster.run, "restore", "first.db", "--until", points[-1], "--into", "source", "--yes")
    cluster.backup("source", "after.db", "--fast")
    got, wanted = content("after.db"), content(f"{len(HISTORY) - 1}.db")
    check("--into brings back emptied and dropped tables",
          said if isinstance(said, Rejected) else differences(got, wanted), [])


def changed_columns():
    session = make_namespace("changed")
    for i, (old, value, new, _) in enumerate(RETYPED):
        session(f"CREATE TABLE c{i}(id INT PRIMARY KEY, v {old})")
        session(f"INSERT INTO c{i} VALUES(1, {value})")
    session("CREATE TABLE s(id INT PRIMARY KEY, v INT)")
    session("CREATE TRIGGER s_set BEFORE INSERT ON s FOR EACH ROW SET NEW.v = NEW.id * 2")
    cluster.backup("changed", "changed.db")
    for i, (old, _, new, wanted) in enumerate(RETYPED):
        session(f"DELETE FROM c{i}")
        session(f"ALTER TABLE c{i} MODIFY v {new}")
        said = attempt(cluster.run, "restore", "changed.db", "--into", "changed", "--table", f"c{i}")
        found = session(f"SELECT id FROM c{i}" + (f" WHERE v = {wanted}" if wanted else ""))
        check(f"--into after {old} became {new}", (found, "cannot be converted" in str(said)),
              ([(1,)], False) if wanted else ([], True))
    session = make_namespace("other")
    cluster.run("restore", "changed.db", "--into", "other", "--table", "s")
    check("--into brings a trigger that works",
          attempt(execute, "mysql", ["INSERT INTO s VALUES(4, 0)", "SELECT v FROM s"], "other"), [(8,)])


def time_zones(points):
    """Renames the zone in the feed to one that no machine has."""
    with open("feed") as feed:
        lines = [json.loads(line.replace("Europe/Berlin", "Nowhere/Known")) for line in feed]
    until = ["5.db", "4.db", "--changes", "zones", "--until", points[5]]
    with open("zones", "w") as feed:
        feed.writelines(json.dumps(line) + "\n" for line in lines)
    check("the feed carries the rules of a time zone", attempt(restored, *until), [])
    for line in lines:
        if "Nowhere/Known" in line.get("sql", ""):
            line["sql"] = line["sql"].rsplit("\n", 1)[0]
    with open("zones", "w") as feed:
        feed.writelines(json.dumps(line) + "\n" for line in lines)
    check("without them, an unknown zone is an error", "install tzdata" in str(attempt(restored, *until)),
          True)


def failures(points):
    with open("feed") as feed, open("broken", "w") as broken:
        broken.writelines(line for line in feed if "CREATE TABLE `child`(" not in line[:400])
    cluster.backup("copy", "before.db", "--fast")
    said = attempt(cluster.run, "restore", "first.db", "--changes", "broken", "-d", "copy", "--yes")
    check("a feed that lacks a statement is rejected", "in table child, does not apply" in str(said), True)
    cluster.backup("copy", "after.db", "--fast")
    check("the target is unchanged", differences(content("after.db"), content("before.db")), [])

    with open("feed") as feed, open("inexact", "w") as inexact:
        inexact.writelines(re.sub(',"sql_hex":"[0-9a-f]*"', "", line) for line in feed)
    said = subprocess.run([cluster.drover, "-c", cluster.ini, "restore", "-n", "first.db", "--changes",
                           "inexact"], capture_output=True, text=True, check=True).stderr
    check("a feed without sql_hex gets a warning", "check the binary defaults" in said, True)

    os.makedirs("alone/bin")
    drover = shutil.copy(cluster.drover, "alone/bin")
    alone = {"drover": drover, "env": {**os.environ, "PATH": "/nonexistent", "DROVER_AGENT": ""}}
    until = ["3.db", "first.db", "--until", points[3]]
    check("without droverd, --until says what to install",
          "needs droverd" in str(attempt(restored, *until, **alone)), True)
    check("a plain restore needs none", attempt(restored, "3.db", "3.db", **alone), [])
    os.makedirs("alone/libexec/drover")
    os.symlink(os.environ["DROVER_AGENT"], "alone/libexec/drover/droverd")
    check("the drover package's own copy is found", attempt(restored, *until, **alone), [])
    check("no temporary copy is left", os.listdir(os.environ["TMPDIR"]), [])


def old_release(old):
    """A short history in SQL that every release accepts."""
    session = make_namespace("source")
    session("CREATE TABLE t(id INT PRIMARY KEY, name VARCHAR(20), b BLOB)")
    cluster.backup("source", "first.db", drover=old)
    session("INSERT INTO t VALUES(1, '10', x'00ff'), (2, '20', NULL)")
    cluster.native("CREATE TABLE n(id INTEGER PRIMARY KEY AUTOINCREMENT, up REFERENCES n, r REAL);"
                   "INSERT INTO n VALUES(1, 2, 0.1), (2, 1, 1e300), (9, NULL, 0); DELETE FROM n WHERE id = 9;"
                   "CREATE VIRTUAL TABLE w USING fts5(v); INSERT INTO w VALUES('a b')", "source")
    session("ALTER TABLE t ADD COLUMN more INT DEFAULT 4")
    if "0.1.0" not in cluster.run("--version", drover=old):
        # The feed of this release has a statement about the temporary table.
        session("CREATE TEMPORARY TABLE tmp(id INT AUTO_INCREMENT PRIMARY KEY, v CHAR(3))")
        session("ALTER TABLE tmp MODIFY v INT")
        session("ALTER TABLE t MODIFY name DECIMAL(30,2)")
        session("ALTER TABLE t MODIFY more BIGINT")
    session("UPDATE t SET more = 5 WHERE id = 2")
    point = cluster.backup("source", "point.db", drover=old)
    session("DELETE FROM t")
    save_feed("feed", drover=old)
    for name, source in (("log", []), ("saved feed", ["--changes", "feed"])):
        check(f"an old backup and the old {name}, into the old cluster",
              attempt(restored, "point.db", "first.db", "--until", point, *source), [])
    for name, drover in (("old", old), ("new", None)):
        cluster.run("backup", f"{name}/", drover=drover)
        cluster.native("DROP NAMESPACE copy")
        cluster.run("restore", name, "--yes")
        cluster.backup("copy", "copy.db")
        check(f"a directory of the {name} version", differences(content("copy.db"), content("point.db")), [])


if len(sys.argv) > 5:
    old_release(sys.argv[5])
else:
    positions = every_point()
    single_tables(positions)
    changed_columns()
    time_zones(positions)
    failures(positions)
