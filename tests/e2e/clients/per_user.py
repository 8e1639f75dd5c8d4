"""Per-user tables in interactive transactions of the native protocol, and through a failover."""
import os
import pty
import re
import subprocess
import sys
import threading

from cluster import Cluster, attempt, check, eventually

cluster = Cluster(*sys.argv[1:4])


def typed(namespace, *lines):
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
    return re.findall(r"<\d+>|(?<=drover sql: )[^:\r]*", shown.decode())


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


def ann(sql, namespace):
    return cluster.http(sql, namespace, "ann", "ann-pass-1", 1, {"X-Drover-Read": "linearizable"})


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
