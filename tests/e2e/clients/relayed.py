"""Sends statements through the relay of tests/e2e/applications, and checks which differences it reports."""
import subprocess
import sys
from pathlib import Path

import pymysql

from cluster import check
from relay import Relay
from report import Report

directory, *servers, relayed = sys.argv[4:]
SETUP = """CREATE TABLE t(id INT AUTO_INCREMENT PRIMARY KEY, n INT, k {type}, s TEXT) AUTO_INCREMENT = 1{n};
    INSERT INTO t VALUES (1, {n}, 0, 'a'), (2, 3 - {n}, 0, 'b'); CREATE TABLE only{n}(a INT);
    CREATE TABLE heap(a INT, b INT); INSERT INTO heap VALUES ({n}, 0), (3 - {n}, 0);
    CREATE TABLE three(a INT); INSERT INTO three VALUES ({n}), (3 - {n}), (3);
    CREATE TABLE named(c{n} INT); CREATE TABLE loaded(a INT PRIMARY KEY); INSERT INTO loaded VALUES ({n});
    CREATE PROCEDURE later() BEGIN SELECT 0; SELECT {n} AS n; END;
    CREATE PROCEDURE more() IF {n} = 2 THEN SELECT 0; END IF;
    CREATE PROCEDURE opens() IF {n} = 2 THEN START TRANSACTION; END IF;
    CREATE USER ann IDENTIFIED BY 'ann-password'; GRANT {privileges} ON main.* TO ann"""


def run(sql, path=relayed, user="root", password=""):
    with pymysql.connect(unix_socket=path, user=user, password=password, database="main", autocommit=True,
                         local_infile=True,
                         client_flag=pymysql.constants.CLIENT.MULTI_STATEMENTS) as connection:
        with connection.cursor() as cursor:
            cursor.execute(sql)
            return cursor.fetchall()


def prepared(sql, cursor=0):
    return subprocess.check_output(["php", "-r", """
        $c = new mysqli('localhost', 'root', '', 'main', 0, $argv[1]); $s = $c->prepare($argv[2]);
        $s->attr_set(MYSQLI_STMT_ATTR_CURSOR_TYPE, $argv[3]);
        $id = 1; $s->bind_param('ib', $id, $long); $s->send_long_data(1, 'a');
        $s->execute(); $s->bind_result($value); while ($s->fetch()) echo $value;
        """, relayed, sql, str(cursor)])


def reports(name, *kinds):
    check(f"{name} gives {' and '.join(kinds) or 'no difference'}", tuple(kind for kind, _ in report.counts),
          kinds)
    report.counts.clear()


run(SETUP.format(n=1, type="INT", privileges="SELECT"), servers[0])
run(SETUP.format(n=2, type="BIGINT", privileges="ALL"), servers[1])
report = Report([("rows of x", "FROM t WHERE")])
relay = Relay(servers, 1, report)
relay.passwords.add("ann-password")
relay.listen(relayed)
Path(directory, "rows").write_text("1\n7\n")

for sql, *kinds in (
        ("SELECT id, s, NOW(6) FROM t",),
        ("SELECT RAND(), UUID()",),
        ("SELECT a FROM heap",),
        ("SELECT a FROM heap ORDER BY b",),
        ("SELECT a FROM heap ORDER BY b LIMIT 1",),
        ("SELECT a FROM three LIMIT 1,1",),
        ("SELECT a FROM three LIMIT 1 OFFSET 1",),
        ("SELECT n FROM t WHERE id = 1 LIMIT 0,1", "rows of n"),
        ("SELECT GROUP_CONCAT(a) FROM heap",),
        ("SELECT GROUP_CONCAT(id ORDER BY n) AS ids FROM t", "rows of ids"),
        ("SELECT id FROM t ORDER BY n", "order"),
        ("SELECT id FROM t ORDER BY n LIMIT 1", "rows of id"),
        ("SELECT id, n FROM t", "rows"),
        ("SELECT RAND() FROM t WHERE id = n", "rows"),
        ("SELECT n AS x, n AS y FROM t WHERE id = 1", "rows of y"),
        ("SELECT k FROM t", "types of k"),
        ("SELECT * FROM named", "names"),
        ("SELECT * FROM only2", "error"),
        ("DO 0; CALL later()", "rows of n"),
        ("CALL more()", "results", "names"),
        ("CALL opens()", "transaction"),
        ("UPDATE t SET k = 1 WHERE id = n", "count"),
        ("INSERT INTO t(s) VALUES ('c')", "id")):
    run(sql)
    reports(sql, *kinds)

run(f"LOAD DATA LOCAL INFILE '{directory}/rows' INTO TABLE loaded")
reports("LOAD DATA", "count")
check("both servers get the file", [run("SELECT MAX(a) FROM loaded", path) for path in servers],
      [((7,),)] * 2)
run("DELETE FROM named", user="ann", password="ann-password")
reports("a user with different privileges", "error")
for cursor, name in enumerate(("a prepared statement", "a cursor")):
    check(f"{name} returns the second server's rows",
          prepared("SELECT n FROM t WHERE id = ? AND s = ?", cursor), b"2")
    reports(name, "rows of n")
prepared("SELECT a FROM heap WHERE b < ? AND ? = 'a' ORDER BY b LIMIT 1")
reports("a prepared statement with ties")
relay.responder = 0
check("the first server can respond", [run(f"SELECT n FROM t WHERE id = {n}")[0][0] for n in (1, 2)], [1, 2])
check("differences are grouped", dict(report.counts), {("rows of n", "SELECT n FROM t WHERE id = ?"): 2})
