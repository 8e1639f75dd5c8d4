"""EXPLAIN and the rows examined. Types, keys, key lengths and refs are MySQL 8.4's for the same plan.
Counts of rows follow from the data."""
import json
import re
import sys

from cluster import Cluster, attempt, check, check_error, eventually
from wire import Wire

drover, ini, base_port, directory, follower = sys.argv[1:]
cluster = Cluster(drover, ini, base_port)
run = cluster.mysql("main", node=int(follower))
for sql in (
        "CREATE TABLE n (i INT PRIMARY KEY)",
        "INSERT INTO n VALUES " + ",".join(f"({i})" for i in range(30)),
        """CREATE TABLE buyer (id INT PRIMARY KEY, mail VARCHAR(40) NOT NULL, city INT, born DATETIME(3),
           note TEXT, UNIQUE by_mail (mail), KEY place (city, born), FULLTEXT words (note))""",
        """CREATE TABLE sale (id BIGINT PRIMARY KEY, buyer INT NOT NULL, price DECIMAL(10,2), tries INT,
           KEY (buyer), KEY (price))""",
        "CREATE TABLE tag (name CHAR(5), kind ENUM('a','b'), v INT, PRIMARY KEY (name, kind))",
        "INSERT INTO sale SELECT a.i*30+b.i, (a.i*30+b.i) DIV 10, a.i*30+b.i, b.i FROM n a, n b",
        "INSERT INTO buyer SELECT id, CONCAT('m', id), id % 30, NULL, 'lamp' FROM sale WHERE id < 90",
        "CREATE VIEW bought AS SELECT s.id, b.mail FROM sale s JOIN buyer b ON b.id = s.buyer",
        "CREATE FUNCTION many() RETURNS INT READS SQL DATA BEGIN DECLARE x INT; SET x = 7; RETURN x; END",
        "CREATE DATABASE other", "CREATE TABLE other.sale (id INT)", "INSERT INTO other.sale VALUES (1), (2)",
        "CREATE USER guest IDENTIFIED BY 'pw'", "GRANT SELECT ON main.n TO guest",
        "GRANT SELECT ON main.bought TO guest"):
    run(sql)


def plan(sql, session=run):
    """Each row without `partitions` and `filtered`, with - for NULL."""
    return [" ".join("-" if v is None else str(v) for v in row[:3] + row[4:10] + row[11:])
            for row in session("EXPLAIN " + sql)]


def analyzed(sql, session=run):
    """The rows that were returned and examined."""
    found = re.match(r"-> Query  \(actual time=([\d.]+)\.\.([\d.]+) rows=(\d+) loops=1\) "
                     r"\(rows examined=(\d+)\)\n", session("EXPLAIN ANALYZE " + sql)[0][0])
    assert float(found[1]) <= float(found[2])
    return int(found[3]), int(found[4])


check("without statistics, the rows for a value are not known", plan("SELECT * FROM sale WHERE buyer = 3"),
      ["1 SIMPLE sale ref buyer buyer 4 const - -"])
run("ANALYZE TABLE sale, buyer")
JOIN = "SELECT * FROM buyer b JOIN sale s ON s.buyer = b.id WHERE b.mail = 'm4' ORDER BY s.tries"
for sql, *wanted in (
        ("SELECT 1", "1 SIMPLE - - - - - - - No tables used"),
        ("SELECT * FROM sale WHERE tries = 3", "1 SIMPLE sale ALL - - - - 900 Using where"),
        ("SELECT * FROM sale WHERE id = 3", "1 SIMPLE sale const PRIMARY PRIMARY 8 const 1 -"),
        ("SELECT * FROM sale WHERE id IN (3, 4)", "1 SIMPLE sale range PRIMARY PRIMARY 8 - - -"),
        ("SELECT * FROM sale s WHERE buyer = 3 AND price > 5",
         "1 SIMPLE s ref buyer,price buyer 4 const 10 Using where"),
        ("SELECT * FROM sale WHERE buyer = 3 OR price = 5",
         "1 SIMPLE sale index_merge buyer,price buyer,price 4,6 - - Using union(buyer,price)"),
        ("SELECT id FROM buyer WHERE city = 1 AND born > '2020-01-01'",
         "1 SIMPLE buyer range place place 13 - - Using index"),
        ("SELECT * FROM tag WHERE name = 'x' AND kind = 'a'",
         "1 SIMPLE tag const PRIMARY PRIMARY 21 const,const 1 -"),
        (JOIN, "1 SIMPLE b const PRIMARY,by_mail by_mail 162 const 1 Using filesort",
         "1 SIMPLE s ref buyer buyer 4 main.b.id 10 -"),
        ("SELECT * FROM sale LEFT JOIN buyer USING (id)", "1 SIMPLE sale ALL - - - - 900 -",
         "1 SIMPLE buyer eq_ref PRIMARY PRIMARY 4 main.sale.id 1 -"),
        ("SELECT * FROM bought WHERE id = 7", "1 SIMPLE s const PRIMARY,buyer PRIMARY 8 const 1 -",
         "1 SIMPLE b eq_ref PRIMARY PRIMARY 4 main.s.buyer 1 -"),
        ("SELECT mail FROM n LEFT JOIN bought ON id = i", "1 PRIMARY n ALL - - - - 30 -",
         "1 PRIMARY s eq_ref PRIMARY,buyer PRIMARY 8 main.n.i 1 -",
         "1 PRIMARY b eq_ref PRIMARY PRIMARY 4 main.s.buyer 1 -",
         "2 DEPENDENT SUBQUERY b eq_ref PRIMARY PRIMARY 4 main.s.buyer 1 -"),
        ("SELECT (SELECT COUNT(*) FROM sale WHERE buyer = i) FROM n", "1 PRIMARY n ALL - - - - 30 -",
         "2 DEPENDENT SUBQUERY sale ref buyer buyer 4 main.n.i 10 Using index"),
        ("SELECT id FROM sale u WHERE buyer = 1 UNION SELECT id FROM sale u WHERE price = 2 ORDER BY 1",
         "1 PRIMARY u ref buyer buyer 4 const 10 Using index; Using temporary; Using filesort",
         "2 UNION u ref price price 6 const 1 Using index"),
        ("SELECT i FROM n x UNION ALL SELECT tries FROM sale x", "1 PRIMARY x ALL - - - - - -",
         "2 UNION x ALL - - - - - -"),
        ("SELECT * FROM (SELECT tries, COUNT(*) FROM sale GROUP BY tries) d", "1 PRIMARY d ALL - - - - - -",
         "2 DERIVED sale ALL - - - - 900 Using temporary"),
        ("SELECT * FROM sale LEFT JOIN other.sale o ON o.id < tries", "1 SIMPLE sale ALL - - - - 900 -",
         "1 SIMPLE o ALL - - - - 2 -"),
        ("UPDATE sale SET tries = 1 WHERE buyer = 5", "1 UPDATE sale ref buyer buyer 4 const 10 -"),
        ("DELETE FROM sale WHERE tries = 5", "1 DELETE sale ALL - - - - 900 Using where"),
        ("INSERT INTO n SELECT tries FROM sale", "1 INSERT n - - - - - - -",
         "1 SIMPLE sale ALL - - - - 900 -")):
    check(f"EXPLAIN {sql}", plan(sql), wanted)
check("EXPLAIN writes nothing", run("SELECT COUNT(*), SUM(tries) FROM sale"), [(900, 30 * 435)])
eventually(lambda: plan("SELECT id FROM buyer WHERE MATCH (note) AGAINST ('desk')")[0].split()[2:6],
           ["buyer", "fulltext", "words", "words"])

check("FORMAT=JSON", json.loads(run("EXPLAIN FORMAT=JSON " + JOIN)[0][0]), {"query_block": {
    "select_id": 1, "ordering_operation": {"using_filesort": True, "nested_loop": [
        {"table": {"table_name": "b", "access_type": "const", "possible_keys": ["PRIMARY", "by_mail"],
                   "key": "by_mail", "used_key_parts": ["mail"], "key_length": "162", "ref": ["const"],
                   "rows_examined_per_scan": 1}},
        {"table": {"table_name": "s", "access_type": "ref", "possible_keys": ["buyer"], "key": "buyer",
                   "used_key_parts": ["buyer"], "key_length": "4", "ref": ["main.b.id"],
                   "rows_examined_per_scan": 10}}]}}})
check("FORMAT=TREE", run("EXPLAIN FORMAT=TREE " + JOIN)[0][0].splitlines(), [
    "-> Sort",
    "    -> Nested loop inner join",
    "        -> Single-row index lookup on b using by_mail (mail=const)  (rows=1)",
    "        -> Index lookup on s using buyer (buyer=main.b.id)  (rows=10)"])
STEPS = ["SEARCH n USING INTEGER PRIMARY KEY (rowid=?)"]
check("FORMAT=SQLITE", [row[3] for row in run("EXPLAIN FORMAT=SQLITE SELECT * FROM n WHERE i = 1")], STEPS)

SCAN = "SELECT * FROM sale WHERE tries = 3"
check("ANALYZE counts a scan", analyzed(SCAN), (30, 900))
check("ANALYZE counts a search", analyzed("SELECT * FROM sale WHERE buyer = 3 AND tries = 1"), (1, 10))
check("ANALYZE calls stored functions", analyzed("SELECT * FROM n WHERE i + 0 < many()"), (7, 30))
for sql, number in (("ANALYZE DELETE FROM n", 1235), ("ANALYZE SELECT * FROM n FOR UPDATE", 1235),
                    ("ANALYZE SELECT 1 INTO @a", 1235), ("ANALYZE FORMAT=JSON SELECT 1", 1235),
                    ("FORMAT=other SELECT 1", 1791), ("ANALYZE SELECT (SELECT i FROM n)", 1242)):
    check_error(f"EXPLAIN {sql} fails", attempt(run, "EXPLAIN " + sql), str(number))

run("CREATE TEMPORARY TABLE own (a INT, b INT, KEY first (a))")
run("INSERT INTO own VALUES (1, 1)")
check("a temporary table has its own name", plan("SELECT * FROM own LEFT JOIN n ON i = b"),
      ["1 SIMPLE own ALL - - - - 1 -", "1 SIMPLE n eq_ref PRIMARY PRIMARY 4 main.own.b 1 -"])
for level in "READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE":
    run(f"SET TRANSACTION ISOLATION LEVEL {level}")
    run("BEGIN")
    before = analyzed(SCAN)
    run("INSERT INTO sale VALUES (1000, 1, 1, 3)")
    check(f"ANALYZE sees the writes of its transaction at {level}", [before, analyzed(SCAN)],
          [(30, 900), (31, 901)])
    run("ROLLBACK")

run("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE")
run("BEGIN")
run(SCAN)
cluster.mysql("main")("INSERT INTO sale VALUES (1000, 1, 1, 99)")
check("a read that would now examine more rows for the same result is no conflict",
      [attempt(run, sql) for sql in ("DELETE FROM sale WHERE id = 1000", "COMMIT")], [[], []])

run("PREPARE p FROM 'EXPLAIN ANALYZE SELECT * FROM sale WHERE tries < ?'")
for tries in 1, 2:
    run(f"SET @t = {tries}")
    check(f"a prepared ANALYZE uses its parameter {tries}",
          re.findall(r"rows=(\d+) loops", run("EXECUTE p USING @t")[0][0]), [str(30 * tries)])
wire = Wire(cluster.base_port + 4 * int(follower) - 1)
for form, text in ("", b"\5const\7PRIMARY"), ("FORMAT=JSON", b'"const"'), ("ANALYZE", b"rows=1 loops"):
    wire.execute(f"EXPLAIN {form} SELECT * FROM n WHERE i = 1")
    check(f"EXPLAIN {form} in the binary protocol", [text in row for row in wire.rows()[0]], [True])

guest = cluster.mysql("main", "guest", "pw", node=10)  # the proxy has the port that this node would have
check("ANALYZE works through the proxy, with only SELECT", analyzed("SELECT * FROM n", guest), (30, 30))
for form in "", "FORMAT=JSON", "ANALYZE":
    for table, number in ("sale", 1142), ("bought", 1345):
        check_error(f"EXPLAIN {form} needs privileges on {table}",
                    attempt(guest, f"EXPLAIN {form} SELECT * FROM {table}"), str(number))

cluster.run("top", "reset")
for _ in range(2):
    run(SCAN)
    run("SELECT * FROM sale WHERE id = 3")
    run("UPDATE sale SET tries = 0 WHERE tries = -1")
cluster.native("SELECT max(tries) FROM sale")
check("top has the rows examined, where they are known",
      {row["statement"]: (row["rows_examined"], row["examined_per_row"])
       for row in json.loads(cluster.run("top", "-ojson")) if "sale" in row["statement"]},
      {"SELECT * FROM sale WHERE tries = ?": (1800, 30), "SELECT * FROM sale WHERE id = ?": (2, 1),
       "UPDATE sale SET tries = ? WHERE tries = ?": (1800, 900), "SELECT max(tries) FROM sale": (None, None)})

cluster.run("config", "set", "transactions.mysql_checks=warn")
eventually(lambda: cluster.mysql("main")("EXPLAIN SELECT * FROM n WHERE i = 1"),
           [(1, "SIMPLE", "n", None, "eq_ref", "PRIMARY", "PRIMARY", None, None, None, None, *STEPS)])
upgraded = cluster.mysql("main")
check("an upgraded cluster keeps the output of FORMAT=JSON",
      [row[3] for row in upgraded("EXPLAIN FORMAT=JSON SELECT * FROM n WHERE i = 1")], STEPS)
upgraded("EXPLAIN ANALYZE SELECT * FROM n")
check("and says that it ignores ANALYZE", "ANALYZE was ignored" in str(upgraded("SHOW WARNINGS")), True)
