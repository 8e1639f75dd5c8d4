"""The cases of offline_schema.t. Arguments: DROVER CLUSTER-FILE BASE-PORT DIRECTORY SEED PAIRS.

Each case is a generator with three parts: before the replica is cut off, meanwhile, and after the merge.
"""
import json
import random
import sys

from cluster import Cluster, Rejected, attempt, check, check_error, eventually

cluster = Cluster(*sys.argv[1:4])
DIRECTORY, SEED, PAIRS = sys.argv[4], int(sys.argv[5]), int(sys.argv[6])
TIMES = ["'2025-01-01 12:00:00.678'", "'2024-07-31 23:59:59.5'"]
TEXTS = ["'12'", "'-12.345'", "'b'", "'a,b'", "'é '", "''", *TIMES]
VALUES = {
    "TINYINT": ["0", "2", "-128"], "INT": ["1", "-70000", "20250101"],
    "BIGINT UNSIGNED": ["2", "9223372036854775807"], "BIT(8)": ["1", "65"], "YEAR": ["1999", "2025"],
    "DECIMAL(6,2)": ["-12.34", "2", "0.5"], "DECIMAL(6,0)": ["-12", "2"],
    "DECIMAL(20,4)": ["2", "-12.345", "1234567890123456.7891"], "DECIMAL(30,10)": ["-12.34", "2", "1e19"],
    "DECIMAL(40,10)": ["-12.34", "2"], "FLOAT": ["0.1", "2"], "DOUBLE": ["-2.5", "2", "1e18"],
    "DATE": ["'2025-01-01'", "'1960-02-29'"], "TIME(2)": ["'12:00:00.55'", "'-100:00:01'"],
    "DATETIME": TIMES, "DATETIME(3)": TIMES, "TIMESTAMP": TIMES, "TIMESTAMP(6)": TIMES,
    "CHAR(2)": ["'1'", "'B'"], "VARCHAR(40)": TEXTS + ["'日本'"], "TEXT CHARSET latin1": TEXTS,
    "ENUM('a','b','12')": ["'b'", "'12'"], "ENUM('B','2')": ["'B'", "'2'"], "SET('a','b')": ["'a,b'", "'b'"],
    "SET('b','a')": ["'a,b'", "''"], "JSON": ["'12'", "'{\"a\": 1}'"], "BINARY(4)": ["'12'", "x'ff'"],
    "BLOB": TEXTS,
}


def session(node, namespace="shop"):
    eventually(lambda: cluster.mysql(namespace, node=node)("SELECT 1"), [(1,)])
    execute = cluster.mysql(namespace, node=node)
    execute("SET time_zone = '+05:00'")
    return lambda sql: [execute(each) for each in sql.split("; ")][-1]


def native(sql, node="n1"):
    return cluster.native(sql, "shop", node)


def conflicts(table, column="reason"):
    return [row[0] for row in native(f"SELECT {column} FROM system.conflicts WHERE namespace = 'shop' AND "
                                     f"table_name = '{table}' AND detail IS NOT NULL ORDER BY id")]


def retry(table, more=""):
    return attempt(office, f"RETRY CONFLICT {conflicts(table, 'id')[0]} {more}")


def targets(source):
    """ALTER TABLE does not turn a TIME into a date."""
    return [each for each in VALUES
            if source != "TIME(2)" or not each.startswith(("DATE", "TIMESTAMP", "YEAR"))]


def twins(table, types, old, new):
    """Rows 2 and 3 get offline what row 1 has at the cluster. If that stops an ALTER, they are listed."""
    office(f"CREATE TABLE {table}(id INT PRIMARY KEY, v {types[0]} NULL); "
           f"INSERT INTO {table} VALUES(1, {new}), (2, {old}), (4, {new})")
    yield
    till(f"BEGIN; INSERT INTO {table} VALUES(3, {new}); UPDATE {table} SET v = {new} WHERE id = 2; "
         f"DELETE FROM {table} WHERE id = 4; COMMIT")
    fits = True
    for each in types[1:]:
        alter = f"ALTER TABLE {table} MODIFY v {each} NULL"
        if isinstance(attempt(office, alter), Rejected):
            fits = False
            office(f"UPDATE {table} SET v = NULL; {alter}")
    yield
    got = native(f"SELECT id, typeof(v), hex(v) FROM {table}")
    check(f"seed {SEED}: {old} to {new} in {' to '.join(types)}", (got, conflicts(table)),
          ([(i, *got[0][1:]) for i in (1, 2, 3 if fits else 4)], [] if fits else ["schema"]))


def to_all_types(table, source, draw):
    """Each column gets two other types, one after the other. Rows from 100 on are the queued twins."""
    def insert(first):
        return f"INSERT INTO {table} VALUES" + ",".join(
            f"({first + i}{f', {value}' * len(types)})" for i, value in enumerate(VALUES[source]))

    def lax(of):
        return [each for each in targets(of) if each != "JSON"]  # which rejects values in any sql_mode

    types = lax(source)
    steps = [types, [draw.choice((each, draw.choice(lax(each)))) for each in types]]
    office(f"CREATE TABLE {table}(id INT PRIMARY KEY" +
           "".join(f", c{i} {source} NULL" for i in range(len(types))) + f"); {insert(0)}; {insert(200)}")
    yield
    till(f"{insert(100)}; DELETE FROM {table} WHERE id >= 200")
    for step in steps:
        office(f"SET sql_mode = ''; ALTER TABLE {table} " +
               ",".join(f"MODIFY c{i} {each} NULL" for i, each in enumerate(step)) +
               "; SET sql_mode = DEFAULT")
    yield
    got = native("SELECT " + ",".join(f"typeof(c{i}) || hex(c{i})" for i in range(len(types))) +
                 f" FROM {table} ORDER BY id")
    n = len(VALUES[source])
    wrong = [cell for pair in zip(got, got[n:]) for cell in zip(*pair, *steps) if cell[0] != cell[1]]
    check(f"seed {SEED}: {source} to all types",
          (len(got), wrong, conflicts(table, "detail")), (2 * n, [], []))


def matrix():
    draw = random.Random(SEED)
    for i, source in enumerate(VALUES):
        yield to_all_types(f"all{i}", source, draw)
    for i in range(PAIRS):
        types = [draw.choice(list(VALUES))]
        for _ in range(draw.choice((1, 1, 2))):
            types.append(draw.choice(targets(types[-1])))
        old, new = draw.sample(VALUES[types[0]] + ["NULL"], 2)
        yield twins(f"m{i}", types, old, new)


def same_as_twin(table, columns, values, alter, rows=1):
    names = ", ".join("ab"[:values.count(",") + 1])
    office(f"CREATE TABLE {table}(id INT PRIMARY KEY, {columns}); INSERT INTO {table}(id, {names}) VALUES" +
           ",".join(f"({i + 1}, {values})" for i in range(rows)))
    yield
    till(f"INSERT INTO {table}(id, {names}) VALUES(0, {values})")
    office(alter.replace("@", f"ALTER TABLE {table}"))
    yield
    got = [row[1:] for row in native(f"SELECT * FROM {table} WHERE id < 2")]
    check(f"{rows} rows: {alter}", (got, conflicts(table, "detail")), (got[-1:] * 2, []))


ALTERS = [
    ("a DECIMAL(30,10)", "-12.34", "@ CHANGE a z VARCHAR(60)", 100),
    ("a INT, b INT", "1, 2", "@ CHANGE a b CHAR(3), CHANGE b a DECIMAL(30,2)"),
    ("a TIMESTAMP NULL", "'2025-07-01 12:00:00'",
     "SET time_zone = 'Europe/Berlin'; @ MODIFY a DATETIME; SET time_zone = '+05:00'"),
    ("a TEXT", "'é日'", "SET sql_mode = ''; @ CONVERT TO CHARACTER SET latin1; SET sql_mode = DEFAULT"),
    ("a INT", "NULL", "SET sql_mode = ''; @ MODIFY a INT NOT NULL; SET sql_mode = DEFAULT"),
    ("a INT", "1", "@ ADD n INT NOT NULL, ADD e ENUM('x','y') NOT NULL; @ MODIFY e INT"),
    ("a INT", "1", "@ ADD n INT DEFAULT 5, ADD o INT DEFAULT 6; @ ALTER n SET DEFAULT 7, DROP o"),
    ("a INT", "1", "@ ADD n INT NOT NULL DEFAULT (a + 1), ADD g INT AS (a * 3) STORED"),
    ("a DECIMAL(5,2), g CHAR(9) AS (CONCAT(a, 'x')) STORED", "1.26", "@ MODIFY a DECIMAL(5,1)"),
    ("a INT, g INT AS (a + 1), KEY k((a * 2))", "1", "@ DROP g; @ DROP KEY k"),
    ("a INT, b INT", "1, NULL", "@ DROP b, ADD b INT DEFAULT 3"),
    ("a INT", "1", "@ RENAME TO away, CHANGE a z DECIMAL(30,1); ALTER TABLE away RENAME TO a11"),
    ("a INT", "1", "@ ADD t DATETIME(6) DEFAULT NOW(6)"),
    ("a INT", "1", "@ ADD g INT AS (a * 3) STORED; @ MODIFY g INT, CHANGE a z DECIMAL(30,1)"),
    ("a INT, g INT AS (a + 1) STORED", "1", "@ MODIFY a DECIMAL(9,2); @ CHANGE g h CHAR(3)"),
]


def versions_and_policies():
    office("CREATE TABLE v(k DECIMAL(30,2) PRIMARY KEY, a INT, n INT); "
           "ALTER TABLE v ALTER COLUMN n SET (CONFLICTS = 'ADD'); "
           "INSERT INTO v VALUES(-1, 0, 10), (-2, 0, 10), (-3, 0, 10)")
    yield
    office("UPDATE v SET a = 5, n = n + 1 WHERE k = -1")
    till("UPDATE v SET a = 6, n = n + 2 WHERE k = -1; UPDATE v SET a = 7 WHERE k = -2; "
         "UPDATE v SET a = 8 WHERE k = -2; DELETE FROM v WHERE k = -3")
    office("UPDATE v SET a = 1 WHERE k = -2; UPDATE v SET a = 0 WHERE k = -2; "
           "ALTER TABLE v MODIFY k VARCHAR(9), CHANGE a n INT, CHANGE n a DECIMAL(8,2); RENAME TABLE V TO w")
    yield
    check("versions and policies follow swapped columns, a converted key and a renamed table",
          (office("SELECT * FROM w ORDER BY k"), conflicts("w", "loser || ' ' || reason")),
          ([("-1.00", 6, 13), ("-2.00", 0, 10)],
           ["cluster overwritten", "offline overwritten", "offline dependent"]))
    office("ALTER TABLE w CHANGE n z DECIMAL(30,1), RENAME TO x")
    check("conflicts are retried after further changes",
          [retry("w"), retry("w"), office("SELECT z FROM x ORDER BY k")], [[], [], [(5,), (7,)]])


def sqlite_dialect():
    native("CREATE TABLE s(k TEXT PRIMARY KEY, a, b) WITHOUT ROWID; INSERT INTO s VALUES('k', 1, 1); "
           "CREATE TABLE forced(id INTEGER PRIMARY KEY, d DECIMAL(30,2))")
    yield
    for sql in ("UPDATE s SET a = 2", "UPDATE s SET b = 2", "INSERT INTO forced VALUES(1, -1.5)"):
        native(sql, "n2")
    native("BEGIN; ALTER TABLE s RENAME a TO \"to\"; ALTER TABLE s DROP COLUMN b; "
           "ALTER TABLE s ADD b DEFAULT 1; ALTER TABLE s RENAME TO [s 2]; COMMIT")
    native("BEGIN; ALTER TABLE [s 2] RENAME TO never; ROLLBACK")
    office("ALTER TABLE forced FORCE")
    yield
    check("SQLite's renames are followed, and a column that was added again is another one",
          (native("SELECT * FROM [s 2]"), conflicts("s 2")), ([("k", 2, 1)], ["schema"]))
    check_error("... also in a retry", retry("s 2"), "no longer has the column b")
    check("FORCE converts queued rows", office("SELECT d FROM forced"), [(-1.5,)])


def rebuilt_by_hand():
    office("CREATE TABLE h(id INT PRIMARY KEY, d DECIMAL(30,2), t CHAR(3)); INSERT INTO h VALUES(1, -1, 'a')")
    yield
    till("UPDATE h SET t = 'b'; INSERT INTO h VALUES(2, -2, 'c'); UPDATE h SET t = 'd' WHERE id = 2")
    office("CREATE TABLE h2(id BIGINT PRIMARY KEY, d TEXT, t TEXT); INSERT INTO h2 SELECT * FROM h; "
           "RENAME TABLE h TO h1, h2 TO h; ALTER TABLE h1 DROP t")
    yield
    check("writes go to the table that has the name, unless they need an unknown conversion",
          (office("SELECT * FROM h"), conflicts("h")), ([(1, "-1.00", "b")], ["schema", "dependent"]))
    check_error("a retry does not store the old format", retry("h"), "h.d has another type")
    check("... but a corrected value",
          [retry("h", "SET d = 'two'"), retry("h"), office("SELECT * FROM h")[1:]],
          [[], [], [(2, "two", "d")]])


def changed_while_strict():
    office("CREATE TABLE u(id INT PRIMARY KEY, t TIMESTAMP NULL)")
    yield
    till("INSERT INTO u VALUES(1, '2025-01-01 12:00:00')")
    native("ALTER NAMESPACE shop SET (CONFLICTS = 'STRICT')")
    office("ALTER TABLE u MODIFY t DATETIME")
    native("ALTER NAMESPACE shop SET (CONFLICTS = 'MERGE')")
    office("ALTER TABLE u MODIFY t TEXT")
    yield
    check("a gap in the conversions is noticed",
          (office("SELECT * FROM u"), conflicts("u")), ([], ["schema"]))


def truncated():
    office("CREATE TABLE e(id INT PRIMARY KEY, a INT); INSERT INTO e VALUES(1, 1)")
    yield
    till("UPDATE e SET a = 2")
    office("TRUNCATE e; RENAME TABLE e TO f; INSERT INTO f VALUES(1, 1)")
    yield
    check("a TRUNCATE counts after a rename", conflicts("f"), ["deleted"])


def too_narrow():
    office("CREATE TABLE n(id INT PRIMARY KEY, a VARCHAR(9))")
    yield
    till("INSERT INTO n VALUES(1, 'too long')")
    office("ALTER TABLE n MODIFY a VARCHAR(3)")
    yield
    check_error("a value that does not fit stays listed", retry("n"), "too long")
    office("ALTER TABLE n MODIFY a VARCHAR(20)")
    check("... until the column is wide enough",
          [retry("n"), office("SELECT a FROM n")], [[], [("too long",)]])


def per_user():
    office("CREATE TABLE p(id INT PRIMARY KEY, n INT) WITH (TYPE = 'USER'); "
           "ALTER TABLE p ALTER COLUMN n SET (CONFLICTS = 'ADD'); INSERT INTO p VALUES(1, 10)")
    yield
    till("UPDATE p SET n = n + 1")
    office("UPDATE p SET n = n + 2; ALTER TABLE p RENAME COLUMN n TO m")
    yield
    check("a user's own table is followed", office("SELECT m FROM p"), [(13,)])


def too_large():
    office("CREATE TABLE l(id INT PRIMARY KEY, b BINARY(1))")
    yield
    till("INSERT INTO l VALUES" + ",".join(f"({i}, 'b')" for i in range(2000)))
    office("ALTER TABLE l MODIFY b BINARY(255)")
    yield
    check("a transaction that conversions would make too large is listed", conflicts("l"), ["schema"])


def numbered():
    office("CREATE TABLE i(k CHAR(1) PRIMARY KEY); INSERT INTO i VALUES('a')")
    yield
    till("INSERT INTO i VALUES('b'), ('c')")
    office("ALTER TABLE i DROP PRIMARY KEY, ADD id INT AUTO_INCREMENT PRIMARY KEY, "
           "ADD u TEXT DEFAULT (UUID())")
    yield
    check("each queued row gets its own number and UUID",
          office("SELECT COUNT(DISTINCT id), COUNT(DISTINCT u) FROM i"), [(3, 3)])


def no_longer_generated(table, write, alter):
    office(f"CREATE TABLE {table}(id INT PRIMARY KEY, a INT, g INT AS (a + 1) STORED); "
           f"INSERT INTO {table}(id, a) VALUES(1, 1)")
    yield
    till(write.replace("@", table))
    office(f"ALTER TABLE {table} {alter}; ALTER TABLE {table} MODIFY g TINYINT")
    yield
    check(f"a write is listed if its generated value is lost: {write}; {alter}",
          (office(f"SELECT id, a FROM {table}"), conflicts(table)), ([(1, 1)], ["schema"]))


LOST_VALUES = [
    ("INSERT INTO @(id, a) VALUES(2, 2)", "ADD u TEXT DEFAULT (UUID()), MODIFY g INT AS (u > '') STORED"),
    ("INSERT INTO @(id, a) VALUES(2, 2)", "MODIFY g TINYINT AS (a * 100) STORED"),
    ("UPDATE @ SET a = 5", "MODIFY g INT AS (a + 2) STORED"),
]


def added_again():
    office("CREATE TABLE g(id INT PRIMARY KEY, b INT)")
    yield
    till("INSERT INTO g VALUES(1, 5)")
    office("ALTER TABLE g DROP b, ADD b INT")
    yield
    check("a new column does not hide the lost value of a dropped one",
          conflicts("g", "offline ->> '$.\"b (dropped)\"'"), [5])
    check("... and can be given it", [retry("g", "SET b = 5"), office("SELECT b FROM g")], [[], [(5,)]])


def added_after_a_rebuild():
    office("CREATE TABLE ar(id INT PRIMARY KEY, b INT); INSERT INTO ar VALUES(1, 1)")
    yield
    till("INSERT INTO ar VALUES(2, 5); UPDATE ar SET b = 7 WHERE id = 1")
    office("DROP TABLE ar; CREATE TABLE ar(id INT PRIMARY KEY); ALTER TABLE ar ADD b INT DEFAULT 1; "
           "INSERT INTO ar VALUES(1, 1)")
    yield
    check("nor that of a column that was lost with its table", conflicts("ar"), ["schema", "schema"])


def other_keys():
    office("CREATE TABLE fewer(a INT, b INT, PRIMARY KEY(a, b)); INSERT INTO fewer VALUES(1, 1), (1, 2); "
           "CREATE TABLE rounded(a DECIMAL(5,1) PRIMARY KEY); INSERT INTO rounded VALUES(1.2), (1.4); "
           "CREATE TABLE moved(a INT PRIMARY KEY, u CHAR(3)); INSERT INTO moved(a) VALUES(1), (2); "
           "CREATE TABLE voided(a INT PRIMARY KEY, n INT)")
    yield
    for node in (till, office):
        node("DELETE FROM fewer WHERE b = 2; DELETE FROM rounded WHERE a = 1.2")
    till("DELETE FROM moved WHERE a = 2; UPDATE moved SET a = 3; "
         "INSERT INTO voided VALUES(1, 1); DELETE FROM voided")
    office("ALTER TABLE fewer DROP PRIMARY KEY, DROP b, ADD PRIMARY KEY(a); "
           "ALTER TABLE rounded MODIFY a INT; INSERT INTO voided VALUES(1, 9); "
           "UPDATE moved SET u = CONCAT('u', a); ALTER TABLE moved DROP PRIMARY KEY, ADD PRIMARY KEY(u)")
    yield
    for table in ("fewer", "rounded"):
        check(f"{table}: a changed key does not lead to another row",
              (office(f"SELECT a FROM {table}"), conflicts(table)), ([(1,)], ["schema"]))
    check_error("a write without the new key needs it", retry("moved"), "another primary key")
    check("... and can be given it",
          [retry("moved", "SET u = 'u2'"), retry("moved", "SET u = 'u1'"), office("SELECT * FROM moved")],
          [[], [], [(3, "u1")]])
    check("a dependent delete takes a corrected key",
          [retry("voided", "SET a = 2"), retry("voided", "SET a = 2"), office("SELECT * FROM voided")],
          [[], [], [(1, 9)]])


def edited_log():
    office("CREATE TABLE o(id INT PRIMARY KEY, v INT)")
    yield
    till("INSERT INTO o VALUES(1, 1)")
    office("ALTER TABLE o MODIFY v TEXT")
    query = b"SELECT b FROM ready"
    change = b"\0\0\1v\1v\0\0" + bytes([len(query)]) + query + b"\0"
    native(f"UPDATE [schema changes @ drover] SET change = x'{change.hex()}' WHERE table_name = 'o'")
    yield
    check("a logged conversion cannot read a table",
          (office("SELECT v FROM o"), conflicts("o", "detail LIKE '%could not be converted%'")), ([], [1]))


def restored():
    office("CREATE TABLE r(id INT PRIMARY KEY, d DECIMAL(30,2))")
    yield
    till("INSERT INTO r VALUES(1, -1)")
    office("INSERT INTO r VALUES(1, 0)")
    yield
    office("DELETE FROM r; ALTER TABLE r CHANGE d t TEXT")
    cluster.backup("shop", f"{DIRECTORY}/shop.db")
    cluster.run("restore", f"{DIRECTORY}/shop.db", "-d", "copy", "--yes")
    check("a backup keeps what a retry needs",
          session(1, "copy")(f"RETRY CONFLICT {conflicts('r', 'id')[0]}; SELECT t FROM r"), [("-1.00",)])


def replica(field):
    nodes = json.loads(cluster.run("status", "-o", "json", allowed=range(10)))["nodes"]
    return nodes[1].get("offline", {}).get(field)


def advance():
    for case in cases:
        next(case, None)


cluster.native("CREATE NAMESPACE shop WITH (CONFLICTS = 'MERGE')")
office, till = session(1), session(2)
cases = [*(same_as_twin(f"a{i}", *each) for i, each in enumerate(ALTERS)), versions_and_policies(),
         sqlite_dialect(), rebuilt_by_hand(), changed_while_strict(), truncated(), too_narrow(), *matrix(),
         per_user(), too_large(), numbered(), added_again(), added_after_a_rebuild(), edited_log(),
         *(no_longer_generated(f"g{i}", *each) for i, each in enumerate(LOST_VALUES)), other_keys(),
         restored()]
advance()
office("CREATE TABLE ready(a INT); ALTER TABLE ready ADD b INT; INSERT INTO ready VALUES(1, 2)")
eventually(lambda: till("SELECT b FROM ready"), [(2,)])
cluster.run("partition", "isolate", "n2", "--for", "10m", "--yes")
eventually(lambda: replica("cut_off"), True)
advance()
cluster.run("heal")
eventually(lambda: (replica("cut_off"), replica("queued_bytes")), (False, 0))
advance()
