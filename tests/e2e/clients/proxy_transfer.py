"""A reload of the proxy closes no connection (tests/e2e/proxy/proxy_reload.t)."""
import atexit
import itertools
import os
import re
import signal
import struct
import subprocess
import threading
import time
import urllib.request
from pathlib import Path

from cluster import check, eventually
from proxied import CLOSED, PASSWORD, Session, cluster, create_accounts, direct, directory, outcome, threads

DRAIN_MS = 200
METRICS = f"127.0.0.1:{cluster.base_port + 23}"
program, pid_file, log, path = (Path(directory, name) for name in ("drover", "pid", "log", "sock"))
started = []


def is_running(pid):
    try:
        return str(pid_file).encode() in Path(f"/proc/{pid}/cmdline").read_bytes()
    except (FileNotFoundError, ProcessLookupError):
        return False


def ends(pid):
    return eventually(lambda: not is_running(pid), True)


def use_program(target):
    program.unlink(missing_ok=True)
    program.symlink_to(target)


def start():
    use_program(os.path.abspath(cluster.drover))
    with open(log, "w") as output:
        flags = ["--socket", path, "--pid-file", pid_file, "--metrics", METRICS, "--drain", f"{DRAIN_MS}ms",
                 "--tls", "yes"]
        started.append(subprocess.Popen([program, "-c", cluster.ini, "proxy", *flags], stderr=output).pid)
    eventually(lambda: "ready on" in log.read_text(), True)
    return started[-1]


def reload():
    cluster.run("proxy", "reload", started[-1])
    started.append(int(pid_file.read_text()))
    return started[-1]


def metric(name):
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{METRICS}/metrics") as r:
        return int(re.search(rf"^drover_proxy_{name} (\d+)", r.read().decode(), re.M)[1])


def connect(*statements, **options):
    session = Session(unix_socket=str(path), database="main", user="app", password=PASSWORD, **options)
    for sql in statements:
        session.must(sql)
    return session


def write(session, numbers, over):
    """Returns the number of rows. Every other one is written in a transaction."""
    for count in itertools.count():
        if over.wait(0.002):
            return count
        for sql in ("BEGIN", "{}", "COMMIT") if count % 2 else ("{}",):
            session.must(sql.format(f"INSERT INTO numbers VALUES ({next(numbers)})"))


def every_kind_survives():
    first = start()
    idle = [connect(f"SET @i = {i}") for i in range(350)]  # more than the queue holds
    large = connect("SET @large = REPEAT('x', 1000000), time_zone = '+02:00'")
    prepared, partial = connect(), connect()
    statement = prepared.prepare("SELECT CONCAT(?)")
    prepared.command(0x18, statement + b"\0\0be")
    partial.connection._write_bytes(struct.pack("<I", 5) + b"\3DO")
    transaction = connect("BEGIN", "INSERT INTO kept VALUES (1)")
    lock = connect("DO GET_LOCK('l', 0)")
    temporary = connect("CREATE TEMPORARY TABLE mine(i INT)", "INSERT INTO mine VALUES (7)")
    waiting = connect()
    waits = waiting.later("SELECT GET_LOCK('l', 150), RELEASE_LOCK('l')")
    eventually(lambda: boss.value("SELECT COUNT(*) FROM information_schema.processlist "
                                  "WHERE info LIKE 'SELECT GET_LOCK%'"), 1)
    over, numbers, busy = threading.Event(), itertools.count(), [connect() for _ in range(3)]
    writers = [threads.submit(write, session, numbers, over) for session in busy]
    try:
        second = reload()
        reload()
        check("a process exits once it has passed everything on", ends(second), True)
        time.sleep(5 * DRAIN_MS / 1000)
    finally:
        over.set()
    rows = sum(writer.result() for writer in writers)
    check("busy connections write each row once", boss("SELECT COUNT(*), COUNT(DISTINCT n) FROM numbers"),
          [(rows, rows)])
    check("the first process outlasts --drain for the sessions that cannot move", is_running(first), True)
    check("a transaction goes on", [transaction("COMMIT"), boss("SELECT * FROM kept")], [0, [(1,)]])
    check("a temporary table stays", [temporary("SELECT * FROM mine"), temporary("DROP TABLE mine")],
          [[(7,)], 0])
    check("a named lock stays", lock("SELECT RELEASE_LOCK('l')"), [(1,)])
    check("a running statement ends", waits.result(), [(1, 1)])
    check("then that process exits", ends(first), True)

    others = [large, prepared, partial, transaction, lock, temporary, waiting, *busy]
    check("idle sessions keep their variables",
          {i: got for i, s in enumerate(idle) if (got := s("SELECT @i")) != [(i,)]}, {})
    check("also large ones", large("SELECT LENGTH(@large), @@time_zone"), [(1000000, "+02:00")])
    prepared.command(0x18, statement + b"\0\0fore")
    check("and long data", outcome(prepared.execute, statement, b"\0\1\xfe\0"), [b"\6before"])
    partial.connection._write_bytes(b" 1")
    partial.connection._next_seq_id = 1
    check("and half of a packet", outcome(partial.packet)[:1], b"\0")
    check("connection ids stay", [s("SELECT CONNECTION_ID()") for s in others], [[(s.id,)] for s in others])
    total = len(idle) + len(others)
    check("the metrics count them",
          [metric(name) for name in ("clients", "inherited_total", "accepted_total")], [total, total, 0])
    connect().must(f"KILL {lock.id}")
    check("KILL finds such a session", eventually(lambda: lock("DO 1"), CLOSED), CLOSED)
    for session in idle:
        session.connection.close()


def tls_drains():
    old, plain = started[-1], connect()
    idle, writing = (connect(ssl={"verify_mode": False}) for _ in range(2))
    writing.must("BEGIN; INSERT INTO kept VALUES (2)")
    reload()
    check("clients with TLS are drained, and an open transaction of theirs is rolled back",
          [ends(old), idle("DO 1"), writing("COMMIT"), boss("SELECT * FROM kept"), plain("DO 1")],
          [True, CLOSED, CLOSED, [(1,)], 0])


def pinned_session_ends(name, action):
    old, pinned = started[-1], connect("CREATE TEMPORARY TABLE mine(i INT)")
    reload()
    action(old)
    check(name, [ends(old), pinned("DO 1")], [True, CLOSED])


def replace_by_older_release(_):
    """Like 0.4.0, it keeps the descriptors open and never reads them."""
    older = Path(directory, "older")
    older.write_text(f'#!/bin/sh\nunset DROVER_HANDOVER_TRANSFER\nexec "{program.readlink()}" "$@"\n')
    older.chmod(0o755)
    use_program(older)
    old, idle = started[-1], connect()
    reload()
    check("a process drains if its successor takes no connections", [ends(old), idle("DO 1")], [True, CLOSED])


def stop_successor(_):
    os.kill(started[-1], signal.SIGTERM)


atexit.register(lambda: [os.kill(pid, signal.SIGKILL) for pid in started if is_running(pid)])
create_accounts()
boss = direct(1)
boss.must("CREATE TABLE numbers(n INT); CREATE TABLE kept(i INT)")
every_kind_survives()
tls_drains()
pinned_session_ends("SIGTERM drains a replaced process", lambda old: os.kill(old, signal.SIGTERM))
check("and leaves the files of its successor", [pid_file.exists(), connect()("DO 1")], [True, 0])
pinned_session_ends("and so do the earlier processes", replace_by_older_release)
pinned_session_ends("stopping the proxy ends its earlier processes too", stop_successor)
