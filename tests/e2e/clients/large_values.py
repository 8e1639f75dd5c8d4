"""Values almost as large as max_allowed_packet: large_values.py DROVER INI BASE_PORT DIR NODE."""
import hashlib
import random
import sys

from cluster import Cluster, attempt, check

c = Cluster(*sys.argv[1:4])
run = c.mysql("main", node=int(sys.argv[5]))
[(MOST,)] = run("SELECT @@max_allowed_packet")
ESCAPES = ((b"\\", b"\\\\"), (b"'", b"\\'"))


def literal(value, prefix=b"_binary"):
    for old, new in ESCAPES:
        value = value.replace(old, new)
    return prefix + b"'" + value + b"'"


def stores(name, table, values, *statements):
    errors = [str(got)[:200] for got in (attempt(run, s) for s in statements) if got]
    check(name, errors or run(f"SELECT MD5(v) FROM {table} ORDER BY id"),
          [(hashlib.md5(v).hexdigest(),) for v in values])


blob = random.Random(1).randbytes(MOST - MOST // 100)
half, small = blob[:len(blob) // 2], [blob[at:at + 10000] for at in range(0, 9000000, 10000)]
text = "'é\0".encode() * 2200000
run("CREATE TABLE b (id INT AUTO_INCREMENT PRIMARY KEY, v LONGBLOB NOT NULL)")
run("CREATE TABLE t (id INT PRIMARY KEY, v MEDIUMTEXT, n INT)")
run("CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.n = LENGTH(NEW.v)")
stores("a literal that nearly fills a packet", "b", [blob],
       b"INSERT INTO b (v) VALUES (" + literal(blob) + b")")
check("is read back", run("SELECT v FROM b") == [(blob,)], True)
check("and can be compared", attempt(run, b"SELECT id FROM b WHERE v = " + literal(blob)), [(1,)])
stores("an UPDATE in a transaction", "b", [half], "BEGIN", b"UPDATE b SET v = " + literal(half), "COMMIT")
stores("many smaller ones", "b", small, "TRUNCATE b",
       b"INSERT INTO b (v) VALUES " + b",".join(b"(" + literal(v) + b")" for v in small))
stores("text with quotes and NULs, and a trigger", "t", [text],
       b"INSERT INTO t (id, v) VALUES (1, " + literal(text, b"") + b")")
