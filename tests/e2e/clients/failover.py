"""What MySQL and HTTP clients of one node see while other nodes stop, die or are cut off.

Usage: failover.py DROVER INI BASE_PORT DIRECTORY CASE. ROUNDS repeats the faults, and TIMES names a file
that gets the longest wait in each situation.
"""
import concurrent.futures
import contextlib
import json
import os
import sys
import threading
import time

from cluster import Cluster, attempt, check, check_error, eventually

cluster = Cluster(*sys.argv[1:4])
pool = concurrent.futures.ThreadPoolExecutor(32)
ROUNDS = int(os.environ.get("ROUNDS", 1))
NO_QUORUM = r"^\(1290, .no quorum: this node knows no leader"


def note_time(name, seconds):
    with open(os.environ.get("TIMES", os.devnull), "a", encoding="utf-8") as file:
        print(f"{seconds * 1000:.0f} ms: {name}", file=file)


def lead(node):
    eventually(lambda: json.loads(cluster.run("status", "-o", "json"))["health"], "healthy")
    eventually(lambda: cluster.run("transfer", node) is not None, True)


def session(node):
    return cluster.mysql("main", node=node)


def write(sql, client, n):
    sql(f"INSERT INTO entries(client, n) VALUES ({client}, {n})")
    sql(f"UPDATE counters SET n = n + 1 WHERE client = {client}")


def write_and_read(sql, client, n):
    write(sql, client, n)
    assert sql(f"SELECT n FROM counters WHERE client = {client}") == [(n + 1,)]


def transaction(think_s):
    def work(sql, client, n):
        sql("BEGIN")
        assert sql(f"SELECT n FROM counters WHERE client = {client}") == [(n,)]
        write_and_read(sql, client, n)
        time.sleep(think_s)
        sql("COMMIT")
    return work


def reset(clients):
    sql = session(2)
    sql("CREATE TABLE IF NOT EXISTS entries(id INT AUTO_INCREMENT PRIMARY KEY, client INT, n INT)")
    sql("CREATE TABLE IF NOT EXISTS counters(client INT PRIMARY KEY, n INT)")
    sql("DELETE FROM entries")
    sql("DELETE FROM counters")
    sql("INSERT INTO counters VALUES " + ",".join(f"({i}, 0)" for i in range(clients)))
    return sql


@contextlib.contextmanager
def load(name, works):
    """Each function is repeated by a client of n2, and succeeds before and after the body."""
    admin, done, stop = reset(len(works)), [0] * len(works), threading.Event()
    longest = [0] * len(works)

    def repeat(client):
        sql = session(2)
        while not stop.is_set():
            began = time.monotonic()
            works[client](sql, client, done[client])
            longest[client] = max(longest[client], time.monotonic() - began)
            done[client] += 1

    def await_progress():
        before = list(done)
        eventually(lambda: all(n > m or f.done() for n, m, f in zip(done, before, clients)), True)

    clients = [pool.submit(repeat, i) for i in range(len(works))]
    try:
        await_progress()
        yield
        await_progress()
    finally:
        stop.set()
    check(f"{name}: no client gets an error", [f.exception() for f in clients if f.exception()], [])
    check(f"{name}: every write takes effect once",
          admin("SELECT c.n, COUNT(*), COUNT(DISTINCT e.n) FROM counters c JOIN entries e USING (client) "
                "GROUP BY client, c.n ORDER BY client"), [(n, n, n) for n in done])
    note_time(name, max(longest))


def planned_stops():
    for _ in range(ROUNDS):
        lead(1)
        with load("the leader restarts",
                  [write_and_read] * 3 + [transaction(s) for s in (0, 0, 0, 0.4, 1.5)]):
            cluster.run("restart", 1)
    lead(1)
    idle = session(2)
    with load("the leader stops despite an idle transaction", [write_and_read, transaction(0)]):
        idle("BEGIN")
        idle("INSERT INTO counters VALUES (99, 0)")
        cluster.run("stop", 1)
    check_error("that one is rolled back", attempt(idle, "COMMIT"), r"^\(1213")
    cluster.run("start", 1)


def fail_leaders(fault, remedy):
    for _ in range(ROUNDS):
        lead(1)
        with load(f"{fault[0]} of the leader", [write] * 16):
            cluster.run(*fault, "--yes")
        cluster.run(*remedy)


def killed_leaders():
    fail_leaders(["kill", 1], ["start", 1])


def lost_first_step():
    """As when a stopping leader exits before its redirect has been sent."""
    lead(1)
    sql, holder, update = reset(1), session(1), "UPDATE counters SET n = n + 1"
    holder("BEGIN")
    holder(update)
    sql("BEGIN")
    waiting = pool.submit(attempt, sql, update)
    eventually(lambda: cluster.native("SELECT COUNT(*) FROM system.lock_waits"), [(1,)])
    cluster.run("kill", 1, "--yes")
    check("a transaction's first write goes on at the next leader",
          [waiting.result(), sql("COMMIT"), sql("SELECT n FROM counters")], [[], [], [(1,)]])
    cluster.run("start", 1)


def silent_leaders():
    fail_leaders(["pause", 1], ["resume", 1])
    fail_leaders(["partition", "isolate", 1], ["heal"])


def outdated_plans():
    """n4 is a learner. Both possible successors of n1 have restarted, and so refuse its older plans."""
    sql, update = session(4), "UPDATE plans SET n = n + 1"
    lead(1)
    sql("CREATE TABLE plans(id INT PRIMARY KEY, n INT)")
    sql("INSERT INTO plans VALUES (1, 0)")
    sql(update)
    cluster.run("restart", "--rolling", 2, 3)
    lead(1)
    sql(update)
    cluster.run("pause", 1)
    check("a repeated write succeeds at a leader that has restarted", attempt(sql, update), [])
    cluster.run("resume", 1)
    lead(1)
    check("its delayed copy has no effect", sql("SELECT n FROM plans"), [(3,)])

    cluster.run("partition", "isolate", 4)
    session(1)("ALTER TABLE plans ADD first INT")
    cluster.run("heal")
    eventually(lambda: sql("SELECT first FROM plans"), [(None,)])
    sql(update)
    cluster.run("partition", "isolate", 4)
    session(1)("ALTER TABLE plans ADD second INT")
    cluster.run("pause", 1)
    pending = pool.submit(attempt, sql, update)
    eventually(lambda: session(2)("SELECT n FROM plans"), [(4,)])
    cluster.run("kill", 1, "--yes")
    cluster.run("heal", allowed=(0, 5))
    check("it is planned again if the schema has really changed", pending.result(), [])
    check("and takes effect once", sql("SELECT n FROM plans"), [(5,)])
    cluster.run("start", 1)


def replaying_leader():
    """n2 has the first turn in the election, but is still building an index that n3 already has."""
    def data_group(node):
        nodes = json.loads(cluster.run("status", "-o", "json", allowed=range(10)))["nodes"]
        return nodes[node - 1]["groups"][1]

    lead(1)
    cluster.native("CREATE TABLE slow AS WITH RECURSIVE n(i) AS "
                   "(SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1500) SELECT i FROM n")
    cluster.run("partition", "isolate", 2)
    cluster.native("CREATE INDEX sizes ON slow(length(hex(zeroblob(1000000 + i))))", "main",
                   "--statement-time", "2m", "--timeout", "2m")
    index = data_group(1)["committed"]
    eventually(lambda: data_group(3)["applied"] >= index, True)
    cluster.run("heal")
    eventually(lambda: data_group(2)["committed"] >= index, True)
    time.sleep(0.3)  # a node that has only just begun to apply it still takes requests
    cluster.run("kill", 1, "--yes")
    session(3)("INSERT INTO slow VALUES (0)")
    check("a new leader that is far behind hands over", data_group(3)["role"], "leader")
    check("and other nodes' writes do not wait for it", data_group(2)["applied"] < index, True)
    cluster.run("start", 1)


def patient_session(node):
    """Its writes have a deadline beyond the test's, so that only failing fast can end them."""
    sql = session(node)
    sql("SET innodb_lock_wait_timeout = 3000")
    return sql


def check_refusals(name, node):
    began = time.monotonic()
    sql = patient_session(node)
    sql("SET drover_read_consistency = 'linearizable'")
    statements = ["SELECT n FROM counters", "UPDATE counters SET n = 7", "SELECT * FROM entries",
                  "SHOW TABLES", "SHOW COLUMNS FROM counters", "CREATE TABLE other(id INT)",
                  "CREATE DATABASE other", "USE other", "SELECT GET_LOCK('a', 3000)",
                  "SELECT n FROM counters FOR UPDATE"]
    for statement in statements:
        check_error(f"{name}: {statement}", attempt(sql, statement), NO_QUORUM)
    for statement in statements[:2]:
        sql("BEGIN")
        check_error(f"{name}: in a transaction, {statement}", attempt(sql, statement), NO_QUORUM)
        sql("ROLLBACK")
    check_error(f"{name}: login to an unknown database",
                attempt(cluster.mysql, "other", node=node), NO_QUORUM)
    check_error(f"{name}: HTTP", attempt(cluster.http, statements[1], "main", "web", "not a secret", node),
                '"NO_LEADER".*knows no leader')
    check(f"{name}: a query without tables works", sql("SELECT 1"), [(1,)])
    sql("SET drover_read_consistency = 'stale'")
    check(f"{name}: so does a stale read", sql("SELECT client FROM counters"), [(0,)])
    note_time(f"{name}: all refusals", time.monotonic() - began)


def lost_quorum():
    """n4 is a replica."""
    reset(1)("CREATE USER web PASSWORD 'not a secret' ROLE writer")
    lead(1)
    for node in 2, 4:
        eventually(lambda: session(node)("SELECT n FROM counters"), [(0,)])
    writer, inside = patient_session(2), patient_session(2)
    inside("BEGIN")
    inside("INSERT INTO counters VALUES (9, 0)")
    cluster.run("kill", 1, 3, "--yes")
    check_error("a waiting write is refused", attempt(writer, "UPDATE counters SET n = 7"), NO_QUORUM)
    check_error("an open transaction is aborted", attempt(inside, "DELETE FROM counters"), r"^\(1213")
    check_refusals("last voter", 2)
    check_refusals("its replica", 4)
    cluster.run("kill", 2, "--yes")
    check_refusals("replica alone", 4)
    cluster.run("start", "all")
    lead(1)
    check("the replica recovers, and nothing was written", session(4)("SELECT n FROM counters"), [(0,)])

    writer = patient_session(2)
    writer("UPDATE counters SET n = 1")
    cluster.run("pause", 1, 3, "--yes")
    check_error("a write that a frozen leader has received has an unknown outcome",
                attempt(writer, "UPDATE counters SET n = 1"), r"^\(1105, .Outcome unknown")
    # Each group has its own election timer, so group 0 may be given up later than the data group.
    eventually(lambda: "(1290" in str(attempt(writer, "CREATE DATABASE IF NOT EXISTS spare")), True)
    check_refusals("frozen majority", 2)
    cluster.run("resume", 1, 3)
    lead(1)
    check("the node recovers", attempt(writer, "UPDATE counters SET n = 2"), [])

    cluster.run("partition", "isolate", 2)
    # Injected faults spare forwarded requests, so n2 learns of an entry that it cannot get.
    session(1)("UPDATE counters SET n = 3")
    check_error("a read that waits for an entry is refused",
                attempt(writer, "SELECT n FROM counters"), NO_QUORUM)
    eventually(lambda: "(1290" in str(attempt(writer, "SELECT GET_LOCK('b', 0)")), True)
    check_refusals("cut off", 2)
    cluster.run("heal")


globals()[sys.argv[5]]()
