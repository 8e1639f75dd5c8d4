"""The cases of large_writes.t. Arguments: DROVER CLUSTER-FILE BASE-PORT DIRECTORY."""
import json
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cluster import Cluster, attempt, check, check_error, eventually

cluster = Cluster(*sys.argv[1:4])
DIRECTORY = Path(sys.argv[4])
VOTERS, REPLICA, FILTERED = (1, 2, 3), 4, 5
ROWS = 4000  # their changes fill several entries of 256 KiB
LOGIN = ("ann", "ann-pass-12")
STATE = "SELECT COUNT(*), MIN(round), MAX(round) FROM t"
SLOW = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 3000000)"


def numbers(n):
    return f"WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {n})"


def update(round_):
    return f"UPDATE t SET round = {round_}, pad = '{round_:0200}'"


def nodes():
    return json.loads(cluster.run("status", "-o", "json", allowed=range(10)))["nodes"]


def data_group(node=None):
    """The node's state in the data group; by default the leader's."""
    return next({**group, "id": one["id"]} for one in nodes() if one["state"] == "up"
                for group in one["groups"]
                if group["group"] == 1 and (one["id"] == node if node else group["role"] == "leader"))


def feed(first, *more):
    return cluster.run("wal", "leader", "-o", "json", "--group", 1, "--from", first, *more)


def changes(text):
    return [line for line in map(json.loads, text.splitlines()) if "n" in line]


def all_have(name, round_, rows=ROWS):
    sessions = [cluster.mysql("main", node=node) for node in (*VOTERS, REPLICA)]
    wanted = [[(rows, round_, round_)]] * 4
    check(name, eventually(lambda: [run_sql(STATE) for run_sql in sessions], wanted), wanted)


def atomic_for_readers():
    seen, stop = set(), threading.Event()

    def read(node):
        run_sql = cluster.mysql("main", node=node)
        while not stop.wait(0.002):
            seen.update(run_sql(STATE))

    follower = data_group()["id"] % 3 + 1
    run_sql = cluster.mysql("main", node=follower)
    with ThreadPoolExecutor(4) as pool:
        readers = [pool.submit(read, node) for node in (*VOTERS, REPLICA)]
        try:
            cluster.native(f"{numbers(ROWS)} INSERT INTO t(round, pad) SELECT 0, printf('%200d', i) FROM n")
            check("a MySQL client gets the number of rows",
                  run_sql(update(1)) + run_sql("SELECT ROW_COUNT()"), [(ROWS,)])
            cluster.http(update(2), "main", *LOGIN, node=follower)
            all_have("large writes over each protocol reach voters and replicas", 2)
            eventually(lambda: (ROWS, 2, 2) in seen, True)
        finally:
            stop.set()
    whole = {(0, None, None), *((ROWS, i, i) for i in range(3))}
    check("readers never see a part of one", ([reader.exception() for reader in readers], seen - whole),
          ([None] * 4, set()))


def failures():
    run_sql = cluster.mysql("main")
    before = data_group()["committed"]
    check_error("an error in the last row fails the statement",
                attempt(run_sql, f"UPDATE t SET pad = REPEAT('e', 200), round = IF(id = {ROWS}, NULL, 9)"),
                "1048")
    check_error("a row must fit into an entry",
                attempt(cluster.native, "INSERT INTO other VALUES(zeroblob(300000))"),
                "a row is larger than one log entry")
    cluster.run("config", "set", "limits.write_mb=1")
    check_error("a statement without end is rejected at the limit",
                attempt(cluster.native, f"{numbers(10 ** 15)} INSERT INTO other SELECT zeroblob(500) FROM n"),
                r"more than 1 MiB.*limits\.write_mb")
    run_sql("BEGIN")
    run_sql(update(8))
    check_error("so is one in a transaction", attempt(run_sql, update(9)), r"limits\.write_mb")
    check("which keeps its earlier changes", run_sql(STATE), [(ROWS, 8, 8)])
    run_sql("ROLLBACK")
    cluster.run("config", "unset", "write_mb")
    check("none of them has written anything", changes(feed(before + 1)), [])
    cluster.http(f"{update(3)}; SAVEPOINT s; {update(9)}; ROLLBACK TO s; INSERT INTO other VALUES(1)".join(
        ("BEGIN; ", "; COMMIT")), "main", *LOGIN)
    all_have("a rollback to a savepoint undoes several entries' worth", 3)


def transactions():
    run_sql, other = cluster.mysql("main", node=data_group()["id"] % 3 + 1), cluster.mysql("main")
    for round_, name in (6, "alone"), (7, "beside another writer"):
        first = data_group()["committed"] + 1
        run_sql("BEGIN")
        run_sql(STATE)
        for part in range(8):
            run_sql(f"{update(round_)} WHERE id % 8 = {part}")
            if round_ == 7:
                other("INSERT INTO other VALUES(100)")
            if part == 4:
                for sql in "SAVEPOINT s", update(9), "ROLLBACK TO s":
                    run_sql(sql)
        check(f"a large transaction sees its changes {name}", run_sql(STATE), [(ROWS, round_, round_)])
        check("others do not", other(f"SELECT COUNT(*) FROM t WHERE round >= {round_}"), [(0,)])
        run_sql("COMMIT")
        all_have("its COMMIT reaches voters and replicas", round_)
        check("and the feed", sum(line["table"] == "t" for line in changes(feed(first))), ROWS)


def time_limits():
    write = f"{SLOW} INSERT INTO other SELECT count(*) FROM n"
    run_sql = cluster.mysql("main", node=data_group()["id"] % 3 + 1)
    cluster.run("config", "set", "limits.statement_ms=1")
    check_error("statement_ms applies", attempt(cluster.native, write), "longer than 1 ms")
    check("a client may raise it", cluster.native(write + " RETURNING x", "main", "--statement-time", "5m"),
          [(3000000,)])
    check("also over HTTP", cluster.http(write + " RETURNING x", "main", *LOGIN,
                                         headers={"X-Drover-Statement-Ms": "300000"}), [("3000000",)])
    cluster.run("config", "set", "limits.statement_ms=1000")
    run_sql("SET STATEMENT max_statement_time = 300 FOR " + update(4))
    cluster.run("config", "set", "limits.statement_ms=1", "limits.write_ms=2")
    check_error("but not beyond write_ms", attempt(cluster.native, write, "main", "--statement-time", "5m"),
                "longer than 2 ms")
    cluster.run("config", "unset", "statement_ms", "write_ms")
    run_sql("SET max_statement_time = 0.001")
    check_error("max_statement_time limits writes too",
                attempt(run_sql, "INSERT INTO other SELECT COUNT(*) FROM t a, t b WHERE a.id + b.id > 0"),
                "1969")


def feed_and_restore():
    backup = DIRECTORY / "before.db"
    first = cluster.backup("main", backup) + 1
    cluster.http(f"BEGIN; INSERT INTO other VALUES(2); {update(5)}; COMMIT", "main", *LOGIN)
    whole = feed(first)
    lines = changes(whole)
    middle = lines[len(lines) // 2]["seq"]
    check("the feed has all changes, in several entries",
          (len(lines), lines[0]["part"], lines[0]["parts"] > 3), (ROWS + 1, 1, True))
    check("and marks only the last", [line["last"] for line in lines], [False] * ROWS + [True])
    check("the feed of one table marks its own last change",
          [line["last"] for line in changes(feed(first, "--table", "other"))], [True])

    def restored(text, *more):
        (DIRECTORY / "feed").write_text(text)
        cluster.run("restore", backup, "-d", "restored", "--yes", "--changes", DIRECTORY / "feed", *more)
        return cluster.native(STATE, "restored")

    half = whole[:whole.index("\n", len(whole) // 2) + 1]
    check("a restore to its middle has none of it", restored(whole, "--until", middle), [(ROWS, 4, 4)])
    check("nor has one from half of the feed", restored(half), [(ROWS, 4, 4)])
    check("a feed that was resumed in its middle restores all", restored(half + feed(middle - 1)),
          [(ROWS, 5, 5)])


def leader_dies():
    old = data_group()
    follower = old["id"] % 3 + 1
    cluster.run("fault", "add", f"n{old['id']}", "delay", "100ms", "--yes")
    run_sql = cluster.mysql("main", node=old["id"])
    with ThreadPoolExecutor(1) as pool:
        sent = pool.submit(attempt, run_sql,
                           "INSERT INTO t(round, pad) SELECT 9, a.pad FROM t a, t b WHERE b.id < 30")
        eventually(lambda: data_group(follower)["committed"] > old["committed"] + 8, True)
        cluster.run("kill", old["id"], "--yes")
    check_error("the client of a killed leader loses its connection", sent.result(), "2013")
    cluster.run("start", old["id"])
    cluster.run("fault", "clear", "--yes", allowed=range(10))
    cluster.native("INSERT INTO other VALUES(3)")
    check("parts of an unfinished statement were committed",
          data_group()["committed"] > old["committed"] + 8, True)
    all_have("the new leader has discarded them", 5)
    check("the feed leaves them out",
          [line["table"] for line in changes(feed(old["committed"] + 1))], ["other"])


def replica_cut_off():
    """It has received the first entries of a write, and cannot get the others."""
    cluster.native("CREATE NAMESPACE shop WITH (CONFLICTS = 'MERGE')")
    cluster.native("CREATE TABLE sales(id INTEGER PRIMARY KEY, note)", "shop")
    till, count = cluster.mysql("shop", node=REPLICA), "SELECT COUNT(*) FROM sales"
    till(count)
    before = data_group()["committed"]
    cluster.run("fault", "add", "leader>followers", "delay", "100ms", "--yes")
    with ThreadPoolExecutor(1) as pool:
        insert = f"{numbers(400)} INSERT INTO sales SELECT i, randomblob(50000) FROM n"
        write = pool.submit(cluster.native, insert, "shop", "--timeout", "120s")
        eventually(lambda: data_group(REPLICA)["committed"] > before + 2, True)
        cluster.run("partition", "isolate", REPLICA, "--for", "10m", "--yes")
        write.result()
    eventually(lambda: nodes()[REPLICA - 1]["offline"]["cut_off"], True)
    check("a replica that is cut off in the middle of one takes offline writes",
          [attempt(till, "INSERT INTO sales VALUES (999, 0)"), attempt(till, count)], [[], [(1,)]])
    cluster.run("heal")
    check("and later has both", eventually(lambda: till(count), [(401,)]), [(401,)])


def continuous_backup():
    cluster.run("backup", "now")
    cluster.run("restore", DIRECTORY / "repository", "--only", "main", "-d", "restored", "--yes",
                "--key-file", Path(cluster.ini).parent / "keys/backup.key")
    check("a continuous backup restores the same", cluster.native(STATE, "restored"), [(ROWS, 5, 5)])


cluster.native(f"CREATE USER {LOGIN[0]} PASSWORD '{LOGIN[1]}' ROLE admin; CREATE TABLE other(x)")
cluster.mysql("main")("CREATE TABLE t(id INT PRIMARY KEY AUTO_INCREMENT, round INT NOT NULL, pad TEXT)")
cluster.run("backup", "enable", DIRECTORY / "repository")
for case in (atomic_for_readers, failures, transactions, time_limits, feed_and_restore, leader_dies,
             continuous_backup, replica_cut_off):
    case()
check("all nodes have the same rows",
      eventually(lambda: json.loads(cluster.run("verify", "-o", "json"))["ok"], True), True)
check("the filtered replica has its table's part",
      cluster.native("SELECT 1; SELECT x FROM other WHERE x < 9", "main", FILTERED), [(1,), (2,), (3,)])
