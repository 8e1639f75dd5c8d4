"""Commands that are in flight when a session leaves its node (tests/e2e/proxy/proxy_repeats.t).

Sessions stay on n1, which leads their database, but write to databases that n2 leads. Cutting one direction
between the two then loses either the requests or only the responses. The oracle is the same command in a twin
table, at n2 and without a fault.
"""
from cluster import check, eventually
from proxied import Proxy, await_health, cluster, create_accounts, direct, lead, outcome, settled, threads

MANY = ", ".join(f"({i})" for i in range(100, 700))
UNKNOWN = 1105
# What precedes the command, the command, and the error that is expected instead of the oracle's result.
WRITES = [
    ("", "INSERT INTO {t} (v) VALUES (7)", None),
    ("", "INSERT INTO {t} (id, v) VALUES (20, 7), (NULL, 8), (NULL, 9)", None),
    ("", "INSERT INTO {t} (v) VALUES " + MANY, None),
    ("", "INSERT IGNORE INTO {t} (v, s) VALUES (1, 'a'), (9, 'much too long')", None),
    ("", "INSERT INTO {t} (v) VALUES (1), (5) ON DUPLICATE KEY UPDATE v = v + 10", None),
    ("", "INSERT INTO {t} (v) SELECT v + 10 FROM {t}", None),
    ("", "REPLACE INTO {t} (v) VALUES (2)", None),
    ("", "UPDATE {t} SET v = LAST_INSERT_ID(v + 10) WHERE id = 1", None),
    ("", "UPDATE {t} SET v = (@a := v + 10) ORDER BY id", None),
    ("", "DELETE FROM {t} ORDER BY id LIMIT 1", None),
    ("", "INSERT INTO {t} (v) VALUES (7) RETURNING id, v", None),
    ("", "INSERT OR REPLACE INTO {t} (v) VALUES (2)", None),
    ("PREPARE p FROM 'UPDATE {t} SET v = v + ?'; SET @a = 10", "EXECUTE p USING @a", None),
    ("BEGIN; INSERT INTO {t} (v) VALUES (7)", "COMMIT", None),
    ("BEGIN; INSERT INTO {t} (v) VALUES (7)", "COMMIT AND CHAIN", None),
    ("BEGIN; INSERT INTO {t} (v) VALUES (7)", "BEGIN", None),
    ("SET autocommit = 0; INSERT INTO {t} (v) VALUES (7)", "SET autocommit = 1", None),
    ("", "INSERT INTO {t} (v) VALUES (7) RETURNING REPEAT('x', 5000)", UNKNOWN),
    ("", "UPDATE {t} SET v = v + 10; SELECT 1", UNKNOWN),
    ("BEGIN; INSERT INTO {t} (v) VALUES (7)", "COMMIT; SELECT 1", UNKNOWN),
    ("", "BEGIN NOT ATOMIC UPDATE {t} SET v = v + 10; END", UNKNOWN),
]
# Each needs a database of its own, since it makes the plans of the others outdated.
SCHEMA_CHANGES = [
    ("", "ALTER TABLE {t} ADD w INT", None),
    ("", "DROP TABLE {t}", None),
    ("", "TRUNCATE {t}", None),
    ("BEGIN; INSERT INTO {t} (v) VALUES (7)", "ALTER TABLE {t} ADD w INT", None),
]


def connect(**options):
    session = settled(proxy.connect(**options), 1)
    session.must("SET drover_read_consistency = 'session'")  # planning then needs no leader
    return session


def observe(session, sql):
    result = session(sql)
    return result if result == UNKNOWN else (
        result, session.connection.insert_id(), [row[:2] for row in session("SHOW WARNINGS")],
        session("SELECT LAST_INSERT_ID(), @a, @@in_transaction, @@autocommit"))


class Case:
    def __init__(self, table, before, sql, error):
        self.table, self.before, self.sql = table, before or "DO 1", sql
        for t in table, table + "_twin":
            boss.must(f"CREATE TABLE {t} (id INT PRIMARY KEY AUTO_INCREMENT, v INT UNIQUE, s CHAR(3));"
                      f"INSERT INTO {t} (v) VALUES (1), (2), (3)")
        twin = direct(2)
        twin.must(self.before.format(t=t))
        result = observe(twin, sql.format(t=t))
        self.wanted = error or result, self.rows("_twin")
        self.unchanged = self.rows()

    def rows(self, suffix=""):
        return boss(f"SELECT * FROM {self.table}{suffix} ORDER BY id")

    def prepare(self):
        self.session = connect()
        eventually(lambda: self.session(f"SELECT * FROM {self.table} ORDER BY id"), self.unchanged)
        self.session.must(self.before.format(t=self.table))

    def start(self):
        self.result = threads.submit(observe, self.session, self.sql.format(t=self.table))


def lost_responses():
    cases = [Case(f"{far[0]}.t{i}", *case) for i, case in enumerate(WRITES)]
    cases += [Case(f"{database}.t", *case) for database, case in zip(far[1:], SCHEMA_CHANGES)]
    boss.must("CREATE USER old PASSWORD 'a long password'")
    others = {sql: connect(user="boss") for sql in ("CREATE DATABASE made", "DROP USER old",
                                                    "SELECT GET_LOCK('a', 0)")}
    others[f"DROP DATABASE {near[0]}"] = homeless = connect(user="boss", database=near[0])
    for case in reversed(cases):
        case.prepare()
    cluster.run("fault", "add", "n2>n1", "cut", "--yes")
    for case in cases:
        case.start()
    results = {sql: session.later(sql) for sql, session in others.items()}
    for case in cases:
        eventually(lambda: case.rows() != case.unchanged or case.result.done(), True)
    eventually(lambda: boss("SELECT IS_FREE_LOCK('a')"), [(0,)])
    eventually(lambda: boss(f"SHOW DATABASES LIKE '{near[0]}'"), [])
    cluster.run("kill", "n1", "--yes")
    for case in cases:
        check(f"once: {case.before[:5]} / {case.sql[:60]}", (case.result.result(), case.rows()), case.wanted)
        if case.sql == "COMMIT; SELECT 1":
            check("whose transaction is not called rolled back", case.session("COMMIT"), UNKNOWN)
        case.session.must("ROLLBACK")
    check("once: " + ", ".join(results), [result.result() for result in results.values()], [1, 0, [(1,)], 0])
    check("the dropped database is deselected", homeless("SELECT DATABASE()"), [(None,)])
    cluster.run("start", "n1")
    cluster.run("fault", "clear")


def thawed_node():
    """n1 holds requests that it cannot forward, and is frozen until the sessions have failed over twice."""
    t = f"{far[0]}.fenced"
    connect().must(f"CREATE TABLE {t} (id INT PRIMARY KEY, v INT);"
                   f"INSERT INTO {t} VALUES (2, 0), (3, 0), (4, 0)")
    commands = {f"UPDATE {t} SET v = v + 1 WHERE id = 1": 0, f"INSERT INTO {t} VALUES (2, 1)": 1062,
                f"UPDATE {t} SET v = v + 1 WHERE id = 3; DO 1": 0, "COMMIT": 1213}
    sessions = [connect() for _ in commands]
    for session in sessions:
        session.must(f"SELECT * FROM {t}")
    sessions[-1].must("SET drover_transaction_replay = OFF")  # or the thawed COMMIT could not be told apart
    sessions[-1].must(f"BEGIN; UPDATE {t} SET v = 1 WHERE id = 4")
    old = direct(1)

    def held():
        return sum(row[1] == "app" and row[4] == "Query" for row in old.must("SHOW PROCESSLIST"))

    cluster.run("fault", "add", "n1>n2", "cut", "--yes")
    results = [session.later(sql) for session, sql in zip(sessions, commands)]
    eventually(held, len(commands))
    cluster.run("pause", "n1", "--yes")
    check("commands leave a frozen node", [result.result() for result in results], list(commands.values()))
    cluster.run("kill", "n2", "n3", "--yes")  # whatever the leaders had only in memory is gone
    cluster.run("start", "n2", "n3")
    sessions[0].must(f"INSERT INTO {t} VALUES (1, 0); DELETE FROM {t} WHERE id = 2")
    for _ in range(150):  # more than the nodes remember
        proxy.connect().must(f"UPDATE {far[0]}.t0 SET v = v + 100")
    cluster.run("resume", "n1")
    cluster.run("fault", "clear")
    eventually(held, 0)
    await_health()
    check("nothing that it held takes effect after the thaw", direct(2)(f"SELECT * FROM {t} ORDER BY id"),
          [(1, 0), (3, 1), (4, 0)])


def lagging_reader():
    reader, writer = connect(), settled(proxy.connect(far[0], "boss"), 2)
    reader.must(f"SELECT * FROM {far[0]}.t0")
    cluster.run("fault", "add", "n2>n1", "delay", "60ms", "--yes")
    for i in range(3):
        writer.must(f"CREATE TABLE new{i} (v INT)")
        check("another node's session sees a new table", reader(f"SELECT v FROM {far[0]}.new{i}"), [])
        writer.must(f"INSERT INTO new{i} VALUES (1)")
        check("and a new row", reader(f"SELECT v FROM {far[0]}.new{i}"), [(1,)])
    connect()  # the next client begins at n1
    writer.must("CREATE USER new PASSWORD 'a long password' ROLE reader")
    check("a new account can log in at once", outcome(lambda: proxy.connect(user="new")("DO 1")), 0)
    cluster.run("fault", "clear")


create_accounts()
lead(2, 1, 2)
boss = direct(2)
for number in range(10):
    boss.must(f"CREATE DATABASE d{number}")
near, far = ([name for name, in boss.must(f"SELECT name FROM system.namespaces WHERE group_id = {group} "
                                          "AND name <> 'main'")] for group in (1, 2))
proxy = Proxy()
lost_responses()
lead(2, 1, 2)
lagging_reader()
thawed_node()
