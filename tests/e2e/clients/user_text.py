"""Values and names that imitate messages choose no error, and odd bytes in them break no statement."""
import re
import sys

from cluster import Cluster, attempt, check

cluster = Cluster(*sys.argv[1:4])
cluster.mysql("main")("CREATE DATABASE imitations")
run = cluster.mysql("imitations")

MESSAGES = [
    "#1213/40001 x", "Invoice #1213/2024 B", "#0/2024", "no such table: t", "no such column: c",
    "UNIQUE constraint failed: t.c", "NOT NULL constraint failed: t.c", "table t already exists",
    "x already exists", "integer overflow", 'near "x": syntax error', "x: FOREIGN KEY constraint failed",
    "auto_increment.id", "Unknown system variable", "Incorrect string value", "1 values for 2 columns",
    "Table definition has changed, please retry transaction",
]


def error(sql):
    """The number of the statement's error."""
    found = re.match(r"\((\d+), ", str(attempt(run, sql)))
    return int(found[1]) if found else None


def for_all(name, wanted, function):
    results = {text: function(text) for text in MESSAGES}
    check(name, {text: got for text, got in results.items() if got != wanted}, {})


def literal(text):
    return "'" + text + "'"


run("CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, c VARCHAR(60) UNIQUE, j JSON)")
run("INSERT INTO t (c) VALUES " + ",".join(f"({literal(text)})" for text in MESSAGES))
run("CREATE TABLE signals (c TEXT)")
run("CREATE TRIGGER signals BEFORE INSERT ON signals FOR EACH ROW "
    "SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = NEW.c, MYSQL_ERRNO = 30001")
run("CREATE TABLE checked (id INT AUTO_INCREMENT PRIMARY KEY, n INT, " +
    ",".join(f"CONSTRAINT `{text}` CHECK (n <> {i})" for i, text in enumerate(MESSAGES)
             if text != "auto_increment.id") + ")")
run("CREATE TABLE counterless (n INT, CONSTRAINT `auto_increment.id` CHECK (n > 0))")
run("CREATE TABLE required (id INT, " + ",".join(f"`{text}` INT NOT NULL" for text in MESSAGES) + ")")
run("INSERT INTO required VALUES (0" + ",0" * len(MESSAGES) + ")")
cluster.native("CREATE TABLE raises(n INTEGER); CREATE TRIGGER raises BEFORE INSERT ON raises BEGIN " +
               "".join(f"SELECT RAISE(ABORT, {literal(text)}) WHERE NEW.n = {i};"
                       for i, text in enumerate(MESSAGES)) + " END;" +
               "".join(f"CREATE TABLE [{text}]([{text}] INTEGER NOT NULL UNIQUE);"
                       f"INSERT INTO [{text}] VALUES(1);" for text in MESSAGES), "imitations")

for_all("a duplicate value is 1062", 1062, lambda text: error(f"INSERT INTO t (c) VALUES ({literal(text)})"))
for_all("a duplicate in a table of that name is 1062", 1062,
        lambda text: error(f"INSERT INTO `{text}` VALUES (1)"))
for_all("NULL in a column of that name is 1048", 1048,
        lambda text: error(f"UPDATE required SET `{text}` = NULL"))
for_all("a missing table is 1146", 1146, lambda text: error(f"SELECT * FROM `{text}!`"))
for_all("an existing table is 1050", 1050, lambda text: error(f"CREATE TABLE `{text}` (a INT)"))
for_all("a missing database is 1049", 1049, lambda text: error(f"USE `{text}`"))
for_all("a missing savepoint is 1305", 1305,
        lambda text: run("BEGIN") or run("UPDATE required SET id = id + 1") or
        error(f"ROLLBACK TO SAVEPOINT `{text}`"))
run("ROLLBACK")
check_error = error("INSERT INTO checked (n) VALUES (4)")
check("a failed check has its number", check_error in (3819, 4025), True)
for_all("a check of any name has the same", check_error,
        lambda text: error("INSERT INTO counterless VALUES (0)" if text == "auto_increment.id" else
                           f"INSERT INTO checked (n) VALUES ({MESSAGES.index(text)})"))
for_all("SIGNAL has its own number", 30001,
        lambda text: error(f"INSERT INTO signals VALUES ({literal(text)})"))
for_all("RAISE is 1105, with its own text", True,
        lambda text: str((1105, text)) ==
        str(attempt(run, f"INSERT INTO raises VALUES ({MESSAGES.index(text)})")))

run("CREATE TABLE bytes (b VARBINARY(20))")
for item, value in ((r"_binary'a\0b'", b"a\0b"), (r"'\0c\0'", b"\0c\0"), ("CONCAT('d\0', '`*/')", b"d\0`*/")):
    run("DELETE FROM bytes")
    run(f"INSERT INTO bytes SELECT {item} FROM DUAL")
    run(f"INSERT INTO bytes SELECT * FROM (SELECT {item}) AS t")
    check(f"the unnamed item {item!r} keeps its bytes", run("SELECT b FROM bytes"), [(value,)] * 2)
run(r"CREATE TABLE zero_defaults (id INT, a CHAR(1) DEFAULT '\0', b VARCHAR(3) DEFAULT 0x610062)")
run("INSERT INTO zero_defaults (id) VALUES (1)")
run(r"ALTER TABLE zero_defaults ADD c VARCHAR(4) DEFAULT '\0z', ALTER b SET DEFAULT 'q\0r'")
cluster.native("INSERT INTO zero_defaults (id) VALUES (2)", "imitations")
check("defaults keep their zero bytes", run("SELECT * FROM zero_defaults"),
      [(1, "\0", "a\0b", "\0z"), (2, "\0", "q\0r", "\0z")])
check("a routine that could not be read again is refused", error("CREATE PROCEDURE p() SELECT 'a\0b'"), 1235)

for table, key in (("primary_tie", "PRIMARY KEY"), ("unique_tie", "UNIQUE")):
    run(f"CREATE TABLE {table} (k VARCHAR(9) {key}, v VARCHAR(9), KEY (v)) COLLATE utf8mb4_general_ci")
    run(rf"INSERT IGNORE INTO {table} VALUES ('a\0b', 'v\0a'), ('c', 'v\0b'), ('A\0B', '')")
    into = rf"INTO {table} VALUES ('a\0c', '')"
    for begin in ("COMMIT", "BEGIN"):
        run(begin)
        check(f"a {key} does not confuse strings that differ after a zero byte, after {begin}",
              [error(sql) for sql in (f"INSERT {into}", f"INSERT IGNORE {into}", f"REPLACE {into}",
                                      f"INSERT {into} ON DUPLICATE KEY UPDATE v = ''",
                                      rf"UPDATE IGNORE {table} SET k = 'a\0c' WHERE k = 'c'")], [1235] * 5)
    run("COMMIT")
    check("and keeps its rows", run(f"SELECT * FROM {table} ORDER BY k"), [("a\0b", "v\0a"), ("c", "v\0b")])
    run(f"ALTER TABLE {table} MODIFY k VARCHAR(9) COLLATE utf8mb4_bin")
    check("a binary collation holds both", error(f"INSERT {into}"), None)

cluster.run("config", "set", "transactions.lock_wait_ms=100")
cluster.native("CREATE USER waits PASSWORD 'p' ROLE writer")
run("BEGIN")
run("UPDATE required SET id = id + 1")
waited = attempt(cluster.http, "UPDATE required SET id = 0", "imitations", "waits", "p")
check("a lock timeout over HTTP is a conflict", '"code":"CONFLICT"' in str(waited), True)
run("ROLLBACK")
