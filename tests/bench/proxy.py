"""Measures the proxy beside HAProxy and a node's own port. Prints "figure: NAME VALUE" for each run.

Under faults, the clients of all routes work on the same cluster at the same time. Node 1 is the direct route,
and is made the leader before a fault.
"""
import collections
import contextlib
import itertools
import json
import os
import re
import signal
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pymysql

import servers
import wordpress
from cluster import Cluster, eventually

cluster, work = Cluster(*sys.argv[1:4]), Path(sys.argv[2]).parent
MEASUREMENT, RUNS, SECONDS = sys.argv[4], int(sys.argv[5]), int(sys.argv[6])
PROXY, HAPROXY, DIRECT = "", "_haproxy", "_direct"  # routes, as suffixes of the figures' names
PORTS = {PROXY: cluster.base_port + 20, HAPROXY: cluster.base_port + 21, DIRECT: cluster.base_port + 3}
PASSWORD = "bench-pass-1"
HAPROXY_CONFIG = f"""global
    maxconn 4096
listen drover
    bind 127.0.0.1:{PORTS[HAPROXY]}
    mode tcp
    timeout connect 1s
    timeout check 500ms
    timeout client 8h
    timeout server 8h
    retries 3
    option redispatch 1
    option httpchk GET /health
    default-server check inter 500ms fall 4 rise 2 on-marked-down shutdown-sessions
"""
stack = contextlib.ExitStack()


def report(suffix, value):
    print(f"figure: {MEASUREMENT}{suffix} {value}", flush=True)


def start_haproxy():
    """It uses node 1 while that is healthy, so the same node serves all routes."""
    lines = [f"    server n{i + 1} 127.0.0.1:{port} port {port - 1}{' backup' * bool(i)}\n"
             for i, port in enumerate(range(PORTS[DIRECT], PORTS[DIRECT] + 12, 4))]
    path = work / "haproxy.cfg"
    path.write_text(HAPROXY_CONFIG + "".join(lines))
    return servers.serving(["haproxy", "-db", "-f", path], PORTS[HAPROXY], work / "haproxy.log")


def connect(route):
    return pymysql.connect(host="127.0.0.1", port=PORTS[route], user="bench", password=PASSWORD,
                           database="main", autocommit=True, read_timeout=60)


def serve_from_node_1():
    def serving_port(route):
        """None until HAProxy has noticed that the nodes are back."""
        with contextlib.suppress(pymysql.OperationalError), connect(route) as connection:
            cursor = connection.cursor()
            cursor.execute("SELECT @@port")
            return cursor.fetchone()[0]

    eventually(lambda: json.loads(cluster.run("status", "-o", "json"))["health"], "healthy")
    cluster.run("transfer", 1)
    eventually(lambda: set(map(serving_port, PORTS)), {PORTS[DIRECT]})


# --- WordPress ---

def install_sites():
    return {route: stack.enter_context(wordpress.installed(
                cluster, work / f"blog{route}", cluster.base_port + 22 + i,
                work / "proxy.sock" if route == PROXY else port))
            for i, (route, port) in enumerate(PORTS.items())}


def count_failed_requests(fault, runs):
    """Reports sums, because a median would hide a rare failure."""
    sites, sums = install_sites(), collections.Counter()
    for _ in range(runs):
        serve_from_node_1()
        with contextlib.ExitStack() as visits:
            for site in sites.values():
                visits.enter_context(site.visited())
            sites[PROXY].let_work()
            fault()
        for route, site in sites.items():
            sums.update({route: len(site.failures), f"_requests{route}": site.requests.total()})
    for route, site in sites.items():
        sums[f"_logged{route}"] = len(site.logged_errors())
        report(f"_slowest{route}", 1000 * site.slowest_s)
    assert not sites[PROXY].lost_or_doubled(), "a post was lost or doubled"
    for suffix, value in sums.items():
        report(suffix, value)


def restart_all():
    cluster.run("restart", "--rolling", "all", "--yes")


def proxy_wordpress_kill():
    def kill():
        cluster.run("kill", 1, "--yes")
        time.sleep(10)  # WordPress itself tries to reconnect for 5 s
        cluster.run("start", 1)
    count_failed_requests(kill, RUNS)


def proxy_wordpress_restart():
    count_failed_requests(restart_all, RUNS)


def proxy_wordpress_upgrade():
    """proxy.sh has started the nodes with the latest release."""
    count_failed_requests(restart_all, 1)


def proxy_no_quorum():
    def time_page(site):
        began = time.monotonic()
        with contextlib.suppress(*wordpress.FAILURES):
            site.fetch(site.visitor, "")
        return 1000 * (time.monotonic() - began)

    sites = install_sites()
    for _ in range(RUNS):
        serve_from_node_1()
        cluster.run("kill", 2, 3, "--yes")
        time.sleep(10)
        with ThreadPoolExecutor(len(sites)) as pool:
            for route, ms in zip(sites, pool.map(time_page, sites.values())):
                report(route, ms)
        cluster.run("start", "all")


# --- persistent connections ---

class Writer:
    """Inserts numbers into a table that would take one twice. After an error it reconnects and goes on."""
    numbers = itertools.count()

    def __init__(self, route):
        self.route, self.acknowledged, self.failed, self.longest_pause = route, [], [], 0

    def run(self, over):
        connection, last = connect(self.route), time.monotonic()
        while not over.wait(0.002):
            number = next(self.numbers)
            try:
                connection = connection or connect(self.route)
                connection.query(f"INSERT INTO numbers(n) VALUES ({number})")
            except pymysql.MySQLError:
                self.failed.append(number)
                connection = None
                continue
            now = time.monotonic()
            self.longest_pause, last = max(self.longest_pause, now - last), now
            self.acknowledged.append(number)


def let_write(writers):
    goals = {writer: len(writer.acknowledged) + 20 for writer in writers}
    eventually(lambda: all(len(writer.acknowledged) >= goal for writer, goal in goals.items()), True)


@contextlib.contextmanager
def writing(connections):
    over = threading.Event()
    writers = [Writer(route) for route in (PROXY, HAPROXY) for _ in range(connections)]
    with ThreadPoolExecutor(len(writers)) as pool:
        results = pool.map(lambda writer: writer.run(over), writers)
        try:
            let_write(writers)
            yield writers
        finally:
            over.set()
            list(results)


def proxy_kills():
    with writing(16) as writers:
        for _ in range(30):
            cluster.run("kill", "leader", "--yes")
            let_write(writers)
            cluster.run("start", "all")
            let_write(writers)
    stored = collections.Counter(n for n, in cluster.mysql("main")("SELECT n FROM numbers"))
    for route in (PROXY, HAPROXY):
        done = [n for writer in writers if writer.route == route for n in writer.acknowledged]
        failed = [n for writer in writers if writer.route == route for n in writer.failed]
        report(route, len(failed))
        report(f"_wrong{route}", sum(stored[n] != 1 for n in done) + sum(stored[n] > 1 for n in failed))
        report(f"_rows{route}", len(done))


def proxy_upgrade():
    """An upgrade replaces the program's file, and then reloads the proxy."""
    kinds = [["DO 1"], ["DO 1"], ["BEGIN", "INSERT INTO numbers VALUES ({}, 0)"], ["DO GET_LOCK('l{}', 0)"],
             ["CREATE TEMPORARY TABLE mine(i INT)"]]
    port, pid_file, closed = cluster.base_port + 25, work / "upgraded.pid", 0
    PORTS["_upgraded"] = port

    def is_closed(connection):
        with contextlib.suppress(pymysql.MySQLError):
            connection.query("DO 1")
            return False
        return True

    stack.enter_context(servers.serving([cluster.drover, "-c", cluster.ini, "proxy", "--listen",
                                         f"127.0.0.1:{port}", "--drain", "2s", "--pid-file", pid_file],
                                        port, work / "upgraded.log"))
    stack.callback(lambda: os.kill(int(pid_file.read_text()), signal.SIGTERM))
    for run in range(RUNS):
        connections = [connect("_upgraded") for _ in range(100)]
        for i, connection in enumerate(connections):
            for sql in kinds[i % len(kinds)]:
                connection.query(sql.format(100 * run + i))
        reloading = threading.Thread(target=cluster.run, args=("proxy", "reload", int(pid_file.read_text())))
        before, until = pid_file.read_text(), time.monotonic() + 4
        reloading.start()
        while time.monotonic() < until:
            list(map(is_closed, connections[::len(kinds)]))
        reloading.join()
        assert pid_file.read_text() != before, "the proxy was not replaced"
        closed += sum(map(is_closed, connections))
        for connection in connections:
            connection.close()
    report(PROXY, closed)
    report("_connections", 100 * RUNS)


def proxy_pause():
    faults = {"_kill": (["kill", 1], ["start", 1]), "_freeze": (["pause", 1], ["resume", 1]),
              "_cut": (["partition", "isolate", 1, "--for", "10m"], ["heal"]),
              "_disk": (["fault", "add", "n1", "disk-hang", "--for", "10m"], ["fault", "clear"])}
    for _, (name, (fault, repair)) in itertools.product(range(RUNS), faults.items()):
        serve_from_node_1()
        with writing(4) as writers:
            cluster.run(*fault, "--yes")
            let_write(writers)
        cluster.run(*repair)
        assert not any(writer.failed for writer in writers if writer.route == PROXY), "an INSERT failed"
        for route in (PROXY, HAPROXY):
            report(name + route, 1000 * max(each.longest_pause for each in writers if each.route == route))


# --- cost ---

def sysbench(route, command):
    return subprocess.check_output(
        ["sysbench", "oltp_point_select", "--mysql-host=127.0.0.1", f"--mysql-port={PORTS[route]}",
         "--mysql-user=bench", f"--mysql-password={PASSWORD}", "--mysql-db=main", "--table-size=200000",
         "--threads=16", "--time=1", command], text=True)


def proxy_point_select():
    sysbench(DIRECT, "prepare")
    sysbench(DIRECT, "run")  # warms the node up
    for suffix, level in (("", "linearizable"), ("_session", "session")):
        cluster.mysql("main")(f"SET GLOBAL drover_read_consistency = '{level}'")
        for run in range(RUNS * SECONDS):  # short ones, because the machine's speed drifts
            serve_from_node_1()
            rates = {route: float(re.search(r"transactions:.*\((\S+)", sysbench(route, "run"))[1])
                     for route in sorted(PORTS, reverse=run % 2)}
            report(suffix, rates[PROXY] / rates[HAPROXY])
            for route, rate in rates.items():
                report(f"{suffix}_rate{route}", rate)


def proxy_memory():
    for route, process in processes.items():
        with contextlib.ExitStack() as connections:
            for _ in range(1000):
                connections.enter_context(connect(route)).query("SELECT COUNT(*) FROM numbers")
            time.sleep(1)
            status = Path(f"/proc/{process.pid}/status").read_text()
            report(route, int(re.search(r"VmRSS:\s*(\d+)", status)[1]) / 1024)


with stack:
    cluster.native(f"CREATE USER bench PASSWORD '{PASSWORD}' ROLE admin")
    cluster.mysql("main")("CREATE TABLE numbers(id BIGINT AUTO_INCREMENT PRIMARY KEY, n BIGINT)")
    processes = {PROXY: stack.enter_context(servers.proxy(cluster, PORTS[PROXY], work)),
                 HAPROXY: stack.enter_context(start_haproxy())}
    serve_from_node_1()
    globals()[MEASUREMENT]()
