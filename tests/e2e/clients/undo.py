"""The checks of tests/e2e/data/undo.t."""
import concurrent.futures
import json
import os
import pty
import random
import re
import shlex
import signal
import subprocess
import sys
import threading

from cluster import Cluster, attempt, check, check_error, eventually

cluster, work = Cluster(*sys.argv[1:4]), sys.argv[4]


class Database:
    def __init__(self, name, options="UNDO = 'DEFAULT'"):
        cluster.native(f"CREATE NAMESPACE {name} WITH ({options})")
        self.name, self.sql = name, cluster.mysql(name)

    def write(self, *statements):
        """Returns the position of the last one."""
        for statement in statements:
            self.sql(statement)
        eventually(lambda: self.position() is not None, True)  # a node that has just started has no snapshot
        return self.position()

    def position(self):
        self.sql("START TRANSACTION WITH CONSISTENT SNAPSHOT")
        [(seq,)] = self.sql(f"SELECT DROVER_SNAPSHOT_INDEX('{self.name}')")
        self.sql("COMMIT")
        return seq

    def read(self, query):
        return cluster.native(query, self.name, "--read", "linearizable")

    def undo(self, position, *more, status=(0,)):
        return cluster.run("undo", position, "-d", self.name, *more, allowed=status)

    def result(self, position, *more, status=(0,)):
        return json.loads(self.undo(position, "--yes", "-o", "json", *more, status=status))

    def refuses(self, what, position, pattern, *more):
        error = attempt(self.undo, position, "--yes", *more)
        check_error(f"it refuses {what}", error, f"(?s)exit code 8: .*{pattern}")
        return str(error)

    def fill(self, table, n, values):
        cluster.native(f"WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < {n}) "
                       f"INSERT INTO {table} SELECT {values} FROM s", self.name)


def search(*terms):
    return json.loads(cluster.run("search", "wal", *terms, "-o", "json"))["matches"]


def follow(advice):
    """Runs the last command in it, and returns its words."""
    words = shlex.split(re.findall("^  drover (restore .*)", advice, re.M)[-1])
    subprocess.run([cluster.drover, *words], check=True, capture_output=True)
    return words


def dialogue():
    db = Database("shop")
    seq = db.write("CREATE TABLE t(id INT PRIMARY KEY, nick TEXT, n INT)",
                   "INSERT INTO t VALUES(1, 'a\x1b[2J', 1), (2, 'b', 2), (3, 'c', 3)",
                   "UPDATE t SET nick = 'oops'")
    later = db.write("UPDATE t SET n = 9 WHERE id = 1", "UPDATE t SET nick = 'new' WHERE id = 2")
    rows, plan = db.read("SELECT * FROM t"), db.undo(seq, "--dry-run")
    check("a dry run shows the user, the counts and the rows, without control characters",
          [text in plan for text in ("by root", "t: 2 rows to update, 1 row to leave alone", "nick=c",
                                     f"{later}/1 has changed nick", "\x1b")], [True] * 4 + [False])
    check("TSV lists all rows", len(db.undo(seq, "-n", "-o", "tsv").splitlines()), 4)
    check_error("it asks first", attempt(db.undo, seq), "(?s)exit code 8.*changes 2 rows.*--yes")
    check("none of these changes anything", db.read("SELECT * FROM t"), rows)
    check("it lists the row that a later write has changed", db.result(seq, status=(3,))["rows"],
          [{"table": "t", "action": "update", "key": {"id": 2}, "old": {"nick": "b"},
            "written": {"nick": "oops"}, "left": f"{later}/1 has changed nick"}])
    event = f"undid changes of transaction {seq}"
    check("only the real undo is an event", cluster.run("logs", "--events").count(event), 1)
    db.result(later)
    check("that row follows once the later write is undone", db.result(seq)["undone"], 1)
    check("other cells are kept", db.read("SELECT * FROM t"), [(1, "a\x1b[2J", 9), (2, "b", 2), (3, "c", 3)])

    children = db.write("CREATE TABLE c(t INT, FOREIGN KEY(t) REFERENCES t(id))", "INSERT INTO c VALUES(1)",
                        "DELETE FROM c")
    parents = db.write("DELETE FROM t")
    check("children need their parents", db.result(children, status=(3,))["undone"], 0)
    check("and come back after them", [db.result(each)["undone"] for each in (parents, children)], [3, 1])


def newest_back():
    db = Database("chain", "FEED_ROWS = 'FULL'")
    db.write("CREATE TABLE t(id BIGINT UNSIGNED PRIMARY KEY, v INT, w INT)",
             f"INSERT INTO t VALUES(1, 1, 1), ({2**63}, 2, 2)")
    for key in (2**63, "x'8000000000000000'"):
        check(f"a search finds the key {key}", len(search("table:chain.t", f"key:id={key}")), 1)
    rows = db.read("SELECT v, w FROM t ORDER BY id")
    mistakes = [db.write(each) for each in ("INSERT INTO t VALUES(3, 3, 3)", "UPDATE t SET v = 0",
                                            "DELETE FROM t", "INSERT INTO t VALUES(1, 9, 9)")]
    db.write("INSERT INTO t VALUES(0, 7, 7)")  # with the rowid of a deleted row
    check("inserts, updates and deletes are undone from the newest back",
          ([db.result(each)["undone"] for each in reversed(mistakes)],
           db.read("SELECT v, w FROM t ORDER BY id")), ([1, 3, 3, 1], [(7, 7), *rows]))
    seq = db.write("UPDATE t SET v = 0")
    db.result(db.write("UPDATE t SET w = 5", "DELETE FROM t"))
    check("a restored row is recognized with its later writes", db.result(seq)["undone"], 3)
    db.result(db.write())
    check("an undo that was undone does not count as done", db.result(seq, status=(3,))["left"], 3)


def refusals():
    db = Database("refusals", "UNDO = 'OFF'")
    insert = db.write("CREATE TABLE t(id INT PRIMARY KEY, n INT)", "INSERT INTO t VALUES(1, 1)")
    db.refuses("without old values", db.write("UPDATE t SET n = 2"), "neither the log nor .* backup")
    db.refuses("a position in the future", insert + 1000, "ends at")
    db.refuses("a transaction that does not exist", f"{insert}/2", "no transaction")
    db.refuses("another incarnation", insert, "incarnation", "--incarnation", "1" * 18)
    db.refuses("a table that was not changed", insert, "no table 'u'", "--table", "u")
    db.sql("ALTER NAMESPACE refusals WITH (ACCESS = 'READ_ONLY')")
    db.refuses("a read-only database", insert, "read.only")
    db.sql("ALTER NAMESPACE refusals WITH (ACCESS = 'READ_WRITE')")
    cluster.run("user", "add", "ann", "--role", "writer")
    ann = Cluster(cluster.drover, os.path.join(os.path.dirname(cluster.ini), "ann.ini"), cluster.base_port)
    check_error("a writer cannot undo",
                attempt(ann.run, "undo", insert, "-d", db.name, "--yes"), "only an admin")
    db.refuses("a table that was emptied", insert, f"truncated since, at {db.write('TRUNCATE t')}")
    cluster.native("CREATE VIRTUAL TABLE words USING fts5(w)", db.name)
    cluster.native("BEGIN; INSERT INTO words VALUES('a'); INSERT INTO t(id) VALUES(2); COMMIT", db.name)
    seq = db.write()
    db.refuses("full-text tables", seq, "full-text.*--table")
    check("but undoes the other tables", db.result(seq, "--table", "t")["undone"], 1)


def drops():
    db = Database("drops", "FEED_ROWS = 'CHANGED'")
    seq = db.write("CREATE TABLE `my t`(id INT PRIMARY KEY AUTO_INCREMENT, n INT)",
                   "INSERT INTO `my t`(n) VALUES(1), (2), (3)", "TRUNCATE `my t`")
    db.write("INSERT INTO `my t`(n) VALUES(7)")
    db.result(seq, status=(3,))
    db.write("INSERT INTO `my t`(n) VALUES(8)")
    rows = [(1, 7), (2, 2), (3, 3), (4, 8)]
    check("TRUNCATE is undone, except for an id that was used again", db.read("SELECT * FROM `my t`"), rows)
    for statement in ("DROP TABLE `my t`", "ALTER TABLE `my t` DROP n"):
        words = follow(db.refuses(statement, db.write(statement), "drover restore"))
        check("the command that it prints restores the rows", cluster.native(
            "SELECT * FROM `my t`", words[-1] if "-d" in words else db.name, "--read", "linearizable"), rows)
    db.refuses("a replaced table", db.write("CREATE OR REPLACE TABLE `my t`(x INT)"), "exists again.*--only")
    db.sql(f"DROP DATABASE {words[-1]}")
    check("a search finds a dropped database", len(search("drop", "database")), 1)


def feed(name, first, nodes="leader"):
    lines = cluster.run("wal", nodes, "-d", name, "--from", first, "-o", "json").splitlines()
    return [change for change in map(json.loads, lines) if change.get("key")]


def shared_entry():
    db = Database("busy", "FEED_ROWS = 'CHANGED', CONFLICTS = 'MERGE'")
    db.write("CREATE TABLE t(id INT PRIMARY KEY, n INT)")
    sessions = [cluster.mysql(db.name) for _ in range(12)]

    def last_shares_entry():
        first = db.write("REPLACE INTO t VALUES(1, 0)")
        with concurrent.futures.ThreadPoolExecutor(len(sessions)) as pool:
            list(pool.map(lambda sql: sql("UPDATE t SET n = n + 1"), sessions))
        last.update(feed(db.name, first)[-1])
        return last["tx"] > 1 and last["values"] == {"n": len(sessions)}

    last = {}
    eventually(last_shares_entry, True)
    db.refuses("an entry with several transactions", last["seq"], "name one from")
    check("it warns of offline writes", "offline list" in db.undo(f"{last['seq']}/{last['tx']}", "-n"), True)
    check("a later transaction of the same entry counts",
          db.result(f"{last['seq']}/{last['tx'] - 1}", status=(3,))["left"], 1)
    db.result(f"{last['seq']}/{last['tx']}")
    check("and so does an earlier one", db.read("SELECT n FROM t"), [(len(sessions) - 1,)])


def user_shard():
    db = Database("mail", "USER_SHARDS = 1")
    cluster.native("CREATE TABLE notes(id INTEGER PRIMARY KEY, n) WITH (TYPE = 'USER')", db.name)
    cluster.native("INSERT INTO notes VALUES(1, 1); DELETE FROM notes", db.name)
    [found] = search("notes", "op:delete")
    cluster.run("undo", found["index"], "-d", found["table"].split(".")[0], "--table", "notes", "--yes")
    check("it undoes a per-user table's transaction", db.read("SELECT * FROM notes"), [(1, 1)])
    cluster.native("DROP TABLE notes", db.name)
    at = {found["table"]: found["position"] for found in search("table:mail.notes", "drop")}
    check_error("a shard's DROP points to that of its database",
                attempt(cluster.run, "undo", at["mail~1"], "-d", "mail~1"), "DROP TABLE in mail;")
    follow(db.refuses("a dropped per-user table", at["mail"], "drover restore"))
    check("the command that it prints restores the users' rows", db.read("SELECT * FROM notes"), [(1, 1)])
    cluster.native("ALTER NAMESPACE mail WITH (UNDO = 'OFF')")

    def without_old_values():
        names = json.loads(cluster.run("data", "-o", "json"))["undo"]["without_old_values"]
        return [name for name in names if name.startswith("mail")]

    check("drover data lists a database without old values, but not its user shards",
          eventually(without_old_values, ["mail"]), ["mail"])


def dependent_rows():
    db = Database("family")
    db.write("CREATE TABLE p(id INT PRIMARY KEY)", "INSERT INTO p VALUES(1)",
             "CREATE TABLE c(id INT PRIMARY KEY, p INT, "
             "FOREIGN KEY(p) REFERENCES p(id) ON DELETE CASCADE ON UPDATE CASCADE)")
    db.fill("c", 1500, "i, 1")
    for statement in ("DELETE FROM p", "UPDATE p SET id = 2", "UPDATE c SET id = id + 1 ORDER BY id DESC"):
        db.result(db.write(statement))
        check(f"rows of several batches depend on each other after {statement}",
              db.read("SELECT count(*), max(c.id), max(p) FROM c JOIN p ON p.id = p"), [(1500, 1500, 1)])


def under_load(n=6000):
    """Each writer works on the rows that the undo is about to reach."""
    db = Database("loaded")
    db.write("CREATE TABLE t(id INT PRIMARY KEY, nick TEXT, n INT)")
    db.fill("t", n, "i, 'old', 0")
    seq, stop = db.write("UPDATE t SET nick = REPEAT('oops', 60)"), threading.Event()
    wanted = {key: ["old", 0] for key in range(1, n + 1)}

    def write(node):
        sql, rng = cluster.mysql(db.name, node=node), random.Random(node)
        while not stop.is_set():
            front = sql("SELECT id FROM t WHERE nick LIKE 'oops%' ORDER BY id DESC LIMIT 1") or [(n,)]
            key = max(0, front[0][0] - rng.randrange(3, 300)) // 3 * 3 + node
            if rng.random() < 0.3:
                sql(f"UPDATE t SET nick = 'later' WHERE id = {key}")
                wanted[key][0] = "later"
            else:
                for statement in ("BEGIN", f"UPDATE t SET n = n + 1 WHERE id = {key}", "COMMIT"):
                    sql(statement)
                wanted[key][1] += 1

    with concurrent.futures.ThreadPoolExecutor() as pool:
        writers = [pool.submit(write, node) for node in (1, 2, 3)]
        try:
            eventually(lambda: any(nick == "later" for nick, _ in wanted.values()), True)
            said = db.undo(seq, "--yes", status=(3,))
        finally:
            stop.set()
    for writer in writers:
        writer.result()
    check("a large undo says that it is not atomic", "not atomic" in said, True)
    check("it loses no concurrent write",
          [row for row in db.read("SELECT * FROM t") if list(row[1:]) != wanted[row[0]]], [])


def interrupted(n=3000):
    """Equal rows without a key, some of whose rowids are in use again. A lock stops the undo halfway."""
    db = Database("stopped")
    db.write("CREATE TABLE p(id INT PRIMARY KEY)", "INSERT INTO p VALUES(0), (1), (2)",
             "CREATE TABLE t(p INT, r DOUBLE, FOREIGN KEY(p) REFERENCES p(id))")
    db.fill("t", n, f"(i - 1) * 3 / {n}, i % 2")
    seq = db.write("DELETE FROM t")
    db.fill("t", n - 100, "NULL, 0")
    counts = "SELECT p, count(*) FROM t WHERE p NOT NULL GROUP BY p"
    command = [cluster.drover, "-c", cluster.ini, "undo", str(seq), "-d", db.name, "--yes"]
    db.sql("BEGIN")
    db.sql("DELETE FROM p WHERE id = 0")
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as first:
        eventually(lambda: (2, n // 3) in db.read(counts), True)
        first.kill()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        runs = [pool.submit(db.result, seq) for _ in range(2)]
        eventually(lambda: len(set(cluster.native("SELECT waiter FROM system.lock_waits"))) >= 2, True)
        [(leader,)] = cluster.native("SELECT DISTINCT node FROM system.lock_waits")
        cluster.run("kill", leader)
    check("two runs at once finish a killed one, across a failover",
          [run.result()["undone"] + run.result()["already_undone"] for run in runs], [n, n])
    check("each row is back once", db.read(counts), [(p, n // 3) for p in range(3)])
    cluster.run("start", leader)


def stopped_midway(n=3000):
    db = Database("halfway")
    db.write("CREATE TABLE t(id INT PRIMARY KEY, n INT)")
    db.fill("t", n, "i, 0")
    seq = db.write("UPDATE t SET n = 1")
    db.sql("BEGIN")
    db.sql("UPDATE t SET n = 2 WHERE id = 1")
    command = [cluster.drover, "-c", cluster.ini, "undo", str(seq), "-d", db.name, "--yes"]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as undo:
        eventually(lambda: db.read(f"SELECT n FROM t WHERE id = {n}"), [(0,)])
        undo.send_signal(signal.SIGINT)
    db.sql("ROLLBACK")
    event = f"did not finish undoing transaction {seq}/1 in namespace {db.name}"
    check("an undo that stops midway is an event",
          (undo.returncode, cluster.run("logs", "--events").count(event)), (130, 1))


def altered_midway(n=3000):
    db = Database("moving")
    db.write("CREATE TABLE t(id INT PRIMARY KEY, n INT, m INT)")
    db.fill("t", n, "i, 0, 5")
    seq = db.write("UPDATE t SET n = 1")
    command = [cluster.drover, "-c", cluster.ini, "undo", str(seq), "-d", db.name]
    leader, follower = pty.openpty()
    with subprocess.Popen(command, stdin=follower, stdout=follower, stderr=follower) as undo:
        said = b""
        while b"This changes" not in said:
            said += os.read(leader, 4096)
        db.write("ALTER TABLE t MODIFY m INT AFTER id")
        os.write(leader, b"y\n")
    check("an undo stops if its table is altered after the plan was made",
          (undo.returncode, db.read("SELECT sum(n), sum(m) FROM t")), (8, [(n, 5 * n)]))
    db.result(seq)
    check("and succeeds when it is repeated", db.read("SELECT sum(n), sum(m) FROM t"), [(0, 5 * n)])


def discarded_log():
    db = Database("old")
    seq = db.write("CREATE TABLE t(id INT PRIMARY KEY, n INT)", "INSERT INTO t VALUES(1, 1), (2, 2)",
                   "UPDATE t SET n = 0")
    later = db.write("UPDATE t SET n = 5 WHERE id = 2")
    db.write("CREATE TABLE newest(id INT)")  # the last entry stays
    cluster.run("config", "set", "wal.keep_entries", 0)
    cluster.run("backup", "now")

    def is_discarded():
        cluster.run("snapshot", "all")
        return "no longer available" in str(attempt(feed, db.name, later, "all"))

    eventually(is_discarded, True)
    db.result(seq, status=(3,))
    check("the backup has the log that the nodes have discarded", db.read("SELECT n FROM t"), [(1,), (5,)])
    cluster.run("backup", "enable", os.path.join(work, "another"))
    db.refuses("a history with a gap", seq, "gap")


dialogue()
newest_back()
refusals()
cluster.run("backup", "enable", os.path.join(work, "repository"))
for part in (drops, shared_entry, user_shard, dependent_rows, under_load, stopped_midway, interrupted,
             altered_midway, discarded_log):
    part()
