"""Autocommit writes while the leader's disk fails (tests/e2e/disks/disk_hang.t)."""
import contextlib
import itertools
import json
import os
import signal
import sys
import threading
import urllib.error
import urllib.request

from cluster import attempt, check, eventually
from proxied import Proxy, cluster, create_accounts, direct, lead, settled, threads

FUSE = int(sys.argv[5])
numbers = itertools.count()


class Writer:
    """Inserts numbers into a table that would take one twice."""

    def __init__(self, execute, over):
        self.acknowledged, self.errors = [], []
        self.result = threads.submit(self.run, execute, over)

    def run(self, execute, over):
        while not over.wait(0.01):
            number = next(numbers)
            result = execute(f"INSERT INTO t VALUES ({number})")
            if result == 1:
                self.acknowledged.append(number)
            else:
                self.errors.append(result)


def native(sql):
    cluster.native(sql)
    return 1


def await_writes(writers):
    goals = {writer: len(writer.acknowledged) + 3 for writer in writers}
    eventually(lambda: all(len(w.acknowledged) >= n or w.result.done() for w, n in goals.items()), True)


def page(node, path):
    try:
        response = urllib.request.urlopen(f"http://127.0.0.1:{cluster.base_port + 4 * node - 2}{path}",
                                          timeout=60)
    except urllib.error.HTTPError as error:
        response = error
    return response.status, response.read().decode()


def leaders(node):
    return {leader for leader, in direct(node).must("SELECT leader_id FROM system.cluster_groups")}


@contextlib.contextmanager
def replaced(what, node, begin, end):
    """Makes the node lead and fail. Within the block it has been replaced, and still has its fault."""
    other, over = node % 3 + 1, threading.Event()
    lead(node, node)
    direct(node).must("DELETE FROM t")
    routes = [settled(proxy.connect(), node), settled(proxy.connect(), node), direct(other), native]
    writers = [Writer(route, over) for route in routes]
    try:
        await_writes(writers)
        begin()
        eventually(lambda: leaders(other) & {node, None}, set())
        await_writes(writers)
        over.set()
        for writer in writers:
            writer.result.result()
        check(f"{what}: no write fails", [writer.errors for writer in writers], [[]] * len(writers))
        check("each is stored once", [n for n, in direct(other).must("SELECT n FROM t ORDER BY n")],
              sorted(n for writer in writers for n in writer.acknowledged))
        yield
    finally:
        over.set()
        end()


def injected(what, node, *fault):
    return replaced(what, node,
                    lambda: cluster.run("fault", "add", f"n{node}", *fault, "--for", "10m", "--yes"),
                    lambda: cluster.run("fault", "clear"))


def check_refusal(node, reason):
    def refusal():
        return str(attempt(cluster.run, "transfer", node, "--group", 1)).strip()

    wanted = (f"exit code 8: drover transfer: shard-1: n{node} cannot lead group 1 now: its {reason}; "
              "see 'drover status'")
    check("a transfer to it is refused", eventually(refusal, wanted), wanted)


def check_hung(node):
    code, body = page(node, "/health")
    check("/health fails", (code, json.loads(body)["problems"][0]["kind"]), (503, "disk_hung"))
    check("the metrics have the problem", '"disk_hung",grade="stops"} 1' in page(node, "/metrics")[1], True)
    status = cluster.run("status", allowed=(3,))
    check("and so has the status", f"node{node}/data does not respond" in status, True)
    check("the node passes on new statements", direct(node)("INSERT INTO t VALUES (-1)"), 1)
    check_refusal(node, "disk does not respond")


create_accounts()
direct(1).must("CREATE TABLE t (n INT)")
proxy = Proxy()
with injected("a full disk", 3, "disk-full"):
    check_refusal(3, "disk is full")
with injected("an injected hang", 2, "disk-hang"):
    check_hung(2)
with replaced("a suspended mount", 1, lambda: os.kill(FUSE, signal.SIGSTOP),
              lambda: os.kill(FUSE, signal.SIGCONT)):
    check_hung(1)
with injected("a slow disk", 3, "fsync-stall", "800ms"):
    check_refusal(3, "disk is much slower than the others")
