"""The cases of replica_filter_schema.t. Arguments: DROVER CLUSTER-FILE BASE-PORT."""
import sys

from cluster import Cluster, check, eventually

cluster = Cluster(*sys.argv[1:4])
LISTED = ("t", "u")
# The replica follows each statement without a snapshot, unless it is marked with a "+".
STATEMENTS = """
CREATE TABLE x(t INT AUTO_INCREMENT PRIMARY KEY, u CHAR(9) DEFAULT 't', KEY t(u))
INSERT INTO x(u) VALUES('t'), ('u')
ALTER TABLE x AUTO_INCREMENT = 50
ALTER TABLE x MODIFY u TEXT, DROP KEY t, ADD n INT, ADD KEY u(n)
ALTER TABLE x RENAME INDEX u TO t, COMMENT 't'
ANALYZE TABLE x
CREATE TABLE t(id INT AUTO_INCREMENT PRIMARY KEY, n INT, x INT, KEY k(n)) AUTO_INCREMENT = 7
INSERT INTO t(n, x) VALUES(1, 1), (2, 2), (3, 2)
DELETE FROM t WHERE n = 3
ALTER TABLE t MODIFY n DECIMAL(30, 2)
ALTER TABLE t ADD first_one INT DEFAULT 4 FIRST, ADD UNIQUE one(x)
ALTER TABLE t RENAME INDEX k TO x
ALTER TABLE t ALTER first_one SET DEFAULT 5
ALTER TABLE t AUTO_INCREMENT = 100
ALTER TABLE t DROP INDEX x
ALTER TABLE t ADD FOREIGN KEY(x) REFERENCES x(t)
ALTER TABLE t MODIFY n TEXT
ALTER TABLE x RENAME COLUMN t TO id
RENAME TABLE x TO y
ALTER TABLE y MODIFY n TEXT, DROP KEY t
ALTER TABLE t ADD FULLTEXT(n)
INSERT INTO t(n) VALUES('some words')
ALTER TABLE t MODIFY first_one TEXT
+RENAME TABLE y TO u
ALTER TABLE u MODIFY n INT
ALTER TABLE t MODIFY first_one INT, RENAME TO z
INSERT INTO u(n) VALUES(3)
+ALTER TABLE z MODIFY first_one TEXT, RENAME TO t
+RENAME TABLE t TO z, u TO t, z TO u
TRUNCATE u
RENAME TABLE t TO y
INSERT INTO u(n) VALUES('last')
"""


def read(node, sql):
    """A session's first read is answered by the leader, and the next by the node once it has as much."""
    return cluster.native(f"SELECT 1; {sql}", "main", node)


def content(node, tables):
    schema = [row for row in read(node, "SELECT tbl_name, type, name, sql FROM sqlite_schema ORDER BY name")
              if row[1] in ("table", "index") and not row[0].startswith(("drover_", "sqlite_")) and
              (not tables or row[0] in tables)]
    names = [row[0] for row in schema if row[1] == "table"]
    return schema, [read(node, f'SELECT rowid AS r, *, (SELECT seq FROM sqlite_sequence WHERE name = '
                               f'\'{name}\') FROM "{name}" ORDER BY 1') for name in names]


def snapshots():
    return cluster.run("logs", 2, "-n", 10000).count("installed the snapshot")


eventually(lambda: cluster.mysql("main")("SELECT 1"), [(1,)])
my = cluster.mysql("main")
content(2, None)
for statement in STATEMENTS.strip().splitlines():
    before = snapshots()
    my(statement.lstrip("+"))
    check(f"the replica has its part after {statement}", content(2, None), content(1, LISTED))
    check(f"and a snapshot only if it needs one: {statement}", snapshots() > before, statement[0] == "+")
check("verify agrees", "its part is the same" in cluster.run("verify"), True)
