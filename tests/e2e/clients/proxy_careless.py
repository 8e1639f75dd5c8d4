"""careless.py while nodes are killed, frozen and cut off (tests/e2e/proxy/proxy_careless.t)."""
import functools
import itertools
import os
import random
import sys
import time

import careless
import pymysql
from cluster import check, replays
from proxied import PASSWORD, Proxy, await_health, cluster, create_accounts, direct

SEED, FAULTS = sys.argv[5], 60 if os.environ.get("THOROUGH") else 6
METRICS = f"127.0.0.1:{cluster.base_port + 20}"
rng = random.Random(SEED)
connect = functools.partial(pymysql.connect, user="app", password=PASSWORD, database="main", autocommit=True,
                            read_timeout=200)


def kill():
    cluster.run("kill", "leader", "--yes")
    yield
    cluster.run("start", "all")


def freeze():
    cluster.run("pause", "leader", "--yes")
    yield
    cluster.run("resume", "all")


def cut_off():
    cluster.run("partition", "isolate", "leader", "--for", "10m", "--yes")
    yield
    cluster.run("heal")


def transfer_and_kill():
    """The second fault meets the replays that the first has caused."""
    node = rng.randint(1, 3)
    cluster.run("transfer", node)
    time.sleep(rng.random() * 0.01)
    cluster.run("kill", node, "--yes")
    yield
    cluster.run("start", "all")


create_accounts()
proxy = Proxy("proxy", "--metrics", METRICS)
for statement in careless.SCHEMA:
    direct(1).must(statement)
routes = {"with replay": [functools.partial(connect, unix_socket=proxy.path)] * 6,
          "without replay": [functools.partial(connect, unix_socket=proxy.path,
                                               init_command="SET drover_transaction_replay = OFF")] * 3,
          "without the proxy": [functools.partial(connect, host="127.0.0.1", port=cluster.base_port + offset)
                                for offset in (3, 7, 11)]}
clients = {route: [careless.Client(each, f"{SEED} {route} {i}") for i, each in enumerate(connects)]
           for route, connects in routes.items()}
everyone = sum(clients.values(), [])
with careless.working(everyone) as let_work:
    for fault in itertools.islice(itertools.cycle((kill, transfer_and_kill, freeze, kill, cut_off)), FAULTS):
        let_work(everyone)
        for _ in fault():
            let_work(clients["with replay"])
        await_health()

for route, own in clients.items():
    for what, tickets in careless.violations(direct(1).must, own, everyone).items():
        check(f"{route}: no ticket has the fault '{what}' (SEED={SEED})", tickets, [])
check("transactions were replayed", replays(METRICS)[""] > 0, True)
check("and others have ignored errors", sum(client.ignored for client in everyone) > 0, True)
