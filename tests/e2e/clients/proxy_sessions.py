"""What a session keeps and loses when its node dies or stops (tests/e2e/proxy/proxy_sessions.t)."""
import hashlib
import itertools
import signal
import socket
import struct
import time

import pymysql
from cluster import check, eventually
from proxied import (CLOSED, PASSWORD, Proxy, cluster, create_accounts, direct, directory, lead, outcome,
                     settled, threads)

STATE = """SELECT @d, @u, @r, @b, @n, @t, COLLATION(@t), LAST_INSERT_ID(), CONNECTION_ID(), DATABASE(),
    USER(), CURRENT_USER(), @@sql_mode, @@time_zone, @@transaction_isolation,
    @@character_set_client, 'é', HEX('é')"""
LONG_RESULT = "SELECT REPEAT('x', 60000) FROM t a, t b, t c"
keys = itertools.count(100)


def connect(*statements, **options):
    session = settled(proxy.connect(**options), 1)
    for sql in statements:
        session.must(sql)
    return session


# Each of these prepares something on n1, and checks it after the yield, when n1 has been killed.

def variables():
    s = connect("SET @d = 1.50, @u = 18446744073709551615, @r = 1e-3, @b = x'00ff', @n = NULL",
                "PREPARE quoted FROM 'SELECT \"text\"'",
                "SET @t = 'a' COLLATE latin1_bin, sql_mode = 'ANSI_QUOTES', time_zone = '+02:00'",
                "SET SESSION TRANSACTION ISOLATION LEVEL SERIALIZABLE", "INSERT INTO counted VALUES ()",
                "PREPARE gone FROM 'SELECT 1'", "PREPARE twice FROM 'SELECT 2 * ?'",
                "DEALLOCATE PREPARE gone", charset="latin1")
    before = s.must(STATE)
    yield
    check("variables, character set and ids survive", s(STATE), before)
    check("so does PREPARE, and DEALLOCATE", [s("EXECUTE twice USING @d"), s("EXECUTE gone")], [[(3,)], 1243])
    check("a prepared statement keeps its sql_mode", s("EXECUTE quoted"), [("text",)])


def changed_variables():
    s = connect("SET time_zone = '+02:00', sql_mode = ''", "SET @a = 1, @b = 2, @c = 3", "SET @b = 'two'",
                "SET time_zone = DEFAULT, sql_mode = DEFAULT")
    yield
    check("so do later changes to some", s("SELECT @a, @b, @c, @@time_zone = @@global.time_zone"),
          [(1, "two", 3, 1)])


def last_statement():
    counts = connect("SELECT SQL_CALC_FOUND_ROWS id FROM t WHERE id < 7 LIMIT 1",
                     "UPDATE t SET v = 1 WHERE id < 2")
    warned = connect("INSERT IGNORE INTO t VALUES (1, 1)")
    reader = connect("SET TRANSACTION READ ONLY")
    yield
    check("counts survive", counts("SELECT ROW_COUNT(), FOUND_ROWS()"), [(2, 7)])
    check("warnings survive", warned("SHOW WARNINGS")[0][1], 1062)
    check("SET TRANSACTION survives", reader("BEGIN; DELETE FROM t"), 1792)
    reader.must("ROLLBACK")


def prepared():
    s = connect()
    closed, number, text = (s.prepare("SELECT CONCAT(?)") for _ in range(3))
    s.execute(number, b"\0\1\3\0" + struct.pack("<i", 1))
    s.command(0x19, closed)
    s.command(0x18, text + b"\0\0be")
    yield
    s.command(0x18, text + b"\0\0fore")
    check("long data survives", s.execute(text, b"\0\1\xfe\0"), [b"\6before"])
    check("the types of parameters survive", s.execute(number, b"\0\0" + struct.pack("<i", -7)), [b"\2-7"])
    check("a closed statement stays closed", outcome(s.execute, closed), 1243)
    check("ids are not used again", s.prepare("SELECT 1"), struct.pack("<I", 4))


def reset():
    s = connect("SET @a = 1")
    statement = s.prepare("SELECT 1")
    s.command(0x1f, b"")
    s.packet()
    yield
    check("a reset is not undone", [s("SELECT @a"), outcome(s.execute, statement)], [[(None,)], 1243])


def transactions():
    """Those that are not replayed; proxy_replay.py has the others."""
    off = "SET drover_transaction_replay = OFF"
    following = ["INSERT INTO t VALUES (99, 0)", "COMMIT", "BEGIN", "SET autocommit = 1",
                 "CREATE TABLE never (a INT)"]
    *writers, quitter = (connect(off, "SET autocommit = 0", f"INSERT INTO t VALUES ({next(keys)}, 0)")
                         for _ in range(len(following) + 1))
    reader, ending = (connect(off, "BEGIN", "SELECT * FROM t") for _ in range(2))
    empty, dump = connect(off, "BEGIN"), connect("START TRANSACTION WITH CONSISTENT SNAPSHOT")
    yield
    for s, sql in zip(writers, following):
        check(f"a lost transaction fails {sql}", [s("SELECT 1"), s(sql), s("COMMIT")], [[(1,)], 1213, 0])
    check("ROLLBACK ends it without an error", [quitter("ROLLBACK"), quitter("COMMIT")], [0, 0])
    check("a reader's ends at its first error", [reader("SELECT * FROM t"), reader("SELECT COUNT(*) FROM t")],
          [1213, [(10,)]])
    check("and its COMMIT succeeds", ending("COMMIT"), 0)
    check("a dump cannot go on", [dump("SELECT * FROM t"), dump("SELECT * FROM t"), dump("ROLLBACK")],
          [1213, 1213, 0])
    check("an empty transaction goes on", [empty("INSERT INTO t VALUES (98, 0)"), empty("ROLLBACK")], [1, 0])
    check("none of them has left a row", empty("SELECT id FROM t WHERE id > 90"), [])


def pinned():
    holders = {sql: connect(sql) for sql in
               ("SELECT GET_LOCK('a', 0)", "LOCK TABLES locked WRITE", "CREATE TEMPORARY TABLE mine (a INT)")}
    holders["a cursor"] = s = connect()
    s.execute(s.prepare("SELECT id FROM t"), cursor=True)
    free = connect("SELECT GET_LOCK('b', 0)", "SELECT RELEASE_LOCK('b')", "LOCK TABLES t READ",
                   "UNLOCK TABLES", "CREATE TEMPORARY TABLE mine (a INT)", "DROP TEMPORARY TABLE mine",
                   "LOCK TABLES other READ", "BEGIN")
    statement = free.prepare("SELECT 1")
    free.execute(statement, cursor=True)
    free.command(0x19, statement)
    half = connect()
    half.command(3, LONG_RESULT)
    half.packets()
    yield
    for what, s in holders.items():
        check(f"the connection is closed after {what}", s("SELECT 1"), CLOSED)
    check("but not once they are released", free("COMMIT"), 0)
    check("half of a result closes it", outcome(lambda: [half.packet() for _ in range(1000)]), CLOSED)


def load_data():
    s = connect()
    s.command(3, "LOAD DATA LOCAL INFILE 'rows' INTO TABLE counted")
    s.packet()
    s.connection.write_packet(b"500\n")
    yield
    for part in b"501\n", b"":
        s.connection.write_packet(part)
    check("LOAD DATA is not repeated", outcome(s.packet), 1105)
    with open(f"{directory}/rows", "w") as rows:
        rows.writelines(f"{i}\n" for i in range(1000, 21000))
    check("but the session can load again", s(f"LOAD DATA LOCAL INFILE '{rows.name}' INTO TABLE counted"),
          20000)


class Login:
    """A client that has been greeted."""

    def __init__(self):
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.connect(proxy.path)
        self.file = self.socket.makefile("rb")
        rest = self.receive().split(b"\0", 1)[1]
        self.proof = pymysql._auth.scramble_native_password(PASSWORD.encode(), rest[4:12] + rest[31:43])

    def receive(self):
        return self.file.read(int.from_bytes(self.file.read(4)[:3], "little"))

    def send(self, number, body):
        self.socket.sendall(struct.pack("<I", len(body) | number << 24) + body)
        return self.receive()

    def introduce(self, plugin=b"mysql_native_password"):
        return self.send(1, struct.pack("<IIB23x", 0x88201, 1 << 24, 45) + b"app\0\x14" + self.proof +
                         plugin + b"\0")

    def user(self):
        self.send(0, b"\3SELECT CURRENT_USER()")
        return [self.receive() for _ in range(4)][2][1:]


def logins():
    greeted, switched, changing, changed = (Login() for _ in range(4))
    switched.introduce(b"another_plugin")
    for s in changing, changed:
        s.introduce()
        s.send(0, b"\x11boss\0\0main\0\x2d\0mysql_native_password\0")
    changed.send(2, changed.proof)
    yield
    check("a login goes on after the greeting", [greeted.introduce()[0], greeted.user()], [0, b"app@%"])
    check("and after a change of method", [switched.send(3, switched.proof)[0], switched.user()],
          [0, b"app@%"])
    check("so does COM_CHANGE_USER", [changing.send(2, changing.proof)[0], changing.user()], [0, b"boss@%"])
    check("whose new account is kept", changed.user(), b"boss@%")


def kills():
    victim, sleeper, other = connect(), connect(), connect(user="boss")
    sleep = sleeper.later("SELECT SLEEP(150)")
    yield
    here = victim.node()
    elsewhere = direct(5 - here)
    check("KILL finds a moved session from another node", [elsewhere(f"KILL {victim.id}"), victim("DO 1")],
          [0, CLOSED])
    check("and does not find it twice", eventually(lambda: elsewhere(f"KILL {victim.id}"), 1094), 1094)
    other.node()
    check("others' sessions are safe", proxy.connect()(f"CLUSTER KILL CONNECTION {other.id}"), 1095)
    eventually(lambda: elsewhere(f"KILL QUERY {sleeper.id}") == 0 and sleep.done(), True)
    check("KILL QUERY ends only a repeated statement", [sleep.result(), sleeper("DO 1")], [1317, 0])


def crash():
    parts = [part() for part in (variables, changed_variables, last_statement, prepared, reset, pinned,
                                 transactions, load_data, kills, logins)]
    for part in parts:
        next(part)
    cluster.run("kill", "n1", "--yes")
    for part in reversed(parts):  # logins have the least time
        next(part, None)


def trust():
    boss = direct(2)
    boss.must(f"CREATE USER near@localhost IDENTIFIED BY '{PASSWORD}';"
              f"CREATE USER near@'127.%' IDENTIFIED BY '{PASSWORD}'")
    for user, password in ("root", ""), ("root", "any"), ("app", ""), ("app", "wrong"), ("near", PASSWORD):
        check(f"{user} is denied with '{password}'", outcome(proxy.connect, None, user, password), 1045)
    s = connect()
    s.command(0xff, b"\0\0\5" + bytes(5))
    check("a client cannot speak as the proxy", [outcome(s.packet), s("DO 1")], [1047, 0])
    login = Login()
    login.introduce()
    login.socket.sendall(b"\xff\xff\xff\0\3" + bytes(0xfffffe) + b"\xff\xff\xff\1")
    check("a packet over the limit is rejected by its header", login.receive()[:3],
          struct.pack("<BH", 255, 1153))
    large = "x" * (9 << 20)
    check("large packets pass", s(f"SELECT MD5('{large}'), REPEAT('x', 9 << 20), REPEAT('x', 9 << 20)") ==
          [(hashlib.md5(large.encode()).hexdigest(), large, large)], True)

    changes = ["DROP USER u0", "ALTER USER u1 PASSWORD 'another password'", "ALTER USER u2 ROLE reader",
               f"DROP USER u3; CREATE USER u3 PASSWORD '{PASSWORD}' ROLE writer"]
    admin = connect(user="boss")
    for i in range(5):
        admin.must(f"CREATE USER u{i} PASSWORD '{PASSWORD}' ROLE " + ("writer" if i < 4 else "none"))
    admin.must("GRANT SELECT, INSERT ON main.* TO u4")
    *sessions, reduced = (connect(user=f"u{i}") for i in range(5))
    admin.must("REVOKE INSERT ON main.* FROM u4")
    check("losing a privilege closes the connection", eventually(lambda: reduced("DO 1"), CLOSED), CLOSED)
    proxy.process.send_signal(signal.SIGSTOP)  # so that only the tickets can tell
    try:
        cluster.run("kill", "n1", "--yes")
        for sql in changes:
            boss.must(sql)
    finally:
        proxy.process.send_signal(signal.SIGCONT)
    for session, sql in zip(sessions, changes):
        check(f"a ticket does not outlast {sql[:22]}", session("DO 1"), CLOSED)
    check("others do", s("DO 1"), 0)


def new_key():
    idle, holder = connect("SET @a = 1"), connect("SELECT GET_LOCK('c', 0)")
    cluster.run("key", "rotate", "admin")
    check("connections with the proxy's old key end", eventually(lambda: holder("DO 1"), CLOSED), CLOSED)
    check("and sessions move to the new one", idle("SELECT @a"), [(1,)])


def expiry():
    cluster.run("fault", "add", "n1", "clock", "-1m", "--yes")
    s = connect()
    cluster.run("fault", "add", "n2", "n3", "clock", "+60m", "--yes")
    cluster.run("kill", "n1", "--yes")
    check("a ticket expires", s("DO 1"), CLOSED)


def rolling_restart():
    def work(i):
        s, n = proxy.connect(), 0
        while not restart.done():
            if i % 2:
                s.connection.close()
                s = proxy.connect()
            s.must("BEGIN" if i > 1 else "DO 1")
            assert s.value(f"SELECT v FROM t WHERE id = {i}") == n
            n += s.must(f"UPDATE t SET v = v + 1 WHERE id = {i}")
            time.sleep(0.01 * i * i)
            s.must("COMMIT")
        return n

    idle = connect("UPDATE t SET v = 0")
    restart = threads.submit(cluster.run, "restart", "all", "--rolling", "--yes")
    counts = [(n,) for n in threads.map(lambda i: outcome(work, i), range(5))]
    restart.result()
    check("a rolling restart fails nothing", counts, idle("SELECT v FROM t WHERE id < 5 ORDER BY id"))


create_accounts()
proxy = Proxy()
proxy.connect().must("CREATE TABLE t (id INT PRIMARY KEY, v INT); CREATE TABLE locked (a INT);"
                     "CREATE TABLE other (a INT);"
                     "CREATE TABLE counted (id INT PRIMARY KEY AUTO_INCREMENT);"
                     "INSERT INTO t VALUES " + ", ".join(f"({i}, 0)" for i in range(10)))
for scenario in crash, trust, rolling_restart, new_key, expiry:
    lead(1, 1)
    scenario()
