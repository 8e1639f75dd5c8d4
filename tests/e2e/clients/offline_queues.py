"""The cases of offline_queues.t. Arguments: DROVER CLUSTER-FILE BASE-PORT DIRECTORY."""
import http.client
import json
import re
import shutil
import subprocess
import sys
from pathlib import Path

from cluster import Cluster, attempt, check, check_error, eventually

cluster = Cluster(*sys.argv[1:4])
DIRECTORY, HOME = Path(sys.argv[4]), Path(cluster.ini).parent
QUEUES = HOME / "node2/data/offline"
COPY = DIRECTORY / "copy.queue"
VALUES = ["'first'", "'second'", "x'00ff'", "2.0", "9e999", "char(27, 0, 228)", "NULL"]
SALES = len(VALUES)
ROWS = "SELECT id, typeof(v), hex(v) FROM sales ORDER BY id"


def create(name, stock=100):
    cluster.native(f"CREATE NAMESPACE {name} WITH (CONFLICTS = 'MERGE')")
    cluster.native("CREATE TABLE sales(id INTEGER PRIMARY KEY, v); "
                   "CREATE TABLE stock(id INTEGER PRIMARY KEY, n INTEGER CHECK (n >= 0)); "
                   "ALTER TABLE stock ALTER COLUMN n SET (CONFLICTS = 'ADD'); "
                   f"INSERT INTO stock VALUES(1, {stock})", name)


def at_replica(sql, name):
    return cluster.native(sql, name, "n2", "--read", "stale")


def stock(name):
    return cluster.native("SELECT n FROM stock", name)[0][0]


def sell(name, value):
    at_replica(f"BEGIN; INSERT INTO sales(v) VALUES({value}); UPDATE stock SET n = n - 1; COMMIT", name)


def offline(*arguments, code=0):
    return json.loads(cluster.run("offline", *arguments, "-o", "json", allowed=[code]))


def merge(*arguments, code=0):
    result = offline("merge", *arguments, "--yes", code=code)
    return result["applied"], result["listed"], result["merged_before"]


def queues():
    return {q["namespace"]: (q["state"], q["transactions"]) for q in offline("list")["queues"]}


def queue_of(name):
    return next(q["queue"] for q in offline("list", "n2")["queues"] if q["namespace"] == name)


def refuses(name, pattern, *arguments):
    check_error(name, attempt(cluster.run, *arguments), "(?s)" + pattern)


def health(path):
    connection = http.client.HTTPConnection("127.0.0.1", cluster.base_port + 6)
    connection.request("GET", path)
    response = connection.getresponse()
    return response.status, json.load(response)["status"]


def damaged(text):
    path = DIRECTORY / "damaged.queue"
    path.write_bytes(COPY.read_bytes().replace(text, text.upper(), 1))
    return path


def cut_off():
    """Returns the rows that the replica's clients saw."""
    for name in ("shop", "junk", "kept", "last"):
        create(name)
        eventually(lambda: at_replica("SELECT n FROM stock", name), [(100,)])
    eventually(lambda: cluster.run("member", "remove", "n2", "-n"), "would remove n2\n")
    cluster.run("stop", "n1", "--yes")
    eventually(lambda: health("/health"), (503, "offline"))
    check("a replica that is cut off is not ready, but serves", health("/health/serving"), (200, "offline"))
    for value in VALUES:
        sell("shop", value)
    for name in ("junk", "kept", "kept", "kept", "last"):
        sell(name, "zeroblob(400000)")
    check("it lists its queues without the cluster", queues()["shop"], ("live", SALES))
    live = queue_of("shop")
    check("and shows their rows", offline("show", "n2", live)["transactions"][1]["changes"][1],
          {"table": "stock", "op": "update", "before": {"id": 1, "n": 99}, "after": {"id": 1, "n": 98}})
    check("without control characters", "\\u001b" in cluster.run("offline", "show", "n2", live).lower(), True)
    refuses("a live queue is not discarded", "code 8.*is live", "offline", "discard", "n2", live, "--yes")
    refuses("nor merged elsewhere", "code 8.*is live", "offline", "merge", "n2", live, "--into", "junk")
    refuses("clean says what it would discard", "code 8.*offline writes that n2 has queued", "clean")
    return at_replica(ROWS, "shop")


def return_emptied():
    cluster.run("stop", "n2", "--yes")
    shutil.copytree(QUEUES, HOME / "node1/data/offline")
    refuses("a voter does not start with queues", "only a replica merges", "start", "n1")
    shutil.rmtree(HOME / "node1/data/offline")
    cluster.run("start", "n1")
    cluster.native("DROP NAMESPACE shop; DROP NAMESPACE junk; "
                   "ALTER NAMESPACE last WITH (ACCESS = 'READ_ONLY')")
    check("the list names replicas that are missing", offline("list", code=5)["unreachable"], ["n2"])
    refuses("which are not removed", "code 8.*may have offline writes", "member", "remove", "n2", "--yes")
    merging = cluster.native("SELECT name FROM system.namespaces WHERE options LIKE '%MERGE%'")
    for name, in merging:
        cluster.native(f"ALTER NAMESPACE {name} WITH (CONFLICTS = 'STRICT')")
    refuses("even if no namespace merges any longer", "code 8.*may have offline writes",
            "member", "remove", "n2", "--yes")
    for name, in merging:
        cluster.native(f"ALTER NAMESPACE {name} WITH (CONFLICTS = 'MERGE')")

    ini = HOME / "node2/agent.ini"
    rest = re.sub(r"(?m)^(namespaces|tables|offline_mb) *=.*", "", ini.read_text())
    ini.write_text(rest.replace("\n[replica]", "\n[replica]\nnamespaces = main\ntables = t\noffline_mb = 1"))
    refuses("the advice for new filters spares the queues", "keep its directory offline", "start", "n2")
    QUEUES.rename(DIRECTORY / "offline")
    shutil.rmtree(QUEUES.parent)
    QUEUES.parent.mkdir()
    (DIRECTORY / "offline").rename(QUEUES)
    cluster.run("start", "n2")
    eventually(queues, {"shop": ("set_aside", SALES), "junk": ("set_aside", 1), "last": ("live", 1)})
    check("a queue is merged in spite of new filters and a lower limit", stock("kept"), 97)
    eventually(lambda: "read-only" in cluster.run("offline", "list"), True)


def system_tables_with_filters():
    ini = HOME / "replica.ini"
    voter, unused = (f":{cluster.base_port + offset}\n" for offset in (1, 9))
    ini.write_text(Path(cluster.ini).read_text().replace(voter, unused))  # so the replica answers first
    through_replica = Cluster(cluster.drover, ini, cluster.base_port)
    for table in ("tables", "table_sizes", "conflicts", "conflict_policies"):
        query = f"SELECT count(*) > 0 FROM system.{table} WHERE namespace = 'shop'"
        check(f"a filtered replica leaves system.{table} to the leader, unless it is named",
              through_replica.native(query) + cluster.native(query, "main", "n2"), [(1,), (0,)])


def set_aside():
    """Returns the JSON lines."""
    shop, junk = queue_of("shop"), queue_of("junk")
    shutil.copy(QUEUES / f"aside-{shop}.queue", COPY)
    lines = (QUEUES / f"{shop}.dropped.jsonl").read_text()
    refuses("a merge needs a namespace", "code 8.*--into", "offline", "merge", "n2", shop, "--yes")
    create("shop", SALES - 2)
    cluster.run("user", "add", "bob", "-r", "writer")
    bob = Cluster(cluster.drover, HOME / "bob.ini", cluster.base_port)
    for words in (["show", "n2", shop], ["merge", "--file", COPY, "--yes"]):
        eventually(lambda: "only for admins" in str(attempt(bob.run, "offline", *words)), True)
    for verb, *flags in (["merge", "--from", 1], ["discard"]):
        refuses(f"{verb} needs a confirmation", "code 8", "offline", verb, "n2", shop, *flags)
        cluster.run("offline", verb, "n2", shop, *flags, "--dry-run")
    refuses("another namespace of that name may have the writes", "code 8.*--from",
            "offline", "merge", "n2", shop, "--yes")
    check("a merge applies or lists each transaction", merge("n2", shop, "--from", 1), (SALES - 2, 2, 0))
    check("once", (merge("--file", COPY, "--from", 1), stock("shop")), ((0, 0, SALES), 0))
    check("as its replica's", cluster.native("SELECT DISTINCT node FROM system.conflicts"), [("n2",)])
    system_tables_with_filters()
    offline("discard", "n2", junk, "--yes")
    check("merged and discarded queues are gone", list(queues()), ["last"])
    for event in (f"merged the offline queue {shop} of n2", f"discarded the offline queue {junk} of n2"):
        eventually(lambda: event in cluster.run("logs", "all"), True)
    return lines


def only_lines(lines, seen):
    path = QUEUES / "old-9.dropped.jsonl"
    released = "".join("{" + line.split(",", 1)[1] for line in lines.splitlines(True)[2:])
    create("old")
    path.write_text(released)
    check("a file of 0.3.0 is listed", queues()["old"], ("set_aside", SALES - 1))
    check("and merged once", [merge("--file", path, "--from", 1), merge("n2", "old-9", "--from", 1)],
          [(SALES - 1, 0, 0), (0, 0, SALES - 1)])
    check("with its keys and values", cluster.native(ROWS, "old"), seen[1:])
    path.write_text(released[:-9])
    refuses("not if it is cut short", "line 12 is not", "offline", "merge", "n2", "old-9", "--yes")
    path.write_text(lines)
    check("lines that have lost their queue file are only listed", merge("n2", "old-9"), (0, SALES, 0))


def damage(seen):
    create("mended")
    shown = offline("show", "--file", damaged(b"second"), code=3)
    check("a damaged file shows what is readable",
          ([t["transaction"] for t in shown["transactions"]], len(shown["damage"])), ([1, 3, 4, 5, 6, 7], 1))
    into = ("--into", "mended", "--from", 1)
    check("and merges it", merge("--file", damaged(b"second"), *into, code=3), (SALES - 1, 0, 0))
    check("a good copy adds the rest", merge("--file", COPY, *into), (1, 0, SALES - 1))
    check("without the header all is listed",
          merge("--file", damaged(b"shop"), "--into", "mended", code=3), (0, SALES, 0))
    check("nothing was applied twice", (cluster.native(ROWS, "mended"), stock("mended")), (seen, 100 - SALES))
    refuses("other files are rejected", "not a queue", "offline", "show", "--file", cluster.ini)


def dumped():
    """The namespace has the effect of the first two sales, as a dump would have brought it."""
    create("loaded", 98)
    refuses("a namespace from a dump is not merged into blindly", "code 8.*dump.*--from",
            "offline", "merge", "--file", COPY, "--into", "loaded", "--yes")
    refuses("a dry run says so too", "code 8.*dump.*--from",
            "offline", "merge", "--file", COPY, "--into", "loaded", "--dry-run")
    check("--from lists the earlier transactions", merge("--file", COPY, "--into", "loaded", "--from", 3),
          (SALES - 2, 2, 0))
    check("so each sale counts once", stock("loaded"), 100 - SALES)
    create("lenient")
    cluster.run("config", "set", "mysql_checks=warn")
    command = [cluster.drover, "-c", cluster.ini, "offline", "merge", "--file", COPY, "--into", "lenient"]
    done = subprocess.run([*command, "--dry-run"], capture_output=True, text=True, timeout=240)
    check("an upgraded cluster warns before it merges",
          (done.returncode, "needs --from" in done.stderr, stock("lenient")), (0, True, 100))
    done = subprocess.run([*command, "--yes"], capture_output=True, text=True, timeout=240)
    check("and merges as 0.4.0 did",
          (done.returncode, "needs --from" in done.stderr, stock("lenient")), (0, True, 100 - SALES))
    cluster.run("config", "set", "mysql_checks=reject")


def removal():
    refuses("a replica with a queue stays", "code 8.*has offline writes", "member", "remove", "n2", "--yes")
    refuses("and stays a replica", "is a replica", "member", "promote", "n2")
    cluster.run("member", "remove", "n2", "--yes", "--force")
    (path,) = QUEUES.iterdir()
    broken = DIRECTORY / "last.queue"
    content = path.read_bytes()
    broken.write_bytes(content[:300000] + b"x" + content[300001:])
    check("damage to the last write is not taken for a crash",
          ["acknowledged writes" in text for text in offline("show", "--file", broken, code=3)["damage"]],
          [True])
    refuses("a merge respects ACCESS", "read-only", "offline", "merge", "--file", path, "--yes")
    cluster.native("ALTER NAMESPACE last WITH (ACCESS = 'READ_WRITE')")
    check("a removed replica's file is merged", (merge("--file", path), stock("last")), ((1, 0, 0), 99))


rows_seen = cut_off()
return_emptied()
only_lines(set_aside(), rows_seen)
damage(rows_seen)
dumped()
removal()
