"""What the sessions of a node share across its eight event loops (tests/e2e/mysql/mysql_loops.t).

A new connection goes to the loop with the fewest, so the first eight are all on different loops.
"""
import random
import sys
from concurrent.futures import ThreadPoolExecutor

from cluster import Cluster, Rejected, attempt, check, check_error, eventually

LOOPS = 8
CONNECTIONS = 30
cluster = Cluster(*sys.argv[1:4])
leader, seed, steps = map(int, sys.argv[5:8])
follower = leader % 3 + 1
threads = ThreadPoolExecutor(2 * LOOPS)


def connect(node=follower):
    return cluster.mysql("main", node=node)


def value(session, sql):
    return session(sql)[0][-1]


def status(name):
    return int(value(first, f"SHOW STATUS LIKE '{name}'"))


def check_all(name, sql, wanted):
    check(name, [attempt(value, session, sql) for session in sessions], [wanted] * LOOPS)


def counters():
    before = status("Questions")
    ids = [value(session, "SELECT CONNECTION_ID()") for session in sessions]
    check("Questions counts all loops", status("Questions") - before, LOOPS + 1)
    check("the process list has them all", [row[0] for row in first("SHOW PROCESSLIST")], ids[::-1])
    more = [connect() for _ in range(CONNECTIONS - LOOPS)]
    check_error("the connection limit is the node's", attempt(connect), "1040")
    check("and so is Threads_connected", status("Threads_connected"), LOOPS + len(more))


def global_variables():
    for i, session in enumerate(sessions[:3]):
        session(f"SET GLOBAL wait_timeout = {1000 + i}")
        check_all(f"SET GLOBAL on loop {i} reaches all", "SELECT @@global.wait_timeout", 1000 + i)
    for sql in "SET `GLOBAL.wait_timeout` = 5", "SET STATEMENT `persist.wait_timeout` = 5 FOR SELECT 1":
        check_error(f"a quoted name has no scope: {sql}", attempt(first, sql), "1193")
    for session in sessions:
        session("SET wait_timeout = DEFAULT")
    check_all("DEFAULT is the global value", "SELECT @@wait_timeout", 1002)
    check("which a new session begins with", value(connect(), "SELECT @@wait_timeout"), 1002)


def schema_changes():
    first("CREATE TABLE growing (id INT PRIMARY KEY)")
    first("INSERT INTO growing VALUES (0)")
    for session in sessions:
        session("SET drover_read_consistency = 'session'")
    check_all("all loops have a plan", "SELECT * FROM growing", 0)
    cluster.run("fault", "add", f"n{follower}", "disk-slow", "100ms", "--yes")
    for i in 1, 2:
        sessions[i](f"ALTER TABLE growing ADD c{i} INT DEFAULT {i}")
        check_all(f"a lagging node's loops know new column {i}", f"SELECT c{i} FROM growing", i)
        check_all("and discard their plans", "SELECT * FROM growing", i)
    cluster.run("fault", "clear")
    for session in sessions:
        session("SET drover_read_consistency = DEFAULT")


def kills():
    victim = sessions[5]
    victim_id = value(victim, "SELECT CONNECTION_ID()")
    waiting = threads.submit(attempt, victim, "DO SLEEP(600)")
    eventually(lambda: {row[0]: row[7] for row in first("SHOW PROCESSLIST")}[victim_id], "DO SLEEP(600)")
    check("Threads_running counts all loops", status("Threads_running"), 2)
    first(f"KILL QUERY {victim_id}")
    check_error("KILL QUERY reaches another loop", waiting.result(), "1317")
    victim("SELECT GET_LOCK('victim', 0)")
    check_all("all loops see a named lock", "SELECT IS_USED_LOCK('victim')", victim_id)
    victim("BEGIN")
    victim("UPDATE counts SET n = 100")
    first(f"KILL {victim_id}")
    check_error("KILL closes the connection", attempt(victim, "SELECT 1"), "2006|2013")
    check("and frees its named lock", value(first, "SELECT GET_LOCK('victim', 60)"), 1)
    check("and its rows", value(first, "SELECT n FROM counts WHERE id = 0 FOR UPDATE"), 0)
    sessions[5] = connect()


def table_locks():
    writer, write = sessions[6], "UPDATE growing SET c1 = c1 + 1"
    writer("SET lock_wait_timeout = 1, innodb_lock_wait_timeout = 1")
    for lock in "LOCK TABLES growing WRITE", "FLUSH TABLES WITH READ LOCK":
        first(lock)
        check_error(f"{lock} stops another loop", attempt(writer, write), "1205")
        first("UNLOCK TABLES")
        eventually(lambda: writer(write), [])
    writer("SET lock_wait_timeout = DEFAULT, innodb_lock_wait_timeout = DEFAULT")


class Client:
    """Each step returns whether its result was right."""
    acknowledged = [0] * (2 * LOOPS)
    holders = set()

    def __init__(self, number, node, session):
        self.number, self.node, self.sql = number, node, session
        self.random = random.Random(f"{seed} {number}")

    def write(self):
        self.sql(f"UPDATE counts SET n = n + 1 WHERE id = {self.number}")
        self.acknowledged[self.number] += 1
        return True

    def read(self):
        other = self.random.randrange(2 * LOOPS)
        least = self.acknowledged[other]
        return value(self.sql, f"SELECT n FROM counts WHERE id = {other}") >= least

    def snapshot(self):
        self.sql("BEGIN")
        sums = {value(self.sql, "SELECT SUM(n) FROM counts") for _ in range(3)}
        self.sql("COMMIT")
        return len(sums) == 1

    def named_lock(self):
        if not value(self.sql, "SELECT GET_LOCK('contended', 0)"):
            return True
        self.holders.add(self.number)
        right = self.read() and self.holders == {self.number}
        self.holders.remove(self.number)
        return value(self.sql, "SELECT RELEASE_LOCK('contended')") == 1 and right

    def temporary_table(self):
        self.sql(f"CREATE TEMPORARY TABLE own SELECT {self.number} AS n")
        rows = self.sql("SELECT n FROM own")
        self.sql("DROP TEMPORARY TABLE own")
        return rows == [(self.number,)]

    def kill(self):
        victim = connect(self.node)
        victim_id = value(victim, f"SELECT GET_LOCK('{self.random.random()}', 0), CONNECTION_ID()")
        listed = victim_id in [row[0] for row in self.sql("SHOW PROCESSLIST")]
        self.sql(f"KILL {victim_id}")
        return listed and isinstance(attempt(victim, "SELECT 1"), Rejected)

    def variables(self):
        self.sql(f"SET GLOBAL wait_timeout = {2000 + self.number}")
        return self.sql("SHOW STATUS") and value(self.sql, "SELECT @@global.wait_timeout") >= 2000

    def long_statement(self):
        """Other threads plan it and send its result."""
        text = "x" * 70000
        return value(self.sql, f"SELECT '{text}' AS t FROM counts WHERE id = 0") == text

    def run(self):
        weights = {self.write: 8, self.read: 12, self.snapshot: 4, self.named_lock: 6, self.kill: 2,
                   self.temporary_table: 1, self.variables: 2, self.long_statement: 1}
        chosen = self.random.choices(list(weights), list(weights.values()), k=steps)
        return [step.__name__ for step in chosen if not step()]


def all_at_once():
    clients = [Client(i, follower, session) for i, session in enumerate(sessions)]
    clients += [Client(LOOPS + i, leader, connect(leader)) for i in range(LOOPS)]
    check("concurrent clients get right results", sum(threads.map(Client.run, clients), []), [])
    check("no write is lost", [n for n, in first("SELECT n FROM counts ORDER BY id")], Client.acknowledged)


def shutdown():
    for i, session in enumerate(sessions):
        session(f"SELECT GET_LOCK('last{i}', 0)")
        session("BEGIN")
        session(f"UPDATE counts SET n = -1 WHERE id = {i}")
    cluster.run("stop", f"n{follower}", "--yes")
    other = connect(leader)
    check("a stopping node releases the named locks of all loops",
          [value(other, f"SELECT GET_LOCK('last{i}', 0)") for i in range(LOOPS)], [1] * LOOPS)
    check("and rolls back their transactions",
          [n for n, in other("SELECT n FROM counts ORDER BY id FOR UPDATE")], Client.acknowledged)


sessions = [connect() for _ in range(LOOPS)]
first = sessions[0]
first("CREATE TABLE counts (id INT PRIMARY KEY, n INT)")
first("INSERT INTO counts VALUES " + ", ".join(f"({i}, 0)" for i in range(2 * LOOPS)))
for part in counters, global_variables, schema_changes, kills, table_locks, all_at_once, shutdown:
    eventually(lambda: status("Threads_connected"), LOOPS)
    part()
