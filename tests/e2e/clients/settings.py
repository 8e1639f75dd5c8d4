"""The cases of mysql_settings.t. Arguments: DROVER CLUSTER-FILE BASE-PORT DIRECTORY.

Expected results are those of MySQL 8.4, except for error 1235 and the warnings of mysql_checks = warn.
"""
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import pymysql

from cluster import Cluster, Rejected, attempt, check, eventually
from wire import Wire

cluster = Cluster(*sys.argv[1:4])
threads = ThreadPoolExecutor()
cluster.mysql("main")("CREATE DATABASE shop")


def connect(user="root", node=1, database="shop"):
    """Returns a function that runs statements, and returns the last rows or the first error's number."""
    execute = cluster.mysql(database, user, "" if user == "root" else "pw", node)

    def run(*statements):
        try:
            return [execute(sql) for sql in statements][-1]
        except Rejected as error:
            return int(str(error)[1:5])
    return run


def must(session, *statements):
    for sql in statements:
        result = session(sql)
        assert isinstance(result, list), (sql, result)


def outcome(session, sql):
    """The number of the error, or a list of those of the warnings."""
    result = session("DO (SELECT 1 FROM shop.u)", sql)
    return result if isinstance(result, int) else sorted({row[1] for row in session("SHOW WARNINGS")})


def scopes():
    s = connect()
    both = "SELECT @@global.max_sort_length, @@max_sort_length"
    must(s, "CREATE PROCEDURE sets() BEGIN DECLARE x INT; "
            "SET GLOBAL sort_buffer_size = 300000, x = 3, max_sort_length = 6000; END")
    for sql, wanted in (
            ("SET GLOBAL sort_buffer_size = 300000, max_sort_length = 2000", (2000, 1024)),
            ("SET GLOBAL sort_buffer_size = 300000, @@sql_notes = 1, @x = 1, max_sort_length = 3000",
             (3000, 1024)),
            ("SET @@global.sort_buffer_size = 300000, max_sort_length = 4000", (3000, 4000)),
            ("SET GLOBAL sort_buffer_size = 300000, SESSION sql_notes = 1, max_sort_length = 5000",
             (3000, 5000)),
            ("CALL sets()", (6000, 5000))):
        check(f"scope: {sql}", s(sql, both), [wanted])


IGNORED = ("session_track_transaction_info = STATE", "explicit_defaults_for_timestamp = 0",
           "sql_mode = 'ALLOW_INVALID_DATES,PAD_CHAR_TO_FULL_LENGTH'", "max_join_size = 1000",
           "max_error_count = 1000", "updatable_views_with_limit = NO", "GLOBAL innodb_stats_on_metadata = 1",
           "GLOBAL innodb_stats_auto_recalc = 0", "GLOBAL max_allowed_packet = 2048")


def settings():
    s = connect()
    for setting in IGNORED:
        check(f"{setting} is rejected with its list",
              [s(f"SET @a = 1, {setting}"), s("SELECT @a")], [1235, [(None,)]])
    check("also by SET STATEMENT", s("SET STATEMENT max_join_size = 1 FOR SELECT 1"), 1235)
    check("what drover does anyway is accepted", outcome(
        s, "SET session_track_transaction_info = OFF, explicit_defaults_for_timestamp = 1, "
           "max_join_size = DEFAULT, updatable_views_with_limit = 1, "
           "GLOBAL innodb_stats_on_metadata = 0"), [])
    check("Cacti's sql_mode warns, and its other modes take effect",
          [outcome(s, "SET sql_mode = 'ALLOW_INVALID_DATES,NO_ENGINE_SUBSTITUTION'"),
           s("SELECT @@sql_mode LIKE '%STRICT%'")], [[1235], [(0,)]])
    for sql in "/*!50003 SET sql_mode = 'PAD_CHAR_TO_FULL_LENGTH' */", "SET @@GLOBAL.GTID_PURGED = '+a:1-5'":
        check(f"a dump's {sql} warns", outcome(s, sql), [1235])
    check("another language for messages warns", outcome(s, "SET lc_messages = de_DE"), [1235])
    loader = pymysql.connect(host="127.0.0.1", port=cluster.base_port + 3, user="root", local_infile=True)
    for switch, wanted in ("OFF", 3948), ("ON", 0):
        must(s, f"SET GLOBAL local_infile = {switch}")
        try:
            got = loader.query("LOAD DATA LOCAL INFILE '/dev/null' INTO TABLE shop.u")
        except pymysql.MySQLError as error:
            got = error.args[0]
        check(f"local_infile = {switch} applies to a session that is already open", got, wanted)
    loader.close()
    must(s, "CREATE TABLE ran(a INT)",
         "CREATE EVENT once ON SCHEDULE AT NOW() DO INSERT INTO ran VALUES(1)")
    check("an event with such a mode runs", eventually(lambda: s("SELECT a FROM ran"), [(1,)]), [(1,)])
    check("max_error_count limits the list, not the count",
          [len(s("SET max_error_count = 1", "SELECT CAST('a' AS SIGNED), CAST('b' AS SIGNED)",
                 "SHOW WARNINGS")), s("SELECT @@warning_count")], [1, [(2,)]])
    must(s, "SET GLOBAL long_query_time = 0")
    slow = connect()
    must(s, "SET GLOBAL long_query_time = DEFAULT")
    for _ in range(3):  # the log takes a line every 100 ms
        time.sleep(0.15)
        must(slow, "SELECT a FROM ran")


def modes():
    s = connect()
    check("ANSI includes ONLY_FULL_GROUP_BY", s("SET sql_mode = ANSI", "SELECT @@sql_mode"),
          [("REAL_AS_FLOAT,PIPES_AS_CONCAT,ANSI_QUOTES,IGNORE_SPACE,ONLY_FULL_GROUP_BY,ANSI",)])
    for before, sql, after, wanted in (
            ("ANSI", 'SELECT 1 || 0, "a", @@sql_mode FROM t WHERE a = 1', "", [("10", 1, "")]),
            ("", 'SELECT 1 || 0, "a" FROM t WHERE a = 1', "ANSI", [(1, "a")]),
            ("", "SELECT a > 0 FROM t GROUP BY b", "ONLY_FULL_GROUP_BY", [(1,)]),
            ("NO_UNSIGNED_SUBTRACTION", "SELECT CAST(1 AS UNSIGNED) - a FROM t WHERE a = 2", "", [(-1,)]),
            ("", "INSERT INTO u VALUES(1e20)", "STRICT_ALL_TABLES", 1264)):
        s(f"SET sql_mode = '{after}'", sql, sql)  # for the plan cache
        check(f"prepared in '{before}', executed in '{after}'",
              s(f"SET sql_mode = '{before}'", f"PREPARE p FROM '{sql}'", f"SET sql_mode = '{after}'",
                "EXECUTE p"), wanted)
    w = Wire(cluster.base_port + 3)
    w.do("SET sql_mode = PIPES_AS_CONCAT")
    w.execute("SELECT 'a' || 'b'")
    w.rows()
    w.do("SET sql_mode = ''")
    w.send(b"\x17" + w.statement + b"\0\1\0\0\0")
    w.rows()
    check("the binary protocol keeps the mode too", w.rows()[0], [b"\0\0\2ab"])


DENIED = (("SHOW CREATE TABLE v", 1142), ("EXPLAIN SELECT * FROM v", 1345),
          ("SELECT * FROM t WHERE a = 1 FOR UPDATE", 1142), ("FLUSH TABLES", 1227),
          ("FLUSH PRIVILEGES", 1227))
DEFINITIONS = "SELECT view_definition <> '' FROM information_schema.views ORDER BY table_name"
SCHEMA = "SELECT sql FROM sqlite_schema"


def privileges():
    must(root, "CREATE VIEW v AS SELECT a FROM t WHERE b < 987",
         *(f"CREATE USER {name} IDENTIFIED BY 'pw'" for name in ("guest", "clerk", "viewer", "dumper")),
         "CREATE DEFINER = guest VIEW w AS SELECT 1", "GRANT SELECT ON shop.* TO guest",
         "GRANT SELECT ON shop.* TO clerk", "GRANT UPDATE ON shop.t TO clerk",
         "GRANT SELECT, SHOW VIEW ON shop.v TO viewer",
         "GRANT SELECT, SHOW VIEW, TRIGGER, LOCK TABLES ON *.* TO dumper")
    guest, clerk, viewer, dumper = map(connect, ("guest", "clerk", "viewer", "dumper"))
    for sql, number in DENIED:
        check(f"{sql} needs more than SELECT", [outcome(dumper, sql), guest(sql)], [[], number])
    check("a view's text is for its definer and SHOW VIEW", [s(DEFINITIONS) for s in (guest, clerk, dumper)],
          [[(0,), (1,)], [(0,), (0,)], [(1,), (1,)]])
    check("EXPLAIN also needs the view's tables", viewer("EXPLAIN SELECT * FROM v"), 1345)
    for sql in SCHEMA, "SELECT * FROM 'SQLITE_MASTER'", "EXPLAIN QUERY PLAN SELECT * FROM v":
        results = [connect(name)("SET sql_mode = SQLITE", sql, sql) for name in ("dumper", "guest")]
        check(f"{sql} needs SHOW VIEW", [type(results[0]), results[1]], [list, 1142])
    for query, wanted in (("t FOR UPDATE", []), ("u FOR SHARE", []), ("t, u FOR UPDATE", 1142),
                          ("t JOIN u FOR UPDATE OF t", []), ("t WHERE a IN (TABLE u) FOR UPDATE", []),
                          ("t WHERE a IN (SELECT a FROM u FOR UPDATE)", 1142),
                          ("u UNION SELECT 1 FROM t FOR UPDATE", []),
                          ("t UNION SELECT 1 FROM u FOR UPDATE", 1142)):
        check(f"with UPDATE on t: {query}", outcome(clerk, f"SELECT 1 FROM {query}"), wanted)


def kill_query():
    holder, victim = connect(), connect()
    kill = f"KILL QUERY {victim('SELECT CONNECTION_ID()')[0][0]}"
    for sql in "UPDATE t SET b = 7 WHERE a = 1", "DO SLEEP(60)", "DO GET_LOCK('held', 60)":
        running = f"SELECT COUNT(*) FROM information_schema.processlist WHERE info = \"{sql}\""
        must(holder, "SET innodb_lock_wait_timeout = 60", "DO GET_LOCK('held', 0)", "BEGIN",
             "SELECT * FROM t FOR UPDATE")
        result = threads.submit(victim, "SET innodb_lock_wait_timeout = 60", sql)
        eventually(lambda: root(running), [(1,)])
        must(holder, kill, "COMMIT")
        check(f"{sql} has ended when KILL QUERY returns",
              [root(running), result.result(), root("SELECT b FROM t WHERE a = 1")], [[(0,)], 1317, [(1,)]])


def dropped_databases():
    def churn():
        s = connect()
        for i in range(25):
            must(s, f"CREATE DATABASE d{i % 3}", f"CREATE TABLE d{i % 3}.t(a INT)", f"DROP DATABASE d{i % 3}")

    def errors(*before):
        s, seen = connect(), set()
        must(s, *before)
        while not churning.done():
            for sql in ("SELECT * FROM information_schema.tables",
                        "SELECT * FROM information_schema.schemata",
                        "SELECT COUNT(*) FROM information_schema.columns", "SHOW DATABASES"):
                result = s(sql)
                seen |= {(sql, result)} if isinstance(result, int) else set()
        return seen

    churning = threads.submit(churn)
    readers = [threads.submit(errors, *before) for before in ((), ("BEGIN", "SELECT * FROM t"))]
    check("information_schema is readable while databases are dropped",
          [churning.result(), *(each.result() for each in readers)], [None, set(), set()])

    listing = ("SELECT table_schema, auto_increment FROM information_schema.tables "
               "WHERE table_schema LIKE 'd%'")
    must(root, "CREATE DATABASE d1", "CREATE TABLE d1.t(a SERIAL)")
    writer, dump = connect(), connect()
    must(writer, "BEGIN", "INSERT INTO u VALUES(77)", listing)
    must(root, "DROP DATABASE d1", "CREATE DATABASE d1", "CREATE TABLE d1.t(a SERIAL)")
    check("a transaction survives the loss of a database that it has listed",
          [writer(listing), writer("COMMIT", "SELECT a FROM u WHERE a = 77")], [[("d1", 1)], [(77,)]])
    must(dump, "START TRANSACTION WITH CONSISTENT SNAPSHOT")
    must(root, "DROP DATABASE d1", "CREATE DATABASE d1")
    check("so does a consistent snapshot", dump(
        "SELECT table_schema FROM information_schema.tables WHERE table_name = 't'"), [("shop",)])


def upgraded():
    cluster.run("config", "set", "transactions.mysql_checks=warn")
    guest, dumper = connect("guest"), connect("dumper")
    eventually(lambda: outcome(guest, "FLUSH LOGS"), [1227])
    for sql, number in *DENIED, (DEFINITIONS, 1142):
        check(f"{sql} warns with mysql_checks = warn",
              [outcome(dumper, sql), outcome(guest, sql)], [[], [number]])
    check("so does sqlite_schema",
          [row[1] for row in guest("SET sql_mode = SQLITE", SCHEMA, "SHOW WARNINGS")], [1142])
    for setting in *IGNORED, "sql_mode = ANSI":
        check(f"so does {setting}", outcome(connect(), f"SET {setting}"), [1235])
    check("and ANSI keeps its meaning",
          connect()("SET sql_mode = ANSI", "SELECT a > 0 FROM t GROUP BY b"), [(1,)])


def cut_off_replica():
    """The leader's response tells the replica of a schema change, which it then cannot get."""
    cluster.native("CREATE NAMESPACE tills WITH (CONFLICTS = 'MERGE')")
    office = connect(database="tills")
    must(office, "CREATE TABLE sales(id INT PRIMARY KEY)")
    eventually(lambda: connect(node=2, database="tills")("SELECT id FROM sales"), [])
    till = connect(node=2, database="tills")
    cluster.run("fault", "add", "n2", "cut", "types", "stream", "--yes")
    must(office, "CREATE TABLE notes(id INT PRIMARY KEY)")
    till("INSERT INTO sales VALUES(1)")
    cluster.run("partition", "isolate", "n2", "--for", "5m", "--yes")
    eventually(lambda: attempt(cluster.native, "REPLACE INTO sales VALUES(2)", "tills", "n2"), [])
    check("a replica that has missed a schema change writes and reads offline",
          till("INSERT INTO sales VALUES(3)", "SELECT MAX(id) FROM sales"), [(3,)])
    cluster.run("heal")
    check("and sees the change afterwards", eventually(lambda: till("SELECT id FROM notes"), []), [])


root = connect()
must(root, "CREATE TABLE t(a INT PRIMARY KEY, b INT)", "INSERT INTO t VALUES(1, 1), (2, 1)",
     "CREATE TABLE u(a INT)")
for case in scopes, settings, modes, privileges, kill_query, dropped_databases, upgraded, cut_off_replica:
    case()
