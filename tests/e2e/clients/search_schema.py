"""The cases of search_schema.t. Arguments: DROVER CLUSTER-FILE BASE-PORT."""
import json
import re
import subprocess
import sys

from cluster import Cluster, check, eventually

cluster = Cluster(*sys.argv[1:4])


def said(*arguments):
    done = subprocess.run([cluster.drover, "-c", cluster.ini, *arguments], capture_output=True, text=True,
                          timeout=240)
    return done.stdout + done.stderr


def result(*terms):
    return json.loads(cluster.run("search", "wal", *terms, "-o", "json"))


def found(field, *terms):
    return [match[field] for match in result(*terms)["matches"]]


def inserted(*terms):
    return [f"{m['table']} {m['key']['id']}" for m in result("op:insert", *terms)["matches"]]


def database(name, *statements):
    cluster.mysql("main")(f"CREATE DATABASE {name}")
    sql = cluster.mysql(name)
    for statement in statements:
        sql(statement)
    return sql


def renames():
    database("other", "CREATE TABLE sales(id INT PRIMARY KEY)", "INSERT INTO sales VALUES(9)")
    database("unused")  # so that the next one shares a group with the first
    sql = database("shop", "CREATE TABLE sales(id INT PRIMARY KEY)", "INSERT INTO sales VALUES(1)",
                   "RENAME TABLE sales TO bills", "INSERT INTO bills VALUES(2)",
                   "ALTER TABLE bills RENAME TO orders", "INSERT INTO orders VALUES(3)",
                   "CREATE TABLE sales(id INT PRIMARY KEY)", "INSERT INTO sales VALUES(4)")
    everything = ["shop.sales 1", "shop.bills 2", "shop.orders 3"]
    for term in ("table:orders", "table:shop.ORDERS", "orders"):
        check(f"{term} finds the changes under former names", inserted(term), everything)
    time = found("time", "table:shop.sales", "op:insert")[0]
    check("also if the renames are after until:", inserted("table:orders", f"until:{time}"), everything[:1])
    check("a former name finds the changes until then", inserted("table:bills"), everything[:2])
    position = found("position", "table:orders", "rename")[-1]
    check("and says where the later ones are", result("table:bills", "op:insert")["summary"].splitlines()[1],
          f"shop.bills was renamed at {position}; table:orders finds its later changes, up to any "
          "further rename.")
    sql("ALTER TABLE orders RENAME COLUMN id TO number")
    check("a search by a column says that it needs the name of that time, which finds the row",
          ("only by its old name" in result("table:orders", "key:number=3")["summary"],
           inserted("table:orders", "key:id=3")), (True, everything[2:]))
    sql("ALTER TABLE orders RENAME COLUMN number TO id")
    sql("RENAME TABLE orders TO spare, sales TO orders, spare TO sales")
    check("a swap is followed", inserted("table:spare"), everything)
    sql("INSERT INTO sales VALUES(5)")
    check("each search names the table's next name",
          [re.findall(rf"shop\.{name} was renamed at \S+ table:(\w+)",
                      result(f"table:shop.{name}")["summary"])
           for name in ("bills", "orders", "spare")], [["orders"], ["spare"], ["sales"]])
    check("and the last name finds the changes after the swap",
          [inserted(f"table:shop.{name}", "key:5") for name in ("spare", "sales")], [[], ["shop.sales 5"]])
    cluster.native("BEGIN; CREATE TABLE a(id INTEGER PRIMARY KEY); INSERT INTO a VALUES(1); "
                   "ALTER TABLE a RENAME TO b; CREATE TABLE a(id INTEGER PRIMARY KEY); "
                   "INSERT INTO a VALUES(2); COMMIT", "shop")
    check("and so is a rename inside a transaction", inserted("table:b"), ["shop.a 1"])


def schema_changes():
    sql = database("stock", "CREATE TABLE t(id INT AUTO_INCREMENT PRIMARY KEY, n INT, old INT)",
                   "INSERT INTO t(n) VALUES(1), (2), (3)", "ALTER TABLE t MODIFY n TEXT, DROP old")
    rebuild = "ALTER TABLE t CHANGE COLUMN n, DROP COLUMN old"
    check("a rebuild is one ALTER TABLE", found("values", "table:stock.t", "op:ddl")[1:], [rebuild])
    check("which its table and words find", found("values", "table:stock.t", "drop column"), [rebuild])
    check("and it is not taken for a DROP TABLE",
          found("values", "table:stock.t", "drop table") + found("values", "table:stock.t", "rows:100"), [])
    position = found("position", "table:stock.t")[-1]
    sql("TRUNCATE t")
    check("TRUNCATE has its number of rows", found("rows", "table:stock.t", "truncate"), [3])
    sql("CREATE TABLE large(n INT)")
    cluster.native("WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < 30000) "
                   "INSERT INTO large SELECT i FROM s", "stock")
    sql("TRUNCATE large")
    check("a large table's rows are not counted, but rows: finds it",
          found("rows", "table:large", "truncate", "rows:10"), [None])
    sql("ALTER TABLE t ALTER n SET DEFAULT NULL, COMMENT 'stock'")
    for until, warnings in ((position, ["altered table t"]), (found("position", "table:stock.t")[-1], [])):
        text = said("restore", "--only", "stock", "-d", "copy", "-n", "--until", until)
        check(f"a restore until a schema change warns of {warnings}",
              (re.findall("includes the transaction that (.*);", text), "would" in text), (warnings, True))


def row_counts():
    database("counts", "CREATE TABLE t(id INT PRIMARY KEY, a INT)", "INSERT INTO t VALUES(1, 1), (2, 1)",
             "INSERT INTO t VALUES(3, 1), (4, 1)", "BEGIN", "DELETE FROM t WHERE id < 3",
             "UPDATE t SET a = 0", "COMMIT")
    check("rows: counts each operation of a transaction separately",
          [found("op", "table:counts.t", f"rows:{n}") for n in (2, 3)],
          [["insert", "insert", "delete", "update"], []])


def dropped_trigger():
    database("audit", "CREATE TABLE t(id INT PRIMARY KEY)")
    cluster.native("CREATE TRIGGER watch AFTER INSERT ON t BEGIN SELECT 1; END", "audit")
    cluster.native("DROP TRIGGER watch", "audit")
    check("DROP TRIGGER names no table, so only a database's name excludes it",
          [found("table", term, "drop trigger watch")
           for term in ("table:t", "table:ord", "table:shop.ord")],
          [["audit"], ["audit"], []])


def dropped_database():
    database("gone", "CREATE TABLE old(id INT PRIMARY KEY)", "INSERT INTO old VALUES(1)",
             "RENAME TABLE old TO t", "DROP DATABASE gone")
    for term in ("table:gone.t", "gone."):
        check(f"{term} finds the changes of a dropped database", inserted(term), ["gone.old 1"])
    [command] = re.findall("drover (restore .*)", said("search", "wal", "drop database"))
    cluster.run(*command.split())
    check("the printed command restores it", cluster.mysql("gone")("SELECT id FROM t"), [(1,)])
    cluster.run("user", "add", "kim", "--role", "reader")
    kim = Cluster(cluster.drover, cluster.ini.replace("cluster.ini", "kim.ini"), cluster.base_port)
    check("a user who cannot see its name is told so",
          "dropped database's name is unknown" in kim.run("search", "wal", "table:gone.old"), True)


eventually(lambda: cluster.mysql("main")("SELECT 1"), [(1,)])
for case in (renames, schema_changes, row_counts, dropped_trigger, dropped_database):
    case()
