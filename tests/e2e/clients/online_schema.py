"""The cases of online_schema.t. Arguments: DROVER CLUSTER-FILE BASE-PORT DIRECTORY SEED ROUNDS CASES."""
import json
import random
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from http.client import RemoteDisconnected
from pathlib import Path

from cluster import Cluster, attempt, check, check_error, content, eventually

cluster = Cluster(*sys.argv[1:4])
SEED, ROUNDS = map(int, sys.argv[5:7])
DIRECTORY = Path(cluster.ini).parent
NODES = (1, 2, 3)
ROWS = 600
LOGIN = ("ann", "ann-pass-12")
start = ThreadPoolExecutor(8).submit
NUMBERS = f"WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {ROWS})"
HIDDEN = "SELECT count(*) FROM sqlite_schema WHERE name LIKE 'drover_tree%'"
SLOW_TABLE = f"CREATE TABLE slow(v); {NUMBERS} INSERT INTO slow SELECT n.i FROM n, n m WHERE m.i < 99"
# Takes milliseconds for each row, and minutes for the table `slow`.
SLOW_INDEX = "CREATE INDEX slow_index ON slow(length(printf('%.*c', 600000 + v, 'x')))"


def on_node(node, sql):
    return cluster.native(sql, "main", node, "--read", "linearizable")


def leader():
    nodes = json.loads(cluster.run("status", "-o", "json", allowed=range(10)))["nodes"]
    return next(node["id"] for node in nodes if node["state"] == "up"
                for group in node["groups"] if (group["group"], group["role"]) == (1, "leader"))


def prepared(node):
    """How many prepared changes the node has used."""
    return (DIRECTORY / f"node{node}/droverd.log").read_text().count("used the prepared")


def check_nodes(name):
    check(f"{name}: all nodes have the same rows",
          eventually(lambda: json.loads(cluster.run("verify", "-o", "json"))["ok"], True), True)
    check(f"{name}: nothing is left over",
          [eventually(lambda: on_node(node, HIDDEN), [(0,)]) for node in NODES], [[(0,)]] * 3)
    check(f"{name}: indexes match their tables",
          [on_node(node, "PRAGMA integrity_check") for node in NODES], [[("ok",)]] * 3)


class Writer(threading.Thread):
    """Writes the rows whose id is `part` modulo 3, and keeps a model of them."""

    def __init__(self, part, node):
        super().__init__(daemon=True)
        self.part, self.run_sql = part, cluster.mysql("main", node=node)
        self.random = random.Random(SEED * 3 + part)
        self.rows = {i: (i, f"s{i}") for i in range(1, ROWS + 1) if i % 3 == part}
        self.next, self.stop, self.error = 3 * ROWS + part, False, None
        self.written, self.conflicts = 0, []

    def fresh(self):
        self.next += 3
        return self.next

    def step(self):
        one, other = self.random.sample(sorted(self.rows), 2)
        new, kind = self.fresh(), self.random.randrange(6)
        if kind == 0 or len(self.rows) < ROWS // 4:
            self.run_sql(f"INSERT INTO t(id, u, s) VALUES ({new}, {new}, 'Ä{new}')")
            self.rows[new] = (new, f"Ä{new}")
        elif kind == 1:
            self.run_sql(f"DELETE FROM t WHERE id = {one}")
            del self.rows[one]
        elif kind == 2:
            self.run_sql(f"UPDATE t SET id = {new} WHERE id = {one}")
            self.rows[new] = self.rows.pop(one)
        elif kind == 3:
            self.run_sql(f"UPDATE t SET s = NULL WHERE id = {one}")
            self.rows[one] = (self.rows[one][0], None)
        else:  # a unique value moves to another row, which is not a duplicate
            moved, end = self.rows[one][0], "COMMIT" if kind == 4 else "ROLLBACK"
            for sql in ("BEGIN", f"UPDATE t SET u = {new} WHERE id = {one}",
                        f"UPDATE t SET u = {moved} WHERE id = {other}", end):
                self.run_sql(sql)
            if kind == 4:
                self.rows[one], self.rows[other] = (new, self.rows[one][1]), (moved, self.rows[other][1])

    def run(self):
        while not self.stop and not self.error:
            error = attempt(self.step)
            if not error:
                self.written += 1
            elif error.args[0].startswith("(1213,"):  # it met the schema change
                self.conflicts.append(error)
                self.run_sql("ROLLBACK")
            else:
                self.error = error


class Changes:
    """Random schema changes that keep the values of id, u and s."""

    def __init__(self):
        self.random, self.n = random.Random(SEED), 0
        self.columns, self.keys = [], []

    def name(self, names, prefix):
        self.n += 1
        names.append(f"{prefix}{self.n}")
        return names[-1]

    def add_key(self):
        parts = self.random.sample(["u", "s", "s(3)", "u DESC", "(u * 2)", *self.columns], 2)
        parts = parts[:1] if parts[0][0] == parts[1][0] else parts
        unique = "UNIQUE" if "u" in parts else ""
        return f"ADD {unique} KEY {self.name(self.keys, 'k')} ({', '.join(parts)})"

    def add_column(self):
        kind = self.random.choice([
            "INT NOT NULL DEFAULT 7", "VARCHAR(9) DEFAULT 'é' FIRST", "DOUBLE DEFAULT 2 AFTER u",
            "DATETIME(3) DEFAULT CURRENT_TIMESTAMP(3)", "BIGINT AS (u + 1) STORED", "DECIMAL(30,5) FIRST",
            "VARCHAR(36) DEFAULT (UUID())", "INT DEFAULT 1, ADD CHECK (u > 0)"])
        return f"ADD COLUMN {self.name(self.columns, 'c')} {kind}"

    def next(self):
        choice = self.random.choice
        if len(self.keys) > 3:
            keys, self.keys = self.keys, []
            columns, self.columns = self.columns[1:], self.columns[:1]
            return ", ".join([f"DROP KEY {k}" for k in keys] + [f"DROP COLUMN {c}" for c in columns])
        return choice([
            self.add_key, self.add_key, self.add_column, lambda: f"{self.add_column()}, {self.add_key()}",
            lambda: f"MODIFY id {choice(['INT', 'BIGINT'])} AUTO_INCREMENT, MODIFY u "
                    f"{choice(['INT', 'BIGINT', 'DECIMAL(12)'])}",
            lambda: f"MODIFY s VARCHAR(30) COLLATE utf8mb4_{choice(['bin', 'general_ci', '0900_ai_ci'])}",
        ])()


def random_changes():
    first = leader()
    second, third = (node for node in NODES if node != first)
    run_sql = cluster.mysql("main", node=second)
    run_sql("CREATE TABLE t(id INT PRIMARY KEY AUTO_INCREMENT, u INT, s VARCHAR(20))")
    cluster.native(f"{NUMBERS} INSERT INTO t SELECT i, i, 's' || i FROM n")
    writers = [Writer(part, node) for part, node in enumerate((first, second, second))]
    changes, failed, beside = Changes(), [], [0] * 3
    for writer in writers:
        writer.start()
    for i in range(ROUNDS):
        if i == ROUNDS // 2:  # from now on it is the oracle
            cluster.run("stop", third, "--yes")
        sql = f"ALTER TABLE t {changes.next()}"
        before = [writer.written for writer in writers]
        if error := attempt(run_sql, sql):
            failed.append((sql, error))
        after = [writer.written for writer in writers]
        beside = [n + now - was for n, now, was in zip(beside, after, before)]
        eventually(lambda: all(w.error or w.written > n for w, n in zip(writers, after)), True)
    for writer in writers:
        writer.stop = True
        writer.join()
    check(f"random changes succeed (seed {SEED})", failed, [])
    check("and so do the writes beside them", [writer.error for writer in writers], [None] * 3)
    check("every writer has written while a change ran", [n > 0 for n in beside], [True] * 3)
    check("and has had at most one conflict for each change",
          [writer.conflicts[ROUNDS:] for writer in writers], [[]] * 3)
    check("none of which is lost", {i: (u, s) for i, u, s in run_sql("SELECT id, u, s FROM t")},
          {i: row for writer in writers for i, row in writer.rows.items()})
    check("leader and follower have prepared them", min(map(prepared, (first, second))) > ROUNDS // 3, True)
    cluster.run("start", third)
    check_nodes("after random changes")


def sqlite_tables():
    cluster.native(f"""CREATE TABLE plain(a ANY, b TEXT COLLATE NOCASE, r REAL, g INT AS (length(b)),
                       old INT, h TEXT AS (b || r) STORED, UNIQUE(b, r)) STRICT;
        {NUMBERS} INSERT INTO plain(a, b, r)
        SELECT iif(i % 3, i || '', iif(i % 2, NULL, zeroblob(i * 9))), char(65 + i % 58), i FROM n;
        ALTER TABLE plain ADD COLUMN late INT DEFAULT 5""")
    before = prepared(leader())
    cluster.native("CREATE INDEX ia ON plain(a DESC, b)")
    cluster.native("CREATE INDEX ib ON plain(g, late, r * 2) WHERE a > '3'; CREATE INDEX ic ON plain(h, r)")
    cluster.http("ALTER TABLE plain DROP COLUMN old", "main", *LOGIN, node=leader() % 3 + 1)
    cluster.native("CREATE INDEX IF NOT EXISTS ia ON plain(a)")
    check("changes in SQLite's dialect are prepared too", prepared(leader()) - before, 4)
    check("rows keep their values",
          cluster.native("SELECT count(*), sum(late), sum(r), sum(typeof(a) = 'text') FROM plain"),
          [(ROWS, 5 * ROWS, ROWS * (ROWS + 1) / 2, ROWS * 2 // 3)])
    check_nodes("after these")
    cluster.native("DROP INDEX ib")
    cluster.native("DROP TABLE plain")


def rejected_changes():
    run_sql = cluster.mysql("main", node=leader() % 3 + 1)
    run_sql("CREATE TABLE r(id INT PRIMARY KEY, v INT, w INT)")
    run_sql("CREATE TABLE parent(id INT PRIMARY KEY)")
    cluster.native(f"{NUMBERS} INSERT INTO r SELECT i, min(i, {ROWS - 1}), nullif(i, 77) FROM n")
    definition = run_sql("SHOW CREATE TABLE r")
    for change, error in (("ADD UNIQUE (v)", f"1062.*Duplicate entry '{ROWS - 1}'"),
                          ("MODIFY v TINYINT", "1264"), ("MODIFY w INT NOT NULL", "1048|1138|1265"),
                          ("ADD CHECK (v < 500)", "3819|4025"),
                          ("ADD FOREIGN KEY (v) REFERENCES parent(id)", "1452")):
        check_error(f"{change} is rejected", attempt(run_sql, f"ALTER TABLE r {change}"), error)
    check("the table is unchanged", run_sql("SHOW CREATE TABLE r"), definition)
    run_sql("ALTER TABLE r DROP PRIMARY KEY, ADD n INT AUTO_INCREMENT PRIMARY KEY FIRST")
    run_sql("INSERT INTO r(id) VALUES (0)")
    check("numbering continues after a new AUTO_INCREMENT column", run_sql("SELECT MAX(n) FROM r"),
          [(ROWS + 1,)])
    run_sql("UPDATE r SET n = 100000 WHERE n = 1")
    counters = cluster.native("SELECT * FROM sqlite_sequence")
    run_sql("CREATE INDEX by_w ON r(w)")
    check("a new index leaves the counter alone", cluster.native("SELECT * FROM sqlite_sequence"), counters)
    run_sql("TRUNCATE r")
    check("TRUNCATE empties a large table", run_sql("SELECT COUNT(*) FROM r"), [(0,)])


def without_rows():
    run_sql = cluster.mysql("main", node=leader() % 3 + 1)
    run_sql("CREATE TABLE a(id INT PRIMARY KEY, v VARCHAR(9) DEFAULT 'v', KEY k(v), UNIQUE u(v, id))")
    cluster.native(f"{NUMBERS} INSERT INTO a(id) SELECT i FROM n")
    table = "SELECT rootpage FROM sqlite_schema WHERE tbl_name IN ('a', 'b') AND rootpage ORDER BY 1"
    pages, before = on_node(1, table), prepared(leader())
    for change in ("ADD c INT NOT NULL DEFAULT -7, ADD d DECIMAL(8,2) DEFAULT 1.5, ADD e TEXT",
                   "ALTER v SET DEFAULT 'w'", "RENAME COLUMN v TO name", "RENAME KEY k TO j", "RENAME TO b"):
        run_sql(f"ALTER TABLE a {change}")
    run_sql("RENAME TABLE b TO a")
    check("adding columns, renaming and a new default copy nothing",
          (on_node(1, table), prepared(leader())), (pages, before))
    run_sql("UPDATE a SET c = -7, d = 1.5 WHERE id = 1")
    check("setting an added column to its default changes no row", run_sql("SELECT ROW_COUNT()"), [(0,)])
    run_sql("UPDATE a SET d = NULL WHERE id = 2")
    check("setting it to NULL does", run_sql("SELECT ROW_COUNT()"), [(1,)])
    run_sql("CREATE TABLE copy(id INT PRIMARY KEY, name VARCHAR(9) DEFAULT 'w', c INT NOT NULL DEFAULT -7, "
            "d DECIMAL(8,2) DEFAULT 1.5, e TEXT)")
    cluster.native("INSERT INTO copy SELECT * FROM a")  # SQLite copies the rows as they are stored
    for name in ("a", "copy"):
        run_sql(f"ALTER TABLE {name} ALTER c SET DEFAULT 8, ALTER d DROP DEFAULT")
        cluster.native(f"INSERT INTO {name}(id) VALUES (0)")
        check(f"older rows of {name} keep the default that they had",
              cluster.native(f"SELECT c, count(*), count(d) FROM {name} GROUP BY c"),
              [(-7, ROWS, ROWS - 1), (8, 1, 0)])
    run_sql("ALTER TABLE a DROP KEY j")
    check("a renamed key can be dropped",
          cluster.native("SELECT count(*) FROM sqlite_schema WHERE name LIKE 'a.j%' OR name LIKE 'a.k%'"),
          [(0,)])


def running():
    rows = json.loads(cluster.run("sessions", "-o", "json", allowed=range(10)))
    return [row["transaction"] for row in rows if (row.get("transaction") or {}).get("progress")]


def begin_slow(run_sql):
    done = start(attempt, run_sql, SLOW_INDEX)
    eventually(lambda: [t["progress"] for t in running()], ["20%, building"])
    return done


def begin_after_transaction(holder, write, run_sql, change):
    """Starts a change that has to wait for a transaction first."""
    holder("BEGIN")
    holder(write)
    done = start(attempt, run_sql, change)
    eventually(lambda: holder("SELECT COUNT(*) FROM information_schema.INNODB_LOCK_WAITS"), [(1,)])
    holder("COMMIT")
    return done


def changes_after_waits():
    holder, other = cluster.mysql("main", node=leader()), cluster.mysql("main", node=leader())
    cluster.native(f"CREATE TABLE w(v); {NUMBERS} INSERT INTO w SELECT i FROM n")
    done = begin_after_transaction(holder, "INSERT INTO w VALUES (1)", other, "CREATE UNIQUE INDEX u ON w(v)")
    check_error("a change that has waited can fail", done.result(), "1062")
    cluster.native(SLOW_TABLE)
    done = begin_after_transaction(holder, "INSERT INTO slow VALUES (1)", cluster.native, SLOW_INDEX)
    eventually(lambda: len(running()), 1)
    holder("SET innodb_lock_wait_timeout = 5")
    check("while it is prepared, transactions do not wait for it",
          [attempt(holder, sql) for sql in ("BEGIN", "INSERT INTO slow VALUES (2) RETURNING v", "COMMIT")],
          [[], [(2,)], []])
    optimized = start(holder, "OPTIMIZE TABLE w, later")
    eventually(lambda: len(running()), 2)
    cluster.native("CREATE TABLE later(v)")
    cluster.native("DROP TABLE slow")
    check("other schema changes do not make a waiting OPTIMIZE start again",
          [row[2:] for row in optimized.result()][:2],
          [("status", "OK"), ("Error", "Table 'main.later' doesn't exist")])
    check_error("and it ends with its table", done.result(), "no such table")


def cancelled_changes():
    cluster.native(SLOW_TABLE)
    cluster.run("config", "set", "limits.statement_ms=200", "limits.request_ms=1000",
                "transactions.lock_wait_ms=500")
    done = begin_slow(lambda sql: cluster.http(sql, "main", *LOGIN, node=leader() % 3 + 1))
    check("sessions shows the progress", "20%, building" in cluster.run("sessions"), True)
    check("time limits do not end the change",
          eventually(lambda: [t["age_ms"] > 1500 for t in running()], [True]), [True])
    cluster.run("config", "set", "limits.statement_ms=10000", "limits.request_ms=10000")
    check("the table can be written", cluster.native("INSERT INTO slow VALUES (0) RETURNING v"), [(0,)])
    cluster.backup("main", DIRECTORY / "during.db")
    check("and backed up", len(content(DIRECTORY / "during.db")["rows of slow"]), ROWS * 98 + 1)
    check("it still runs", done.done(), False)
    cluster.run("sessions", "kill", running()[0]["id"], "--yes")
    if isinstance(done.exception(), RemoteDisconnected):  # the kill also closes the connection
        check("it can be cancelled", eventually(running, []), [])
    else:
        check_error("it can be cancelled", done.result(), "was cancelled")
    check("and leaves no index",
          on_node(1, "SELECT name FROM sqlite_schema WHERE tbl_name = 'slow'"), [("slow",)])

    done, first = begin_slow(cluster.native), leader()
    cluster.run("kill", first, "--yes")
    check("it continues after its leader has died",
          eventually(lambda: [t["node"] != f"n{first}" for t in running()], [True]), [True])
    cluster.run("start", first)
    cluster.native("DROP TABLE slow")
    check_error("and fails if its table is dropped", done.result(), "no such table")


cluster.native(f"CREATE USER {LOGIN[0]} PASSWORD '{LOGIN[1]}' ROLE admin")
for case in sys.argv[7].split():
    globals()[case]()
check_nodes("at the end")
