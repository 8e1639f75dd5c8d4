"""The cases of positions.t. Arguments: DROVER CLUSTER-FILE BASE-PORT DIRECTORY."""
import json
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cluster import Cluster, attempt, check, check_error, eventually

cluster = Cluster(*sys.argv[1:4])
HOME = Path(cluster.ini).parent
kim = Cluster(cluster.drover, HOME / "kim.ini", cluster.base_port)
DIRECTORY = Path(sys.argv[4])
FILE = DIRECTORY / "backup/shop.db"
SOURCES = {"the own repository": (), "a file": (FILE,)}
ANN = ("ann", "ann-pass-12")
ROWS = 4000  # their changes fill several entries of 256 KiB


def said(*arguments):
    """The exit code and both outputs, as one text."""
    done = subprocess.run([cluster.drover, "-c", cluster.ini, *arguments], capture_output=True, text=True,
                          timeout=240)
    return f"{done.returncode} {done.stderr}{done.stdout}"


def like(name, text, pattern):
    check(name, pattern if re.search(pattern, text, re.S) else text, pattern)


def search(*terms, by=cluster):
    return json.loads(by.run("search", "wal", *terms, "-o", "json"))["matches"]


def printed(*terms):
    """The time, position, user and next word of each line of a search."""
    return re.findall(r"^(.*?\.\d+) +(\S+) +(\S+) +(\S+)", cluster.run("search", "wal", *terms), re.M)


def wal(*flags):
    cluster.native("SELECT 1", "shop", 1, "--read", "linearizable")
    return [line.split() for line in cluster.run("wal", 1, "-d", "shop", *flags).splitlines()[1:]]


def rows_at(table, *flags):
    result = cluster.run("restore", "--into", "shop", "--table", table, "-n", "-o", "json", *flags)
    return json.loads(result)["tables"][0]["rows"]


def share_an_entry(statements):
    """Runs the statements concurrently until the one for `bills` is in the middle of an entry."""
    sessions = [cluster.mysql("shop", *ANN) for _ in statements]

    def middle():
        with ThreadPoolExecutor(len(sessions)) as pool:
            list(pool.map(lambda session, sql: [session(sql) for _ in range(5)], sessions, statements))
        tables = {line[0]: line[4] for line in wal("--from", 1)}
        found[:] = [p for p in tables if p.endswith("/2") and
                    [tables.get(p[:-1] + tx) for tx in "123"] == ["secret@ann", "bills", "bills"]]
        return bool(found)

    found = []
    assert any(middle() for _ in range(200)), "no entry has these three transactions"
    return found[0]


def one_transaction():
    position = share_an_entry([f"INSERT INTO {t} VALUES(NULL)" for t in ("bills", "bills", "secret") * 4])
    lines = [line for line in wal("--from", 1) if line[4:6] == ["bills", "insert"]]
    n = [line[0] for line in lines].index(position)
    time = lines[n][2]
    short = next(found[0] for found in printed("table:bills", "limit:10000") if found[1] == position)
    check("search prints the time that wal does", time.endswith(short[-15:] + "Z"), True)
    for name, text in {"position": position, "time": time}.items():
        for source, path in SOURCES.items():
            check(f"a restore from {source} ends before or after a {name}",
                  [rows_at("bills", *path, flag, text) for flag in ("--before", "--until")], [n, n + 1])
        check(f"wal begins and ends at a {name}", wal("--from", text, "--until", text), [lines[n]])
    check("a directory takes a position", rows_at("bills", FILE.parent, "--before", position), n)
    check("search begins and ends at a time",
          [found["position"] for found in search("shop", f"since:{time}", f"until:{time}")], [position])
    seq = int(position.split("/")[0])
    entries = [int(line[0].split("/")[0]) for line in lines]
    for source, path in SOURCES.items():
        check(f"a seq is the whole entry for {source}",
              [rows_at("bills", *path, flag, seq) for flag in ("--before", "--until")],
              [sum(e < seq for e in entries), sum(e <= seq for e in entries)])
        check_error("and a transaction that it lacks is refused",
                    attempt(rows_at, "bills", *path, "--before", f"{seq}/999"), "code 8.*no .*transaction")
    feed = cluster.run("wal", 1, "-d", "shop", "-o", "json", "--from", position, "--until", position)
    check("a feed does not vouch for a part of an entry",
          [json.loads(line)["seq"] for line in feed.splitlines()], [seq, seq, seq - 1])
    check("a user who sees less gets the same position, and no other user's name",
          [(found["position"], found["user"]) for found in search(f"since:{time}", f"until:{time}", by=kim)],
          [(position, None)])
    like("and is told so", kim.run("search", "wal", "user:ann"), "\n0 matches.*all that you may see")
    check_error("only admins get the repository's secrets", attempt(kim.run, "backup", "list"), "admin")


def every_time():
    cluster.native("CREATE NAMESPACE logged")
    cluster.run("backup", "now")
    times = {
        "search": lambda: printed("table:bills")[-1][0],
        "logs": lambda: cluster.run("search", "logs", "logged", "-o", "tsv").splitlines()[-1].split()[0],
        "backup list": lambda: cluster.run("backup", "list").splitlines()[1].split()[1],
        "backup status": lambda: str(json.loads(cluster.run("backup", "status", "-o", "json"))["until_us"]),
    }
    count = my("SELECT COUNT(*) FROM bills")[0][0]
    for name, ask in times.items():
        time = ask()
        cluster.run("logs", "--since", time, "--until", time)
        cluster.run("report", "--since", time, DIRECTORY / f"{name}.html")
        check(f"a time from {name} serves every command",
              [rows_at("bills", "--until", time),
               len(search("table:bills", "op:insert", f"until:{time}", "limit:10000")),
               sum(line[4:6] == ["bills", "insert"] for line in wal("--from", 1, "--until", time))],
              [count] * 3)
    time = times["logs"]().replace("Z", "999+00:00")
    like("a precise time finds its log line", cluster.run("logs", "--since", time, "--until", time), "logged")


def accidents():
    for table, sql, outcome in (("a", "DROP TABLE a", "dropped table a.*using --before {} .* 2 rows would"),
                                ("b", "TRUNCATE b", "truncated table b.*using --before {} .* 2 rows would"),
                                ("c", "DELETE FROM c", "warning: .*deleted rows.*--before {} .*as of")):
        my(f"CREATE TABLE {table}(id INT PRIMARY KEY, v INT)")
        my(f"INSERT INTO {table} VALUES(1, 1), (2, 2)")
        my(sql)
        found = search(f"table:{table}")[-1]
        for source, path in SOURCES.items():
            for name in ("position", "time"):
                like(f"--until the {name} of {sql} is noticed in {source}",
                     said("restore", *path, "--into", "shop", "--table", table, "-n", "--until", found[name]),
                     "^0 .*" + outcome.format(found[name]))
    (HOME / "keys/backup.key").unlink()
    cluster.run("restore", "--into", "shop", "--table", "c", "--before", found["position"])
    check("rows come back without a source or a key", my("SELECT id FROM c"), [(1,), (2,)])
    like("the latest time has a warning",
         said("restore", DIRECTORY / "repo", "--into", "shop", "-n"), "latest time")
    like("a position is in one group",
         said("restore", DIRECTORY / "repo", "--until", found["position"], "-n"), "^2 .*one group")
    my("ALTER TABLE c DROP COLUMN v")
    like("a dropped column is not overlooked",
         said("restore", "--into", "shop", "--table", "c", "--before", found["position"]),
         "dropped columns of c .*: v;.*see the notes")
    cluster.native("CREATE TABLE nulls(k TEXT PRIMARY KEY); INSERT INTO nulls VALUES(NULL), (NULL)", "shop")
    cluster.native("DELETE FROM nulls WHERE rowid = 1", "shop")
    like("nor are rows with the same key",
         said("restore", "--into", "shop", "--table", "nulls", "--before",
              search("table:nulls")[-1]["time"]), "told apart.*see the notes")


def schema_changes():
    def native(sql):
        cluster.native(sql, "shop")

    for run, sql in ((my, "CREATE TABLE s(id INT PRIMARY KEY, v INT)"), (my, "CREATE INDEX i ON s(v)"),
                     (my, "ALTER TABLE s RENAME INDEX i TO k"), (my, "DROP INDEX k ON s"),
                     (my, "ALTER TABLE s ALTER v SET DEFAULT 7"), (my, "ALTER TABLE s MODIFY v TEXT"),
                     (my, "RENAME TABLE s TO z"), (my, "RENAME TABLE z TO s"), (my, "DROP TABLE s"),
                     (native, 'create table "S"(v)'), (native, "create unique index j on s(v)"),
                     (native, "drop index j")):
        run(sql)
        check(f"a search by table finds {sql}", search("table:shop.s")[-1]["position"], wal("-n", 1)[-1][0])
    check("but not those of other tables", [f for f in search("table:bills") if "`s" in str(f["values"])], [])
    for phrase in ('"drop table a"', "TRUNCATE TABLE b", "unique index j"):
        check(f"the phrase {phrase} is found", len(search(phrase)), 1)


def large_statement():
    cluster.native("CREATE TABLE big(id INTEGER PRIMARY KEY, pad)", "shop")
    cluster.native(f"WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {ROWS}) "
                   "INSERT INTO big SELECT i, printf('%0200d', i) FROM n", "shop")
    my("UPDATE big SET pad = '' WHERE id <= 50")
    my("UPDATE big SET pad = 'x' WHERE id = 1")
    check("a search shows each large transaction as one line", [f[2:] for f in printed("table:big")[1:]],
          [("admin", str(ROWS)), ("ann", "50"), ("ann", "1")])
    check("rows: leaves out the smaller ones",
          [[f["rows"] for f in search("table:big", f"rows:{n}", "limit:1")] for n in (50, ROWS, ROWS + 1)],
          [[50], [ROWS], []])
    parts = list(dict.fromkeys(line[0] for line in wal("--from", 1) if line[4:6] == ["big", "insert"]))
    check("any entry names the whole statement",
          (len(parts) > 2, len(wal("--from", parts[1], "--until", parts[1]))), (True, ROWS))
    for source, path in SOURCES.items():
        check(f"also for {source}",
              [rows_at("big", *path, flag, parts[1]) for flag in ("--before", "--until")], [0, ROWS])


def authors():
    my("CREATE TABLE who(n INT PRIMARY KEY)")
    for node in (1, 2, 3):
        session = cluster.mysql("shop", *ANN, node=node)
        for sql in (f"INSERT INTO who VALUES({node})", "BEGIN", f"INSERT INTO who VALUES(1{node})", "COMMIT"):
            session(sql)
        cluster.http(f"INSERT INTO who VALUES(2{node})", "shop", *ANN, node=node)
    my("CREATE EVENT once ON SCHEDULE AT NOW() + INTERVAL 1 SECOND DO INSERT INTO who VALUES(30)")
    eventually(lambda: my("SELECT COUNT(*) FROM who"), [(10,)])
    cluster.native("INSERT INTO who VALUES(40)", "shop")
    check("the log has the user for every protocol and node, transactions and events",
          [f["user"] for f in search("table:who", "op:insert")], ["ann"] * 10 + ["admin"])
    check("user: selects by it", len(search("table:who", "user:admin")), 1)
    for node in (1, 2, 3):
        cluster.mysql("shop", *ANN, node=node)(f"CREATE DATABASE made{node}")
    check("group 0 has it too",
          [f["user"] for f in search("table:namespaces", "op:insert", "limit:3")], ["ann"] * 3)


like("without a backup there is no default source", said("restore", "--only", "main"), "^8 .*not enabled")
like("nor is there one for the whole cluster", said("restore", "--yes"), "^2 ")
cluster.native("CREATE NAMESPACE shop")
cluster.native(f"CREATE USER ann PASSWORD '{ANN[1]}' ROLE admin")
for number in (1, 2, 3):
    eventually(lambda: cluster.mysql("shop", *ANN, node=number)("SELECT 1"), [(1,)])
my = cluster.mysql("shop", *ANN)
my("CREATE TABLE bills(id INT AUTO_INCREMENT PRIMARY KEY)")
cluster.native("CREATE TABLE secret(id INTEGER PRIMARY KEY) WITH (TYPE = 'USER')", "shop")
cluster.run("user", "add", "kim", "--role", "reader")
cluster.run("backup", f"{FILE.parent}/")
cluster.run("backup", "enable", DIRECTORY / "repo")
for case in (one_transaction, every_time, accidents, large_statement, authors, schema_changes):
    case()
