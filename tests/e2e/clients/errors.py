"""An error for each reason that drover acts on, at the node that the last argument names.

The nodes may have scrambled messages, or be of different releases.
"""
import re
import sys

from cluster import Cluster, Rejected, attempt, check, check_error

cluster, node = Cluster(*sys.argv[1:4]), int(sys.argv[5])
database = f"errors{node}"
cluster.mysql("main", node=node)(f"CREATE DATABASE {database}")
run, other = cluster.mysql(database, node=node), cluster.mysql(database, node=node)
ENDLESS = "SELECT COUNT(*) FROM " + ",".join(f"parent p{i}" for i in range(24))


def outcome(sql):
    """The rows, or the error's number."""
    result = attempt(run, sql)
    return int(re.match(r"\((\d+)", str(result))[1]) if isinstance(result, Rejected) else result


run("SET sql_mode = TRADITIONAL")
for sql in ("CREATE TABLE parent (id TINYINT AUTO_INCREMENT PRIMARY KEY, name VARCHAR(5), n INT, "
            "UNIQUE KEY by_name (name), CONSTRAINT positive CHECK (n > 0))",
            "CREATE TABLE child (id INT NOT NULL, parent TINYINT, "
            "FOREIGN KEY (parent) REFERENCES parent (id))",
            "CREATE TRIGGER refuse BEFORE DELETE ON child FOR EACH ROW "
            "SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO = 3001",
            "INSERT INTO parent (id, name) VALUES (1, 'ann'), (2, 'bob'), (127, 'cy')",
            "INSERT INTO child VALUES (1, 1)",
            "CREATE FUNCTION adds() RETURNS INT BEGIN INSERT INTO child VALUES (2, 1); RETURN 7; END",
            f"CREATE USER {database} IDENTIFIED BY 'errors-pass-1'"):
    run(sql)

CASES = {
    "INSERT INTO parent (id) VALUES (1)": 1062,
    "INSERT INTO parent (name) VALUES ('new')": 167,
    "UPDATE parent SET n = -id": 4025,
    "UPDATE parent SET name = CONCAT(name, name)": 1406,
    "UPDATE parent SET n = 1 / (id - id)": 1365,
    "UPDATE parent SET n = POW(10, 400 + id)": 1690,
    "UPDATE parent SET n = name REGEXP CONCAT('(', name)": 1139,
    "UPDATE child SET id = NULLIF(id, id)": 1048,
    "INSERT INTO child VALUES (2, 9)": 1452,
    "DELETE FROM parent": 1451,
    "DELETE FROM child": 3001,
    "DROP TABLE parent": 1451,
    "TRUNCATE parent": 1701,
    "ALTER TABLE parent MODIFY name VARCHAR(2)": 1265,
    "ALTER TABLE parent MODIFY name INT": 1292,
    "DELETE FROM missing": 1146,
    "DROP TABLE missing": 1051,
    "DROP VIEW missing": 4092,
    "CALL missing()": 1305,
    "USE missing": 1049,
    "DROP DATABASE missing": 1008,
    f"CREATE DATABASE {database}": 1007,
    f"CREATE USER {database} IDENTIFIED BY 'errors-pass-2'": 1396,
    "DROP USER missing": 1396,
    "GRANT SELECT ON main.* TO missing": 1133,
    f"REVOKE INSERT ON main.* FROM {database}": 1141,
    f"SET STATEMENT max_statement_time = 0.05 FOR INSERT INTO child (id) {ENDLESS}": 1969,
    "SELECT IF(RAND() < 2, adds(), 0)": [(7,)],
}
check(f"node {node}: errors have their numbers",
      {sql: got for sql, wanted in CASES.items() if (got := outcome(sql)) != wanted}, {})
check_error(f"node {node}: a duplicate has its value and key",
            attempt(run, "UPDATE parent SET name = 'ann' WHERE id = 2"), "entry 'ann' for key 'by_name'")

other("BEGIN")
other("UPDATE parent SET n = 1 WHERE id = 1")
run("SET innodb_lock_wait_timeout = 1")
check(f"node {node}: a lock wait ends with 1205", outcome("UPDATE parent SET n = 2 WHERE id = 1"), 1205)
other("ROLLBACK")
check_error(f"node {node}: the command line's message begins as it always has",
            attempt(cluster.native, "SELECT 1", "missing"), "no namespace 'missing'")
run(f"DROP USER {database}")
run(f"DROP DATABASE {database}")
