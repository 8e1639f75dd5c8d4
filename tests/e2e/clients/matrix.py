"""Every kind of table through every protocol, followed through everything that copies data.

Usage: matrix.py DROVER CLUSTER_INI BASE_PORT DIRECTORY

Node 1 is the voter, node 2 a running replica, node 3 a replica that is stopped. Each
cell (kind, protocol) has a table of its own, which ann and bob write to through that protocol.
The expected rows are written out in this file.
"""
import json
import os
import re
import sys

from cluster import Cluster, Rejected, attempt, check, content, eventually

PROTOCOLS = ["native", "http", "mysql"]
USERS = ["ann", "bob"]
PASSWORD = "matrix-pass-1"

# Kind: its definition, and the protocol that creates it (None: the cell's own).
KINDS = {
    "plain": ("CREATE TABLE {t}(id INTEGER PRIMARY KEY, v TEXT)", "native"),
    "mysql": ("CREATE TABLE {t}(id INT AUTO_INCREMENT PRIMARY KEY, v VARCHAR(20), UNIQUE KEY(v))"
              " COLLATE utf8mb4_unicode_ci", "mysql"),
    "peruser": ("CREATE TABLE {t}(id INTEGER PRIMARY KEY, v TEXT) WITH (TYPE = 'USER')", None),
    "fts5": ("CREATE VIRTUAL TABLE {t} USING fts5(id UNINDEXED, v)", None),
    "fulltext": ("CREATE TABLE {t}(id INT PRIMARY KEY, v TEXT, FULLTEXT(v))", "mysql"),
    "temporary": ("CREATE TEMPORARY TABLE {t}(id INTEGER PRIMARY KEY, v TEXT)", None),
}
# The cells that do not work, and their error.
UNSUPPORTED = {
    ("temporary", "native"): "TEMP.* not supported",
    ("temporary", "http"): "NOT_SUPPORTED.*TEMP",
}
NO_TABLE = "no such table|doesn't exist"
# A search for the word "changed", by kind and reading protocol.
SEARCHES = {
    **{("fts5", reader): "SELECT id, v FROM {t}('changed')" for reader in ("native", "http")},
    ("fts5", "mysql"): "SELECT id, v FROM {t} WHERE {t} MATCH 'changed'",
    ("fulltext", "mysql"): "SELECT id, v FROM {t} WHERE MATCH(v) AGAINST('changed' IN BOOLEAN MODE)",
}

# Phase: the writes of each user, and the rows that each has written and kept after them.
PHASES = {
    "backup": ({"ann": ["INSERT INTO {t}(id, v) VALUES(1, 'one'), (2, 'two'), (3, 'three')"],
                "bob": ["INSERT INTO {t}(id, v) VALUES(7, 'seven')"]},
               {"ann": [(1, "one"), (2, "two"), (3, "three")], "bob": [(7, "seven")]}),
    "point": ({"ann": ["UPDATE {t} SET v = 'changed é' WHERE id = 1", "DELETE FROM {t} WHERE id = 2"],
               "bob": ["INSERT INTO {t}(id, v) VALUES(8, 'eight')"]},
              {"ann": [(1, "changed é"), (3, "three")], "bob": [(7, "seven"), (8, "eight")]}),
    "later": ({"ann": ["DELETE FROM {t} WHERE id = 3"], "bob": ["DELETE FROM {t} WHERE id = 7"]},
              {"ann": [(1, "changed é")], "bob": [(8, "eight")]}),
    "last": ({"ann": ["INSERT INTO {t}(id, v) VALUES(4, 'four')"], "bob": []},
             {"ann": [(1, "changed é"), (4, "four")], "bob": [(8, "eight")]}),
}

cluster = Cluster(*sys.argv[1:4])
os.chdir(sys.argv[4])
sessions = {}
cells = []


def execute(protocol, user, sql, namespace="main", node=1):
    if protocol == "native":
        own = Cluster(cluster.drover, f"{os.path.dirname(cluster.ini)}/{user}.ini", cluster.base_port)
        return own.native(sql, namespace, node, *(["--read", "stale"] if node > 1 else []))
    if protocol == "http":
        return cluster.http(sql, namespace, user, PASSWORD, node)
    if (user, namespace, node) not in sessions:
        sessions[user, namespace, node] = cluster.mysql(namespace, user, PASSWORD, node)
    return sessions[user, namespace, node](sql)


def query(*arguments):
    return sorted((int(number), text) for number, text in execute(*arguments))


def fails(pattern, function, *arguments):
    """True, or what happened instead of the error."""
    said = attempt(function, *arguments)
    return isinstance(said, Rejected) and bool(re.search(pattern, str(said), re.S)) or said


def visible(kind, user, phase):
    rows = PHASES[phase][1]
    return rows[user] if kind in ("peruser", "temporary") else sorted(rows["ann"] + rows["bob"])


def create():
    for user in USERS:
        cluster.run("user", "add", user, "--role", "writer")
        cluster.native(f"ALTER USER {user} PASSWORD '{PASSWORD}'")
    wait_for(1)
    for kind, (definition, creator) in KINDS.items():
        for protocol in PROTOCOLS:
            sql = definition.format(t=f"{kind}_{protocol}")
            if (kind, protocol) in UNSUPPORTED:
                check(f"{kind} table, {protocol}: rejected",
                      fails(UNSUPPORTED[kind, protocol], execute, protocol, "ann", sql), True)
                continue
            creators = USERS if kind == "temporary" else ["ann"]
            said = [attempt(execute, creator or protocol, user, sql) for user in creators]
            check(f"{kind} table, {protocol}: created", said, [[]] * len(creators))
            cells.append((kind, protocol, f"{kind}_{protocol}"))


def write(phase):
    for kind, protocol, table in cells:
        said = [attempt(execute, protocol, user, "; ".join(statements).format(t=table))
                for user, all_of_user in PHASES[phase][0].items() if all_of_user
                for statements in ([[s] for s in all_of_user] if protocol == "mysql" else [all_of_user])]
        check(f"{kind} table, {protocol}: writes up to '{phase}'", [s for s in said if s != []], [])


def read(what, phase, namespace="main", node=1):
    """Reads each cell through every protocol."""
    for kind, protocol, table in cells:
        got, wanted = {}, {}
        for reader in PROTOCOLS:
            for user in USERS if kind in ("peruser", "temporary") else ["ann"]:
                arguments = (reader, user, f"SELECT id, v FROM {table}", namespace, node)
                if kind == "temporary" and (reader, namespace, node) != ("mysql", "main", 1):
                    got[reader, user], wanted[reader, user] = fails(NO_TABLE, query, *arguments), True
                else:
                    got[reader, user] = attempt(query, *arguments)
                    wanted[reader, user] = visible(kind, user, phase)
            if (kind, reader) in SEARCHES:
                search = SEARCHES[kind, reader].format(t=table)
                got[reader, "search"] = attempt(query, reader, "ann", search, namespace, node)
                wanted[reader, "search"] = [] if phase == "backup" else [(1, "changed é")]
        check(f"{kind} table, {protocol}: {what}", {k: v for k, v in got.items() if v != wanted[k]}, {})


def follow_feed(phase):
    """Builds the tables from the change feed alone."""
    text = cluster.run("wal", 1, "--group", 1, "--from", 1, "-o", "json")
    tables = {}
    for line in map(json.loads, text.splitlines()):
        # Of an FTS5 table, only the content is of interest, not the index.
        if line["op"] in ("insert", "update", "delete") and not line["table"].endswith(("_data", "_idx")):
            rows, key = tables.setdefault(line["table"], {}), str(line["key"])
            if line["op"] == "delete":
                del rows[key]
            else:
                rows[key] = {**rows.get(key, {}), **line["after"]}

    def rows_of(table, number="id", value="v"):
        return sorted((row[number], row[value]) for row in tables.get(table, {}).values())
    for kind, protocol, table in cells:
        if kind == "temporary":
            got, wanted = table in text, False
        elif kind == "peruser":
            got = [rows_of(table), *(rows_of(f"{table}@{user}") for user in USERS)]
            wanted = [[], *(visible(kind, user, phase) for user in USERS)]
        else:
            got = rows_of(f"{table}_content", "c0", "c1") if kind == "fts5" else rows_of(table)
            wanted = visible(kind, "ann", phase)
        check(f"{kind} table, {protocol}: change feed", got, wanted)
    with open("feed", "w") as feed:
        feed.write(text)


def wait_for(node):
    """Waits until a node has everything that was written so far."""
    mark = cluster.native("INSERT INTO marks VALUES(NULL, '') RETURNING id")[0][0]
    for protocol in PROTOCOLS:
        for user in USERS:
            eventually(lambda: query(protocol, user, f"SELECT id, v FROM marks WHERE id = {mark}",
                                     "main", node), [(mark, "")])


def restore(what, phase, namespace, *arguments):
    cluster.run("restore", "backup.db", "-d", namespace, *arguments)
    read(what, phase, namespace)


def first_index():
    cluster.run("snapshot", 1)
    nodes = json.loads(cluster.run("status", "-o", "json", allowed=range(10)))["nodes"]
    return next(group["first_index"] for group in nodes[0]["groups"] if group["group"] == 1)


def start_from_snapshot():
    for _ in range(30):
        cluster.http("INSERT INTO filler VALUES(randomblob(100000))", "main", "ann", PASSWORD)
    check("the log is truncated", eventually(lambda: first_index() > 1, True), True)
    cluster.run("start", 3)
    wait_for(3)


cluster.native("CREATE TABLE marks(id INTEGER PRIMARY KEY, v TEXT); CREATE TABLE filler(v)")
create()
write("backup")
cluster.backup("main", "backup.db")
check("the backup has no temporary table", [key for key in content("backup.db") if "temporary" in key], [])
write("point")
point = cluster.backup("main", "point.db")
write("later")
read("leader", "later")
follow_feed("later")
wait_for(2)
read("replica", "later", node=2)
restore("backup", "backup", "plain")
restore("point-in-time restore from the log", "point", "from_log", "--until", point)
restore("point-in-time restore from a saved feed", "point", "from_feed", "--until", point,
        "--changes", "feed")
start_from_snapshot()
write("last")
wait_for(3)
read("snapshot and the changes after it", "last", node=3)
