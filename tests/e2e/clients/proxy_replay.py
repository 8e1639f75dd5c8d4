"""Open transactions whose node or leader fails (tests/e2e/proxy/proxy_replay.t).

Each part prepares a transaction on n1, and checks it after the yield, when the fault has happened. What a
client was told before the fault must be what another connection finds after the COMMIT.
"""
import contextlib
import itertools
import signal
import struct
import sys
import time

from cluster import check, eventually, replays, tolerate
from proxied import Proxy, cluster, create_accounts, direct, directory, lead, settled

CASE = sys.argv[5]
METRICS = f"127.0.0.1:{cluster.base_port + 20}"
names = (f"{CASE}_{i}" for i in itertools.count())
meanwhile = []  # statements for the time between the fault and the replay


def table(columns="id INT PRIMARY KEY, v INT", rows="(1, 0), (2, 0), (3, 0)", database="main"):
    name = f"{database}.{next(names)}"
    boss.must(f"CREATE TABLE {name} ({columns})" + (f"; INSERT INTO {name} VALUES {rows}" if rows else ""))
    return name


def connect(*statements, **options):
    session = settled(proxy.connect(**options), 1)
    for sql in statements:
        session.must(sql)
    return session


def rows(t):
    return boss.must(f"SELECT * FROM {t} ORDER BY 1")


# --- transactions that go on ---

def levels():
    cases = {level: table() for level in ("READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE")}
    sessions = [connect(f"SET TRANSACTION ISOLATION LEVEL {level}", "BEGIN", f"SELECT * FROM {t}",
                        f"UPDATE {t} SET v = v + 1 WHERE id < 3", f"DELETE FROM {t} WHERE id = 2",
                        f"SELECT * FROM {t} FOR UPDATE") for level, t in cases.items()]
    yield
    for s, (level, t) in zip(sessions, cases.items()):
        check(f"a transaction at {level} goes on",
              [s(f"UPDATE {t} SET v = v + 10"), rows(t), s("COMMIT"), rows(t)],
              [2, [(1, 0), (2, 0), (3, 0)], 0, [(1, 11), (3, 10)]])


def generated_values():
    columns = ("id INT PRIMARY KEY AUTO_INCREMENT, at DATETIME(6), u CHAR(36), r DOUBLE,"
               "made TIMESTAMP(6) DEFAULT NOW(6)")
    seen, unseen = table(columns, None), table(columns, None)
    insert = "INSERT INTO {} (at, u, r) VALUES (NOW(6), UUID(), RAND()), (NOW(6), UUID(), RAND())"
    boss.must(f"CREATE PROCEDURE {seen}_fill() BEGIN DECLARE i INT DEFAULT 0; {insert.format(seen)};"
              f"WHILE i < 100000 DO SET i = i + 1; END WHILE; {insert.format(seen)}; END")
    s = connect("BEGIN", insert.format(seen), f"CALL {seen}_fill()", "SELECT NOW(6), UUID(), RAND()",
                f"{insert.format(seen)}; {insert.format(seen)}")
    told = s.must(f"SELECT * FROM {seen} ORDER BY id")
    blind = connect("BEGIN", insert.format(unseen))
    first_id, before = blind.connection.insert_id(), boss.value("SELECT NOW(6)")
    meanwhile.append(insert.format(unseen))
    yield
    check("ids, times and random values stay", [s("COMMIT"), rows(seen)], [0, told])
    check("and differ between rows", [len({row[i] for row in told}) for i in (0, 1, 2, 3)], [10, 5, 10, 10])
    check("also those that the client has not read",
          [blind("COMMIT"), boss(f"SELECT id FROM {unseen} WHERE at < '{before}'"), len(rows(unseen))],
          [0, [(first_id,), (first_id + 1,)], 4])


def session_state():
    t = table()
    s = connect("SET @n = 1, time_zone = '+01:00'", "PREPARE early FROM 'SELECT @n'", "BEGIN",
                "SET @n = @n + 1", f"UPDATE {t} SET v = @n WHERE id = 1", "EXECUTE early",
                "DEALLOCATE PREPARE early", "SET @n = @n * 10, time_zone = '+02:00'", "SAVEPOINT a",
                f"DELETE FROM {t}", "ROLLBACK TO a", f"UPDATE {t} SET v = @n WHERE id = 2", "SAVEPOINT b",
                f"UPDATE {t} SET v = 7 WHERE id = 3")
    failed = s(f"INSERT INTO {t} VALUES (4, 0), (1, 0)")
    statement = s.prepare(f"SELECT CONCAT(v + ?) FROM {t} WHERE id = 1")
    s.execute(statement, b"\0\1\3\0" + struct.pack("<i", 1))
    s.command(0x19, s.prepare("SELECT 1"))
    yield
    check("a replay starts from the state at BEGIN",
          [s("SELECT @n, @@time_zone"), s("EXECUTE early"), s("ROLLBACK TO b")], [[(20, "+02:00")], 1243, 0])
    check("and has prepared statements", s.execute(statement, b"\0\0" + struct.pack("<i", 5)), [b"\0017"])
    check("savepoints and failed statements", [failed, s("COMMIT"), rows(t)],
          [1062, 0, [(1, 2), (2, 20), (3, 0)]])


def locks():
    t = table()
    s = connect("BEGIN", f"SELECT * FROM {t} WHERE id = 1 FOR UPDATE")
    yield
    check("an idle transaction takes its locks again",
          eventually(lambda: boss(f"SELECT * FROM {t} WHERE id = 1 FOR UPDATE NOWAIT"), 1205), 1205)
    s.must("ROLLBACK")


def readers():
    same, changed = table(), table()
    large = f"SELECT REPEAT('x', 30000), a.id FROM {same} a, {same} b, {same} c ORDER BY 2"
    idle = connect("SET autocommit = 0", f"SELECT * FROM {same}", large)
    ending = connect("BEGIN", f"SELECT * FROM {changed}")
    meanwhile.append(f"UPDATE {changed} SET v = 1")
    yield
    check("an idle reader goes on if its reads hold", idle(f"SELECT COUNT(*) FROM {same}"), [(3,)])
    check("a reader's COMMIT succeeds in any case", ending("COMMIT"), 0)


def chained():
    t = table()
    s = connect("BEGIN", f"UPDATE {t} SET v = v + 1", "COMMIT AND CHAIN",
                f"UPDATE {t} SET v = v + 10 WHERE id < 4")
    implicit = connect("SET autocommit = 0", f"INSERT INTO {t} VALUES (4, 0)", "COMMIT",
                       f"INSERT INTO {t} VALUES (5, 0)")
    yield
    check("only the open transaction is replayed", [s("COMMIT"), implicit("COMMIT"), rows(t)],
          [0, 0, [(1, 11), (2, 11), (3, 11), (4, 0), (5, 0)]])


# --- transactions that fail ---

def fails_whole(what, s, t):
    unchanged = rows(t)
    check(f"{what} fails whole",
          [s(f"SELECT * FROM {t}"), s("SET @a = 1"), s(f"SET @b = (SELECT MAX(v) FROM {t})"),
           s("SAVEPOINT c"), s(f"SELECT * FROM {t}"), s("COMMIT"), s("SELECT @a, @@in_transaction"), rows(t)],
          [1213, 0, 1213, 1213, 1213, 1213, [(1, 0)], unchanged])


def different():
    read, counted, path = table(), table(), table()
    boss.must(f"CREATE PROCEDURE {path}_branch() IF (SELECT v FROM {path} WHERE id = 1) THEN COMMIT; END IF")
    reader = connect("BEGIN", f"SELECT v FROM {read} WHERE id = 1", f"UPDATE {read} SET v = 5 WHERE id = 2")
    counter = connect("BEGIN", f"UPDATE {counted} SET v = 5 WHERE v = 0")
    caller = connect("BEGIN", f"UPDATE {path} SET v = 5 WHERE id = 2", f"CALL {path}_branch()")
    meanwhile.extend(f"UPDATE {t} SET v = 1 WHERE id = 1" for t in (read, counted, path))
    yield
    fails_whole("a transaction whose read has changed", reader, read)
    fails_whole("one that would change other rows", counter, counted)
    fails_whole("one whose procedure would now commit", caller, path)
    check("and that has committed nothing", rows(path), [(1, 1), (2, 0), (3, 0)])
    check("the next transaction works", reader(f"BEGIN; UPDATE {read} SET v = 9; COMMIT"), 0)


def rollbacks():
    """The response to a CALL does not show whether it has rolled back."""
    cases = []
    whole, part = "ROLLBACK AND CHAIN", "ROLLBACK TO a"
    # After a whole rollback in the first run, the CALL is no part of the transaction that is replayed.
    for undo, condition, same in ((whole, "v = 1", False), (whole, "v = 0", True), (part, "v = 1", False),
                                  (part, "v = 0", False), (part, "TRUE", True)):
        t = table()
        boss.must(f"CREATE PROCEDURE {t}_undo() BEGIN IF (SELECT {condition} FROM {t} WHERE id = 1) "
                  f"THEN {undo}; END IF; DO 1; END")
        s = connect("BEGIN", "SAVEPOINT a", f"UPDATE {t} SET v = 5 WHERE id = 2", f"CALL {t}_undo()",
                    f"UPDATE {t} SET v = 6 WHERE id = 3")
        cases.append((f"a procedure with {undo} if {condition}", s, t, same))
        meanwhile.append(f"UPDATE {t} SET v = 1 WHERE id = 1")
    yield
    for what, s, t, same in cases:
        check(f"{what} is replayed only if it undoes the same", [s("COMMIT"), rows(t)],
              [0 if same else 1213, [(1, 1), (2, 0), (3, 6 if same else 0)]])


def prevented():
    with open(f"{directory}/rows", "w") as file:
        file.write("4\t0\n")
    causes = {"LOAD DATA": f"LOAD DATA LOCAL INFILE '{file.name}' INTO TABLE {{}}",
              "a named lock": "SELECT GET_LOCK('{0}', 0), RELEASE_LOCK('{0}')",
              "a temporary table": "CREATE TEMPORARY TABLE mine (a INT); DROP TEMPORARY TABLE mine",
              "an earlier COMMIT in its first command": "COMMIT; BEGIN; DELETE FROM {}",
              "SET GLOBAL": "SET GLOBAL wait_timeout = 20000",
              "a statement of 5 MiB": "DO '" + "x" * (5 << 20) + "'",
              "drover_transaction_replay = OFF": "SET drover_transaction_replay = OFF"}
    tables = [table() for _ in causes]
    sessions = [connect("BEGIN", f"UPDATE {t} SET v = 5", sql.format(t), user="boss")
                for t, sql in zip(tables, causes.values())]
    yield
    for cause, s, t in zip(causes, sessions, tables):
        fails_whole(f"a transaction with {cause}", s, t)


def ends():
    """What ends a lost transaction, and whether that gets the error."""
    t = table()
    statements = {"ROLLBACK": 0, "COMMIT": 1213, "BEGIN": 1213, "SET autocommit = 1": 1213,
                  f"INSERT INTO {t} VALUES (9, 0)": 1213, f"SELECT * FROM {t} FOR UPDATE": 1213,
                  f"REPLACE INTO {t} VALUES (9, 0)": 1213, f"DROP TABLE {t}": 1213,
                  f"LOCK TABLES {t} READ": 1213, None: 0}
    sessions = [connect("SET autocommit = 0", f"INSERT INTO {t} VALUES ({10 + i}, 0)")
                for i in range(len(statements))]
    yield
    for s, (sql, result) in zip(sessions, statements.items()):
        errors = [s(f"SELECT * FROM {t}"), s("ROLLBACK TO a"), s(f"SELECT * FROM {t}")]
        if not sql:
            s.command(0x1f, b"")
        check(f"{sql or 'a reset'} ends a lost transaction",
              [errors, s(sql) if sql else s.packet()[0], s(f"SELECT COUNT(*) FROM {t}"), s("COMMIT")],
              [[1213] * 3, result, [(3,)], 0])
        if sql == "SET autocommit = 1":
            check("which leaves autocommit off", s("SELECT @@autocommit"), [(0,)])


# --- faults ---

@contextlib.contextmanager
def proxy_stopped():
    proxy.process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        proxy.process.send_signal(signal.SIGCONT)


def run(fault, *parts):
    parts = [part() for part in parts]
    for part in parts:
        next(part)
    with proxy_stopped():
        cluster.run(*fault)
        for sql in meanwhile:
            boss.must(sql)
    for part in parts:
        next(part, None)


def killed_node():
    run(("kill", "n1", "--yes"), levels, generated_values, session_state, locks, readers, chained, different,
        rollbacks, prevented)
    check("the metrics count replays, and failures by cause", replays(METRICS),
          {"": 12, "different": 7, "unrepeatable": 5, "too_large": 1, "turned_off": 1,
           "expired": 0, "interrupted": 0})


def new_leader():
    """The sessions' node stays, and finds the loss at their next statement, or by itself."""
    run(("transfer", 2, "--group", 1), levels, generated_values, session_state, locks, chained, different,
        prevented)


def frozen_node():
    """n1 is not the leader, so only the fence can release the locks of the first run."""
    t = table(database=far)
    s = connect("BEGIN", f"UPDATE {t} SET v = v + 1")
    cluster.run("pause", "n1", "--yes")
    check("a transaction leaves a frozen node", [s(f"UPDATE {t} SET v = v + 1"), s("COMMIT")], [3, 0])
    cluster.run("resume", "n1")
    check("and takes effect once", rows(t), [(1, 2), (2, 2), (3, 2)])


def failure_during_a_replay():
    """The replay waits for a lock, so that its node can be killed too."""
    t = table(database=far)
    cluster.run("transfer", 1, "--group", 2)
    s = connect("SET @n = 0", "BEGIN", "SET @n = @n + 1", f"UPDATE {t} SET v = v + @n WHERE id = 1",
                f"UPDATE {t} SET v = v + @n WHERE id = 2")
    with proxy_stopped():
        cluster.run("transfer", 3, "--group", 2)
        cluster.run("transfer", 2, "--group", 1)
        boss.must(f"BEGIN; SELECT * FROM {t} WHERE id = 2 FOR UPDATE")
    commit = s.later("COMMIT")

    def replaying():
        """The proxy may choose the node before it has heard of the new leader."""
        return [node for node in (1, 2, 3) if any(row[1] == "app" and "id = 2" in str(row)
                                                  for row in direct(node)("SHOW PROCESSLIST"))]

    eventually(lambda: len(replaying()), 1)
    cluster.run("kill", *replaying(), "--yes")
    time.sleep(0.5)
    boss("ROLLBACK")  # unless its node was the one
    check("a replay survives its own node", [commit.result(), s("SELECT @n"), s(f"SELECT * FROM {t}")],
          [0, [(1,)], [(1, 1), (2, 1), (3, 0)]])


def commit_in_flight():
    """The leader commits, but its response does not reach n1."""
    t = table(database=far)
    s = connect("BEGIN", f"UPDATE {t} SET v = v + 1")
    cluster.run("fault", "add", "n3>n1", "cut", "--yes")
    commit = s.later("COMMIT")
    eventually(lambda: rows(t), [(1, 1), (2, 1), (3, 1)])
    cluster.run("kill", "n1", "--yes")
    check("a committed transaction is not replayed", [commit.result(), rows(t)],
          [0, [(1, 1), (2, 1), (3, 1)]])
    cluster.run("start", "n1")
    cluster.run("fault", "clear")


def lock_holder():
    """The transaction is long, so that the waiter's statement would overtake its replay."""
    t = table()
    holder = connect("BEGIN", *["DO 1", f"SELECT * FROM {t} WHERE id = 2"] * 5,
                     f"SELECT * FROM {t} WHERE id = 1 FOR UPDATE")
    waiter = connect().later(f"UPDATE {t} SET v = v * 10 WHERE id = 1")
    eventually(lambda: boss.value("SELECT COUNT(*) FROM system.lock_waits"), 1)
    cluster.run("kill", "n1", "--yes")
    results = [holder(f"UPDATE {t} SET v = v + 1 WHERE id = 1"), holder("COMMIT"), waiter.result(),
               rows(t)[0]]
    # On a busy machine the replay may take longer than the waiter is held back.
    check("a holder and a waiter both go on, or the holder fails whole",
          results in ([1, 0, 1, (1, 10)], [1213, 0, 0, (1, 0)]), True)


def expired():
    t = table()
    cluster.run("config", "set", "transactions.idle_ms=1000")
    s = connect("BEGIN", f"UPDATE {t} SET v = 5")
    eventually(lambda: boss(f"SELECT COUNT(*) FROM {t} FOR UPDATE NOWAIT"), [(3,)])
    time.sleep(1.1)
    s.must("DO 1")
    cluster.run("kill", "n1", "--yes")
    fails_whole("a transaction that had expired", s, t)
    check("and is counted so", replays(METRICS)["expired"], 1)
    cluster.run("config", "set", "transactions.idle_ms=120000")


def new_databases():
    """CREATE DATABASE stores its collation with a second write, whose request or response is lost."""
    for cut in "n1>n3", "n3>n1":
        lead(1, 1, 1)
        sessions = [connect(user="boss") for _ in range(2)]
        made = [next(names) for _ in sessions]  # one in each group
        cluster.run("transfer", 3, "--group", 2)
        cluster.run("fault", "add", cut, "cut", "--yes")
        results = [s.later(f"CREATE DATABASE {name} COLLATE latin1_bin") for s, name in zip(sessions, made)]
        eventually(lambda: {(name,) for name in made} <= set(direct(2).must("SHOW DATABASES")), True)
        time.sleep(0.2)
        cluster.run("kill", "n1", "--yes")
        for s, result, name in zip(sessions, results, made):
            check(f"CREATE DATABASE is completed after a cut of {cut}",
                  [result.result(), "latin1_bin" in s.must(f"SHOW CREATE DATABASE {name}")[0][1]],
                  [1, True])
            eventually(lambda: "latin1_bin" in str(boss(f"SHOW CREATE DATABASE {name}")), True)
        cluster.run("start", "n1")
        cluster.run("fault", "clear")


def lagging_node():
    """A node that has not heard of a database must not deny that it exists."""
    lead(1, 1, 1)
    for cut in "n1>n3", "n2>n3":
        cluster.run("fault", "add", cut, "cut", "--yes")
    direct(1).must("CREATE DATABASE unheard_of")
    result = boss.later("SHOW CREATE DATABASE unheard_of")
    time.sleep(0.5)
    cluster.run("fault", "clear")
    check("SHOW CREATE DATABASE waits until its node has caught up",
          "CREATE DATABASE `unheard_of`" in str(result.result()), True)
    missing = ["never_made", "`never_made~1`", "`no name`", "mysql", "x" * 64]
    check("a database that does not exist is unknown",
          [boss(f"SHOW CREATE DATABASE {name}") for name in missing], [1049] * len(missing))
    t = table()
    boss.must(f"BEGIN; UPDATE {t} SET v = 1 WHERE id = 1; SELECT * FROM {t}")
    check("and asking for it does not end a transaction",
          [boss("SHOW CREATE DATABASE never_made"), boss("COMMIT"), rows(t)[0]], [1049, 0, (1, 1)])


def without_replay():
    global connect
    t = table()
    s = connect()
    check("with --no-replay, the variable is off", s("SELECT @@drover_transaction_replay"), [(0,)])
    s.must("SET drover_transaction_replay = ON")
    check("and turning it on gives a warning", "--no-replay" in str(s("SHOW WARNINGS")), True)
    s.must(f"BEGIN; UPDATE {t} SET v = 5")
    cluster.run("kill", "n1", "--yes")
    fails_whole("with --no-replay, a transaction", s, t)

    def connect(*statements):
        session = direct(2)
        session.must("; ".join(statements))
        return session

    lead(3, 1, 3)
    run(("kill", "n1", "--yes"), ends)


tolerate("exists", create_accounts)
lead(3, 1, 3)
boss = direct(3)
for number in range(4):
    boss.must(f"CREATE DATABASE IF NOT EXISTS d{number}")
far = boss.value("SELECT name FROM system.namespaces WHERE group_id = 2")
proxy = Proxy(CASE, "--metrics", METRICS, *["--no-replay"] * (CASE == "without_replay"))
globals()[CASE]()
cluster.run("start", "all")
