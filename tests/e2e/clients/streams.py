"""Results that are too large for one response: streams.py DROVER INI BASE_PORT DIR LEADER."""
import http.client
import json
import re
import struct
import subprocess
import sys
import time

from cluster import Cluster, attempt, check, eventually
from wire import Wire

c = Cluster(*sys.argv[1:4])
LEADER = int(sys.argv[5])
FOLLOWER, REPLICA = 3 - LEADER, 3
N = 100500  # more than the default of limits.rows
ALL = "SELECT id, v FROM big ORDER BY id"
ROWS = [(i, f"{i:024}") for i in range(1, N + 1)]
TEXT = [b"%c%d\x18%s" % (len(str(i)), i, v.encode()) for i, v in ROWS]
BINARY = [b"\0\0" + struct.pack("<i", i) + b"\x18" + v.encode() for i, v in ROWS]
TSV = "".join(f"{i}\t{v}\n" for i, v in ROWS)
ENDLESS = "SELECT a.id, b.v FROM big a, big b"
FAILS_LATE = ("SELECT v, (SELECT b.id FROM big b WHERE b.id >= a.id AND "
              f"b.id <= a.id + (a.id = {N - 1})) FROM big a ORDER BY a.id")
OVERFLOWS_LATE = f"SELECT v, abs({N} - id - 9223372036854775807 - 1) FROM big ORDER BY id"
root = c.mysql("main", node=LEADER)


def port(node):
    return c.base_port + 4 * node - 1


def client(program, node, *arguments):
    login = ["--no-defaults", "-h127.0.0.1", f"-P{port(node)}", "-uroot"]
    done = subprocess.run([program, *login, *arguments], capture_output=True, text=True)
    return done.stdout if done.returncode == 0 else done.stderr


def script(node, sql):
    return client("mariadb", node, "-N", "main", "-e", sql)


def streaming():
    """The number of streams on all nodes."""
    total = 0
    for node in (1, 2, 3):
        h = http.client.HTTPConnection("127.0.0.1", port(node) - 1)
        h.request("GET", "/metrics")
        total += int(re.search(rb"^drover_result_streams\S* (\d+)", h.getresponse().read(), re.M)[1])
    return total


def post(sql, node=LEADER):
    h = http.client.HTTPConnection("127.0.0.1", port(node) - 1)
    h.request("POST", "/v1/api/sql", json.dumps({"sql": sql}), {"Accept": "application/x-ndjson"})
    return h.getresponse()


def lines(response):
    """The values of a response, and whether HTTP found it complete."""
    try:
        body, whole = response.read(), True
    except http.client.IncompleteRead as cut:
        body, whole = cut.partial, False
    return json.loads(b"[" + b",".join(body.splitlines()) + b"]"), whole


def native(sql, *more):
    return subprocess.run([c.drover, "-c", c.ini, "sql", *more, "-e", sql], capture_output=True, text=True)


def endless_native():
    return subprocess.Popen([c.drover, "-c", c.ini, "sql", "-o", "tsv", "-e", ENDLESS],
                            stdout=subprocess.PIPE, stderr=subprocess.PIPE)


def outcome(w, sql):
    end = w.begin(sql)
    rows, end = w.rows() if end == "end" else ([], end)
    return len(rows) > 0, end


def configure(name, value):
    c.run("config", *(("set", name, value) if value else ("unset", name)))


def complete_results():
    for node, options in ((LEADER, ["--skip-ssl"]), (FOLLOWER, ["--single-transaction", "--compress"]),
                          (REPLICA, ["--single-transaction"]), (REPLICA, ["--skip-lock-tables", "--ssl"])):
        dump = client("mariadb-dump", node, *options, "main", "big")
        check(f"mariadb-dump {' '.join(options)} on {'a replica' if node == REPLICA else 'a voter'}",
              re.findall(r"\((\d+),'(\d+)'\)", dump) == [(str(i), v) for i, v in ROWS] or dump[:300], True)
    w = Wire(port(FOLLOWER))
    check("a prepared statement", (w.execute(ALL), w.rows() == (BINARY, "end")), ("end", True))
    w.do("BEGIN")
    w.execute(ALL, cursor=True)
    first = w.fetch(3)
    check("an open cursor holds no stream, and other statements run",
          (eventually(streaming, 0), outcome(w, "SELECT 1 FROM big LIMIT 1")), (0, (True, "end")))
    check("its rows can be fetched in any amounts", [first, w.fetch(N - 4), w.fetch(9)] ==
          [(BINARY[:3], False), (BINARY[3:-1], False), (BINARY[-1:], True)], True)
    w = Wire(port(LEADER), compress=True)
    w.send(b"\3" + b"SELECT RANDOM_BYTES(1000) FROM big LIMIT 60;" * 150 + ALL.encode() + b"; SELECT 7")
    time.sleep(0.3)  # so that results are added to unsent ones
    results = [w.rows() for _ in range(2 * 152)]
    check("several compressed results, read late", (results[-3] == (TEXT, "end"), results[-1]),
          (True, ([b"\0017"], "end")))
    shown = script(LEADER, f"SELECT SQL_CALC_FOUND_ROWS id, v FROM big LIMIT {N - 7}; SELECT FOUND_ROWS();"
                   "SET @n = 0; SELECT @n := @n + 1, v FROM big; SELECT @n;"
                   f"SELECT v, CAST(IF(id = {N}, 'x', id) AS SIGNED) FROM big; SELECT @@warning_count")
    check("FOUND_ROWS, variables and warnings follow the last row", shown.splitlines()[N - 7::N + 1],
          [str(N), str(N), "1"])
    root("CREATE DATABASE other")
    root("CREATE TABLE other.one AS SELECT 1 AS x")
    joined = "SELECT id * x, v FROM big, other.one ORDER BY id"
    check("a query of two databases, also from snapshots",
          [script(LEADER, joined) == TSV, script(FOLLOWER, f"BEGIN; {joined}") == TSV], [True, True])
    check("a linearizable read on a replica",
          script(REPLICA, f"SET drover_read_consistency = 'linearizable'; {ALL}") == TSV, True)


def transactions():
    w = Wire(port(FOLLOWER))
    w.do("BEGIN")
    w.begin(ALL)
    root("UPDATE big SET v = 'changed' WHERE id = %d" % N)
    check("a stream does not see later commits", w.rows() == (TEXT, "end"), True)
    w.do("UPDATE big SET v = 'own' WHERE id = 1")
    w.begin(ALL)
    check("but the transaction's own rows", w.rows() == ([b"\0011\3own"] + TEXT[1:], "end"), True)
    w.do("ROLLBACK")
    for change, wanted in (("UPDATE small SET x = 2 WHERE id = 2", 0),
                           (f"UPDATE big SET v = '{ROWS[-1][1]}' WHERE id = {N}", 255)):
        w.do("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE")
        w.do("BEGIN")
        outcome(w, ALL)
        w.do("UPDATE small SET x = x + 1 WHERE id = 1")
        root(change)
        w.send(b"\3COMMIT")
        check(f"SERIALIZABLE {'rejects' if wanted else 'accepts'} a streamed read after {change[:12]}",
              w.packet()[0], wanted)


def failures():
    for node in (LEADER, REPLICA):
        w = Wire(port(node))
        w.do("BEGIN")
        check("an error after the first rows ends them", outcome(w, FAILS_LATE), (True, 1242))
        check("a cursor reports it at once", w.execute(FAILS_LATE, cursor=True), 1242)
        w.begin(ENDLESS)
        Wire(port(node)).do(f"KILL QUERY {w.id}")
        check("KILL QUERY ends a stream, and the session goes on",
              (w.rows()[1], outcome(w, "SELECT v FROM big LIMIT 1")), (1317, (True, "end")))
        w.begin(ENDLESS)
        w.close()
        check("so does a disconnection", eventually(streaming, 0), 0)
    c.native("CREATE TABLE mixed(x); INSERT INTO mixed SELECT id FROM big; INSERT INTO mixed VALUES('a')")
    w = Wire(port(LEADER))
    check("a late value of another type is an error", outcome(w, "SELECT x FROM mixed"), (True, 1105))
    check("unless it is cast", outcome(w, "SELECT CAST(x AS CHAR) FROM mixed"), (True, "end"))


def stalled_clients():
    eventually(streaming, 0)
    stalled = [Wire(port(LEADER)) for _ in range(64)]
    for w in stalled:
        w.begin("SELECT REPEAT('x', 60000) FROM big")
    check("stalled clients hold a stream each", streaming(), 64)
    check("and other reads go on", root("SELECT count(v) FROM big"), [(N,)])
    check("with results of an ordinary size", len(root(ALL + " LIMIT 50000")), 50000)
    check("but their user gets no more streams", "too many large" in str(attempt(root, ALL)), True)
    for w in stalled:
        w.close()
    eventually(streaming, 0)
    w = Wire(port(LEADER))
    w.do("SET net_write_timeout = 1")
    w.begin(ENDLESS)
    check("net_write_timeout ends a stalled client", (eventually(streaming, 0), w.rows()[1]), (0, "closed"))


def over_http():
    for node in (FOLLOWER, REPLICA):
        values, whole = lines(post(ALL, node))
        head, *rows, last = values
        names = [column["name"] for column in head["schema"]]
        check("HTTP streams on request", (whole, names, last["status"], last["row_count"]),
              (True, ["id", "v"], "success", N))
        check("all rows", [(int(i), v) for i, v in rows] == ROWS, True)
    values, whole = lines(post(OVERFLOWS_LATE))
    check("a late error is the last line of an incomplete response",
          (whole, values[-1]["error"]["code"], values[-1]["row_count"]),
          (False, "INVALID_SQL", len(values) - 2))
    wrong = ("SELECT nothing", "DELETE FROM big", "SELECT 1; SELECT 2",
             "WITH a AS (SELECT 1) DELETE FROM small")
    check("early errors have their status", [post(sql).status for sql in wrong], [400, 400, 400, 403])
    check("a result may be empty", len(lines(post("SELECT 1 WHERE 0"))[0]), 2)
    post(ENDLESS).close()
    check("a disconnection ends the query", eventually(streaming, 0), 0)


def command_line():
    check("drover sql prints all rows", native(ALL, "-o", "tsv").stdout == "id\tv\n" + TSV, True)
    objects = json.loads(native(ALL, "n3", "-o", "json").stdout)
    check("as one JSON array", [tuple(row.values()) for row in objects] == ROWS, True)
    table = native(ALL).stdout.splitlines()
    check("as one table", (len(table), table[-1]), (N + 4, f"({N} rows)"))
    done = native(ALL, "-o", "tsv", "--rows", "90000")
    check("up to --rows", (done.stdout.count("\n"), "first 90000 rows" in done.stderr), (90001, True))
    done = native(OVERFLOWS_LATE, "-o", "json")
    check("a late error fails it", (done.returncode, "incomplete" in done.stderr, done.stdout[-2:]),
          (1, True, "}\n"))
    with endless_native() as p:
        p.stdout.read(1)
        p.kill()
    check("its death ends the query", eventually(streaming, 0), 0)


def limits():
    w = Wire(port(LEADER))
    configure("limits.rows", 100000)
    check("limits.rows applies once it is set, even to its default",
          eventually(lambda: outcome(w, ALL), (True, 1104)), (True, 1104))
    check("also over HTTP", lines(post(ALL))[0][-1].get("truncated"), True)
    configure("limits.rows", None)
    configure("limits.statement_ms", 1000)
    eventually(lambda: outcome(w, ALL), (True, "end"))
    w.begin("SELECT REPEAT('x', 60000) FROM big LIMIT 400")
    time.sleep(1.1)
    check("waiting for the client does not count against statement_ms", w.rows()[1], "end")
    configure("limits.statement_ms", 100)
    wide = ("SELECT REPEAT('x', 6000), (SELECT sum(b.id) FROM big b WHERE b.id BETWEEN a.id AND a.id + 500) "
            "FROM big a")
    check("but the work for all parts does", outcome(w, wide)[1], 3024)
    configure("limits.statement_ms", None)
    w.do("SET max_execution_time = 100")
    check("as for max_execution_time", outcome(w, wide)[1], 3024)


def long_streams():
    configure("transactions.idle_ms", 2000)
    with endless_native() as stalled:
        stalled.stdout.read(1)
        w = Wire(port(LEADER))
        w.do("START TRANSACTION WITH CONSISTENT SNAPSHOT")
        w.begin("SELECT REPEAT('x', 60000) FROM big LIMIT 500")
        for _ in range(250):
            w.packet()
            time.sleep(0.01)
        w.rows()
        check("a long stream keeps the snapshots of other databases",
              outcome(w, "SELECT x FROM other.one"), (True, "end"))
        eventually(streaming, 0)
        check("drover sql loses a result that it does not read",
              b"not read in time" in stalled.communicate()[1], True)


root("CREATE TABLE big (id INT PRIMARY KEY, v VARCHAR(40))")
root("CREATE TABLE small (id INT PRIMARY KEY, x INT)")
root("INSERT INTO small VALUES (1, 0), (2, 0)")
for start in range(0, N, 20100):
    c.native(f"WITH RECURSIVE n(i) AS (SELECT {start + 1} UNION ALL SELECT i + 1 FROM n LIMIT 20100) "
             "INSERT INTO big SELECT i, printf('%024d', i) FROM n")
for node in (FOLLOWER, REPLICA):
    eventually(lambda: c.mysql("main", node=node)("SELECT count(*) FROM big"), [(N,)])
for part in (complete_results, over_http, command_line, failures, transactions, stalled_clients, limits,
             long_streams):
    part()
