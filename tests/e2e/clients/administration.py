"""What administration tools read, also while databases are dropped. The cluster begins with mysql_compat."""
import concurrent.futures
import os
import platform
import socket
import sys

from cluster import Cluster, attempt, check, check_error, eventually

cluster = Cluster(*sys.argv[1:4])
NODE = int(sys.argv[5])


def session(database="main", *login):
    run = cluster.mysql(database, *login, node=NODE)
    return lambda text: [tuple(row) for row in run(text)]


def forms(version, number, heading):
    eventually(lambda: sql("SELECT LEFT(VERSION(), 3)"), [(version,)])
    with socket.create_connection(("127.0.0.1", cluster.base_port + 4 * NODE - 1)) as raw:
        check(f"{version}: the greeting", raw.makefile("rb").read(8)[5:].decode(), version)
    check(f"{version}: executable comments", sql("SELECT '8.' /*!80400 '4' */"), [(version.rstrip("0"),)])
    check(f"{version}: a cached plan's type", type(sql("SELECT IFNULL(MAX(u), 0) + 1 FROM t")[0][0]) is int,
          version == "8.4")
    check_error(f"{version}: a check's error", attempt(sql, "UPDATE t SET u = 0"), number)
    check(f"{version}: SHOW INDEX", len(sql("SHOW INDEX FROM t")[0]), heading)


def server():
    (cache, path, machine), = sql("SELECT @@innodb_buffer_pool_size, @@datadir, @@version_compile_machine")
    check("variables describe the node", (cache, f"node{NODE}" in path, os.path.isdir(path), machine),
          (48 << 20, True, True, platform.machine()))
    check("every listed zone can be used", sql(
        "SELECT COUNT(*) > 300, SUM(CONVERT_TZ('2024-01-01', 'UTC', Name) IS NULL), SUM(Name = 'Asia/Tokyo') "
        "FROM mysql.time_zone_name JOIN mysql.time_zone USING (Time_zone_id)"), [(1, 0, 1)])
    before = dict(sql("SHOW GLOBAL STATUS LIKE 'Com%'"))
    for text in "BEGIN", "DELETE FROM t WHERE id = 7", "DELETE FROM t WHERE id = 8", "ROLLBACK":
        sql(text)
    check("statements are counted", {name: int(n) - int(before[name]) for name, n in sql(
        "SHOW GLOBAL STATUS LIKE 'Com%'") if n != before[name]},
        dict(Com_begin=1, Com_delete=2, Com_rollback=1))
    users = "SELECT DISTINCT user FROM information_schema.processlist ORDER BY 1"
    check("an admin sees all sessions, and a user only their own", (sql(users), ann(users)),
          ([("ann",), ("root",)], [("ann",)]))


def logins():
    """Which of three names without an account are admitted."""
    return ["1045" not in str(attempt(session, "main", *login))
            for login in (("nobody", "a guess"), ("nobody", ""), ("root", "a guess"))]


def accounts():
    check("an installer's test login fails until the account exists", logins(), [False, True, True])
    sql("CREATE USER bob IDENTIFIED WITH mysql_native_password BY 'one' PASSWORD EXPIRE NEVER ACCOUNT UNLOCK")
    sql("ALTER USER bob IDENTIFIED WITH 'caching_sha2_password' BY 'two'")
    sql("ALTER USER bob REQUIRE NONE WITH MAX_QUERIES_PER_HOUR 0 MAX_USER_CONNECTIONS 0")
    for clause in ("IDENTIFIED WITH auth_socket",
                   "IDENTIFIED BY 'three' WITH MAX_QUERIES_PER_HOUR 0 MAX_USER_CONNECTIONS 05"):
        check_error(f"rejected: {clause}", attempt(sql, f"ALTER USER bob {clause}"), "1235")
    check_error("a malformed hash", attempt(sql, "ALTER USER bob IDENTIFIED BY PASSWORD '*00'"), "hash")
    eventually(lambda: session(None, "bob", "two")("SELECT CURRENT_USER()"), [("bob@%",)])
    check_error("an account must exist", attempt(sql, "ALTER USER nobody REQUIRE NONE"), "1396")
    check_error("the grant tables are read-only", attempt(sql, "DELETE FROM mysql.db"), "GRANT and REVOKE")
    sql("DROP USER bob")


def row_order():
    sql("CREATE TABLE person (name TINYTEXT, gone INT, level INT, PRIMARY KEY (name(42)))")
    sql("INSERT INTO person VALUES ('root', 0, 1), ('Eve', 0, 2), ('ann', 1, 3), ('daemon', 0, 4)")
    query = "SELECT level FROM person WHERE gone = "
    check("a scan with a condition has the order of the primary key",
          [sql(query + rest) for rest in ("1", "0", "0 FOR UPDATE")], [[(3,)]] + [[(4,), (2,), (1,)]] * 2)


def checksums():
    def sums():
        return [n for _, n in sql("CHECKSUM TABLE t, main.copy EXTENDED")]

    sql("CREATE TABLE copy AS SELECT * FROM t ORDER BY id DESC")
    first, second = sums()
    sql("SET time_zone = '+03:00'")
    check("a copy has the same checksum, in any zone", [second, *sums()], [first] * 3)
    sql("UPDATE copy SET s = '' WHERE s IS NULL")
    check("a change shows", [n == first for n in sums()], [True, False])
    check_error("a checksum needs SELECT", attempt(ann, "CHECKSUM TABLE secret"), "1142")


def churn():
    other = session()
    for i in range(12):
        other("CREATE NAMESPACE brief" + " WITH (USER_SHARDS = 3)" * (i % 2))
        other("DROP DATABASE brief")


def dropped():
    sql("CREATE DATABASE gone")
    orphan = session("gone")
    sql("DROP DATABASE gone")
    check("a session outlives its database", orphan("SET @a = 1 + 1") + orphan(
        "SELECT DATABASE(), @a, COUNT(*) FROM information_schema.tables WHERE table_schema = DATABASE()"),
        [("gone", 2, 0)])
    check_error("but has no tables", attempt(orphan, "SHOW TABLES"), "1049.*'gone'")
    results = set()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        changes = pool.submit(churn)
        while not results or not changes.done():
            results |= {str(attempt(sql, f"SELECT {text}")) for text in (
                "COUNT(table_rows) FROM information_schema.tables WHERE table_name = 't'",
                "COUNT(cardinality) FROM information_schema.statistics WHERE table_name = 't'",
                "COUNT(default_collation_name) > 0 FROM information_schema.schemata")}
        changes.result()
    check("information_schema ignores databases that come and go", results, {"[(1,)]"})


sql = session()
for statement in ("CREATE TABLE t (id INT PRIMARY KEY, u INT UNSIGNED CHECK (u > 0), s TEXT, at TIMESTAMP)",
                  "INSERT INTO t VALUES (1, 1, NULL, NOW()), (2, 2, 'b', NULL)", "CREATE DATABASE own",
                  "CREATE TABLE own.secret (a INT)", "CREATE USER ann IDENTIFIED BY 'a password of hers'",
                  "REVOKE ALL ON *.* FROM ann", "GRANT INSERT ON own.* TO ann"):
    sql(statement)
eventually(lambda: session("own", "ann", "a password of hers")("SELECT 1"), [(1,)])
ann = session("own", "ann", "a password of hers")
forms("8.4", "3819", 15)
accounts()
row_order()
checksums()
dropped()
cluster.run("config", "unset", "mysql_compat")
forms("8.0", "4025", 14)
check("without mysql_compat, any password will do", logins(), [True] * 3)
server()
