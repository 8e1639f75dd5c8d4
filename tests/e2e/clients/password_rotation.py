"""RETAIN CURRENT PASSWORD and DISCARD OLD PASSWORD, as in MySQL (tests/e2e/security/password_rotation.t)."""
import hashlib
import itertools
import json
import subprocess
import urllib.error
import urllib.request

from cluster import Rejected, attempt, check, check_error, eventually
from proxied import (CLOSED, Proxy, Session, cluster, create_accounts, direct, directory, lead, settled,
                     threads)

# As MySQL 8.4 has stored the password "pw".
NATIVE = "mysql_native_password AS '*D821809F681A40A6E379B50D0463EFAE20BDD122'"
SHA2 = ("caching_sha2_password AS 0x24412430303524657A1E551D010A25136704294968696A4C0D622673712F3363737662"
        "717973356F68413945674B4D4B5635787A58542F76777A4F6B693968337A5567377736")
PORT = cluster.base_port + 7  # of n2
marks = itertools.count()


def client_logs_in(user, password, *flags):
    done = subprocess.run(["mariadb", "--no-defaults", "-u", user, f"-p{password}", *flags, "-e", "DO 1"],
                          capture_output=True, text=True, timeout=120)
    assert done.returncode == 0 or "ERROR 1045" in done.stderr, done.stderr
    return done.returncode == 0


def logins(user, password):
    at_node = ("-h", "127.0.0.1", "-P", str(PORT))
    return [client_logs_in(user, password, *at_node, "--ssl"),
            client_logs_in(user, password, *at_node, "--skip-ssl", "--default-auth=caching_sha2_password"),
            client_logs_in(user, password, "-S", proxy.path, "--skip-ssl"),
            not isinstance(attempt(cluster.http, "SELECT 1", "main", user, password, 2), Rejected)]


def await_accounts():
    """A login is checked against the node's own copy, so this waits until all have a later change."""
    mark = f"mark_{next(marks)}_"
    boss.must(f"GRANT SELECT ON {mark}.* TO app")
    for node in 1, 2, 3:
        session = direct(node)
        eventually(lambda: mark in str(session.must("SHOW GRANTS FOR app")), True)


def accepts(name, user, right, wrong):
    await_accounts()
    check(name, {password: logins(user, password) for password in right + wrong},
          {password: [password in right] * 4 for password in right + wrong})


def http(path, body, headers):
    request = urllib.request.Request(f"http://127.0.0.1:{PORT - 1}/v1/api/{path}", json.dumps(body).encode(),
                                     {"Content-Type": "application/json", **headers})
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
            return json.load(response)
    except urllib.error.HTTPError:
        return None


def rotation():
    boss.must("CREATE USER web IDENTIFIED BY 'one' ROLE writer; CREATE TABLE t(i INT)")
    await_accounts()
    moving = settled(proxy.connect(user="web", password="one"), 1)
    moving.must("SET @kept = 7")
    writing = Session(host="127.0.0.1", port=PORT, database="main", user="web", password="one")
    writing.must("BEGIN; INSERT INTO t VALUES (1)")
    token = http("auth/login", {"user": "web", "password": "one"}, {})["access_token"]

    def token_works():
        return bool(http("sql", {"sql": "SELECT 1"}, {"Authorization": f"Bearer {token}"}))

    boss.must("ALTER USER web IDENTIFIED BY 'one'")
    boss.must("ALTER USER web IDENTIFIED BY 'two' RETAIN CURRENT PASSWORD")
    accepts("RETAIN keeps the old password", "web", ["one", "two"], ["three"])
    boss.must("SET PASSWORD FOR web = 'three' RETAIN CURRENT PASSWORD")
    boss.must("SET PASSWORD FOR web = 'three'")
    accepts("a second RETAIN replaces it, and the same password keeps it", "web", ["two", "three"], ["one"])
    boss.must("ALTER USER web DISCARD OLD PASSWORD; ALTER USER web DISCARD OLD PASSWORD")
    accepts("DISCARD removes it", "web", ["three"], ["two"])
    check("a transaction survives all that", [writing("COMMIT"), boss("SELECT * FROM t")], [0, [(1,)]])
    check("and so does a token", token_works(), True)
    cluster.run("kill", "n1", "--yes")
    check("and a proxy's session can still move", moving("SELECT @kept, @@server_id <> 1"), [(7, 1)])
    lead(1, 1)

    boss.must("ALTER USER web IDENTIFIED BY 'four' RETAIN CURRENT PASSWORD")
    boss.must("ALTER USER web IDENTIFIED BY 'five'")
    accepts("replacing the primary password keeps the second", "web", ["three", "five"], ["four"])
    check("but closes the sessions", [eventually(lambda: s("DO 1"), CLOSED) for s in (moving, writing)],
          [CLOSED] * 2)
    check("and revokes the token", token_works(), False)
    own = proxy.connect(user="web", password="five")
    check("only an admin rotates", [own("SET PASSWORD = 'six' RETAIN CURRENT PASSWORD"),
                                    own("ALTER USER web DISCARD OLD PASSWORD")], [1142] * 2)
    boss.must("DROP USER web; CREATE USER web IDENTIFIED BY 'five' ROLE writer")
    accepts("a dropped account's second password is gone", "web", ["five"], ["three"])


def own_account():
    boss.must("CREATE USER chief IDENTIFIED BY 'one' ROLE admin; CREATE USER plain IDENTIFIED BY 'one'")
    await_accounts()
    chief, plain = (Session(host="127.0.0.1", port=PORT, user=name, password="one")
                    for name in ("chief", "plain"))
    chief.must("ALTER USER USER() IDENTIFIED BY 'two' RETAIN CURRENT PASSWORD")
    accepts("USER() is the session's account, also at a follower", "chief", ["one", "two"], [])
    chief.must("ALTER USER CURRENT_USER DISCARD OLD PASSWORD")
    accepts("and so is CURRENT_USER", "chief", ["two"], ["one"])
    check("it cannot get a role that way",
          [plain("ALTER USER USER() IDENTIFIED BY 'x' ROLE admin"), plain("ALTER USER USER()")], [1235] * 2)
    plain("ALTER USER CURRENT_USER() IDENTIFIED BY 'two'")  # which closes the session
    accepts("anybody can replace their password so", "plain", ["two"], ["one", "x"])


def imported_hashes():
    for user, how in ("native", NATIVE), ("sha2", SHA2):
        boss.must(f"CREATE USER {user} IDENTIFIED WITH {how} ROLE reader")
        boss.must(f"ALTER USER {user} IDENTIFIED BY 'new' RETAIN CURRENT PASSWORD")
        accepts(f"an imported {user} hash is retained", user, ["new", "pw"], ["wrong"])
    boss.must(f"CREATE USER same IDENTIFIED WITH {SHA2} ROLE reader")
    check("but not beside the other plugin's",
          boss(f"ALTER USER same IDENTIFIED WITH {NATIVE} RETAIN CURRENT PASSWORD"), 3894)
    await_accounts()
    session = proxy.connect(user="same", password="pw")
    boss.must("ALTER USER same IDENTIFIED BY 'pw'")
    hashed = hashlib.sha1(hashlib.sha1(b"pw").digest()).hexdigest().upper()
    boss.must(f"ALTER USER same IDENTIFIED BY PASSWORD '*{hashed}'")
    accepts("the same password may replace its hash", "same", ["pw"], [])
    cluster.run("kill", "n1", "--yes")
    check("and closes no session", session("DO 1"), 0)
    lead(1, 1)


def concurrent_rotations():
    boss.must("CREATE USER raced IDENTIFIED BY 'first' ROLE reader")
    changes = [threads.submit(direct(node).must, f"ALTER USER raced IDENTIFIED BY 'p{node}' RETAIN CURRENT "
                                                 "PASSWORD") for node in (1, 2)]
    for change in changes:
        change.result()
    accepts("concurrent rotations take effect one after the other", "raced", ["p1", "p2"], ["first"])


def command_line():
    def has_second():
        return [u["second_password"] for u in json.loads(cluster.run("user", "list", "-o", "json"))
                if u["name"] == "web"]

    cluster.run("backup", f"{directory}/one/")
    cluster.run("user", "passwd", "web", "--retain", text="six\n")
    await_accounts()
    check("drover user retains a password, and lists that", has_second(), [True])
    cluster.run("backup", f"{directory}/two/")
    cluster.run("user", "passwd", "web", "--discard-old")
    accepts("and discards it", "web", ["six"], ["five"])
    cluster.run("restore", f"{directory}/two", "--users", "--yes")
    accepts("a restore brings both passwords", "web", ["five", "six"], [])
    cluster.run("restore", f"{directory}/one", "--users", "--yes")
    accepts("or only the one that the backup has", "web", ["five"], ["six"])
    check_error("the flags exclude each other",
                attempt(cluster.run, "user", "passwd", "web", "--retain", "--discard-old"), "one at a time")
    cluster.run("user", "add", "keyed")
    check("a user without a password has none to retain",
          boss("ALTER USER keyed IDENTIFIED BY 'x' RETAIN CURRENT PASSWORD"), 3878)


create_accounts()
lead(1, 1)
proxy = Proxy()
boss = direct(3)  # a follower
rotation()
own_account()
imported_hashes()
concurrent_rotations()
command_line()
