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


for sql in ("USE main", "SET sql_mode = TRADITIONAL",
            "CREATE TABLE eight(note VARCHAR(30), id BINARY(8)) CHARSET utf8mb4",
            "CREATE TABLE sources(b VARBINARY(8), n BIGINT UNSIGNED, t TEXT) CHARSET utf8mb4",
            f"INSERT INTO sources VALUES (x'{NUMBER:x}', {NUMBER}, x'{NUMBER:x}')",
            "PREPARE put FROM 'INSERT INTO eight(note) VALUES (?)'",
            "SELECT b, n, t INTO @b, @n, @t FROM sources"):
    assert not client.run(sql).error, sql

check("a parameter keeps its type, also after a cached plan",
      [stored("INSERT INTO eight(note) VALUES (?)", value)
       for value in ("a", TEXT, NUMBER, TEXT, b"\xff" * 8)],
      ["a", TEXT, str(NUMBER), TEXT, 1366])
wanted = [TEXT, str(NUMBER), TEXT]
check("so does a column",
      [stored(f"INSERT INTO eight(note) SELECT {name} FROM sources") for name in "bnt"], wanted)
check("and a variable",
      [stored(f"INSERT INTO eight(note) VALUES (@{name})") for name in "bnt"], wanted)
check("also with EXECUTE", [stored(f"EXECUTE put USING @{name}") for name in "bnt"], wanted)
for expression in "IF(RAND() < 2, '🐑\\ta\\0b', '')", "CONCAT('🐑\\ta\\0', 'b')", "'🐑\\ta\\0b'":
    check(f"and {expression!a}", stored(f"INSERT INTO eight(note) SELECT {expression}"), TEXT)

# The results are MySQL 8.4's. The key must not change how the other parameter is read.
for expression in ("COALESCE(?, '')", "COALESCE(?, NULL)", "IF(1, ?, '')", "(SELECT ?)", "(SELECT MAX(?))",
                   "ANY_VALUE(?)", "GREATEST(?, '')", "CONCAT(?, '')", "TRIM(?)", "CAST(? AS CHAR)"):
    check(f"a parameter in {expression}",
          [stored(f"INSERT INTO eight(id, note) VALUES (?, {expression})", key, value)
           for key in (b"a" * 8, b"\xff" * 8) for value in ("a", TEXT, NUMBER, 1e20)],
          ["a", TEXT, str(NUMBER), "1e20"] * 2)
check("one expression can hold both kinds",
      [stored("INSERT INTO eight(note) VALUES (IF(? = '', ?, ?))", TEXT, *values)
       for values in ((TEXT, NUMBER), (NUMBER, TEXT))], [str(NUMBER), TEXT])
for expression, values, result in (("CONCAT(?, ?)", ("🐑", "\ta\0b"), TEXT),
                                   ("LEFT(?, 5)", (TEXT + "xx",), TEXT),
                                   ("JSON_UNQUOTE(JSON_QUOTE(?))", (TEXT,), TEXT),
                                   ("JSON_ARRAY(?)", (NUMBER,), f"[{NUMBER}]")):
    check(f"{expression} keeps the type",
          stored(f"INSERT INTO eight(note) VALUES ({expression})", *values), result)


def outcome(sql, *parameters):
    result = client.run(sql, list(parameters))
    return result.error or result.rows[0][0]


def written(column, value):
    client.run("DELETE FROM sinks")
    return (client.run(f"INSERT INTO sinks({column}) VALUES (?)", [value]).error
            or outcome(f"SELECT {column} FROM sinks"))


# The small number comes first, so that there is a cached plan.
BYTES = TEXT.encode()
assert not client.run("CREATE TABLE sinks(n BIGINT UNSIGNED, b VARBINARY(30))").error
check("a numeric column takes a large number, but not its bytes",
      [written("n", value) for value in (1, NUMBER, BYTES, TEXT, NUMBER)],
      ["1", str(NUMBER), 1366, 1366, str(NUMBER)])
check("a binary column gets the digits of a large number",
      [written("b", value) for value in (1, BYTES, NUMBER, BYTES)], ["1", TEXT, str(NUMBER), TEXT])
for condition, found in (("n = ?", "0100"), ("? = n", "0100"), ("n IN (?, 5)", "0100"), ("b = ?", "0011"),
                         ("? = 0", "0011"), ("? + 0 = 0", "0011"), ("ABS(?) = 0", "0011"),
                         ("? XOR 1", "0011"), ("CAST(? AS UNSIGNED) = n", "0100"),
                         ("COALESCE(?, 0) = n", "0100"), ("LEAST(?, 5) = 0", "0011"),
                         ("LEFT('a', ?) = ''", "0011"), ("MAKE_SET(?, 'a', 'b') = 'b'", "0100")):
    check(f"{condition} tells a number from its bytes",
          "".join(str(outcome(f"SELECT COUNT(*) FROM sources WHERE {condition}", value))
                  for value in (1, NUMBER, BYTES, TEXT)), found)
