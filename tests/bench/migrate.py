"""Takes one measurement for migrate.sh, and prints its results.

usage: migrate.py DROVER CLUSTER_INI BASE_PORT SERVER_DIRECTORY ROWS_PER_TABLE SECONDS FUNCTION
"""
import atexit
import concurrent.futures
import re
import subprocess
import sys
import time
from pathlib import Path

import pymysql

from parties import Cluster, Command, Server, wait_for

cluster, server = Cluster(*sys.argv[1:4]), Server(sys.argv[4])
ROWS, SECONDS = map(int, sys.argv[5:7])
TABLES, RATE = 4, 500
READ_ONLY = 3989
LEADER_PORT = cluster.ports[cluster.leader() - 1]


def start(*flags):
    return Command(server, cluster, ["sbtest"], *flags)


def wait_for_event(command, kind):
    while not command.events(kind):
        assert command.process.poll() is None, command
        time.sleep(0.1)


def follow():
    follower = start("--follow", "--verify")
    atexit.register(follower.process.kill)
    wait_for_event(follower, "following")
    assert follower.events("verified")[0]["rows"] >= TABLES * ROWS, follower
    return follower


def sysbench(seconds, rate):
    """0 is no limit."""
    load = subprocess.Popen(
        ["sysbench", "oltp_write_only", "--mysql-host=127.0.0.1", f"--mysql-port={server.ports[0]}",
         "--mysql-user=root", f"--tables={TABLES}", f"--table-size={ROWS}", "--rand-type=uniform",
         "--threads=16", f"--time={seconds}", f"--rate={rate:.0f}", "run"], stdout=subprocess.PIPE, text=True)
    atexit.register(load.kill)
    return load


def rate_of(load):
    report = load.communicate()[0]
    assert load.returncode == 0, report
    return float(re.search(r"transactions: +\d+ +\(([0-9.]+)", report)[1])


def time_copy(copy):
    began = time.monotonic()
    copy()
    took = time.monotonic() - began
    for i in range(TABLES):
        query = f"SELECT COUNT(*), SUM(k) FROM sbtest.sbtest{i + 1}"
        assert cluster.run(query) == server.run(query), query
    return [took]


def copy_by_import():
    return time_copy(lambda: start().finish())


def copy_by_dump():
    flags = "--no-defaults -h 127.0.0.1 -u root -P"
    pipe = (f"mariadb-dump {flags} {server.ports[0]} --single-transaction --databases sbtest | "
            f"mariadb {flags} {LEADER_PORT}")
    return time_copy(lambda: subprocess.run(["bash", "-o", "pipefail", "-c", pipe], check=True))


def lag():
    def beat():
        with server.session("sbtest") as run:
            while load.poll() is None:
                run(f"INSERT INTO heartbeat VALUES({len(committed) + 1})")
                committed.append(time.monotonic())
                time.sleep(0.02)

    server.run("TRUNCATE sbtest.heartbeat")
    maximum, follower = rate_of(sysbench(5, 0)), follow()
    load, committed, seen = sysbench(SECONDS, min(RATE, maximum / 2)), [], []
    beating = concurrent.futures.ThreadPoolExecutor().submit(beat)
    with cluster.session("sbtest", LEADER_PORT) as run:
        while not beating.done() or len(seen) < len(committed):
            assert follower.process.poll() is None, follower
            seen += [time.monotonic() for _ in run(f"SELECT 1 FROM heartbeat WHERE id > {len(seen)}")]
            time.sleep(0.01)
    beating.result()
    lags = sorted(end - begin for begin, end in zip(committed, seen))
    return 1000 * lags[len(lags) * 99 // 100], rate_of(load), maximum


def cutover(is_late=False):
    maximum, follower = rate_of(sysbench(5, 0)), follow()
    load = sysbench(0, min(RATE, maximum / 2))
    time.sleep(SECONDS)
    if not is_late:
        command = start("--cutover")
        wait_for_event(command, "waiting")
    assert load.poll() is None, load.communicate()
    began = time.monotonic()
    load.kill()
    server.set_global("read_only = ON")
    if is_late:
        command = start("--cutover")

    def writes():
        assert not command.process.poll(), command
        try:
            run("REPLACE INTO heartbeat VALUES(0)")
        except pymysql.MySQLError as error:
            if error.args[0] != READ_ONLY:
                raise
            return False
        return True

    with cluster.session("sbtest", LEADER_PORT) as run:
        wait_for("the cluster accepts a write", writes)
    took = time.monotonic() - began
    command.finish()
    follower.finish()
    server.set_global("read_only = OFF")
    return [took]


def cutover_late():
    return cutover(is_late=True)


def memory():
    status = Path(f"/proc/{follow().process.pid}/status").read_text()
    return [int(re.search(r"VmHWM:\s+(\d+)", status)[1]) / 1024]


print(*globals()[sys.argv[7]]())
