"""Runs the same random requests of several users in a namespace with user shards and in one without.

Both must give the same results and errors. A request that needs two groups must be rejected by name in
the first, and is not sent to the second. Now and then the nodes are killed during a schema change.

With an odd seed, requests go to any node and are linearizable. With an even one, they go to one node
over HTTP and MySQL, and rely on its session consistency.

Arguments after those of python.sh: SEED STEPS KILLS
"""
import concurrent.futures
import json
import os
import random
import re
import signal
import sys
import time

from cluster import Cluster, Rejected, attempt, check, eventually, tolerate

cluster = Cluster(*sys.argv[1:4])
seed, steps, kills = map(int, sys.argv[5:8])
rng = random.Random(seed)
SHARDS = 3
BOTH = SHARDED, PLAIN = f"sharded{seed}", f"plain{seed}"
USERS = ["ann", "bob", "eve", "ivy", "joe"]
TABLES = ["notes", "todo"]
LEVEL = "linearizable" if seed % 2 else "session"
NODES = [1, 2, 3] if seed % 2 else [rng.randint(1, 3)]
sessions = {}


def http(namespace, user, node, sql, level=LEVEL):
    return cluster.http(sql, namespace, user, f"{user}-pass-1", node, {"X-Drover-Read": level})


def mysql(namespace, user, node, sql):
    """Statements are separated by "; ". Returns the results of all."""
    key = namespace, user, node
    if key not in sessions:
        sessions[key] = cluster.mysql(namespace, user, f"{user}-pass-1", node)
        sessions[key](f"SET drover_read_consistency = '{LEVEL}'")
    try:
        return [sessions[key](one) for one in sql.split("; ")]
    except Rejected:
        sessions[key]("ROLLBACK")
        raise


def native(namespace, _user, _node, sql):
    return cluster.native(sql, namespace, "--read", "linearizable")


def given_names(text):
    """Which user stores an index or trigger under its plain name depends on who shares a file."""
    return re.sub(r'\\?"([ig]\d)(@\w+)+\\?"|\b([ig]\d)(@\w+)+', lambda m: m[1] or m[3], text)


def outcome(protocol, namespace, user, node, sql):
    got = attempt(protocol, namespace, user, node, sql)
    if not isinstance(got, Rejected):
        return got
    return "error " + given_names(re.sub(r'"took":[\d.]+', "", str(got).replace(namespace, "NS")))


def define(table):
    columns = rng.choice(["v INT", "v INT DEFAULT 7", "v INT UNIQUE", "v INT, w TEXT DEFAULT 'w'"])
    exists = rng.choice(["", "IF NOT EXISTS "])
    return f"CREATE TABLE {exists}{table}(id INTEGER PRIMARY KEY, {columns}) WITH (TYPE = 'USER')"


def on_rows(table):
    k, v = rng.randint(1, 8), rng.randint(1, 30)
    return rng.choice([
        f"INSERT INTO {table}(id, v) VALUES({k}, {v})", f"INSERT INTO {table}(v) VALUES({v})",
        f"REPLACE INTO {table}(id, v) VALUES({k}, {v})", f"UPDATE {table} SET v = v + 31 WHERE id = {k}",
        f"DELETE FROM {table} WHERE id = {k}", f"SELECT * FROM {table} ORDER BY id",
        f"WITH c AS (SELECT v FROM {table}) SELECT count(*), max(v) FROM c"])


def own_schema(protocol, table):
    n = rng.randint(1, 2)
    body = ("BEFORE INSERT ON {0} FOR EACH ROW SET NEW.v = NEW.v + 100" if protocol is mysql else
            "BEFORE DELETE ON {0} WHEN OLD.id = 2 BEGIN SELECT RAISE(ABORT, 'kept'); END").format(table)
    drops = [f"DROP INDEX i{n}" + f" ON {table}" * (protocol is mysql),
             f"DROP TRIGGER g{n}", f"DROP TRIGGER IF EXISTS g{n}"]
    # The admin would drop the object of whichever user stores it under that name.
    return rng.choice([
        f"ALTER TABLE {table} ADD COLUMN c{n} INT DEFAULT {n}", f"ALTER TABLE {table} DROP COLUMN c{n}",
        f"CREATE UNIQUE INDEX i{n} ON {table}(v)", f"CREATE TRIGGER g{n} {body}",
        *drops * (protocol is not native)])


def spanning(protocol, table):
    """Needs both a per-user table and the shared one."""
    texts = [f"SELECT * FROM tags JOIN {table} USING(id)", f"INSERT INTO tags(v) SELECT v FROM {table}",
             f"DELETE FROM {table} WHERE id IN (SELECT id FROM tags)",
             f"CREATE TABLE copy AS SELECT * FROM {table}"]
    if protocol is mysql:
        texts += [f"BEGIN; DELETE FROM {table}; DELETE FROM tags; COMMIT",
                  f"BEGIN; DELETE FROM tags; DELETE FROM {table}; COMMIT",
                  f"CREATE TRIGGER x AFTER INSERT ON {table} FOR EACH ROW DELETE FROM tags"]
    elif protocol is http:
        texts += [f"DELETE FROM tags; DELETE FROM {table}", f"DELETE FROM {table}; DROP TABLE IF EXISTS tags",
                  f"DELETE FROM {table}; CREATE TABLE IF NOT EXISTS fresh(a)",
                  f"CREATE TRIGGER x AFTER INSERT ON {table} BEGIN DELETE FROM tags; END"]
    return rng.choice(texts)


def request(protocol, defined):
    """Returns the text, and whether it spans groups."""
    table, dice = rng.choice(TABLES), rng.random()
    if dice < (0.02 if table in defined else 0.5):
        return define(table), False
    dice = rng.random()
    if dice < 0.03:
        return f"DROP TABLE {rng.choice(['', 'IF EXISTS '])}{table}", False
    if dice < 0.1 and table in defined:
        return spanning(protocol, table), True
    if dice < 0.3:
        return own_schema(protocol, table), False
    if dice < 0.4:
        return on_rows("tags"), False
    if dice < 0.5 and protocol is native:
        return on_rows(f'"{table}@{rng.choice(USERS)}"'), False
    if dice < 0.5 and protocol is mysql:
        return rng.choice([f"DESCRIBE {table}", f"TRUNCATE {table}",
                           f"INSERT INTO {table}(v) VALUES(99); SELECT LAST_INSERT_ID(), ROW_COUNT()",
                           f"PREPARE s FROM 'SELECT v FROM {table} WHERE id = ?'; EXECUTE s USING 1"]), False
    if dice < 0.7 and protocol is not native:
        # The first statement makes sure that the MySQL transaction is not the tables' first use.
        other = rng.choice(TABLES)
        both = f"{on_rows(table)}; {on_rows(other)}"
        end = rng.choice(["COMMIT", "ROLLBACK"])
        return f"SELECT 1 FROM {table}, {other} WHERE 0; " + (
            f"BEGIN; {both}; {end}" if protocol is mysql else both), False
    return on_rows(table), False


def definitions(namespace):
    rows = http(namespace, "ann", 1, "SELECT name FROM sqlite_schema WHERE name GLOB '*@'", "linearizable")
    return {name[:-1] for (name,) in rows}


def users_tables(namespaces):
    """What is stored, read without any routing."""
    found = {}
    for namespace in namespaces:
        for name, sql in native(namespace, "", 0, "SELECT name, sql FROM sqlite_schema "
                                "WHERE type = 'table' AND name GLOB '*@?*'"):
            assert name not in found, f"{name} is in two shards"
            found[name] = sql, native(namespace, "", 0, f'SELECT * FROM "{name}" ORDER BY id')
    return found


def kill_during_change(defined):
    """The oracle follows what the parent's definition says afterwards. Returns a difference, or None."""
    table = rng.choice(sorted(defined) or TABLES)
    sql = f"DROP TABLE {table}" if table in defined else define(table)
    node = rng.choice(NODES)
    directory = os.path.dirname(cluster.ini)
    pids = [int(open(f"{directory}/node{n}/droverd.pid").read()) for n in (1, 2, 3)]
    # An open transaction keeps one shard from following, so that the kill often comes in between.
    if table in defined and rng.random() < 0.7:
        user = rng.choice(USERS)
        for namespace in BOTH:
            mysql(namespace, user, node, f"SELECT 1 FROM {table}")
        tolerate("kept", mysql, SHARDED, user, node, f"BEGIN; REPLACE INTO {table}(id) VALUES(1)")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        sent = pool.submit(http, SHARDED, "ann", node, sql)
        time.sleep(rng.random() * 0.05)
        for pid in pids:
            os.kill(pid, signal.SIGKILL)
        acknowledged = sent.exception() is None
    sessions.clear()
    eventually(lambda: bool(cluster.run("start", "all")), True)
    for n in 1, 2, 3:
        for namespace in BOTH:
            eventually(lambda: http(namespace, "ann", n, "SELECT 1", "linearizable"), [("1",)])
    done = (table in definitions(SHARDED)) != (table in defined)
    if done:
        http(PLAIN, "ann", node, sql)
    if acknowledged and not done:
        return f"{sql} was acknowledged and lost"
    # Whatever is still left in the shards must be out of reach.
    for user in USERS:
        for text in f"SELECT * FROM {table} ORDER BY id", "DROP TRIGGER g1", "DROP TRIGGER g2":
            protocol = rng.choice([http, mysql])
            got, wanted = (outcome(protocol, namespace, user, node, text) for namespace in BOTH)
            if got != wanted:
                return f"after an interrupted {sql}, {protocol.__name__} {user}: {text}: {got}, not {wanted}"
    eventually(lambda: leftovers(table), 0)
    return None


def leftovers(table):
    if table in definitions(SHARDED):
        return 0
    return sum(len(native(f"{SHARDED}~{n}", "", 0,
                          f"SELECT 1 FROM sqlite_schema WHERE name GLOB '{table}@?*'"))
               for n in range(1, SHARDS + 1))


def run():
    """Returns the first difference, with the requests before it."""
    history, defined = [], set()
    kill_at = {steps * (i + 1) // (kills + 1) for i in range(kills)}
    succeeded = 0
    for step in range(steps):
        if step in kill_at:
            history.append("kill")
            if lost := kill_during_change(defined):
                return lost
            defined = definitions(PLAIN)
        protocol = rng.choices([http, mysql, native], [5, 5, seed % 2])[0]
        user, node = rng.choice(USERS), rng.choice(NODES)
        sql, spans = request(protocol, defined)
        history.append(f"{protocol.__name__} {user} n{node}: {sql}")
        if spans:
            for namespace in BOTH:  # whether or not a rejected request makes the user's table
                protocol(namespace, user, node, "SELECT 1 FROM " + re.search("|".join(TABLES), sql)[0])
        got = outcome(protocol, SHARDED, user, node, sql)
        if spans:
            wanted = got if "cannot span user shards" in str(got) else "an error that names user shards"
        else:
            wanted = outcome(protocol, PLAIN, user, node, sql)
        if got != wanted:
            return json.dumps([f"step {step}", got, wanted, *history[:-4:-1]], default=str)
        succeeded += not isinstance(got, str)
        if re.match("(CREATE|DROP) TABLE", sql):
            defined = definitions(PLAIN)
    return None if succeeded > steps / 3 else f"only {succeeded} requests succeeded"


cluster.native(f"CREATE NAMESPACE {SHARDED} WITH (USER_SHARDS = {SHARDS}); CREATE NAMESPACE {PLAIN}")
for name in BOTH:
    cluster.native("CREATE TABLE tags(id INTEGER PRIMARY KEY, v INT)", name)
    http(name, "ann", NODES[0], "SELECT * FROM tags", "linearizable")
check(f"seed {seed}: {steps} requests give the same with and without user shards", run(), None)
stored = users_tables([PLAIN])
check(f"seed {seed}: the shards store the same tables, and no others",
      eventually(lambda: users_tables(f"{SHARDED}~{n}" for n in range(1, SHARDS + 1)), stored), stored)
check(f"seed {seed}: and the parent has none", users_tables([SHARDED]), {})
for text in "SELECT * FROM tags", "SHOW TABLES", "SHOW TRIGGERS":
    for user in "ann", "root":
        def listing(namespace):
            rows = cluster.mysql(namespace, user, "" if user == "root" else "ann-pass-1")(text)
            return sorted(given_names(repr(row[:5])) for row in rows)
        wanted = listing(PLAIN)
        check(f"seed {seed}: {text} by {user}", eventually(lambda: listing(SHARDED), wanted), wanted)
