"""The cases of whole_rows.t. Arguments: DROVER CLUSTER-FILE BASE-PORT DIRECTORY SEED ROUNDS.

Random writes go over HTTP, MySQL and the native protocol. A consumer keeps its own copy from the
events alone, checks each `before` against it, and compares it with SELECT after each round.
"""
import base64
import json
import random
import sys
import urllib.request
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cluster import Cluster, attempt, check, check_error, content, differences, eventually, tolerate

cluster = Cluster(*sys.argv[1:4])
DIRECTORY, SEED, ROUNDS = Path(sys.argv[4]), int(sys.argv[5]), int(sys.argv[6])
REPLICA, FILTERED = 4, 5
ADMIN, ANN, BOB = ("adm", "adm-pass-12"), ("ann", "ann-pass-12"), ("bob", "bob-pass-12")
rng = random.Random(SEED)

SQLITE_TYPES = ("INTEGER", "REAL", "TEXT", "BLOB", "NUMERIC", "")
SQLITE_VALUES = ("NULL", "1", "2", "2.0", "0.5", "'3'", "'é'", "''", "x'00ff'", "9007199254740993", "1e300")
MYSQL_TYPES = ("INT", "DOUBLE", "DECIMAL(8,2)", "VARCHAR(20)", "BLOB", "BIGINT UNSIGNED")
MYSQL_VALUES = ("NULL", "1", "2", "2.50", "'3'", "77")


def http(sql, namespace="app", login=ADMIN):
    return cluster.http(sql, namespace, *login, node=rng.randint(1, 3))


def feed(first, node="leader", namespace="app"):
    lines = cluster.run("wal", node, "-o", "json", "-d", namespace, "--from", first).splitlines()
    return [line for line in map(json.loads, lines) if line["op"] in ("insert", "update", "delete")]


def position():
    nodes = json.loads(cluster.run("status", "-o", "json", allowed=range(10)))["nodes"]
    return max(group["committed"] for node in nodes if node["state"] == "up" for group in node["groups"]
               if group["group"] == 1)


def http_feed(first, last, login):
    """The row events up to and including the entry `last`, which must have one."""
    request = urllib.request.Request(
        f"http://127.0.0.1:{cluster.base_port + 2}/v1/api/wal?namespace_id=app&from={first}",
        headers={"Authorization": "Basic " + base64.b64encode(":".join(login).encode()).decode()})
    events = []
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=120) as response:
        for line in response:
            event = json.loads(line[5:]) if line.startswith(b"data:") else {}
            if "key" in event:
                events.append(event)
            if event.get("seq") == last and event.get("last"):
                return events


def images(events):
    return [(event["table"], event.get("whole"), repr(event["before"]), repr(event["after"]))
            for event in events]


class Table:
    """It has a key `k`, a parent's key `p`, and random further columns."""

    def __init__(self, name, parent):
        self.name, self.mysql = name, name.startswith("m")
        self.columns = [f"c{i}" for i in range(rng.randint(1, 4))]
        self.types, self.values = (MYSQL_TYPES, MYSQL_VALUES) if self.mysql else (SQLITE_TYPES, SQLITE_VALUES)
        self.generated = ["g", "v"] if self.mysql else ["g"]  # SQLite does not store v
        key = rng.choice(("INT PRIMARY KEY", "INT UNIQUE") if self.mysql else
                         ("INTEGER PRIMARY KEY", "INT UNIQUE", "PRIMARY KEY", "REAL PRIMARY KEY"))
        without = key in ("PRIMARY KEY", "REAL PRIMARY KEY")
        self.rowid = key == "INT UNIQUE"
        parts = [f"{column} {rng.choice(self.types)}" for column in self.columns]
        parts += ["p INT", f"g {'DOUBLE' if self.mysql else rng.choice(SQLITE_TYPES)} AS (k * 2) STORED",
                  f"v {'DOUBLE' if self.mysql else rng.choice(SQLITE_TYPES)} AS (k + 1) VIRTUAL"]
        rng.shuffle(parts)
        parts.insert(0 if key == "INTEGER PRIMARY KEY" else rng.randint(0, len(parts)), f"k {key}")
        if parent:
            parts.append(f"FOREIGN KEY(p) REFERENCES {parent}(k) ON UPDATE CASCADE ON DELETE "
                         + rng.choice(("CASCADE", "SET NULL")))
        self.sql = f"CREATE TABLE {name}({', '.join(parts)}){' WITHOUT ROWID' if without else ''}"

    def add_column(self):
        self.columns.append(f"c{len(self.columns)}")
        kind = rng.choice([kind for kind in self.types if not (self.mysql and kind == "BLOB")])
        default = rng.choice(self.values)
        return f"ALTER TABLE {self.name} ADD COLUMN {self.columns[-1]} {kind} DEFAULT {default}"

    def write(self, mysql):
        def key():
            return rng.randint(1, 12)

        column, value = rng.choice(self.columns), rng.choice(self.values)
        where = rng.choice((f"k = {key()}", f"k % 3 = {key() % 3}"))
        into = f"INTO {self.name}(k, p, {column}) VALUES({key()}, {rng.choice(('NULL', key()))}, {value})"
        upsert = "ON DUPLICATE KEY UPDATE" if mysql else "ON CONFLICT(k) DO UPDATE SET"
        return rng.choice((f"INSERT {into}", f"REPLACE {into}", f"REPLACE {into}",
                           f"INSERT {into} {upsert} {column} = {rng.choice(self.values)}",
                           f"UPDATE {self.name} SET {column} = {value} WHERE {where}",
                           f"UPDATE {self.name} SET k = {key()} WHERE k = {key()}",
                           f"DELETE FROM {self.name} WHERE k = {key()}"))

    def select(self):
        """The rows, with the JSON values that the feed's documentation prescribes."""
        names = ["k", "p", *self.columns, *self.generated] + ["rowid"] * self.rowid
        cells = ", ".join(f"typeof({c}), iif(typeof({c}) = 'real', quote({c}), hex({c}))" for c in names)
        decode = {"null": lambda text: None, "integer": lambda text: int(bytes.fromhex(text)), "real": float,
                  "text": lambda text: bytes.fromhex(text).decode(),
                  "blob": lambda text: {"hex": text.lower()}}
        return Counter(frozen({name: decode[row[2 * i]](row[2 * i + 1]) for i, name in enumerate(names)})
                       for row in cluster.native(f"SELECT {cells} FROM {self.name}", "app"))


def frozen(row):
    return repr(sorted(row.items()))  # tells 1 from 1.0


def consume(copy, events):
    """Applies the events; returns those that do not fit."""
    wrong = []
    for event in events:
        rows, before, after = copy.setdefault(event["table"], Counter()), event["before"], event["after"]
        fits = event.get("whole") and (not before or rows[frozen(before)] == 1)
        if not fits or frozen(event["key"]) != frozen({name: (before or after)[name]
                                                       for name in event["key"]}):
            wrong.append(event)
        rows.subtract([frozen(before)] if before else [])
        rows.update([frozen(after)] if after else [])
    return wrong


# Random values may violate keys.
VIOLATION = r"constraint failed|^\((1048|1062|1451|1452),"


def random_writes(tables, sessions):
    """The first session is in a transaction, which the other writes park."""
    held = rng.choice([table for table in tables if table.mysql])
    for _ in range(4):
        sessions[0]("BEGIN")
        for _ in range(4):
            tolerate(VIOLATION, sessions[0], held.write(True))
            tolerate(VIOLATION, http, rng.choice([table for table in tables if not table.mysql]).write(False))
        sessions[0](rng.choice(("COMMIT", "COMMIT", "COMMIT", "ROLLBACK")))
    for i in range(100):
        table = rng.choice(tables)
        if table.mysql and rng.random() < 0.7:
            tolerate(VIOLATION, rng.choice(sessions), table.write(True))
        else:
            tolerate(VIOLATION, http if i % 25 else lambda sql: cluster.native(sql, "app"),
                     table.write(False))


def random_rounds():
    tables = [Table("t0", None), Table("t1", "t0"), Table("t2", None), Table("t3", "t2"),
              Table("m0", None), Table("m1", "m0"), Table("m2", None)]
    sessions = [cluster.mysql("app", node=node) for node in (1, 2, 3)]
    for table in tables:
        (sessions[0] if table.mysql else http)(table.sql)
    http("CREATE TRIGGER tr AFTER DELETE ON t0 BEGIN UPDATE t2 SET c0 = old.c0 WHERE k = old.k; END")
    sessions[0]("CREATE TRIGGER mr AFTER INSERT ON m0 FOR EACH ROW UPDATE m2 SET p = NEW.k WHERE k = NEW.k")
    first = cluster.backup("app", DIRECTORY / "start.db") + 1
    copy, events, wrong, different = {}, [], [], []
    for _ in range(ROUNDS):
        start = position() + 1
        random_writes(tables, sessions)
        new = feed(start)
        events += new
        wrong += consume(copy, new)
        for table in tables:
            rows, own = table.select(), +copy.get(table.name, Counter())
            different += [(table.sql, rows - own, own - rows)] * (rows != own)
        for table in rng.sample(tables, 2):  # a schema change has no row events
            (sessions[0] if table.mysql else http)(table.add_column())
            copy[table.name] = table.select()
    check("the writes have changed rows in all ways", {event["op"] for event in events},
          {"insert", "update", "delete"})
    check("each old row is the consumer's", wrong[:2], [])
    check("the consumer's copy equals the tables", different[:1], [])
    return first, events


def other_readers(first, events):
    wanted = images(events)
    check("HTTP has the same rows", images(http_feed(first, events[-1]["seq"], ADMIN)), wanted)
    check("so has a replica", eventually(lambda: images(feed(first, node=REPLICA)), wanted), wanted)
    own = [image for image in wanted if image[0] == "t0"]
    check("a filtered replica has its table's",
          eventually(lambda: images(feed(first, node=FILTERED)), own), own)
    lines = [line.split("\t") for line in
             cluster.run("wal", "leader", "-d", "app", "-o", "tsv", "--from", first).splitlines()[1:]]
    check("TSV has both rows",
          [(line[4], True, *map(repr, json.loads(line[7]))) for line in lines if line[6] != "\\N"], wanted)


def restores(first):
    def differs(name):
        cluster.backup(name, DIRECTORY / f"{name}.db")
        return differences(content(DIRECTORY / f"{name}.db"), content(DIRECTORY / "app.db"))

    cluster.backup("app", DIRECTORY / "app.db")
    (DIRECTORY / "feed").write_text(cluster.run("wal", "leader", "-o", "json", "--from", first))
    cluster.run("restore", DIRECTORY / "start.db", "-d", "replayed", "--changes", DIRECTORY / "feed")
    check("a replay of the feed gives the same tables", differs("replayed"), [])
    cluster.run("backup", "now")
    cluster.run("restore", DIRECTORY / "repository", "--only", "app", "-d", "continuous",
                "--key-file", Path(cluster.ini).parent / "keys/backup.key")
    check("and so does the continuous backup", differs("continuous"), [])


def shown_to_people():
    http("CREATE TABLE sheep(id INTEGER PRIMARY KEY, name, age); INSERT INTO sheep VALUES(1, 'Dolly', 3);"
         "UPDATE sheep SET age = 4; DELETE FROM sheep")
    young, old = "(name='Dolly' age=3)", "(name='Dolly' age=4)"
    wanted = [f"after {young}", f"before {young} after {old}", f"before {old}"]
    check("the table format has both rows", eventually(lambda: [
        line.split("id=1: ")[1] for line in cluster.run("wal", 1, "-t", "sheep").splitlines()
        if "id=1" in line],
        wanted), wanted)
    found = cluster.run("search", "wal", "table:sheep", "key:name=Dolly", "-o", "tsv").splitlines()
    check("search finds and shows unchanged and deleted values",
          len([line for line in found if "Dolly" in line and "before" in line]), 3)


def per_user_tables():
    first = position() + 1
    for login in (ANN, BOB):
        http("CREATE TABLE IF NOT EXISTS notes(body, n) WITH (TYPE = 'USER')", login=login)
        http(f"INSERT INTO notes VALUES('of {login[0]}', 1); UPDATE notes SET n = 2", login=login)
    http("INSERT INTO sheep VALUES(2, 'Shaun', 1)")
    seen = http_feed(first, position(), ANN)
    check("a user sees only their own whole rows",
          [(event["before"] and event["before"]["body"], event["after"].get("body")) for event in seen],
          [(None, "of ann"), ("of ann", "of ann"), (None, None)])


def large_changes():
    first = position() + 1
    run_sql = cluster.mysql("app")
    run_sql("CREATE TABLE big(id INT PRIMARY KEY, n INT, pad TEXT)")
    http("WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < 1500) "
         "INSERT INTO big SELECT i, 0, printf('%0200d', i) FROM c")
    run_sql("UPDATE big SET n = id")
    events = feed(first)
    check("a write in parts has whole rows",
          (consume({}, events), len(events), events[-1].get("parts", 0) > 1),
          ([], 3000, True))
    cluster.run("config", "set", "store.online_rows=100")
    with ThreadPoolExecutor(1) as pool:
        indexed = pool.submit(cluster.mysql("app", node=2), "CREATE INDEX by_n ON big(n)")
        for i in range(1, 30):
            run_sql(f"UPDATE big SET n = -id WHERE id = {i}")
        indexed.result()
    run_sql("DELETE FROM big WHERE n < 0")
    check("so have writes during and after an online schema change",
          eventually(lambda: (consume({}, more := feed(first)), len(more)), ([], 3058)), ([], 3058))
    http("INSERT INTO sheep VALUES(3, zeroblob(200000), 1)")
    error = attempt(http, "UPDATE sheep SET name = randomblob(200000) WHERE id = 3")
    check_error("a row that no longer fits is refused", error, "FEED_ROWS")


def changing_the_option():
    """Node 1 leads group 0. Node 3 hears of the option late, and leads the data group or soon will."""
    def alter(value):
        cluster.native(f"ALTER NAMESPACE main WITH (FEED_ROWS = '{value}')", "main", 1)

    def written(run_sql, sql="UPDATE t SET n = n + 1"):
        first = position() + 1
        run_sql(sql)
        return [event.get("whole", False) for event in feed(first, namespace="main")]

    sessions = {node: cluster.mysql("main", node=node) for node in (2, 3)}
    sessions[2]("CREATE TABLE t(id INT PRIMARY KEY, n INT)")
    sessions[2]("INSERT INTO t VALUES(1, 0)")
    cluster.run("transfer", 1, "-g", 0)
    cluster.run("transfer", 3, "-g", 1)
    check("another namespace has the default format", written(sessions[3]), [False])
    cluster.run("fault", "add", "n1>n3", "delay", "300ms", "--yes")
    alter("FULL")
    check("ALTER NAMESPACE reaches another leader before it returns", written(sessions[3]), [True])
    cluster.run("fault", "clear", "--yes", allowed=range(10))
    sessions[3]("BEGIN")
    sessions[3]("UPDATE t SET n = n + 1")
    alter("CHANGED")
    check("an open transaction commits in the new format", written(sessions[3], "COMMIT"), [False])

    cluster.run("transfer", 2, "-g", 1)
    cluster.run("fault", "add", "n1>n3", "loss", "100%", "types", "append", "--yes")
    alter("FULL")
    cluster.run("transfer", 3, "-g", 1)
    first = position() + 1
    tolerate("^exit code [46]", cluster.native, "UPDATE t SET n = n + 1", "main", 3, "--timeout", "500ms")
    cluster.run("fault", "clear", "--yes", allowed=range(10))
    cluster.native("UPDATE t SET n = n + 1")
    check("a new leader that has missed it writes nothing in the old format",
          eventually(lambda: {event.get("whole") for event in feed(first, namespace="main")}, {True}), {True})


cluster.native("CREATE NAMESPACE app WITH (FEED_ROWS = 'FULL')")
for (user, password), role in ((ADMIN, "admin"), (ANN, "writer"), (BOB, "writer")):
    cluster.native(f"CREATE USER {user} PASSWORD '{password}' ROLE {role}")
for member in (1, 2, 3):
    eventually(lambda: cluster.http("SELECT 'known'", "app", *BOB, node=member), [("known",)])
cluster.run("backup", "enable", DIRECTORY / "repository")
begin, all_events = random_rounds()
other_readers(begin, all_events)
restores(begin)
for case in (shown_to_people, per_user_tables, large_changes, changing_the_option):
    case()
check("all nodes have the same rows",
      eventually(lambda: json.loads(cluster.run("verify", "-o", "json"))["ok"], True), True)
