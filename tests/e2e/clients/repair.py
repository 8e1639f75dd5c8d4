"""Isolation and repair of damaged databases on three voters (tests/e2e/disks/repair.t)."""
import contextlib
import json
import time
import urllib.error
import urllib.request

from cluster import attempt, check, check_error, eventually
from damaged import (await_agreement, await_problem, await_recorded_agreement, data, flip, log, overwrite,
                     page_with, problems, repairs, stopped)
from proxied import Proxy, cluster, create_accounts, direct, settled, threads

NODES = (1, 2, 3)


def owner(row):
    return f"owner-{row:05}"


def select(row):
    return f"SELECT owner FROM t WHERE id = {row}"


def lead(node):
    eventually(lambda: bool(cluster.run("transfer", node)), True)


def health(node):
    try:
        return urllib.request.urlopen(f"http://127.0.0.1:{cluster.base_port + 4 * node - 2}/health").status
    except urllib.error.HTTPError as error:
        return error.status


def configure(key, value):
    cluster.run("config", "set", f"{key}={value}")


@contextlib.contextmanager
def repaired(*nodes):
    before = [repairs(node) for node in nodes]
    yield
    eventually(lambda: all(repairs(node) > n for node, n in zip(nodes, before)), True)
    await_agreement()


def damage(node, row):
    # Otherwise the node would compute the last digest again at its start, and find the damage early.
    direct(node).must("UPDATE ticks SET n = n + 1; SELECT n FROM ticks")
    with stopped(node):
        flip(node, owner(row))


def statements_leave_a_damaged_leader():
    cases = [("a query", select(500), [(owner(500),)]),
             ("a write that reads it", "UPDATE t SET copy = owner WHERE id = 500", 1)]
    for what, sql, wanted in cases:
        damage(1, 500)
        lead(1)
        session = settled(proxy.connect(), 1)
        with repaired(1):
            check(f"{what} gets the right result from another node", session(sql), wanted)
    check("the write has stored the right value", cluster.native("SELECT copy FROM t WHERE id = 500"),
          [(owner(500),)])
    cluster.native("UPDATE t SET copy = NULL WHERE id = 500")
    kept = [path.read_bytes() for path in data(1).glob("damaged/*/ns-*.db")]
    check("the damaged files are kept", [b"#wner-00500" in file for file in kept], [True, True])


def the_repair_ends_before_the_response():
    """The response to a write waits until the earlier ones are committed, which takes long here."""
    damage(1, 700)
    lead(1)
    earlier, session = direct(1), direct(1)
    with repaired(1):
        cluster.run("fault", "add", "1>2", "1>3", "delay", "700ms", "types", "append")
        tick = threads.submit(earlier, "UPDATE ticks SET n = n + 1")
        time.sleep(0.1)  # for a batch of its own
        got = [session("UPDATE t SET copy = length(owner) WHERE id = 700"), tick.result()]
        cluster.run("heal")
        check("a write that met damage is repeated, also if that has been repaired meanwhile", got, [1, 1])


def a_write_meets_damage_on_a_follower():
    lead(1)
    damage(2, 1000)
    with repaired(2):
        cluster.native("UPDATE t SET n = n + 1")
    check("a follower that cannot apply an entry catches up",
          cluster.native("SELECT sum(n) FROM t", "main", 2, "--read", "stale"), [(3000,)])


def two_nodes_are_scrubbed():
    damage(2, 1200)
    damage(3, 2400)
    with repaired(2, 3):
        configure("scrub_mb", 50)
    check("the scrubber finds damage that nobody reads",
          ["found damage" in log(n) for n in (2, 3)], [True] * 2)


def the_operator_repairs():
    configure("auto_repair", "no")
    damage(3, 1400)
    before = repairs(3)
    check("a follower's reader gets the right row", direct(3)(select(1400)), [(owner(1400),)])
    configure("scrub_mb", 60)
    check("status names the command", "drover repair n3" in await_problem(3, "damaged")["remedy"], True)
    cluster.run("restart", 3, "--yes", allowed=(0, 3))
    await_problem(3, "damaged")
    check("the node is still isolated after a restart", health(3), 503)
    check_error("it gives no snapshot", attempt(cluster.run, "snapshot", 3, "--group", 1), "damaged")
    check_error("and does not become the leader",
                attempt(cluster.run, "transfer", 3, "--group", 1), "damaged")
    cluster.run("stop", 2, "--yes")
    check("it still votes", eventually(lambda: proxy.connect()("INSERT INTO other.u VALUES (1)"), 1), 1)
    cluster.run("start", 2)
    check("it has not repaired itself", repairs(3), before)
    check_error("repair asks first", attempt(cluster.run, "repair", 3), "exit code 8")
    check_error("an unknown namespace is named",
                attempt(cluster.run, "repair", 3, "-d", "nope", "--yes"), "nope")
    check("drover repair replaces the copy", json.loads(cluster.run("repair", 3, "--yes", "--json")),
          {"node": "n3", "repaired": ["main"]})
    check("then nothing is left", "knows of no damage" in cluster.run("repair", 3), True)
    configure("auto_repair", "yes")
    await_agreement()


def lose_write(node, row):
    with stopped(node):
        old = page_with(node, owner(row))
    await_agreement()
    cluster.native(f"UPDATE t SET n = n + 1 WHERE id = {row}")
    await_agreement()
    with stopped(node):
        overwrite(*old)


def a_write_is_lost():
    await_recorded_agreement(*NODES)
    with repaired(2):
        lose_write(2, 2000)
        # The node may have found it already, by repeating the last comparison at its start.
        cluster.run("verify", allowed=(0, 3, 7))
    check("a lost write is repaired after verify has found it",
          cluster.native("SELECT n FROM t WHERE id = 2000", "main", 2, "--read", "stale"), [(2,)])
    check("repeated damage blames the disk", "replace" in await_problem(2, "disk_failing")["remedy"], True)


def the_accounts_are_damaged():
    cluster.native("CREATE USER rarely_used PASSWORD 'a long password' ROLE reader")
    await_agreement()
    with stopped(3):
        flip(3, "rarely_used")
    eventually(lambda: "moved this node's data" in log(3) or "repaired namespace meta" in log(3), True)
    await_agreement()
    check("a node with damaged accounts gets them again", direct(3)(select(1)), [(owner(1),)])


def no_node_is_intact():
    with stopped(*NODES):
        for node in NODES:
            flip(node, owner(2800))
    session = proxy.connect()
    eventually(lambda: session(select(2800)), 1030)
    eventually(lambda: all("data_suspect" in problems(node) for node in NODES), True)
    check("without an intact node, other rows are read and written",
          [session(select(5)), session("UPDATE t SET n = 7 WHERE id = 5"), session(select(2800))],
          [[(owner(5),)], 1, 1030])
    check_error("the error says where to look", attempt(cluster.native, select(2800)),
                r"n\d has damaged data \(see 'drover status'\): .*page \d+")
    eventually(lambda: "drover restore" in problems(1)["data_suspect"]["remedy"], True)


create_accounts()
direct(1).must("CREATE DATABASE other; CREATE TABLE other.u(x INT)")
cluster.native("""CREATE TABLE t(id INTEGER PRIMARY KEY, owner TEXT, copy TEXT, n INTEGER);
    CREATE TABLE ticks(n INTEGER); INSERT INTO ticks VALUES (0);
    INSERT INTO t WITH RECURSIVE s(i) AS (VALUES(1) UNION ALL SELECT i + 1 FROM s WHERE i < 3000)
    SELECT i, printf('owner-%05d', i), NULL, 0 FROM s""")
await_agreement()
proxy = Proxy()
statements_leave_a_damaged_leader()
the_repair_ends_before_the_response()
a_write_meets_damage_on_a_follower()
two_nodes_are_scrubbed()
the_operator_repairs()
a_write_is_lost()
the_accounts_are_damaged()
no_node_is_intact()
