"""Per-user tables in interactive transactions of the native protocol, and through a failover."""
import os
import pty
import re
import subprocess
import sys
import threading

from cluster import Cluster, attempt, check, check_error, eventually

cluster = Cluster(*sys.argv[1:4])


def typed(namespace, *lines, pattern=r"<\d+>|(?<=drover sql: )[^:\r]*"):
    """Types at a terminal, where each statement is a step. Returns results like <1>, and errors."""
    keyboard, terminal = pty.openpty()
    os.write(keyboard, "".join(f"{line};\n" for line in lines).encode() + b".quit\n")
    done = subprocess.run([cluster.drover, "-c", cluster.ini, "sql", "-d", namespace], stdin=terminal,
                          stdout=terminal, stderr=terminal, timeout=240)
    os.close(terminal)
    shown = b""
    try:
        while True:
            shown += os.read(keyboard, 65536)
    except OSError:  # the terminal has no more output
        os.close(keyboard)
    assert done.returncode >= 0
    return re.findall(pattern, shown.decode())


def count(table):
    return f"SELECT '<' || count(*) || '>' FROM {table}"


for namespace, options in ("plain", ""), ("sharded", "WITH (USER_SHARDS = 1)"):
    cluster.native(f"CREATE NAMESPACE {namespace} {options}")
    cluster.native("CREATE TABLE shared(n)", namespace)
    for table in "first", "second", "third":
        cluster.native(f"CREATE TABLE {table}(n) WITH (TYPE = 'USER')", namespace)
    check(f"{namespace}: a transaction uses a table for the first time, and rolls back",
          typed(namespace, "BEGIN", "INSERT INTO first VALUES(1)", count("first"), "ROLLBACK",
                count("first")), ["<1>", "<0>"])
    check(f"{namespace}: after it has read or written, it can use new tables",
          typed(namespace, "BEGIN", count("first"), count("second"), "INSERT INTO second VALUES(1)",
                "INSERT INTO third VALUES(1), (2)", "COMMIT", count("second, third")), ["<0>", "<0>", "<2>"])
    check(f"{namespace}: a WITH query can have the name of one",
          cluster.native("WITH first AS (SELECT 7) SELECT * FROM first", namespace), [(7,)])
SPANS = "a transaction cannot span user shards"
check("a transaction stays in its shard, or outside",
      typed("sharded", "BEGIN", count("first"), "CREATE TABLE lost(n)", count("shared"), "COMMIT",
            "BEGIN", count("shared"), count("first"), "COMMIT"), ["<0>", SPANS, SPANS, "<0>", SPANS])
check("the error names tables, not the shard",
      typed("sharded", "BEGIN", count("first"), count("second, shared"), count("shared"), "COMMIT",
            pattern=r"span user shards: (.*) is stored apart"),
      ["'second' belongs to a per-user table, and", "the per-user table that it began with"])


def ann(sql, namespace):
    return cluster.http(sql, namespace, "ann", "ann-pass-1", 1, {"X-Drover-Read": "linearizable"})


def bob(sql, namespace):
    return cluster.http(sql, namespace, "bob", "bob-pass-1", 1, {"X-Drover-Read": "linearizable"})


for namespace in "plain", "sharded":
    for user in ann, bob:
        user("ALTER TABLE second ADD COLUMN b CHECK (second.b > 0)", namespace)
        user("CREATE INDEX part ON second(n) WHERE second.b > 1", namespace)
    check(f"{namespace}: RETURNING can qualify columns with the table's name",
          [bob(sql, namespace) for sql in (
              "INSERT INTO second VALUES(1, 2), (3, 4) RETURNING second.b",
              'UPDATE second SET b = 5 WHERE n = 1 RETURNING (SELECT "Second".b + 1), 1',
              "UPDATE second SET b = 6 WHERE n = 1 RETURNING (SELECT min(second.b) FROM second), second.b",
              "DELETE FROM second WHERE n = 3 RETURNING (SELECT second.b FROM (SELECT 9 b) second)")],
          [[("2",), ("4",)], [("6", "1")], [("4", "6")], [("9",)]])
check("PRAGMA describes the user's own table",
      [[row[1] for row in bob(sql, "plain")] for sql in (
          "PRAGMA table_info(second)", "PRAGMA main.table_xinfo = 'third'", "PRAGMA index_list([second])",
          "SELECT * FROM pragma_table_info('second')")],
      [["n", "b"], ["n"], ["part@bob"], ["n", "b"]])
for namespace in "plain", "sharded":
    ann("CREATE INDEX described ON second(n)", namespace)
    bob("CREATE INDEX described ON second(b)", namespace)
    check(f"{namespace}: PRAGMA describes the user's own index",
          [user(sql, namespace)[0][2] for user in (ann, bob)
           for sql in ("PRAGMA index_info(described)", "PRAGMA main.index_xinfo = 'described'")],
          ["n", "n", "b", "b"])
    check(f"{namespace}: ANALYZE and REINDEX find the user's table",
          [attempt(bob, sql, namespace) for sql in ("ANALYZE second", "REINDEX second")], [[], []])
ann("CREATE INDEX only_anns ON second(n)", "plain")
check("so do the table-valued pragmas",
      [[row[0] for row in user(f"SELECT name FROM {function}", "plain")]
       for function in ("pragma_index_info('described')", "PRAGMA_index_xinfo('described') WHERE key",
                        "pragma_index_info('only_anns')") for user in (ann, bob)],
      [["n"], ["b"], ["n"], ["b"], ["n"], []])
check_error("which are rejected for an index in a user shard",
            attempt(bob, "SELECT name FROM pragma_index_info('described')", "sharded"), "span user shards")
for pragma in "index_info(fresh_a)", "index_list(fresh)", "foreign_key_list(fresh)":
    counts = []
    for _ in range(4):
        counts.append(len(bob(f" PRAGMA {pragma}", "main")))
        bob("CREATE TABLE fresh(a REFERENCES fresh); CREATE INDEX fresh_a ON fresh(a)", "main")
        counts.append(len(bob(f" PRAGMA {pragma}", "main")))
        bob("DROP TABLE fresh", "main")
    check(f"PRAGMA {pragma} sees the latest schema change", counts, [0, 1] * 4)

# --- definitions that use a per-user table ---

cluster.native("CREATE NAMESPACE old")
check_error("a view cannot use a per-user table of the same request",
            attempt(ann, "CREATE TABLE n(a) WITH (TYPE = 'USER'); CREATE VIEW v AS SELECT * FROM n", "old"),
            "per-user table")
ann("CREATE TABLE n(a) WITH (TYPE = 'USER')", "old")
check("but can have a WITH query of that name",
      ann("CREATE VIEW w AS WITH n AS (SELECT 7) SELECT * FROM n; SELECT * FROM w", "old"), [("7",)])
OLD = ("CREATE TABLE c(a INT REFERENCES n(a)); CREATE VIEW v AS SELECT * FROM n;"
       "CREATE TRIGGER g AFTER DELETE ON c BEGIN DELETE FROM n; END")
check_error("the native protocol rejects such definitions too", attempt(cluster.native, OLD, "old"),
            "per-user table")
cluster.native(f"PRAGMA foreign_keys=OFF; {OLD}", "old")
cluster.backup("old", f"{sys.argv[4]}/old.db")
cluster.run("restore", f"{sys.argv[4]}/old.db", "-d", "restored")
check("a dump and a backup that have them are loaded",
      cluster.native("SELECT name FROM sqlite_schema WHERE tbl_name IN ('c', 'v') ORDER BY 1", "restored"),
      [("c",), ("g",), ("v",)])


def write(namespace, outcomes):
    while not stopped.is_set():
        outcomes.append(attempt(ann, "INSERT INTO first VALUES(1)", namespace))


stopped, written = threading.Event(), {"plain": [], "sharded": []}
cluster.run("transfer", 2)
writers = [threading.Thread(target=write, args=item) for item in written.items()]
for writer in writers:
    writer.start()
eventually(lambda: all(written.values()), True)
cluster.run("kill", 2, "--yes")
cluster.run("start", 2)
stopped.set()
for writer in writers:
    writer.join()
for namespace, outcomes in written.items():
    check(f"{namespace}: no write fails or is lost in a failover",
          (list(filter(None, outcomes)), ann("SELECT count(*) FROM first", namespace)),
          ([], [(str(len(outcomes)),)]))
