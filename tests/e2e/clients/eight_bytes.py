"""Numbers from 2^63 on are stored as eight bytes. A string with the same bytes must stay a string."""
import sys

from client import Client
from cluster import check

TEXT = "🐑\ta\0b"
NUMBER = int.from_bytes(TEXT.encode(), "big")
client = Client(int(sys.argv[3]) + 3)


def stored(sql, *parameters):
    client.run("DELETE FROM eight")
    result = client.run(sql, list(parameters) or None)
    return result.error or client.run("SELECT note FROM eight").rows[0][0]


for sql in ("USE main", "CREATE TABLE eight(note VARCHAR(30)) CHARSET utf8mb4", "SET sql_mode = TRADITIONAL",
            "CREATE TABLE sources(b VARBINARY(8), n BIGINT UNSIGNED, t TEXT) CHARSET utf8mb4",
            f"INSERT INTO sources VALUES (x'{NUMBER:x}', {NUMBER}, x'{NUMBER:x}')",
            "PREPARE put FROM 'INSERT INTO eight VALUES (?)'", "SELECT b, n, t INTO @b, @n, @t FROM sources"):
    assert not client.run(sql).error, sql

check("a parameter keeps its type, also after a cached plan",
      [stored("INSERT INTO eight VALUES (?)", value) for value in ("a", TEXT, NUMBER, TEXT, b"\xff" * 8)],
      ["a", TEXT, str(NUMBER), TEXT, 1366])
wanted = [TEXT, str(NUMBER), TEXT]
check("so does a column", [stored(f"INSERT INTO eight SELECT {name} FROM sources") for name in "bnt"], wanted)
check("and a variable", [stored(f"INSERT INTO eight VALUES (@{name})") for name in "bnt"], wanted)
check("also with EXECUTE", [stored(f"EXECUTE put USING @{name}") for name in "bnt"], wanted)
for expression in "IF(RAND() < 2, '🐑\\ta\\0b', '')", "CONCAT('🐑\\ta\\0', 'b')", "'🐑\\ta\\0b'":
    check(f"and {expression!a}", stored(f"INSERT INTO eight SELECT {expression}"), TEXT)
check("and a parameter in an expression",
      [stored("INSERT INTO eight VALUES (COALESCE(?, ''))", value) for value in ("a", TEXT, NUMBER)],
      ["a", TEXT, str(NUMBER)])
