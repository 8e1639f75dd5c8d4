"""For lease.t: linearizable reads of every kind at n1, which leads at first.

lease_reads.py DROVER CLUSTER_INI BASE_PORT counted|partition|pause|long
"""
import concurrent.futures
import json
import re
import subprocess
import sys
import threading
import time
import urllib.request

import pymysql

DROVER, INI, BASE, SCENE = sys.argv[1:]
HTTP = f"http://127.0.0.1:{int(BASE) + 2}"
NUMBERS = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 700) "
SLOW = " WHERE (SELECT SUM(a.i * b.i) FROM n a, n b) > 0" if SCENE == "long" else ""
QUERY = f"{NUMBERS}SELECT v FROM t{SLOW}"
opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
local = threading.local()


def drover(*arguments):
    return subprocess.run([DROVER, "-c", INI, *arguments], check=True, stdout=subprocess.PIPE).stdout


def execute(text, node=1):
    """On this thread's connection to the node."""
    if node not in vars(local).setdefault("cursors", {}):
        local.cursors[node] = pymysql.connect(host="127.0.0.1", port=int(BASE) + 4 * node - 1, user="root",
                                              database="main", autocommit=True).cursor()
    local.cursors[node].execute(text)
    return local.cursors[node].fetchall()


def mysql():
    return execute(QUERY)[0][0]


def snapshot():
    execute("BEGIN")
    try:
        first = mysql()
        assert mysql() == first
        return first
    finally:
        execute("ROLLBACK")


def stream():
    rows = execute(f"{NUMBERS}SELECT v, REPEAT('x', 3000) FROM t, n{SLOW}")
    assert len(rows) == 700
    return rows[0][0]


def http():
    request = urllib.request.Request(f"{HTTP}/v1/api/sql", json.dumps({"sql": QUERY}).encode(),
                                     {"X-Drover-Read": "linearizable", "Content-Type": "application/json"})
    return int(json.load(opener.open(request))["results"][0]["rows"][0][0])


def native():
    return json.loads(drover("sql", "n1", "--read", "linearizable", "-o", "json", "-e", QUERY))[0]["v"]


KINDS = (mysql, snapshot, stream, http, native)


def lease_reads():
    metrics = opener.open(f"{HTTP}/metrics").read().decode()
    return int(re.search(r'drover_raft_lease_reads_total{.*"shard-1".*} (\d+)', metrics)[1])


def uses_lease(read):
    before = lease_reads()
    for _ in range(5):
        read()
    return lease_reads() >= before + 5


def retried(action):
    for _ in range(100):
        try:
            return action()
        except (pymysql.OperationalError, urllib.error.HTTPError, subprocess.CalledProcessError) as error:
            print(error)
            time.sleep(0.1)
    raise TimeoutError(action)


def replace_leader(pool):
    """Reads at n1 right after its successor's first write. They can only finish once the network heals."""
    value = mysql() + 1
    together = threading.Barrier(len(KINDS) + 1, timeout=120)

    def client(read):
        read()
        together.wait()
        together.wait()
        return retried(read)

    results = pool.map(client, KINDS)
    together.wait()
    drover("partition", "isolate", "n1")
    if SCENE == "pause":
        drover("pause", "n1")
    retried(lambda: execute(f"UPDATE t SET v = {value}", node=2))
    together.wait()
    if SCENE == "pause":
        drover("resume", "n1")
    time.sleep(0.3)  # the chance to answer wrongly
    drover("heal")
    results = list(results)
    assert results == [value] * len(KINDS), f"read {results} after writing {value}"


with concurrent.futures.ThreadPoolExecutor(len(KINDS)) as threads:
    if SCENE == "counted":
        for kind in KINDS:
            assert any(uses_lease(kind) for _ in range(10)), kind.__name__
    elif SCENE == "long":
        for kind in KINDS:
            assert {kind() for _ in range(6)} == {mysql()}, kind.__name__
    else:
        replace_leader(threads)
