"""Random work and faults under continuous backup; then each recorded time is restored and compared.

continuous.py DROVER CLUSTER_INI BASE_PORT DIRECTORY SPARE_BASE_PORT URL STORAGE [FAULT_FILE]

STORAGE is the directory that holds the objects, and FAULT_FILE that of s3_proxy.py. The digests are
computed here, from what clients see. One more client writes all the time, also while leaders are killed.
"""
import hashlib
import json
import os
import random
import re
import shutil
import sys
import threading
from datetime import datetime, timezone
from pathlib import Path

from cluster import Cluster, Rejected, attempt, check, differences, eventually

live = Cluster(*sys.argv[1:4])
WORK, SPARE_PORT, URL, STORAGE = Path(sys.argv[4]), sys.argv[5], sys.argv[6], Path(sys.argv[7])
FAULTS = Path(sys.argv[8]) if sys.argv[8:] else None
KEY = ("--key-file", Path(live.ini).parent / "keys/backup.key")
SEED = int(os.environ.get("SEED", os.environ["DEFAULT_SEED"]))
ROUNDS = 10 if os.environ.get("THOROUGH") else 1
SETTINGS = ["store.verify_every_ms"]
LOGIN = ("tester", "tester's password")
rng = random.Random(f"{SEED} {bool(FAULTS)}")
MARKER = rng.randbytes(24)  # begins every file and blob, and survives compression
numbers = iter(range(1, 10**9))

# What exists, so that every operation is valid. The comparison does not use it.
tables = {"main": []}  # a name that begins with "my" was created through MySQL
files = {}
users = []
running = [1, 2, 3]
records = []


def ask(cluster, *command):
    return json.loads(cluster.run(*command, "-o", "json", allowed=(0, 3)))


def mysql(namespace):
    return live.mysql(namespace, *LOGIN, node=running[0])


def fresh(prefix):
    return f"{prefix}{next(numbers)}"


# --- work ---

def create_namespace():
    name = fresh("db") if "reused" in tables else "reused"
    live.native(f"CREATE NAMESPACE {name}")
    tables[name] = []
    create_table(name, "t")
    create_table(name, "my")


def drop_namespace():
    if len(tables) > 1:
        name = rng.choice(list(tables)[1:])
        live.native(f"DROP NAMESPACE {name} CASCADE")
        del tables[name]


def execute(namespace, table, *statements):
    if table.startswith("my"):
        list(map(mysql(namespace), statements))
    else:
        live.native(";".join(statements), namespace)


def create_table(namespace, kind):
    table = fresh(kind)
    columns = ("id INT PRIMARY KEY AUTO_INCREMENT, n DECIMAL(12,2), b BLOB, e ENUM('x','y') DEFAULT 'y', "
               "at TIMESTAMP(6) DEFAULT CURRENT_TIMESTAMP(6)" if kind == "my" else
               "id INTEGER PRIMARY KEY AUTOINCREMENT, n REAL, b BLOB, r DEFAULT (random())")
    execute(namespace, table, f"CREATE TABLE {table}({columns})", insert(table))
    tables[namespace].append(table)


def any_table(kind=""):
    return rng.choice([(name, table) for name in tables for table in tables[name] if table.startswith(kind)])


def insert(table):
    rows = (f"({rng.randrange(10**6) / 100}, x'{(MARKER + rng.randbytes(rng.randrange(3000))).hex()}')"
            for _ in range(rng.randint(1, 12)))
    return f"INSERT INTO {table}(n, b) VALUES {','.join(rows)}"


def write_rows():
    namespace, table = any_table()
    execute(namespace, table, "BEGIN", insert(table),
            f"UPDATE {table} SET n = n + 1.5 WHERE id % 3 = {rng.randrange(3)}",
            f"DELETE FROM {table} WHERE id % 5 = {rng.randrange(5)}", "COMMIT")


def alter(kind, *more):
    namespace, table = any_table(kind)
    changes = ["ALTER TABLE {t} ADD COLUMN {x} VARCHAR(9) DEFAULT 'new'", "CREATE INDEX {x} ON {t}(n)", *more]
    execute(namespace, table, *(change.format(t=table, x=fresh("x")) for change in rng.sample(changes, 2)))


def alter_sqlite():
    alter("t", "CREATE VIEW {x} AS SELECT 1 AS one",
          "CREATE TRIGGER {x} AFTER INSERT ON {t} BEGIN UPDATE {t} SET r = random() WHERE id = new.id; END")


def alter_mysql():
    alter("my", "ALTER TABLE {t} MODIFY n DECIMAL(16,4)", "ALTER TABLE {t} ADD {x} INT DEFAULT 7 AFTER id",
          "TRUNCATE TABLE {t}")


def replace_table():
    namespace, table = any_table()
    execute(namespace, table, f"DROP TABLE {table}")
    tables[namespace].remove(table)
    create_table(namespace, table.rstrip("0123456789"))


def create_user():
    users.append(fresh("user"))
    session = mysql("main")
    session(f"CREATE USER {users[-1]} IDENTIFIED BY '{fresh('secret')}'")
    session(f"GRANT SELECT, INSERT ON {rng.choice(list(tables))}.* TO {users[-1]}")


def change_user():
    change = rng.choice(["ALTER USER {} IDENTIFIED BY 'other'", "GRANT DELETE ON main.* TO {}",
                         "REVOKE ALL PRIVILEGES, GRANT OPTION FROM {}"])
    mysql("main")(change.format(rng.choice(users)))


def drop_user():
    if len(users) > 1:
        live.native(f"DROP USER {users.pop(rng.randrange(len(users)))}")


def change_setting():
    live.run("config", "set", rng.choice(SETTINGS), rng.randint(1, 20) * 3_600_000)


def put_file(volume=None, size=None):
    volume = volume or rng.choice(list(files))
    name = rng.choice(files[volume]) if files[volume] and rng.random() < 0.3 else fresh("f")
    size = size or rng.randrange(rng.choice([100, 100_000, 300_000, 500_000 * ROUNDS]))
    (WORK / "file").write_bytes(MARKER + rng.randbytes(size))
    live.run("fs", "put", WORK / "file", f"{volume}:/{name}")
    files[volume] = sorted({*files[volume], name})
    return name


def move_file():
    volume, directory = rng.choice(list(files)), fresh("d")
    name = files[volume].pop(rng.randrange(len(files[volume])))
    live.run("fs", "mkdir", f"{volume}:/{directory}")
    live.run("fs", "mv", f"{volume}:/{name}", f"{volume}:/{directory}/moved")
    live.run("fs", "ln", "-s", "moved", f"{volume}:/{directory}/link")
    files[volume].append(f"{directory}/moved")


def replace_file(volume=None, name=None):
    volume = volume or rng.choice(list(files))
    name = name or rng.choice(files[volume])
    live.run("fs", "rm", f"{volume}:/{name}")
    files[volume].remove(name)
    put_file(volume)


def restore_file_system():
    directory, name = WORK / fresh("backup"), fresh("copy")
    live.run("backup", f"{directory}/")
    live.run("restore", directory, "--only", "docs", "-d", name)
    files[name] = list(files["docs"])
    shutil.rmtree(directory)
    return name


def operations():
    """All kinds, each before any is repeated."""
    kinds = [create_namespace, drop_namespace, alter_sqlite, alter_mysql, replace_table, create_user,
             change_user, drop_user, change_setting, put_file, move_file, replace_file] + 3 * [write_rows]
    while True:
        yield from rng.sample(kinds, len(kinds))


def work(source=operations()):
    for _ in range(rng.randint(4, 7)):
        next(source)()


class Ticker(threading.Thread):
    """Inserts 1, 2, 3, ... and repeats each until it is acknowledged."""
    acknowledged = 0
    ending = threading.Event()

    def run(self):
        session = None
        while not self.ending.wait(0.1):
            try:
                session = session or mysql("ticks")
                session(f"REPLACE INTO t VALUES({self.acknowledged + 1})")
                self.acknowledged += 1
            except Rejected:
                session = None


# --- digests ---

def observe_files(cluster, volume):
    copy = WORK / "tree"
    cluster.run("fs", "get", "-r", f"{volume}:/", copy)
    for path in copy.rglob("*"):
        status = path.lstat()
        yield f"{volume}:/{path.relative_to(copy)}", (
            os.readlink(path) if path.is_symlink() else status.st_mode if path.is_dir() else
            (status.st_mode, status.st_mtime_ns, hashlib.sha256(path.read_bytes()).hexdigest()))
    shutil.rmtree(copy)
    yield f"options of {volume}", cluster.run("fs", "set", volume)


def observe_tables(cluster, namespace, session):
    schema = cluster.native("SELECT type, name, sql FROM sqlite_schema WHERE tbl_name NOT LIKE 'drover%' "
                            "ORDER BY name", namespace)
    yield f"schema of {namespace}", schema
    names = [name for kind, name, _ in schema if kind == "table"]
    script = ";".join(f"SELECT * FROM {name} ORDER BY 1" for name in names)
    results = cluster.run("sql", "-d", namespace, "-o", "json", "-e", script).splitlines()
    for name, rows in zip(names, results, strict=True):
        yield f"{namespace}.{name}", rows
        if name.startswith("my"):
            yield f"definition of {namespace}.{name}", session(f"SHOW CREATE TABLE {namespace}.{name}")


def observe(cluster, node):
    session = cluster.mysql("main", *LOGIN, node=node)
    volumes = {volume["name"] for volume in ask(cluster, "fs", "list")}
    seen = {key: cluster.run("config", "get", key) for key in SETTINGS}
    for name in volumes:
        seen.update(observe_files(cluster, name))
    for name in {name for name, in cluster.native("SHOW NAMESPACES")} - volumes - {"ticks"}:
        seen.update(observe_tables(cluster, name, session))
    cluster.run("user", "export", WORK / "users.sql")
    seen.update(dict.fromkeys(re.findall("(?m)^[A-Z].*", (WORK / "users.sql").read_text()), True))
    (WORK / "users.sql").unlink()
    return {key: text if len(text := repr(value)) < 400 else hashlib.sha256(text.encode()).hexdigest()
            for key, value in seen.items()}


def record(when):
    """The time is either just after the last operation or just before the next."""
    def now():
        return ticker.acknowledged, datetime.now(timezone.utc).isoformat(), ticker.acknowledged + 1
    before, digests, after = now(), observe(live, running[0]), now()
    records.append((when, digests, *rng.choice([before, after])))


# --- faults ---

def leaders():
    return {group["group"]: node["id"] for node in ask(live, "status")["nodes"] if node["state"] == "up"
            for group in node["groups"] if group["role"] == "leader"}


def leader_of(group):
    found = {}
    eventually(lambda: found.update(leaders()) or len(found), 4)
    return found[group]


def kill_leader(group):
    node = leader_of(group)
    running.remove(node)
    live.run("kill", f"n{node}", "--yes")
    leader_of(group)
    work()
    live.run("start", f"n{node}")
    running[:] = sorted([*running, node])


def kill_leaders():
    kill_leader(0)
    record("between two leader kills")
    kill_leader(rng.randint(1, 3))


def outage():
    if FAULTS:
        FAULTS.write_text(rng.choice(["503:SlowDown*", "drop*", "lose*"]))
    else:
        STORAGE.rename(WORK / "unmounted")
    work()
    name = put_file("notrash", 200_000)
    record("during an outage, with a file that is deleted before it can be shipped")
    replace_file("notrash", name)
    eventually(lambda: bool(ask(live, "backup", "status")["error"]), True)
    kill_leader(0)
    if FAULTS:
        FAULTS.write_text("cut lose pass pass drop pass lose")
    else:
        (WORK / "unmounted").rename(STORAGE)
    eventually(lambda: live.run("backup", "now") is not None, True)


def short_lived_file_system():
    name = restore_file_system()
    work()
    record("with a file system that came from a directory backup")
    live.run("fs", "drop", name, "--yes")
    del files[name]


def new_base():
    live.run("backup", "now", "--base")


def replace_shipper():
    node = leader_of(0)
    live.run("member", "add", "n4")
    work()
    running[:] = sorted({*running, 4} - {node})
    live.run("member", "remove", f"n{node}", "--yes")


# --- restores ---

def restore(number, when, digests, ticks_least, time, ticks_most):
    """Alternates between a running cluster and one that has never run."""
    directory = WORK / "new"
    new = Cluster(live.drover, str(directory / "cluster.ini"), SPARE_PORT)
    live.run("init", directory, "--base-port", SPARE_PORT, "--nodes", 3 if number % 4 == 3 else 1,
             "--shards", rng.randint(1, 3))
    for ini in directory.glob("*/agent.ini"):
        ini.write_text(re.sub("#segment_mb = .*", "segment_mb = 8", ini.read_text()))
    if number % 2 == 0:
        new.run("start", "all")
    new.run("restore", URL, *KEY, *(["--until", time] if time else []))
    check(f"SEED={SEED}: restored {when}", differences(observe(new, 1), digests), [])
    (count, last), = new.native("SELECT count(*), coalesce(max(id), 0) FROM t", "ticks")
    check("with the concurrent writes up to then", (count, last),
          2 * (min(max(last, ticks_least), ticks_most),))
    new.run("kill", "all", "--yes")
    shutil.rmtree(directory)


live.native(f"CREATE USER {LOGIN[0]} PASSWORD 'tester''s password' ROLE admin; CREATE NAMESPACE ticks")
live.native("CREATE TABLE t(id INTEGER PRIMARY KEY)", "ticks")
create_table("main", "t")
create_table("main", "my")
create_namespace()
create_user()
for volume, trash in ("docs", "1h"), ("notrash", "0"):
    live.run("fs", "create", volume, "--trash", trash)
    files[volume] = []
    put_file(volume, 100_000)
ticker = Ticker(daemon=True)
ticker.start()
live.run("backup", "enable", URL, "--max-lag", "1s")

events = [kill_leaders, outage, short_lived_file_system, new_base] * ROUNDS + [replace_shipper]
for event in rng.sample(events, len(events)):
    work()
    event()
    if ROUNDS > 1 and rng.random() < 0.3:
        record(f"after {event.__name__}")
work()
ticker.ending.set()
ticker.join()
records.append(("the latest time", observe(live, running[0]), ticker.acknowledged, None,
                ticker.acknowledged + 1))
check("the concurrent client has written", ticker.acknowledged > 0, True)
live.run("backup", "now")
status = ask(live, "backup", "status")
check("there is no gap and no chunk is missing", (status["gaps"], status["missing_chunks"]), (0, 0))
live.run("kill", "all", "--yes")

check("one range covers it all", len(ask(live, "backup", "list", URL, *KEY)["ranges"]), 1)
check("the repository verifies", attempt(lambda: "verified" in live.run("backup", "verify", URL, *KEY)), True)
plain = re.compile(b"|".join([re.escape(MARKER), b"SQLite format", b"CREATE TABLE", b"notrash", b"tester"]))
stored = [path for path in STORAGE.rglob("*") if path.is_file()]
check("its objects hold no plaintext",
      (bool(stored), [path for path in stored if plain.search(bytes(path) + path.read_bytes())]), (True, []))
for number, recorded in enumerate(records, SEED + bool(FAULTS)):
    restore(number, *recorded)
