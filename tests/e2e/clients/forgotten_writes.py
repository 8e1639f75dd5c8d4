"""Writes that are repeated while the table of clients is full (tests/e2e/replication/forgotten_writes.t).

Sessions are on n1, but write to a database that n2 leads, as in proxy_repeats.py. The fence repeats the write
of a proxy's session, and n1 itself that of a direct one.
"""
import http.client
import json
import signal
import time
from base64 import b64encode

from cluster import attempt, check, check_error, eventually
from proxied import PASSWORD, Proxy, cluster, create_accounts, direct, lead, settled

UNKNOWN = 1105


def fill():
    """More clients write than the nodes remember."""
    for _ in range(110):
        direct(2).must("INSERT INTO far.visit VALUES (1)")


def prepared(session):
    session.must("SET drover_read_consistency = 'session'")  # planning then needs no leader
    session.must("INSERT INTO far.payment VALUES (0)")
    return session


def pay(session, number):
    return session.later(f"INSERT INTO far.payment VALUES ({number})")


def payments(number):
    return direct(2).value(f"SELECT COUNT(*) FROM far.payment WHERE n = {number}")


def cut(*links):
    for link in links:
        cluster.run("fault", "add", link, "cut", "--yes")


def forwarded_response_is_lost():
    session = prepared(direct(1))
    cut("n2>n1")
    result = pay(session, 1)
    eventually(lambda: payments(1), 1)
    fill()
    cluster.run("fault", "clear")
    check("a node does not repeat a forgotten write", (result.result(), payments(1)), (UNKNOWN, 1))


def node_of_proxy_fails():
    session, other = (prepared(settled(proxy.connect(), 1)) for _ in range(2))
    cut("n2>n1")
    result = pay(session, 2)
    eventually(lambda: payments(2), 1)
    proxy.process.send_signal(signal.SIGSTOP)
    cluster.run("kill", "n1", "--yes")
    fill()
    pending = pay(other, 3)  # no node has received it, and its session's earlier write is forgotten
    proxy.process.send_signal(signal.SIGCONT)
    check("the proxy does not repeat a forgotten write", (result.result(), payments(2)), (UNKNOWN, 1))
    check("its session goes on", (pay(session, 4).result(), payments(4)), (1, 1))
    check("a write that was not done succeeds", (pending.result(), payments(3)), (1, 1))
    cluster.run("start", "n1")
    cluster.run("fault", "clear")
    lead(2, 1, 2)


def forwarded_request_is_lost():
    session = prepared(direct(1))
    fill()
    time.sleep(0.6)  # a restarted leader allows for a difference between the clocks
    cut("n1>n2", "n1>n3")
    result = pay(session, 5)
    cluster.run("kill", "n2", "n3", "--yes")
    cluster.run("start", "n2", "n3")
    cluster.run("fault", "clear")
    check("so it does at a leader that has restarted since", (result.result(), payments(5)), (1, 1))


def key_is_forgotten():
    def post():
        return cluster.http("INSERT INTO payment VALUES (6)", "far", "boss", PASSWORD, 2, key)

    key = {"Idempotency-Key": "six"}
    post()
    fill()
    lookup = http.client.HTTPConnection("127.0.0.1", cluster.base_port + 6)
    login = b64encode(f"boss:{PASSWORD}".encode()).decode()
    lookup.request("GET", "/v1/api/sql?namespace_id=far", headers={"Authorization": f"Basic {login}", **key})
    check("the outcome of a forgotten key is unknown", json.load(lookup.getresponse())["outcome"], "unknown")
    check_error("and resending it does not claim that it was not executed", attempt(post), "check the data")


create_accounts()
lead(2, 1, 2)
direct(2).must("CREATE DATABASE far; CREATE TABLE far.payment (n INT); CREATE TABLE far.visit (n INT)")
assert direct(2).value("SELECT group_id FROM system.namespaces WHERE name = 'far'") == 2
proxy = Proxy()
key_is_forgotten()
forwarded_response_is_lost()
node_of_proxy_fails()
forwarded_request_is_lost()
