"""The cases of offline_versions.t. Arguments: DROVER CLUSTER-FILE BASE-PORT."""
import json
import subprocess
import sys

from cluster import Cluster, attempt, check, eventually

cluster = Cluster(*sys.argv[1:4])


def replica():
    nodes = json.loads(cluster.run("status", "-o", "json", allowed=range(10)))["nodes"]
    offline = nodes[1].get("offline", {})
    return offline.get("cut_off"), offline.get("queued_bytes")


def rows(sql):
    return [tuple(row) for row in office(sql)]


def reasons(table):
    return [row[0] for row in rows(f"SELECT reason FROM system.conflicts WHERE table_name = '{table}'")]


cluster.native("CREATE NAMESPACE shop WITH (CONFLICTS = 'MERGE')")
office = cluster.mysql("shop")
for name in ("items", "back", "emptied", "large", "audit", "script"):
    office(f"CREATE TABLE {name}(id BIGINT PRIMARY KEY AUTO_INCREMENT, n INT DEFAULT NULL, "
           "note MEDIUMTEXT DEFAULT NULL, updated_at DATETIME(6), twice INT AS (2 * n) STORED)")
office("ALTER TABLE items ALTER COLUMN n SET (CONFLICTS = 'ADD')")
office("CREATE TRIGGER audited AFTER UPDATE ON items FOR EACH ROW INSERT INTO audit(n) VALUES(NEW.n)")
office("INSERT INTO large(n) VALUES" + ", ".join(["(10)"] * 40))
for name in ("items", "back", "emptied"):
    office(f"INSERT INTO {name}(n) VALUES(10)")
eventually(lambda: cluster.native("SELECT n FROM emptied", "shop", 2, "--read", "stale"), [(10,)])
cluster.run("partition", "isolate", 2, "--for", "10m", "--yes")
eventually(replica, (True, 0))

till = cluster.mysql("shop", node=2)
till("UPDATE items SET n = n - 1, note = 'sold', updated_at = '2030-01-01'")
till("UPDATE back SET n = 1")
till("UPDATE emptied SET n = 1")
till("INSERT INTO emptied(n) VALUES(2)")
till("UPDATE emptied SET n = 3 WHERE n = 2")
till("UPDATE large SET note = 'till' WHERE id = 1")
till("UPDATE large SET n = 1 WHERE id = 2")
subprocess.run(["sh", "-c", '"$@" 2>&1 | grep -q queued', "sh", cluster.drover, "-c", cluster.ini,
                "sql", "2", "-d", "shop", "-e", "INSERT INTO script(n) VALUES(1);" * 20], check=True)

office("UPDATE items SET n = n - 2, updated_at = '2030-01-02'")
office("UPDATE back SET n = 5")
office("UPDATE back SET n = 10")
office("TRUNCATE emptied")
office("INSERT INTO emptied(n) VALUES(10)")
office("UPDATE large SET note = REPEAT('a', 100000)")
office("UPDATE large SET note = IF(id = 1, NULL, REPEAT('b', 100000))")
cluster.run("heal")
eventually(replica, (False, 0))

check("both sales count, with the later time",
      (rows("SELECT n, twice, note, DAY(updated_at) FROM items"), reasons("items")),
      ([(7, 14, "sold", 2)], []))
check("a trigger does not fire again", rows("SELECT n FROM audit ORDER BY n"), [(8,), (9,)])
check("a value that was changed back wins", (rows("SELECT n FROM back"), reasons("back")),
      ([(10,)], ["overwritten"]))
check("an equal row after TRUNCATE is another one",
      (rows("SELECT n FROM emptied ORDER BY id"), reasons("emptied")), ([(10,), (3,)], ["deleted"]))
check("a large write is concurrent in its columns only",
      (rows("SELECT n, note IS NULL FROM large WHERE id < 3 ORDER BY id"), reasons("large")),
      ([(10, 1), (1, 0)], ["changed"]))
check("a script goes on after grep has seen enough", rows("SELECT COUNT(*) FROM script"), [(20,)])

NEXT = "UPDATE counter SET n = LAST_INSERT_ID(n + 1)"
office("CREATE TABLE counter(id INT PRIMARY KEY, n INT)")
office("INSERT INTO counter VALUES(1, 10)")
eventually(lambda: attempt(till, "SELECT n FROM counter"), [(10,)])
cluster.run("fault", "add", "n1>n2", "cut", "--for", "10m", "--yes")
office(NEXT)
till(NEXT)
check("the response to a forwarded write is lost, so two clients get the same number",
      [sql("SELECT LAST_INSERT_ID()") for sql in (office, till)], [[(11,)], [(11,)]])
cluster.run("heal")
eventually(replica, (False, 0))
check("which the merge lists", (rows("SELECT n FROM counter"), reasons("counter")), ([(12,)], ["executed"]))
