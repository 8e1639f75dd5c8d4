"""Evaluates an expression with PyMongo on a test's replica set, and prints the value.

  replica_set.py 'PORT PORT PORT' PASSWORD EXPRESSION

The expression may use `client` and the functions below.
"""
import sys
import time

import pymongo

PORTS = [int(port) for port in sys.argv[1].split()]
HOSTS = [f"127.0.0.1:{port}" for port in PORTS]
LOGIN = {"username": "root", "password": sys.argv[2]}
PATIENCE = {"serverSelectionTimeoutMS": 120000}

client = pymongo.MongoClient(HOSTS, replicaSet="rs", connect=False, **LOGIN, **PATIENCE)


def member(port, login=LOGIN):
    return pymongo.MongoClient("127.0.0.1", port, directConnection=True, **login, **PATIENCE)


def initiate():
    for port in PORTS:
        member(port, {}).admin.command("ping")
    first = member(PORTS[0], {}).admin
    first.command("replSetInitiate", {
        "_id": "rs", "members": [{"_id": i, "host": host} for i, host in enumerate(HOSTS)],
        "settings": {"electionTimeoutMillis": 4000, "heartbeatIntervalMillis": 500}})
    anybody = pymongo.MongoClient(HOSTS, replicaSet="rs", **PATIENCE)
    anybody.admin.command("createUser", "root", pwd=LOGIN["password"], roles=["root"])
    client.admin.command("createUser", "ann", pwd=LOGIN["password"], roles=["readWriteAnyDatabase"],
                         writeConcern={"w": 3})


def primary():
    return int(client.admin.command("hello")["me"].split(":")[1])


def secondaries():
    return sorted(set(PORTS) - {primary()})


def whole():
    """Waits until all members are up."""
    while any(m["state"] not in (1, 2) for m in client.admin.command("replSetGetStatus")["members"]):
        time.sleep(0.2)


def step_down():
    before = primary()
    client.admin.command("replSetStepDown", 15, secondaryCatchUpPeriodSecs=14)
    while primary() == before:
        time.sleep(0.2)


def replicate(on):
    """Stops or resumes replication to both secondaries."""
    for port in secondaries():
        member(port).admin.command("configureFailPoint", "stopReplProducer", mode="off" if on else "alwaysOn")


def secondary_finds(database):
    """Counts drover's reads on the secondaries, from the first call on."""
    databases = [member(port)[database] for port in secondaries()]
    for d in databases:
        d.command("profile", 2)
    return sum(d.system.profile.count_documents({"op": "query", "appName": "drover"}) for d in databases)


def tls_connections():
    return sum(sum(member(port).admin.command("serverStatus")["transportSecurity"].values())
               for port in PORTS)


value = eval(sys.argv[3])
if value is not None:
    print(value)
