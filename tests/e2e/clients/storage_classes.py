"""Strings with zero bytes or invalid UTF-8 in SQLite tables, as MySQL clients store and find them."""
import sys

from client import Client
from cluster import Cluster, check

cluster = Cluster(*sys.argv[1:4])
client = Client(cluster.base_port + 3)


def q(sql, *parameters):
    result = client.run(sql, list(parameters) or None)
    assert not result.error, result
    return [int(row[0]) for row in result.rows]


# Row 2 is what release 0.3.0 made of the string.
cluster.native("CREATE TABLE classes(id INTEGER PRIMARY KEY, t TEXT, b BLOB); INSERT INTO classes VALUES"
               "(1, 'a' || char(0) || 'b', x'610062'), (2, x'610062', x'610062'), (3, NULL, NULL)")
q("USE main")
q(r"INSERT INTO classes VALUES (4, 'a\0b', 'a\0b')")
for key, value in enumerate(["a", "a\0b", b"\xff\0"], 5):  # the plan of the first is cached
    q("INSERT INTO classes VALUES (?, ?, ?)", key, value, value)
check("a zero byte does not turn text into a blob",
      cluster.native("SELECT typeof(t), hex(t), typeof(b) FROM classes WHERE id IN (4, 6, 7)"),
      [("text", "610062", "blob"), ("text", "610062", "blob"), ("blob", "FF00", "blob")])

EQUAL = [1, 2, 4, 6]
CONDITIONS = {"{} = ?": EQUAL, "? = {}": EQUAL, "{} IN ('x', ?)": EQUAL, "{} <> ?": [5, 7],
              "{} NOT IN (?)": [5, 7], "NOT {} <=> ?": [3, 5, 7]}
for column in "tb":
    for condition, wanted in CONDITIONS.items():
        sql = f"SELECT id FROM classes WHERE {condition.format(column)} ORDER BY id"
        q(sql, "a")
        check(f"{condition.format(column)} with a zero byte, as a parameter and as a literal",
              [q(sql, "a\0b"), q(sql.replace("?", r"'a\0b'"))], [wanted, wanted])

client.send(b"\x03SELECT id FROM classes WHERE b = '\xff\\0'")
check("a literal that is not UTF-8 finds its blob", client.result(client.receive(), False).rows, [("7",)])
