"""The cases of mysql_persist.t. Nodes 1 to 3 are voters, and node 4 is a replica."""
from cluster import attempt, check, check_error, eventually
from proxied import Proxy, cluster, create_accounts, direct, lead, outcome, settled

NODES = 1, 2, 3, 4


def everywhere(name, expressions, *wanted):
    check(name, [direct(node)(f"SELECT {expressions}") for node in NODES], [[wanted]] * len(NODES))


def warnings(session, sql):
    session.must("SELECT * FROM t")  # clears them
    session.must(sql)
    return session("SHOW WARNINGS")


def numbers(session, sql):
    return [row[1] for row in warnings(session, sql)]


create_accounts()
lead(1, 1)
proxy = Proxy()
admin = settled(proxy.connect(user="boss"), 1)
admin.must("CREATE TABLE t (v INT)")
eventually(lambda: [outcome(lambda: direct(node)("SELECT * FROM t")) for node in NODES], [[]] * 4)
follower = direct(2)

# --- scope ---

check("SET GLOBAL through a proxy succeeds", warnings(admin, "SET GLOBAL time_zone = '+02:00'"), [])
everywhere("and reaches every node", "CAST(FROM_UNIXTIME(0) AS CHAR)", "1970-01-01 02:00:00")
check("an open session keeps its value, until it asks for the default",
      [admin("SELECT @@time_zone, @@global.time_zone"), admin("SET time_zone = DEFAULT; SELECT @@time_zone")],
      [[("+00:00", "+02:00")], [("+02:00",)]])
seen = []
for n in range(100, 140):
    direct(NODES[n % 4]).must(f"SET PERSIST wait_timeout = {n}")
    seen += [s.value("SELECT @@wait_timeout") - n for s in (direct(NODES[n // 4 % 4]), proxy.connect())]
check("the next connection sees SET PERSIST, wherever each goes", seen, [0] * 80)

follower.must("SET GLOBAL wait_timeout = 7")
admin.must("SET PERSIST lock_wait_timeout = 9")
check("SET GLOBAL at a node stays there, also when another variable is stored",
      [direct(node).value("SELECT @@wait_timeout") for node in NODES], [139, 7, 139, 139])
admin.must("SET GLOBAL wait_timeout = 139")
everywhere("storing the same value again replaces the node's", "@@wait_timeout", 139)
follower.must("SET GLOBAL wait_timeout = 7; SET GLOBAL wait_timeout = DEFAULT")
everywhere("at a node, DEFAULT is the cluster's value", "@@wait_timeout", 139)
follower.must("SET GLOBAL net_read_timeout = 7")
admin.must("SET PERSIST wait_timeout = DEFAULT, net_read_timeout = DEFAULT")
everywhere("SET PERSIST to DEFAULT applies everywhere", "@@wait_timeout, @@net_read_timeout", 28800, 30)

# --- forms ---

follower.must("SET PERSIST TRANSACTION ISOLATION LEVEL SERIALIZABLE")
everywhere("SET PERSIST TRANSACTION", "@@tx_isolation", "SERIALIZABLE")
follower.must("SET @@persist.tx_isolation = 'READ-COMMITTED'")
everywhere("a variable's other name", "@@transaction_isolation", "READ-COMMITTED")
CHARSET = "@@character_set_server, @@collation_server"
follower.must("SET PERSIST collation_server = utf8mb4_bin; SET PERSIST character_set_server = latin1")
everywhere("a character set replaces the collation", CHARSET, "latin1", "latin1_swedish_ci")
follower.must("SET PERSIST collation_server = utf8mb4_unicode_ci")
everywhere("and the reverse", CHARSET, "utf8mb4", "utf8mb4_unicode_ci")
check("a statement can mix scopes",
      admin("SET @a = 'x', PERSIST group_concat_max_len = 5000, SESSION net_read_timeout = 8; "
            "SELECT @a, @@global.group_concat_max_len, @@net_read_timeout, @@global.net_read_timeout"),
      [("x", 5000, 8, 30)])
check("it neither commits a transaction nor belongs to it",
      admin("BEGIN; INSERT INTO t VALUES (1); SET PERSIST div_precision_increment = 6; "
            "RESET PERSIST lock_wait_timeout; ROLLBACK; "
            "SELECT COUNT(*), @@global.div_precision_increment FROM t"), [(0, 6)])
admin.must("CREATE PROCEDURE p(n INT) BEGIN SET PERSIST wait_timeout = n; RESET PERSIST tx_isolation; END")
admin.must("CALL p(600); PREPARE s FROM 'SET PERSIST net_write_timeout = ?'; SET @n = 61; EXECUTE s USING @n")
everywhere("routines and prepared statements", "@@wait_timeout, @@net_write_timeout, @@tx_isolation",
           600, 61, "REPEATABLE-READ")
admin.must("SET PERSIST transaction_read_only = 1, autocommit = 0")
admin.must("CREATE EVENT e ON SCHEDULE AT NOW() + INTERVAL 1 SECOND "
           "DO INSERT INTO t VALUES (@@group_concat_max_len)")
check("an event has the stored values, but writes and commits",
      eventually(lambda: admin("SELECT v FROM t"), [(5000,)]), [(5000,)])
check("a driver that wants autocommit learns that it must set it",
      [s("SELECT @@autocommit") for s in (direct(3), proxy.connect())], [[(1,)]] * 2)
check("a read-only default can be undone",
      direct(3)("SET PERSIST transaction_read_only = 0; RESET PERSIST autocommit"), 0)

# --- errors ---

for number, sql in ((1235, "SET PERSIST_ONLY wait_timeout = 5"), (1235, "SET @@persist_only.port = 5"),
                    (1235, "SET PERSIST max_allowed_packet = 2048"),
                    (1235, "SET PERSIST sql_mode = 'ALLOW_INVALID_DATES'"),
                    (1238, "SET PERSIST max_connections = 5"), (1228, "SET PERSIST timestamp = 5"),
                    (1193, "SET PERSIST nonsense = 5"), (1238, "RESET PERSIST event_scheduler"),
                    (1231, "SET PERSIST optimizer_switch = REPEAT('x', 600)"),
                    (1298, "SET @a = 'y', PERSIST wait_timeout = 5, time_zone = 'Nowhere'"),
                    (1298, "SET GLOBAL wait_timeout = 5, SESSION time_zone = 'Nowhere'"),
                    (3615, "RESET PERSIST net_read_timeout"), (3615, "RESET PERSIST nonsense"),
                    (1064, "RESET PERSIST IF EXISTS"), (1064, "RESET PERSIST ``")):
    check(f"{sql} fails", admin(sql), number)
app = proxy.connect()
check("only an admin may",
      [app(sql) for sql in ("SET PERSIST wait_timeout = 5", "RESET PERSIST")], [1227] * 2)
check("also with drover's own statement", app("CLUSTER VARIABLES RESET") != 0, True)
admin.prepare("RESET PERSIST")
check("these have changed nothing", admin("SELECT @a, @@global.wait_timeout"), [("x", 600)])
check("SET GLOBAL of what cannot be stored says that it stays on the node",
      "Only node n1" in str(warnings(admin, "SET GLOBAL gtid_purged = ''")), True)

for scope in "SESSION", "GLOBAL", "PERSIST":
    check(f"SET {scope} warns of a number that is out of range",
          [warnings(admin, f"SET {scope} group_concat_max_len = -1"),
           admin(f"SELECT @@{'global' if scope == 'PERSIST' else scope}.group_concat_max_len")],
          [[("Warning", 1292, "Truncated incorrect group_concat_max_len value: '-1'")], [(4,)]])
for scope, number in ("SESSION", 2**64 - 1), ("PERSIST", 2**64 - 1), ("PERSIST", 2**63 - 1), ("GLOBAL", 4):
    check(f"but SET {scope} takes {number} as it is",
          [numbers(admin, f"SET {scope} group_concat_max_len = {number}, SESSION wait_timeout = 31536000"),
           str(admin.value(f"SELECT @@{'global' if scope == 'PERSIST' else scope}.group_concat_max_len"))],
          [[], str(number)])
check_error("drover config rejects such a number",
            attempt(cluster.run, "config", "set", "mysql.group_concat_max_len=3"), "lowest and highest")

# --- RESET PERSIST ---

check("IF EXISTS only warns", numbers(admin, "RESET PERSIST IF EXISTS net_read_timeout"), [3615])
check("RESET PERSIST of one variable", numbers(direct(4), "RESET PERSIST IF EXISTS Wait_Timeout"), [])
everywhere("restores only its default", "@@wait_timeout, @@time_zone", 28800, "+02:00")
follower.must("RESET PERSIST")
everywhere("without a name it restores all", f"@@time_zone, @@group_concat_max_len, {CHARSET}",
           "+00:00", 1048576, "utf8mb4", "utf8mb4_0900_ai_ci")

admin.must("SET PERSIST event_scheduler = OFF")
eventually(lambda: admin("SELECT @@event_scheduler"), [("OFF",)])
check("but says that it leaves the scheduler off",
      ["event_scheduler stays OFF" in row[2] for row in warnings(admin, "RESET PERSIST")], [True])
admin.must("SET GLOBAL event_scheduler = ON")

# --- failures ---

admin.must("SET GLOBAL time_zone = '+02:00'; SET GLOBAL sql_mode = ''")
cluster.run("kill", "n1", "--yes")
after = proxy.connect()
check("a new connection has the values after a failover",
      after("SELECT CAST(FROM_UNIXTIME(0) AS CHAR), @@sql_mode, @@server_id > 1"),
      [("1970-01-01 02:00:00", "", 1)])
eventually(lambda: admin("SELECT COUNT(*) FROM t"), [(1,)])
check("a node that is down gets a warning",
      ["confirmed by n1" in row[2] for row in warnings(admin, "SET PERSIST wait_timeout = 321")], [True])
lead(1, 1)
everywhere("and has the value when it is back", "@@wait_timeout, @@time_zone", 321, "+02:00")
