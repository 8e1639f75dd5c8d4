"""Measures transactions through a proxy that replays them, beside one with --no-replay.

Prints "figure: NAME VALUE" for each run. Under faults, the clients of both work on the same cluster at once.
"""
import contextlib
import functools
import json
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pymysql

import careless
import servers
from cluster import Cluster, eventually, replays
from turns import take_turns

cluster, work = Cluster(*sys.argv[1:4]), Path(sys.argv[2]).parent
MEASUREMENT, SECONDS = sys.argv[4], int(sys.argv[6])
REPLAY, PLAIN = "", "_no_replay"  # routes, as suffixes of the figures' names
PORTS = {REPLAY: cluster.base_port + 20, PLAIN: cluster.base_port + 22}  # the next has its metrics
PASSWORD = "bench-pass-1"
KILLS, PAIRS, THREADS = 30, 15, 8


def report(suffix, value):
    print(f"figure: {MEASUREMENT}{suffix} {value}", flush=True)


def start_proxy(route):
    flags = ["--listen", f"127.0.0.1:{PORTS[route]}", "--metrics", f"127.0.0.1:{PORTS[route] + 1}"]
    flags += ["--no-replay"] * (route == PLAIN)
    return servers.serving([cluster.drover, "-c", cluster.ini, "proxy", *flags], PORTS[route],
                           work / f"proxy{route}.log")


def kill_leaders(let_work):
    for _ in range(KILLS):
        let_work()
        cluster.run("kill", "leader", "--yes")
        let_work()
        cluster.run("start", "all")
        eventually(lambda: json.loads(cluster.run("status", "-o", "json"))["health"], "healthy")


def sysbench(route, *arguments):
    return ["sysbench", "--mysql-host=127.0.0.1", f"--mysql-port={PORTS[route]}", "--mysql-user=bench",
            f"--mysql-password={PASSWORD}", "--mysql-db=main", *arguments]


def replay_django():
    pymysql.install_as_MySQLdb()
    import django
    from django.conf import settings
    from django.db import DatabaseError, connections, models, transaction
    from django.db.models.functions import Now

    levels = {"_committed": "read committed", "_repeatable": "repeatable read"}
    databases = {level + route: {"ENGINE": "django.db.backends.mysql", "HOST": "127.0.0.1", "PORT": port,
                                 "NAME": "main", "USER": "bench", "PASSWORD": PASSWORD,
                                 "OPTIONS": {"isolation_level": name}}
                 for level, name in levels.items() for route, port in PORTS.items()}
    settings.configure(DATABASES={"default": databases["_committed"], **databases},
                       DEFAULT_AUTO_FIELD="django.db.models.BigAutoField")
    django.setup()

    class Account(models.Model):
        orders_n = models.IntegerField(default=0)

        class Meta:
            app_label = "shop"

    class Order(models.Model):
        account = models.ForeignKey(Account, models.CASCADE)
        placed = models.DateTimeField()

        class Meta:
            app_label = "shop"

    def request(alias, key):
        """Like Django's own handler, it closes the connection at the end."""
        with contextlib.closing(connections[alias]), transaction.atomic(using=alias):
            account = Account.objects.using(alias).get(pk=key)
            with transaction.atomic(using=alias):
                order = Order.objects.using(alias).create(account=account, placed=Now())
            order.refresh_from_db()
            account.orders_n += 1
            account.save()

    def visit(alias):
        key = Account.objects.using(alias).create().pk
        done[key], errors[alias, key] = 0, 0
        while not over.is_set():
            try:
                request(alias, key)
                done[key] += 1
            except DatabaseError:
                errors[alias, key] += 1

    def let_work():
        eventually(lambda: len(done), 2 * THREADS)
        goals = {key: n + 2 for key, n in done.items()}
        eventually(lambda: all(done[key] >= goal for key, goal in goals.items()), True)

    with connections["default"].schema_editor() as editor:
        editor.create_model(Account)
        editor.create_model(Order)
    for level in levels:
        done, errors, over = {}, {}, threading.Event()
        with ThreadPoolExecutor(2 * THREADS) as pool:
            results = pool.map(visit, [level + route for route in PORTS] * THREADS)
            try:
                kill_leaders(let_work)
            finally:
                over.set()
                list(results)
        for key, n in done.items():
            account = Account.objects.get(pk=key)
            assert account.orders_n == account.order_set.count() == n, "a request was lost or doubled"
        for route in PORTS:
            report(level + route, sum(n for (alias, _), n in errors.items() if alias == level + route))
    report("_replays", replays(f"127.0.0.1:{PORTS[REPLAY] + 1}")[""])


def replay_tpcc():
    script = Path(__file__).with_name("tpcc.lua")
    subprocess.run(sysbench(REPLAY, script, "prepare"), check=True, stdout=subprocess.DEVNULL)
    with subprocess.Popen(sysbench(REPLAY, script, f"--threads={THREADS}", "--time=0", "run"),
                          stdout=subprocess.DEVNULL) as load:
        kill_leaders(lambda: time.sleep(0.5))
        assert load.poll() is None, "a client got an error other than 1213 and 1205"
        load.kill()
    counts = replays(f"127.0.0.1:{PORTS[REPLAY] + 1}")
    report("", 100 * counts[""] / sum(counts.values()))
    report("_open", sum(counts.values()))
    checked = subprocess.run(sysbench(REPLAY, script, "check"), stdout=subprocess.DEVNULL)
    report("_violations", int(checked.returncode != 0))


def replay_careless():
    query = cluster.mysql("main")
    for statement in careless.SCHEMA:
        query(statement)
    clients = {route: [careless.Client(functools.partial(
        pymysql.connect, host="127.0.0.1", port=port, user="bench", password=PASSWORD, database="main",
        autocommit=True), f"{route} {i}") for i in range(THREADS)] for route, port in PORTS.items()}
    everyone = sum(clients.values(), [])
    with careless.working(everyone) as let_work:
        kill_leaders(lambda: let_work(everyone))
    for route, own in clients.items():
        found = careless.violations(cluster.mysql("main"), own, everyone)
        report(route, len(found.pop("half")))
        report(f"_ids{route}", len(found.pop("id twice")))
        report(f"_ignored{route}", sum(client.ignored for client in own))
        assert not any(found.values()), found


def replay_cost():
    def read_write(route, command):
        return sysbench(route, "oltp_read_write", "--table-size=200000", "--threads=16",
                        "--rand-type=uniform", f"--time={2 * SECONDS}", command)

    nodes = [int(path.read_text()) for path in work.glob("node*/droverd.pid")]
    servers_of = {route: [processes[route].pid, *nodes] for route in PORTS}
    for command in "prepare", "run":  # the second warms the nodes up
        subprocess.run(read_write(REPLAY, command), check=True, stdout=subprocess.DEVNULL)
    for pair in range(PAIRS):
        ns = take_turns({route: read_write(route, "run") for route in sorted(PORTS, reverse=pair % 2)},
                        servers_of)
        report("", 100 * (ns[REPLAY] / ns[PLAIN] - 1))
        for route, each in ns.items():
            report(f"_time{route}", each / 1000)


with contextlib.ExitStack() as stack:
    cluster.native(f"CREATE USER bench PASSWORD '{PASSWORD}' ROLE admin")
    processes = {route: stack.enter_context(start_proxy(route)) for route in PORTS}
    globals()[MEASUREMENT]()
