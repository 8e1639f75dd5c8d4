"""Routines that read the table being written, beyond single MySQL sessions. It goes on from own_table.txt.

Arguments: DROVER CLUSTER-FILE BASE-PORT DIRECTORY NODE.
"""
import sys
from concurrent.futures import ThreadPoolExecutor

from cluster import Cluster, attempt, check, check_error, eventually

cluster = Cluster(*sys.argv[1:4])
one = cluster.mysql("own_table", node=int(sys.argv[5]))


def http(sql, node=1):
    return cluster.http(sql, "own_table", "host", "host-pass-12", node=node)


def other_protocols():
    one("CREATE USER host IDENTIFIED BY 'host-pass-12'")
    one("GRANT ALL ON own_table.* TO host")
    one("CREATE USER clerk IDENTIFIED BY 'clerk-pass-1' ROLE none")  # for the script that runs this
    for table in "cart", "numbered":
        one(f"GRANT SELECT ON own_table.{table} TO clerk")
    for node in 1, 2, 3, 4:
        eventually(lambda node=node: http("SELECT title FROM cart WHERE id = 3", node), [("hay",)])
        http(f"INSERT INTO guest(id) VALUES ({4 + node})", node)
    check("over HTTP on any node, a trigger knows the user and does not see its own row",
          one("SELECT ahead, author FROM guest WHERE id > 4 ORDER BY id"),
          [(11 * n, "host@%") for n in range(4, 8)])
    cluster.native("INSERT INTO guest(id) VALUES (9)", "own_table")
    check("a native client has a name too", one("SELECT author LIKE '_%@%' FROM guest WHERE id = 9"), [(1,)])
    error = attempt(http, "SELECT * FROM numbered")
    check_error("a view with a stored function needs a MySQL client", error, "MySQL's protocol")
    check("and the error is not about JSON", "JSON" in str(error), False)


def rejected():
    for sql in ["INSERT INTO bill SELECT k + 50, next_no(k), 0 FROM cart GROUP BY k",
                "INSERT INTO bill SELECT id + 50, a, 0 FROM numbered",
                "UPDATE bill JOIN cart USING (id) SET no = brief()",
                "DELETE FROM bill WHERE no = brief() - 1 LIMIT 2"]:
        check_error(sql, attempt(one, sql), "1235.*one row at a time")
    one("CREATE FUNCTION writes() RETURNS INT BEGIN INSERT INTO job VALUES (1); RETURN 1; END")
    one("CREATE FUNCTION calls() RETURNS INT BEGIN DECLARE n INT DEFAULT writes(); RETURN n; END")
    check_error("a function that writes through another does not run once for all rows",
                attempt(one, "SELECT calls() FROM cart"), "1235.*writes")


def concurrent():
    def work(node):
        session = cluster.mysql("own_table", node=node)
        session("SET innodb_lock_wait_timeout = 600")
        for i in range(10):
            session(f"INSERT INTO bill SELECT id + {1000 * node + 10 * i}, next_no(id), 0 FROM cart")

    one("CALL anew()")
    with ThreadPoolExecutor() as pool:
        list(pool.map(work, (1, 2, 3)))
    check("concurrent writers get different numbers", one("SELECT COUNT(DISTINCT no) FROM bill"), [(93,)])

    two = cluster.mysql("own_table")
    two("SET innodb_lock_wait_timeout = 0")
    for write in ("INSERT INTO bill SELECT id + {}, next_no(id), 0 FROM cart",
                  "UPDATE bill SET no = next_no(0) WHERE id = {}"):
        one("BEGIN")
        one(write.format(1031 if "UPDATE" in write else 100))
        check_error(f"{write[:6]} waits for a transaction that has taken a number",
                    attempt(two, write.format(13)), "1205")
        one("ROLLBACK")


for part in other_protocols, rejected, concurrent:
    part()
