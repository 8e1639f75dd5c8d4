"""The parts of mysql_databases.t. Usage: databases.py BASE_PORT PART

Nodes 1 and 2 vote, 3 is a replica, and 4 is a replica without database b.
"""
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import pymysql

NODES = (1, 2, 3, 4)
BOTH = "SELECT x.n, y.n FROM a.counter x, b.counter y"


class Session:
    def __init__(self, node, database="a", user="root", password=""):
        self.node = node
        self.cursor = pymysql.connect(
            host="127.0.0.1", port=int(sys.argv[1]) + 4 * node - 1, user=user, password=password,
            database=database, autocommit=True).cursor()

    def run(self, script):
        for sql in script.split(";"):
            self.cursor.execute(sql)
        return " ".join(",".join(map(str, row)) for row in self.cursor.fetchall())

    def gives(self, sql, wanted, message=""):
        """`wanted`: the rows, or an error number."""
        try:
            got, text = self.run(sql), ""
        except pymysql.MySQLError as e:
            got, text = e.args
        assert got == wanted and message in text, (self.node, sql, got, text)


def current(node, *login):
    s = Session(node, *login)
    s.run("SET drover_read_consistency = linearizable")
    return s


def setup():
    s = Session(1, None)
    for name in "a", "far", "b":  # they alternate between the two data groups
        s.run(f"""CREATE DATABASE {name}; USE {name};
            CREATE TABLE t (id INT PRIMARY KEY, s VARCHAR(9) COLLATE utf8mb4_general_ci, KEY (s));
            INSERT INTO t VALUES (1, '{name}1'), ({2 if name == 'a' else 3}, 'é');
            CREATE VIEW v AS SELECT s FROM t WHERE id = 1;
            CREATE FUNCTION f() RETURNS TEXT RETURN '{name}'; CREATE VIEW calls AS SELECT f() AS x;
            CREATE TABLE counter (n INT); INSERT INTO counter VALUES (0)""")
    s.run("""CREATE TABLE notes (x INT) WITH (TYPE = 'USER'); INSERT INTO notes VALUES (5);
        CREATE USER ann PASSWORD 'ann-pass-12'; GRANT SELECT ON a.* TO ann;
        CREATE USER bob PASSWORD 'bob-pass-12'; GRANT SELECT ON a.* TO bob; GRANT ALL ON b.* TO bob;
        GRANT INSERT ON b.* TO ann;
        SET sql_mode = SQLITE; CREATE TABLE old (x); INSERT INTO old VALUES (7);
        CREATE VIEW old_view AS SELECT s FROM t WHERE id = 1""")


def queries():
    for s in map(current, NODES):
        s.gives("SELECT * FROM t JOIN b.t ON a.t.id = b.t.id", "1,a1,1,b1")
        s.gives("SELECT DISTINCT * FROM b.t JOIN t USING (id)", "1,b1,a1")
        s.gives("SELECT b.t.* FROM t LEFT JOIN b.t USING (id) ORDER BY a.t.id", "1,b1 None,None")
        s.gives("SELECT id FROM t WHERE NOT EXISTS (SELECT 1 FROM b.t WHERE b.t.id = a.t.id)", "2")
        s.gives("SELECT id FROM t UNION SELECT id FROM b.t ORDER BY 1", "1 2 3")
        s.gives("SELECT x.id, y.id FROM t x JOIN b.t y ON x.s = y.s WHERE y.s = 'E'", "2,3")
        s.gives("SELECT b.t.s, min(a.t.id) FROM t, b.t GROUP BY b.t.id", "b1,1 é,1")
        s.gives("SELECT * FROM v, b.v, b.old_view, b.old", "a1,b1,b1,7")
        s.gives("SELECT *, f(), '@' FROM b.v, v", "b1,a1,a,@")
        s.gives("SELECT * FROM far.v", "far1")
        s.gives("SET @x = (SELECT count(*) FROM t, b.t); SELECT @x", "4")
        s.gives("""PREPARE p FROM 'SELECT y.s FROM v, b.t y WHERE y.id = ?'; SET @i = 3;
            EXECUTE p USING @i""", "é")
        assert "b.t" in s.run("EXPLAIN SELECT * FROM t, b.t")
        current(s.node, None).gives("SELECT * FROM a.v, b.v", "a1,b1")
        s.gives("""CREATE TEMPORARY TABLE b.t (x INT); INSERT INTO b.t VALUES (9);
            SELECT * FROM v, b.t, b.v""", "a1,9,b1")
        s.gives("BEGIN; SELECT * FROM v, b.t", 1235, "temporary")
        s.run("ROLLBACK; DROP TEMPORARY TABLE b.t")


def rejections():
    for s in map(current, NODES):
        s.gives("SELECT * FROM t, far.t", 1235, "different data groups")
        s.gives("SELECT * FROM t, b.t FOR UPDATE", 1235, "locking read")
        s.gives("INSERT INTO t SELECT * FROM b.t", 1235, "only queries")
        s.gives("DELETE FROM t WHERE id IN (SELECT id FROM b.t)", 1235, "only queries")
        s.gives("CREATE VIEW w AS SELECT * FROM b.t", 1235, "only queries")
        s.gives("SELECT DISTINCT c.* FROM t, b.calls c", "b")
        s.gives("SELECT t.id FROM t, b.t", 1052)
        s.gives("SELECT 1 FROM t, b.t, b.t", 1066)
        s.gives("SELECT * FROM t, b.missing", 1146, "b.missing")
        s.gives("SELECT * FROM b.t, old", 1146, "a.old")
        s.gives("SELECT * FROM t, missing.t", 1049)
        s.gives("BEGIN; SELECT * FROM t, far.t", 1235, "different data groups")
    for i in range(6):
        s.run(f"CREATE DATABASE d{i}; CREATE TABLE d{i}.t (x INT)")
    s.gives("SELECT 1 FROM t, b.t, far.t" + "".join(f", d{i}.t" for i in range(6)), 1235, "more than 8")


def privileges():
    for node in NODES:
        ann, bob = (current(node, "a", name, name + "-pass-12") for name in ("ann", "bob"))
        ann.gives("SELECT * FROM t, b.t", 1142)
        ann.gives("SELECT * FROM b.v, t", 1142)
        bob.gives("SELECT count(*) FROM v, b.notes", "0")
        bob.gives("SELECT * FROM v, b.`notes@root`", 1142)
        current(node).gives("SELECT * FROM v, b.notes", "a1,5")


def transactions():
    other = Session(1)
    change = "UPDATE a.counter SET n = n + 1; UPDATE b.counter SET n = n + 1"
    for s in map(Session, (1, 2, 3)):
        other.run("UPDATE a.counter SET n = 0; UPDATE b.counter SET n = 0")
        s.gives("SET autocommit = 0;" + BOTH, "0,0")
        other.run(change)
        s.gives(BOTH, "0,0")
        s.gives("SELECT n FROM b.counter", "0")
        s.gives("UPDATE b.counter SET n = 9", 1213)
        s.gives("INSERT INTO b.t VALUES (8, '');" + BOTH, "1,1")
        s.gives("SELECT * FROM counter, b.t", 1235, "written")
        other.gives("SELECT count(*) FROM counter, b.t", "2")
        s.gives("ROLLBACK; SET TRANSACTION ISOLATION LEVEL READ COMMITTED;" + BOTH, "1,1")
        other.run(change)
        s.gives(BOTH, "2,2")
        s.gives("UPDATE b.counter SET n = 9;" + BOTH, 1235, "written")
        s.gives("ROLLBACK; SET TRANSACTION ISOLATION LEVEL SERIALIZABLE;" + BOTH, "2,2")
        other.run(change)
        s.gives("INSERT INTO b.t VALUES (8, ''); COMMIT", 1213)
        s.run("START TRANSACTION WITH CONSISTENT SNAPSHOT")
        other.run(change)
        s.gives(BOTH, "3,3")
        s.run("COMMIT")
    Session(4).gives("BEGIN;" + BOTH, 1235, "different nodes")


def moves():
    """Each voter in turn holds the snapshot of node 4, and loses its leadership."""
    admin, s = Session(3), Session(4)
    for node in 1, 2, 1:
        before = s.run("COMMIT; BEGIN; SELECT n FROM b.counter")
        admin.run(f"CLUSTER TRANSFER LEADER n{node}; UPDATE b.counter SET n = n + 1")
        Session(node).gives("SELECT role FROM system.cluster_groups WHERE group_id = 2", "leader")
        Session(4).gives("BEGIN; SELECT n FROM b.counter", str(int(before) + 1))
        s.gives("SELECT n FROM b.counter", before)
    s.gives("INSERT INTO b.t VALUES (8, ''); SELECT n FROM b.counter", before)
    s.gives("DELETE FROM b.t WHERE id = 8; COMMIT; SELECT n FROM b.counter", str(int(before) + 1))


def writers():
    def work(node):
        s, elsewhere, snapshot = Session(node), current(node % 4 + 1), Session(node % 3 + 1)
        read = f"SELECT x.s, y.s FROM a.t x JOIN b.t y USING (id) WHERE id = 1{node}"
        end, i = time.monotonic() + 1, 0
        while i < 5 or time.monotonic() < end:
            i += 1
            before = snapshot.run("BEGIN;" + read)
            s.run(f"REPLACE a.t VALUES (1{node}, {i}); REPLACE b.t VALUES (1{node}, {i})")
            if i % 3 == 0:
                s.gives(f"SELECT s FROM b.t WHERE id = 1{node}", str(i))
            for reader in (s, elsewhere) if i % 2 else (elsewhere, s):
                reader.gives(read, f"{i},{i}")
            snapshot.gives(read, before)

    with ThreadPoolExecutor() as pool:
        list(pool.map(work, NODES))


def schema_changes():
    other, sessions, read = Session(1), list(map(current, NODES)), "SELECT * FROM v, b.w"
    other.run("CREATE TABLE b.w (x INT); INSERT INTO b.w VALUES (1)")
    old = Session(2)
    old.run("BEGIN")
    for s in sessions + [old]:
        s.gives(read, "a1,1")
    other.run("ALTER TABLE b.w ADD y INT DEFAULT 2")
    for s in sessions:
        s.gives(read, "a1,1,2")
    old.gives(read, "a1,1")
    old.gives("SELECT y FROM v, b.w", 1412)
    other.gives("DROP DATABASE b;" + read, 1049)


globals()[sys.argv[2]]()
