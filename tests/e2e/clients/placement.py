"""Leader placement on three nodes with six groups.

    placement.py DROVER CLUSTER_INI BASE_PORT DIRECTORY THOROUGH
"""
import itertools
import json
import sys
import threading
import time

from cluster import Cluster, Rejected, attempt, check, eventually

cluster = Cluster(*sys.argv[1:4])
THOROUGH = sys.argv[5] == "1"
NODES = (1, 2, 3)


def status():
    nodes = json.loads(cluster.run("status", "-o", "json", allowed=range(10)))["nodes"]
    return {node["id"]: node for node in nodes if node["state"] == "up"}


def leaders():
    return {group["group"]: node["id"] for node in status().values()
            for group in node["groups"] if group["role"] == "leader"}


def shares():
    led = list(leaders().values())
    return [led.count(node) for node in NODES]


def waits_because(text):
    """Whether some node reports a move that it cannot make for this reason."""
    return any(text in (node["placement"]["pending"] or {}).get("why", "") for node in status().values())


def prefer(node, priority):
    cluster.run("member", "set", node, "--priority", priority)


class Load:
    """At every node, MySQL clients with transactions and an HTTP client with single writes."""

    def __init__(self):
        self.stopping, self.errors, self.done, self.succeeded = False, [], [], set()
        self.threads = [threading.Thread(target=self.repeat, args=(write, node))
                        for node in NODES for write in (self.transaction, self.single, self.join)]
        for thread in self.threads:
            thread.start()

    @staticmethod
    def transaction(session, node, key):
        for sql in ("BEGIN", f"INSERT INTO t VALUES({key})", f"INSERT INTO t VALUES({-key})", "COMMIT"):
            session(sql)
        return [key, -key]

    @staticmethod
    def single(session, node, key):
        cluster.http(f"INSERT INTO t VALUES({key})", "main", "ann", "ann-password", node)
        return [key]

    @staticmethod
    def join(session, node, key):
        """Needs two snapshots at one node."""
        for sql in ("BEGIN", "SELECT * FROM t JOIN d5.u USING (id)", "COMMIT"):
            session(sql)
        return []

    def repeat(self, write, node):
        session = cluster.mysql("main", node=node)
        while not self.stopping:
            try:
                self.done += write(session, node, next(keys))
                self.succeeded.add((write, node))
            except Rejected as error:
                self.errors.append(str(error))
            time.sleep(0.005)

    def stop(self):
        self.stopping = True
        for thread in self.threads:
            thread.join()


def moves_under_load():
    load = Load()
    for node in NODES * 5 if THOROUGH else NODES[:2]:
        prefer(node, 2)
        check(f"n{node} gets all groups by its priority",
              eventually(lambda: shares()[node - 1], 6), 6)
        prefer(node, 1)
    check("equal nodes get two each", eventually(shares, [2, 2, 2]), [2, 2, 2])
    eventually(lambda: bool(load.errors) or len(load.succeeded) == len(load.threads), True)
    load.stop()
    check("no write or transaction has failed", load.errors, [])
    check("each is there once", cluster.native("SELECT count(*) AS n FROM t"), [(len(load.done),)])


def open_transaction():
    holder = leaders()[1]
    wanted = holder % 3 + 1
    session = cluster.mysql("main", node=wanted)
    session("BEGIN")
    session(f"INSERT INTO t VALUES({next(keys)})")
    cluster.native(f"CLUSTER PIN GROUP 1 TO {wanted}")
    check("a move waits for an open transaction",
          eventually(lambda: waits_because("open transactions"), True), True)
    check("which commits", attempt(session, "COMMIT"), [])
    check("and then the group moves", eventually(lambda: leaders().get(1), wanted), wanted)
    cluster.native("CLUSTER UNPIN ALL")


def keep_moving(until):
    """Pins group 1 to one node after the other."""
    for node in itertools.cycle(NODES):
        cluster.native(f"CLUSTER PIN GROUP 1 TO {node}")
        if until.wait(0.7):
            return


def long_work():
    done = threading.Event()
    mover = threading.Thread(target=keep_moving, args=(done,))
    session = cluster.mysql("main", node=2)
    session("SET max_statement_time = 600")
    session("CREATE TABLE big(id INT AUTO_INCREMENT PRIMARY KEY, a INT, b TEXT)")
    session("INSERT INTO big(a, b) VALUES(1, REPEAT('x', 200))")
    mover.start()
    work = (["INSERT INTO big(a, b) SELECT id, b FROM big"] * 17
            + ["CREATE INDEX by_a ON big(a)", "ALTER TABLE big MODIFY a BIGINT", "DROP INDEX by_a ON big",
               "LOCK TABLES big WRITE", "SELECT SLEEP(2)", "UPDATE big SET a = 2 WHERE id = 1",
               "UNLOCK TABLES"] * 3)
    failed = [(sql, str(got)) for sql in work if isinstance(got := attempt(session, sql), Rejected)]
    done.set()
    mover.join()
    check("large writes, schema changes and table locks survive moves", failed, [])
    check("and take effect once", session("SELECT count(*) FROM big"), [(2 ** 17,)])
    cluster.native("CLUSTER UNPIN ALL")


def manual_transfer():
    cluster.run("transfer", "n1")
    check("a transfer starts a hold",
          eventually(lambda: "n1 keeps its groups" in cluster.run("status"), True), True)
    check("during which no move is wanted", (status()[1]["placement"]["pending"], shares()),
          (None, [6, 0, 0]))


def unfit(name, fault, reason):
    cluster.run("fault", "add", "n2", *fault)
    cluster.run("transfer", "--unpin")
    check(f"a {name} node is noticed", eventually(lambda: waits_because(reason), True), True)
    check("and gets no group", eventually(shares, [3, 0, 3]), [3, 0, 3])
    cluster.run("fault", "clear", "n2")
    check("until it has recovered", eventually(shares, [2, 2, 2]), [2, 2, 2])


def pin():
    cluster.run("transfer", "n3", "--pin", "--group", 1)
    check("a pinned group is not transferred",
          "pinned to n3" in str(attempt(cluster.run, "transfer", "n1", "--group", 1)), True)
    cluster.run("kill", "n3", "--yes")
    check("it accepts writes while its node is down",
          eventually(lambda: cluster.native("DELETE FROM t"), []), [])
    cluster.run("stop", "all", "--yes")
    cluster.run("start", "all")
    check("and returns there after a restart of all nodes",
          eventually(lambda: (leaders().get(1), shares()), (3, [2, 2, 2])), (3, [2, 2, 2]))
    check("the status shows the pin",
          eventually(lambda: "pinned: shard-1 to n3" in cluster.run("status"), True), True)
    check("and so does a system table",
          cluster.native("SELECT group_id, pinned_id FROM system.cluster_groups WHERE pinned_id"), [(1, 3)])


def switched_off():
    cluster.run("config", "set", "raft.balance=no")
    cluster.mysql("main", node=2)("CLUSTER SET NODE n2 PRIORITY 7 ZONE 'eu-1a'")
    line = "placement: n2 in zone eu-1a with priority 7"
    check("the status shows zones and priorities",
          eventually(lambda: line in cluster.run("status"), True), True)
    cluster.native("CLUSTER PIN GROUP 1 TO n1")
    check("without balancing, pins are followed", eventually(lambda: leaders().get(1), 1), 1)
    check("and priorities are not", shares(), [3, 2, 1])
    check("the system table has them",
          cluster.native("SELECT priority, zone FROM system.cluster ORDER BY id"),
          [(1, None), (7, "eu-1a"), (1, None)])


keys = itertools.count(1)
cluster.run("config", "set", "raft.balance_settle_ms=200", "raft.balance_lag_ms=100")
cluster.native("CREATE USER ann PASSWORD 'ann-password' ROLE writer")
cluster.mysql("main")("CREATE TABLE t(id INT PRIMARY KEY)")
cluster.native("; ".join(f"CREATE NAMESPACE d{n}" for n in range(1, 6)))  # the last is in main's group
cluster.mysql("d5")("CREATE TABLE u(id INT PRIMARY KEY)")
for n in NODES:
    eventually(lambda: cluster.mysql("d5", node=n)("SELECT * FROM u"), [])
    eventually(lambda: cluster.http("SELECT 1 FROM t", "main", "ann", "ann-password", n), [])
moves_under_load()
open_transaction()
if THOROUGH:
    long_work()
manual_transfer()
unfit("slow", ("disk-slow", "250ms"), "too slowly")
manual_transfer()
unfit("full", ("disk-full",), "disk space")
pin()
switched_off()
