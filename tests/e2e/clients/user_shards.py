"""A namespace with user shards, as its users and admins meet it. user_shards_random.py compares
statements with a namespace that has none.

The arguments after those of python.sh name the parts to run.
"""
import base64
import concurrent.futures
import datetime
import json
import os
import re
import subprocess
import sys
import urllib.error
import urllib.request

from cluster import Cluster, Rejected, attempt, check, check_error, eventually, tolerate
from wire import Wire

cluster = Cluster(*sys.argv[1:4])
work = sys.argv[4]
OPTIONS = "USER_SHARDS = 3, FEED_ROWS = 'FULL'"
SHARD_OF = {"amy": 1, "bob": 2, "eve": 3}  # stored data depends on the hash
NOTES = "CREATE TABLE notes(id INTEGER PRIMARY KEY, body TEXT) WITH (TYPE = 'USER')"
NO_TABLE = "no such table|1146"
sql = cluster.native


def dashed(headers):
    return {name.replace("_", "-"): value for name, value in headers.items()}


def http(user, text, namespace="app", node=1, **headers):
    return cluster.http(text, namespace, user, f"{user}-pass-1", node, dashed(headers))


def mysql(user, namespace="app", node=1):
    return cluster.mysql(namespace, user, "" if user == "root" else f"{user}-pass-1", node)


def get(user, path, node=1, body=None, **headers):
    login = base64.b64encode(f"{user}:{user}-pass-1".encode()).decode()
    request = urllib.request.Request(f"http://127.0.0.1:{cluster.base_port + 4 * node - 2}/v1/api/{path}",
                                     body and json.dumps(body).encode(),
                                     {"Authorization": f"Basic {login}", **dashed(headers)})
    try:
        return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=120)
    except urllib.error.HTTPError as error:
        raise Rejected(error.read().decode()) from None


def rejected(name, words, function, *arguments, **more):
    check_error(name, attempt(function, *arguments, **more), re.escape(words))


def options(namespace):
    return sql(f"SELECT options FROM system.namespaces WHERE name GLOB '{namespace}' "
               f"OR name GLOB '{namespace}~*' ORDER BY name")


def tables(namespace):
    query = "SELECT name FROM sqlite_schema WHERE type = 'table' AND instr(name, '@') ORDER BY 1"
    return [name for (name,) in sql(query, namespace, "--read", "linearizable")]


def contents(namespace):
    """Each user's notes, and the shared rows."""
    return [sorted(body for (body,) in http(user, "SELECT body FROM notes", namespace))
            for user in SHARD_OF] + [
        http("amy", "SELECT tag FROM tags", namespace, X_Drover_Read="linearizable")]


FILLED = [["amy"], ["bob"], ["eve"], [("shared",)]]


def create():
    rejected("more shards than groups", "drover init --shards 4", sql,
             "CREATE NAMESPACE a WITH (USER_SHARDS = 4)")
    rejected("shards and merging", "cannot be combined", sql,
             "CREATE NAMESPACE a WITH (USER_SHARDS = 2, CONFLICTS = 'MERGE')")
    sql("CREATE NAMESPACE app WITH (USER_SHARDS = 3);"
        "CREATE NAMESPACE IF NOT EXISTS app WITH (USER_SHARDS = 2);"
        "ALTER NAMESPACE app WITH (FEED_ROWS = 'FULL')")
    rejected("nor later", "cannot be combined", sql, "ALTER NAMESPACE app WITH (CONFLICTS = 'MERGE')")
    check("the shards have the options of their parent", options("app"), [(OPTIONS,)] * 4)
    check("each is in another group",
          sql("SELECT count(DISTINCT group_id) FROM system.namespaces WHERE name GLOB 'app~*'"), [(3,)])
    check("SHOW NAMESPACES hides them", sql("SHOW NAMESPACES"), [("app",), ("main",)])
    check("as does SHOW DATABASES", [n for (n,) in mysql("root")("SHOW DATABASES") if "app" in n], ["app"])
    sql(f"{NOTES}; CREATE TABLE tags(tag TEXT); INSERT INTO tags VALUES('shared')", "app")
    for user, shard in SHARD_OF.items():
        http(user, f"INSERT INTO notes VALUES(1, '{user}')")
        check(f"{user}'s table is in shard {shard}", tables(f"app~{shard}"), ["notes@", f"notes@{user}"])
    check("the parent has only the definition", tables("app"), ["notes@"])


def statements():
    check("system.tables has each table once", sql("SELECT namespace, name FROM system.tables"),
          [("app", "notes"), ("app", "tags")])
    check("table sizes are those of the namespace",
          http("bob", "SELECT namespace, rows FROM system.table_sizes WHERE table_name = 'notes'"),
          [("app", "1")])
    check("information_schema has the user's own table", mysql("bob")(
        "SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.COLUMNS WHERE COLUMN_NAME = 'body'"),
        [("app", "notes@"), ("app", "notes@bob")])
    root, bob = mysql("root", "main", 2), mysql("bob", node=3)
    check("an admin names a user's table", root("SELECT body FROM app.`notes@eve`"), [("eve",)])
    for protocol in root, lambda text: sql(text, "app"):
        rejected("but not two in different shards", "cannot span user shards", protocol,
                 "SELECT * FROM app.`notes@eve`, app.`notes@amy`")
        rejected("nor one without a definition", "needs the definition", protocol,
                 "CREATE TABLE app.`x@amy`(a INT)")
        rejected("nor renames one", "cannot be renamed", protocol,
                 "ALTER TABLE app.`notes@amy` RENAME TO `x@amy`")
    for user in "bob", "eve":
        http(user, "CREATE INDEX i ON notes(body)")
    check("PRAGMA describes the user's index", http("bob", "PRAGMA index_info(i)"), [("0", "1", "body")])
    rejected("an index name in two shards is ambiguous", "several user shards", sql,
             "DROP INDEX IF EXISTS i", "app")
    http("bob", "DROP INDEX i")
    sql("DROP INDEX IF EXISTS i", "app")
    rejected("an admin drops a user's index", "no such index", http, "eve", "DROP INDEX i")
    sql("CREATE TRIGGER taken AFTER DELETE ON tags BEGIN SELECT 1; END", "app")
    rejected("a user's trigger cannot take a shared one's name over MySQL", "1359", bob,
             "CREATE TRIGGER taken BEFORE INSERT ON notes FOR EACH ROW SET NEW.body = 1")
    sql("DROP TRIGGER taken", "app")
    rejected("a definition has no foreign key", "foreign key", sql,
             "CREATE TABLE kids(tag REFERENCES tags(tag)) WITH (TYPE = 'USER')", "app")
    rejected("nor gets a user's table one", "cannot span user shards", http, "bob",
             "ALTER TABLE notes ADD COLUMN tag REFERENCES tags(tag)")
    sql("CREATE INDEX taken ON tags(tag)", "app")
    for text in "INDEX taken ON notes(body)", "INDEX IF NOT EXISTS Taken ON notes(body)":
        rejected(f"a user cannot create {text}", "already exists on a shared table", http, "bob",
                 f"CREATE {text}")
    sql("DROP INDEX taken", "app")
    check("PRAGMA describes the user's table", [row[1] for row in http("bob", "PRAGMA table_info(notes)")],
          ["id", "body"])
    rejected("but no other goes to the shard with it", "cannot span user shards", http, "bob",
             "PRAGMA table_info(notes); PRAGMA user_version")
    rejected("a user cannot name a shard", "is a user shard", http, "bob", "SELECT 1", "app~2")
    rejected("nor read another's table", "1142", bob, "SELECT * FROM `notes@amy`")
    bob("CREATE FUNCTION twice(n INT) RETURNS INT RETURN n * 2")
    bob("CREATE PROCEDURE bump() UPDATE notes SET id = twice(id)")
    with open(f"{work}/rows", "w") as rows:
        rows.write("9\tloaded\n")
    script = (f"CALL bump(); LOAD DATA LOCAL INFILE '{work}/rows' INTO TABLE notes;"
              "SELECT twice(id) FROM notes; DELETE FROM notes WHERE id = 9")
    check("routines and LOAD DATA reach the shard",
          client("mariadb", "bob", "-N", "--local-infile", "app", text=script), "4\n18\n")
    check("a transaction on a user's table may read shared ones",
          [bob(text) for text in ("BEGIN", "DELETE FROM notes", "SELECT * FROM tags", "ROLLBACK")][2],
          [("shared",)])
    bob("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE")
    rejected("but not at SERIALIZABLE", "cannot span user shards",
             lambda: [bob(text) for text in ("BEGIN", "SELECT * FROM tags", "DELETE FROM notes")])
    bob("ROLLBACK")
    check("drover's own statements affect no rows, and a database counts as one",
          [(root(text), root("SELECT ROW_COUNT()"))[1] for text in (
              "CREATE USER joe IDENTIFIED BY 'joe-pass-1'", "GRANT SELECT ON app.* TO joe", "DROP USER joe",
              "CREATE NAMESPACE few WITH (USER_SHARDS = 2)", "DROP DATABASE few", "CREATE DATABASE few",
              "DROP NAMESPACE few")],
          [[(n,)] for n in (0, 0, 0, 0, 1, 1, 0)])
    prepared = Wire(cluster.base_port + 7)
    prepared.do("INSERT INTO app.notes VALUES(1, 'prepared')")
    prepared.execute("SELECT body FROM app.notes")
    check("a prepared statement reaches the shard", prepared.rows(), ([b"\0\0\x08prepared"], "end"))
    rejected("an error does not name the shard", "Table 'app.none' doesn't exist", bob,
             "SELECT * FROM notes, none")

    sql("CREATE USER ivy PASSWORD 'ivy-pass-1' ROLE none; GRANT SELECT, INSERT ON app.* TO ivy")
    check("privileges are those of the parent",
          eventually(lambda: http("ivy", "INSERT INTO notes VALUES(1, 'x') RETURNING body"), [("x",)]),
          [("x",)])
    rejected("and cannot be granted on a shard", "user shard", sql, "GRANT DELETE ON `app~3`.* TO ivy")
    for text in "DELETE FROM notes", "DROP TABLE notes":
        rejected(f"HTTP: {text} is not granted", "PERMISSION_DENIED", http, "ivy", text)
        rejected(f"MySQL: {text} is not granted", "1142", mysql("ivy"), text)


def sessions():
    for shard in 1, 2, 3:  # so that a client that mixed up the groups' leaders would notice
        tolerate("already", sql, f"CLUSTER TRANSFER LEADER {shard}", f"app~{shard}")
    for _ in range(30):  # and their positions
        http("bob", "UPDATE notes SET id = id + 1")
    script = "".join(f'UPDATE "notes@{user}" SET id = {i}; SELECT id FROM "notes@{user}";'
                     "SELECT count(*) FROM tags;"
                     for i, user in enumerate([*SHARD_OF] * 2, 50))
    wanted = "".join(f"{i} 1 " for i in range(50, 56)).split()
    for drover in [None, *filter(None, [os.environ.get("RELEASED_DROVER")])]:
        said = cluster.run("sql", "-d", "app", "-o", "json", "-e", script, drover=drover)
        check(f"a native session of {'0.2.0' if drover else 'this version'} reads its writes",
              [str(*row[0].values()) for row in map(json.loads, said.splitlines()) if isinstance(row, list)],
              wanted)
    request = {"sql": "UPDATE notes SET id = id + 1", "namespace_id": "app"}
    for node in 1, 2, 3:
        seq = json.load(get("bob", "sql", node, request, Idempotency_Key="once"))["seq"]
        check(f"a key is executed once, and seq carries the session from node {node}",
              [http("bob", text, node=node % 3 + 1, X_Drover_Seq=str(seq))
               for text in ("SELECT id FROM notes", "SELECT count(*) FROM tags")], [[("55",)], [("1",)]])
    check("its outcome is found in the shard",
          [json.load(get("bob", "sql?namespace_id=app", Idempotency_Key=key))["outcome"]
           for key in ("once", "never")],
          ["done", "not_done"])
    rejected("and a key that was not done stays so", "CONFLICT", get, "bob", "sql", 2, request,
             Idempotency_Key="never", X_Drover_Read="linearizable")
    many = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 120000) SELECT i FROM n, "
    check("a large result is streamed",
          len(cluster.run("sql", "-d", "app", "-o", "tsv", "-e", many + '"notes@bob"').splitlines()), 120001)


def crashes():
    """An admin makes the states that a crash leaves, which needs no luck."""
    leftover = ('BEGIN; CREATE TABLE "old@"(a); CREATE TABLE "old@bob"(a); INSERT INTO "old@bob" VALUES(1);'
                'CREATE TRIGGER g AFTER DELETE ON "old@bob" BEGIN SELECT 1; END; COMMIT')
    sql(leftover, "app~2")
    rejected("a table whose DROP was interrupted is gone for HTTP", "no such table", http, "bob",
             "SELECT * FROM old")
    rejected("for MySQL", "1146", mysql("bob"), "SELECT * FROM old")
    rejected("and for admins", "no such table", sql, 'SELECT * FROM "old@bob"', "app")
    for protocol in mysql("bob"), lambda text: http("bob", text):
        check_error("with its triggers", attempt(protocol, "DROP TRIGGER g"), "1360|no such trigger")
    sql("CREATE TABLE old(b) WITH (TYPE = 'USER')", "app")
    check("a new table of its name is empty", mysql("bob")("SELECT count(b) FROM old"), [(0,)])
    sql('DROP TABLE "old@"', "app~1")
    check("a shard that has missed a CREATE catches up", mysql("amy")("SELECT count(b) FROM old"), [(0,)])
    sql('ALTER TABLE "old@" RENAME COLUMN b TO outdated', "app~3")
    check("as does one that has missed an ALTER", http("eve", "SELECT count(b) FROM old"), [("0",)])
    sql("DROP TABLE old", "app")
    check("DROP TABLE reaches all shards", [t for n in "123" for t in tables(f"app~{n}") if "old" in t], [])
    sql(leftover, "app~2")
    sql("CREATE VIEW any_change AS SELECT 1; DROP VIEW any_change", "app")
    check("leftovers are removed in the background", eventually(lambda: "old@bob" in tables("app~2"), False),
          False)


def races():
    """Users write while the table is dropped and created again, each time with the next default."""
    rounds = 200 if os.environ.get("THOROUGH") else 12
    created = dropping = 0  # the newest table that was acknowledged, and that may be gone
    served = set()

    def write(user, node, over_mysql):
        execute = mysql(user, node=node) if over_mysql else lambda text: http(user, text, node=node)
        wrong = []
        while dropping < rounds:
            newest = created
            got = attempt(execute, "INSERT INTO race(a) VALUES(1) RETURNING version")
            if isinstance(got, Rejected) and dropping >= newest and re.search(NO_TABLE, str(got)):
                continue
            if isinstance(got, Rejected) or int(got[0][0]) < newest:
                wrong.append((user, newest, got))
            served.add((user, over_mysql))
        return wrong

    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        writers = [pool.submit(write, user, node, kind) for node, user in enumerate(SHARD_OF, 1)
                   for kind in (0, 1)]
        try:
            for version in range(1, rounds + 1):
                http("amy", f"CREATE TABLE race(a INT, version INT DEFAULT {version}) WITH (TYPE = 'USER')",
                     node=version % 3 + 1)
                created = version
                http("bob", "SELECT 1 FROM race")
                eventually(lambda: len(served), len(writers))
                dropping = version
                http("eve", "DROP TABLE race", node=version % 2 + 1)
        finally:
            dropping = rounds
        check("no write meets an outdated table, or misses the current one",
              [wrong for writer in writers for wrong in writer.result()], [])


def feeds():
    rejected("drover wal asks which feed is meant", "set --shard", cluster.run, "wal", "all", "-d", "app")
    for shard, wanted in ("shared", {"tags"}), ("1", {"notes@amy"}), ("1 --table notes", {"notes@amy"}):
        lines = cluster.run("wal", "all", "-d", "app", "--shard", *shard.split(), "-o", "json", "--from",
                            1).splitlines()
        check(f"--shard {shard}",
              {line["table"] for line in map(json.loads, lines) if line["op"] == "insert"}, wanted)
    rejected("so does HTTP", "set the parameter shard", get, "eve", "wal?namespace_id=app")
    with get("eve", "wal?namespace_id=app&shard=own&from=1") as events:
        first = next(json.loads(line[5:]) for line in events if b'"op":"update"' in line)
    check("where users get their own shard, with the namespace's whole rows",
          (first["table"], first["before"]),
          ("notes@eve", {"id": 1, "body": "eve"}))


def client(program, user, *arguments, text=""):
    login = [] if user == "root" else [f"-p{user}-pass-1"]
    done = subprocess.run([program, "--no-defaults", "--skip-ssl", "-h127.0.0.1",
                           f"-P{cluster.base_port + 3}",
                           f"-u{user}", *login, *arguments], input=text, text=True, capture_output=True,
                          timeout=240)
    if done.returncode:
        raise Rejected(done.stderr)
    return done.stdout


def dumps():
    mysql("eve")("CREATE TRIGGER shout BEFORE INSERT ON notes FOR EACH ROW SET NEW.body = UPPER(NEW.body)")
    rejected("a dump cannot lock all shards", "--single-transaction", client, "mariadb-dump", "root", "app")
    dump = client("mariadb-dump", "root", "--single-transaction", "--databases", "app")
    client("mariadb", "root", text=dump.replace("`app`", "`loaded`"))
    check("a dump has all shards, and the options", (contents("loaded"), options("loaded")),
          (FILLED, [(OPTIONS,)] * 4))
    mysql("eve", "loaded")("INSERT INTO notes VALUES(2, 'quiet')")
    check("and the users' triggers", contents("loaded")[2], ["QUIET", "eve"])
    sql("DROP NAMESPACE loaded; CREATE NAMESPACE loaded WITH (USER_SHARDS = 2)")
    # Until n1 has applied that, it looks for three shards, and statements fail.
    eventually(lambda: sql("SELECT options FROM system.namespaces WHERE name = 'loaded'", "main", "1"),
               [("USER_SHARDS = 2",)])
    client("mariadb", "root", "loaded", text=client("mariadb-dump", "root", "--single-transaction", "app"))
    check("it can be loaded with another number of shards", contents("loaded"), FILLED)
    sql("DROP NAMESPACE loaded")
    check("DROP NAMESPACE drops the shards", options("loaded"), [])
    mysql("eve")("DROP TRIGGER shout")


def now():
    return datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%d %H:%M:%S.%f")


def backups():
    directory = f"{work}/../backup/"
    sql("CREATE NAMESPACE other WITH (CONFLICTS = 'MERGE'); ALTER NAMESPACE main WITH (FEED_ROWS = 'FULL')")
    rejected("one file cannot hold the shards", "directory", cluster.run, "backup", f"{work}/a.db", "-d",
             "app")
    cluster.run("backup", directory)
    rejected("nor is one restored alone", "restored together", cluster.run, "restore", f"{directory}app.db",
             "--yes")
    rejected("nor another namespace's into it", "does not fit", cluster.run, "restore",
             f"{directory}other.db",
             "-d", "app", "--yes")
    http("bob", "INSERT INTO notes(body) VALUES('later')")
    until = now()
    http("bob", "DELETE FROM notes")
    cluster.run("restore", directory, "--only", "app", "-d", "copy", "--until", until)
    check("point-in-time recovery covers the shards", (contents("copy"), options("copy")),
          ([["amy"], ["bob", "later"], *FILLED[2:]], [(OPTIONS,)] * 4))
    http("eve", "DELETE FROM notes")
    cluster.run("restore", directory, "--into", "app", "--table", "notes@bob")
    check("--into restores one user's rows", contents("app")[:3], [["amy"], ["bob"], []])
    sql("DROP TABLE notes", "app")
    cluster.run("restore", directory, "--into", "app", "--table", "notes")
    check("or a dropped table", contents("app"), FILLED)
    http("bob", "DELETE FROM notes")
    sql("DROP NAMESPACE copy; DROP NAMESPACE other; ALTER NAMESPACE main WITH (FEED_ROWS = 'CHANGED')")
    cluster.run("restore", directory, "--yes")
    restored()


def restored():
    check("a restored cluster has the data of all shards", contents("app"), FILLED)
    check("and all options", [options(name) for name in ("app", "other", "main")],
          [[(OPTIONS,)] * 4, [("CONFLICTS = 'MERGE'",)], [("FEED_ROWS = 'FULL'",)]])


def continuous():
    repository = sys.argv[-1]
    cluster.run("backup", "now")
    cluster.run("restore", repository, "--only", "app", "-d", "copy")
    check("continuous backup covers the shards", (contents("copy"), options("copy")),
          (FILLED, [(OPTIONS,)] * 4))


def replica():
    def stored():
        return [sql("SELECT name FROM sqlite_schema WHERE name GLOB '*@?*'", f"app~{n}", "4", "--read",
                    "stale")
                for n in (1, 2, 3)]
    wanted = [[], [("notes@bob",)], [("notes@eve",)]]
    check("a replica's filters apply to the shards", eventually(stored, wanted), wanted)
    check("it serves a user", http("eve", "SELECT body FROM notes", node=4), [("eve",)])
    session = mysql("bob", node=4)
    check("and forwards writes",
          [session(text) for text in ("UPDATE notes SET id = 7", "SELECT id FROM notes")],
          [[], [(7,)]])


for part in sys.argv[5:]:
    if "/" not in part:
        globals()[part]()
