"""Tables in SQLite's dialect over MySQL: reads, copies and dumps keep their values and rules, or fail.

Plain SQLite is the oracle: it reads the backups of a database and of its reloaded dump.
SEED repeats a run, and THOROUGH=1 makes more tables.
"""
import decimal
import os
import random
import sqlite3
import subprocess
import sys

import pymysql

from cluster import Cluster, Rejected, attempt, check, content, differences

cluster = Cluster(*sys.argv[1:4])
work = sys.argv[4]
seed = int(os.environ.get("SEED", random.randrange(1 << 30)))
rng = random.Random(seed)
LOGIN = ["--no-defaults", "--protocol=tcp", "-h127.0.0.1", f"-P{cluster.base_port + 3}", "-uroot",
         "--default-character-set=utf8mb4"]

TYPES = ["", "DECIMAL", "DECIMAL(6,2)", "DECIMAL(30,10)", "NUMERIC", "NUMERIC(5)", "INT", "INTEGER",
         "TINYINT", "BOOLEAN", "FLOAT", "REAL", "VARCHAR(3)", "CHAR(3)", "TEXT", "TEXT COLLATE NOCASE",
         "BLOB", "DATE", "DATETIME", "TIMESTAMP", "TIME", "JSON", "MONEY"]
NUMBERS = [0, 1, -7, 300, 5000000000, 2**53 + 1, -2**63, 19.99, 19.999, 0.1 + 0.2, 5.0, 1e-300, 1e22]
STRINGS = ["", "abc", "a longer one ", "it's \\ é😀", "2024-01-02T03:04:05.123456789+02:00",
           "2024-01-02 03:04:05.25", "2024-01-02", '{"b": 1,  "a": 2.0}', "x" * 70000]
BLOBS = [b"", b"abc", b"12a", b"\xff\x00"]
RULES = """
CREATE TABLE parent(code TEXT PRIMARY KEY, id INT UNIQUE, name TEXT CHECK(name || '' <> 'a\\'), gone,
  twice AS (id * 2), half REAL AS (id / 2) STORED, at DEFAULT (strftime('%s', 'now'))); -- ends */
CREATE UNIQUE INDEX live ON parent(name COLLATE NOCASE) WHERE gone IS NULL;
CREATE INDEX "parent.lower" ON parent(lower(name) DESC);
CREATE TABLE child(id INTEGER PRIMARY KEY AUTOINCREMENT,
  code REFERENCES parent DEFERRABLE INITIALLY DEFERRED);
CREATE TABLE pairs(a TEXT, b ANY, PRIMARY KEY(a) ON CONFLICT REPLACE) STRICT, WITHOUT ROWID;
CREATE VIEW joined AS SELECT code || "name" AS label, id / 2 AS half FROM parent;
CREATE VIEW bracketed AS SELECT [code] FROM parent;
CREATE TRIGGER adds INSTEAD OF INSERT ON joined BEGIN INSERT INTO pairs VALUES(NEW.label, 1); END;
CREATE TRIGGER logs AFTER INSERT ON child BEGIN INSERT INTO pairs VALUES(NEW.code || '\\', NEW.id / 2); END;
INSERT INTO parent(code, id, name, gone) VALUES('p', 3, 'Ann', NULL), (NULL, 4, 'ann', 1);
INSERT INTO child VALUES(0, 'p'), (90, 'p');
DELETE FROM child WHERE id = 90;
"""


def client(program, *arguments, text=b""):
    done = subprocess.run([program, *LOGIN, *arguments], input=text, capture_output=True, timeout=240)
    if done.returncode:
        raise Rejected(done.stderr[-300:].decode(errors="replace"))
    return done.stdout


def stored(namespace):
    cluster.backup(namespace, f"{work}/{namespace}.db")
    return content(f"{work}/{namespace}.db")


def reloaded(namespace, copy, *options):
    """The differences between a database and its reloaded dump."""
    dump = client("mariadb-dump", *options, namespace)
    cluster.native(f"CREATE NAMESPACE {copy}")
    client("mariadb", copy, text=dump)
    return [repr(d)[:400] for d in differences(stored(copy), stored(namespace))]


def some_values():
    kinds = rng.choice([[NUMBERS], [STRINGS], [BLOBS], [NUMBERS, STRINGS], [STRINGS, [b"\xff\x00"]]])
    pool = [None, rng.uniform(-1, 1) * 10**rng.randrange(-20, 20)] if NUMBERS in kinds else [None]
    return [rng.choice(pool + sum(kinds, [])) for _ in range(6)]


def same(shown, value):
    if isinstance(value, (int, float)):
        return shown is not None and (float(shown) == value if isinstance(value, float)
                                      else decimal.Decimal(shown.decode()) == value)
    return shown == (value.encode() if isinstance(value, str) else value)


def shown_rows(namespace, table):
    """The text of each value as the server sends it."""
    with pymysql.connect(host="127.0.0.1", port=cluster.base_port + 3, user="root", database=namespace,
                         charset="utf8mb4", use_unicode=False, conv={}) as c, c.cursor() as cursor:
        cursor.execute(f"SELECT * FROM {table} ORDER BY id")
        return cursor.fetchall()


def changed(namespace, table, wanted):
    return [(repr(shown)[:40], repr(value)[:40])
            for got, row in zip(shown_rows(namespace, table), wanted, strict=True)
            for shown, value in zip(got, row, strict=True) if not same(shown, value)]


db = sqlite3.connect(f"{work}/source.db")
db.executescript(RULES)
tables = {f"t{i}": kind for i, kind in enumerate(TYPES * (10 if os.environ.get("THOROUGH") else 1))}
for table, kind in tables.items():
    db.execute(f"CREATE TABLE {table}(id INTEGER PRIMARY KEY, v {kind})")
    db.executemany(f"INSERT INTO {table}(v) VALUES(?)", [[v] for v in some_values()])
db.commit()
cluster.run("restore", f"{work}/source.db", "-d", "source")
q = cluster.mysql("source")

check(f"values are read as they are stored (SEED={seed})",
      [(kind, found) for table, kind in tables.items()
       if (found := changed("source", table, db.execute(f"SELECT * FROM {table}").fetchall()))], [])
check(f"a dump restores values and definitions (SEED={seed})", attempt(reloaded, "source", "plain"), [])
check(f"and so does one with --hex-blob (SEED={seed})",
      attempt(reloaded, "source", "hex", "--hex-blob", "--single-transaction"), [])

q("SET sql_mode = ''")
cluster.native("CREATE TABLE item(id INTEGER PRIMARY KEY, bare DECIMAL, price DECIMAL(6,2));"
               "INSERT INTO item VALUES(1, 19.99, 19.999), (2, 0.4, 2)", "source")
check("decimals keep their digits in expressions",
      [str(v) for v in q("SELECT SUM(bare), SUM(price), MAX(price * 2), CONCAT(MIN(price)), "
                         "ROUND(MAX(price), 3) FROM item")[0]],
      ["20.39", "21.999", "39.998", "2.00", "19.999"])
check("a copy has them, too",
      attempt(lambda: q("CREATE TABLE a SELECT bare FROM item") + q("SELECT * FROM a")), [(19.99,), (0.4,)])
q("CREATE VIEW prices AS SELECT id, price FROM item")
q("CREATE PROCEDURE first_price() FOR r IN (SELECT price FROM item LIMIT 1) DO SELECT r.price; END FOR")
check("and so have views and the records of loops",
      [str(q(sql)[0][0]) for sql in ("SELECT price FROM prices", "SELECT SUM(price) FROM prices",
                                     "CALL first_price()")], ["19.999", "21.999", "19.999"])
cluster.native("CREATE TABLE page(t TEXT, b BLOB); INSERT INTO page VALUES(hex(zeroblob(200)), x'ff')",
               "source")
q("CREATE VIEW pages AS SELECT * FROM page")
q("CREATE TABLE page_copy SELECT * FROM pages")
check("a copy of a view has whole strings", q("SELECT * FROM page_copy"), [("0" * 400, b"\xff")])
q("ALTER TABLE item ADD early INT FIRST")
check("a position that has no effect gives a warning", "added last" in str(q("SHOW WARNINGS")), True)
for statement in ("CREATE TABLE b SELECT price FROM item", "CREATE TABLE b SELECT price FROM prices",
                  "ALTER TABLE item FORCE"):
    check(f"{statement} does not round", "19.999 of column 'price'" in str(attempt(q, statement)), True)
check("LIKE keeps a partial index", "1062" in str(attempt(lambda: q("CREATE TABLE p LIKE parent") + q(
    "INSERT INTO p(code, name) VALUES('a', 'x'), ('b', 'X')"))), True)
cluster.native("CREATE TABLE odd(a); CREATE UNIQUE INDEX some ON odd(a) WHERE a > 0;"
               "CREATE UNIQUE INDEX twice ON odd(a * 2)", "source")
check("partial and expression indexes are listed",
      q("SELECT index_name, non_unique, expression FROM information_schema.statistics "
        "WHERE table_schema = 'source' AND table_name = 'odd' ORDER BY 1"),
      [("some", 1, "(a) WHERE a > 0"), ("twice", 0, "(a * 2)")])
check("FORCE does not drop a rule", "ON CONFLICT" in str(attempt(q, "ALTER TABLE pairs FORCE")), True)
edited = q("SHOW CREATE TABLE item")[0][1].replace("`item`", "`edited`").replace("(6,2)", "(9,3)", 1)
check("an edited definition is rejected", "was edited" in str(attempt(q, edited)), True)
cluster.native("CREATE TABLE mixed(v); INSERT INTO mixed VALUES(5), ('5')", "source")
check("a dump fails at values that it would confuse",
      "mixes numbers" in str(attempt(client, "mariadb-dump", "source", "mixed")), True)
