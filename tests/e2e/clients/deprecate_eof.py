"""Every kind of response has MariaDB's packets, with and without CLIENT_DEPRECATE_EOF."""
import struct
import sys

from cluster import check, eventually
from packets import DEPRECATE_EOF, SESSION_TRACK, Client
from proxied import PASSWORD, Proxy, cluster, create_accounts, lead

# Transaction, autocommit, more results, cursor, last row, OUT parameters.
STATUS = 1 | 2 | 8 | 64 | 128 | 4096
SCHEMA = ["CREATE TABLE t (id INT PRIMARY KEY, s VARCHAR(9))",
          "INSERT INTO t VALUES (1, ''), (2, NULL), (3, 'c')",
          "CREATE PROCEDURE two() BEGIN SELECT 1 a; SELECT s FROM t WHERE id > 9; END",
          "CREATE PROCEDURE gives(OUT x VARCHAR(9)) BEGIN SELECT s FROM t WHERE id = 3; SET x = 'out'; END"]
LONG = "SELECT REPEAT('x', 50000) s FROM t a, t b, t c, t d, t e"
QUERIES = {"rows": "SELECT s, id FROM t ORDER BY id", "no rows": "SELECT s FROM t WHERE id = 0",
           "a warning": "SELECT CAST('1x' AS SIGNED) n", "an error": "SELECT s FROM absent",
           "several statements": "BEGIN; SELECT 1 a; DO 1; SELECT 2 b; COMMIT", "CALL": "CALL two()",
           "a streamed result": LONG}


def shape(packet):
    if packet.startswith(b"\3def"):
        return "column"
    if packet[0] == 255:
        return "error", packet[1:3]
    if packet[0] == 254 and len(packet) == 5:
        warnings, status = struct.unpack_from("<HH", packet, 1)
        return "EOF", status & STATUS, warnings
    if packet[0] in (0, 254) and packet[1:3] == b"\0\0" and len(packet) == 7:
        status, warnings = struct.unpack_from("<HH", packet, 3)
        return "OK", packet[0], status & STATUS, warnings
    return packet[:20], len(packet)


def responses(c):
    found = {}

    def note(name, command):
        found[name] = [shape(packet) for packet in c.response(command)]

    def prepare(name, sql):
        head, *rest = c.response(b"\x16" + sql.encode())
        found[f"preparing {name}"] = [head[5:9], *map(shape, rest)]
        return head[1:5]

    def execute(name, statement, parameters=b"", cursor=0):
        note(name, b"\x17" + statement + struct.pack("<BI", cursor, 1) + parameters)

    for name, sql in QUERIES.items():
        note(name, b"\3" + sql.encode())
    # Only MariaDB announces the next statement's result in the EOF after the columns already.
    several = found["several statements"]
    found["several statements"] = [now[0] if before == "column" and now[0] == "EOF" else now
                                   for before, now in zip([None, *several], several)]
    note("COM_FIELD_LIST", b"\4t\0")
    note("COM_SET_OPTION", b"\x1b\0\0")
    query = prepare("a query", "SELECT id, s FROM t WHERE id > ? ORDER BY id")
    execute("binary rows", query, b"\0\1\1\0\0")
    execute("no binary rows", query, b"\0\1\1\0\7")
    execute("a cursor", query, b"\0\1\1\0\0", cursor=1)
    note("COM_STMT_FETCH", b"\x1c" + query + struct.pack("<I", 2))
    note("the last COM_STMT_FETCH", b"\x1c" + query + struct.pack("<I", 2))
    # MariaDB takes the bit of an open cursor back with the last row, and MySQL does not.
    *rows, end = found["the last COM_STMT_FETCH"]
    found["the last COM_STMT_FETCH"] = [*rows, end[:-2], end[-2] & ~64]
    c.response(b"\x19" + query)
    execute("streamed binary rows", prepare("without parameters", LONG))
    execute("no result", prepare("without columns", "UPDATE t SET s = s WHERE id = ? AND 0"), b"\0\1\1\0\0")
    found["no result"] = len(found["no result"])
    execute("OUT parameters", prepare("CALL", "CALL gives(?)"), b"\1\1\xfd\0")
    return found


def connect(address, claims, user=b"boss", password=PASSWORD.encode()):
    c = Client(address, claims)
    assert c.log_in(user, password) == 0
    return c


def compare(name, got, wanted):
    check(name, {what: (got[what][:9], wanted[what][:9]) for what in wanted if got[what] != wanted[what]}, {})


def tracked(c):
    """Whether the change is in the OK of its SET, and the length of the next result's last packet."""
    return [b"+02:00" in c.response(b"\3SET time_zone = '+02:00'")[0], len(c.response(b"\3SELECT 1")[-1])]


def mariadb(claims):
    return connect(("127.0.0.1", int(sys.argv[5])), claims, b"root", b"")


create_accounts()
lead(1, 1)
proxy = Proxy()
node = ("127.0.0.1", cluster.base_port + 3)
for client in mariadb(0), connect(node, 0):
    for statement in SCHEMA:
        assert client.response(b"\3" + statement.encode())[0][0] == 0
for how, claimed in ("without it", 0), ("with it", DEPRECATE_EOF):
    expected = responses(mariadb(claimed))
    for where, address in ("a node", node), ("the proxy", proxy.path):
        compare(f"{where} responds like MariaDB {how}", responses(connect(address, claimed)), expected)
check("a node and the proxy offer it", [Client(at).offered & DEPRECATE_EOF for at in (node, proxy.path)],
      [DEPRECATE_EOF] * 2)
check("session tracking goes with it", tracked(connect(node, DEPRECATE_EOF | SESSION_TRACK)), [True, 7])

moved, changed, old = (connect(proxy.path, claims) for claims in (DEPRECATE_EOF, DEPRECATE_EOF, 0))
changed.finish(changed.change_user(b"app"), PASSWORD.encode())
eventually(lambda: [c.value("SELECT @@server_id") for c in (moved, changed, old)], ["1"] * 3)
greeted = Client(proxy.path, DEPRECATE_EOF)
cluster.run("kill", "n1", "--yes")
check("an offer survives its node", [greeted.log_in(b"app", PASSWORD.encode()), greeted.value("SELECT 7")],
      [0, "7"])
compare("so does the format of a session", responses(moved), expected)
check("also after COM_CHANGE_USER, and without it", [c.value("SELECT 7") for c in (changed, old)], ["7", "7"])
