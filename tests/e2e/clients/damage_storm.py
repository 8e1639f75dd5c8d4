"""Random damage to one node at a time, under load (tests/e2e/disks/damage_storm.t).

Each row's value is a hash of its previous one, so a wrong row that a write has read would stay wrong.
"""
import hashlib
import random
import sqlite3
import sys
import threading

from cluster import check, eventually
from damaged import await_agreement, repairs, scrub
from proxied import Proxy, cluster, create_accounts, direct, directory, threads

SEED, PAGES = int(sys.argv[5]), int(sys.argv[6])
NODES, ROWS, WRITERS = (1, 2, 3, 4), 8000, 2
REPEATS = 12  # of the hash in a row, so that the table is larger than the caches
RETRIED = (1213, 1290)  # such a statement has had no effect
over = threading.Event()
histories = [[hashlib.md5(str(row).encode()).hexdigest()] for row in range(ROWS)]
wrong = []


def is_right(row, n, value):
    return n < len(histories[row]) and value == histories[row][n] * REPEATS


def run(session, *statements):
    """Returns the result of each."""
    while True:
        results = []
        for sql in statements:
            results.append(session(sql))
            if results[-1] in RETRIED:
                session("ROLLBACK")
                break
        else:
            return results


def write(number):
    session, rng = proxy.connect(), random.Random(f"{SEED} {number}")
    while not over.wait(0.005):
        row = rng.randrange(number, ROWS, WRITERS)
        history = histories[row]
        history.append(hashlib.md5((history[-1] * REPEATS).encode()).hexdigest())
        change = f"UPDATE t SET n = n + 1, v = REPEAT(MD5(v), {REPEATS}) WHERE id = {row}"
        read = f"SELECT n, v FROM t WHERE id = {row}"
        wanted = [1, [(len(history) - 1, history[-1] * REPEATS)]]
        if rng.random() < 0.3:
            got, wanted = run(session, "BEGIN", change, read, "COMMIT"), [0, *wanted, 0]
        else:
            got = run(session, change) + run(session, read)
        if got != wanted:
            wrong.append((row, got))


def read_stale(node):
    session, rng = direct(node), random.Random(f"{SEED} reader {node}")
    session.must("SET drover_read_consistency = 'stale'")
    while not over.wait(0.02):
        first = rng.randrange(ROWS - 300)
        rows, = run(session, f"SELECT id, n, v FROM t WHERE id >= {first} ORDER BY id LIMIT 300")
        if not isinstance(rows, list):
            wrong.append((node, rows))
        elif [row[0] for row in rows] != [*range(first, first + 300)] or not all(is_right(*r) for r in rows):
            wrong.append((node, first))


def backed_up_rows(node):
    path = f"{directory}/backup.db"
    eventually(lambda: bool(cluster.backup("main", path, "--node", node)), True)
    return sqlite3.connect(path).execute("SELECT id, n, v FROM t ORDER BY id").fetchall()


def damage_all():
    rng = random.Random(SEED)
    left = PAGES
    while left > 0 and not wrong:
        node, n = rng.choice(NODES), min(left, rng.randint(1, 4))
        kind = rng.choice(("flip-byte", "zero-page", "misplace-page"))
        cluster.run("fault", "add", node, kind, n, "--seed", rng.randrange(1, 1 << 30), "--yes")
        left -= n
        if rng.random() < 0.3 and node != NODES[-1]:
            rows = backed_up_rows(node)
            if len(rows) != ROWS or not all(is_right(*row) for row in rows):
                wrong.append(("backup", node))
        scrub(node)


create_accounts()
direct(1).must(f"""CREATE TABLE t(id INT PRIMARY KEY, n INT, v TEXT);
    INSERT INTO t WITH RECURSIVE s(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM s WHERE i < 999)
    SELECT a.i * 8 + b.i, 0, REPEAT(MD5(a.i * 8 + b.i), {REPEATS}) FROM s a, s b WHERE b.i < 8""")
await_agreement()
repository = f"{directory}/repository"
cluster.run("backup", "enable", repository, "--max-lag", "1s")
proxy = Proxy()
load = [threads.submit(write, n) for n in range(WRITERS)] + [threads.submit(read_stale, n) for n in NODES]
try:
    damage_all()
finally:
    over.set()
for thread in load:
    thread.result()
check(f"SEED={SEED}: no wrong row or error while {PAGES} pages are damaged", wrong, [])
total = sum(map(repairs, NODES))
check(f"the nodes have repaired themselves ({total} times)", total > 0, True)
await_agreement()
model = [(row, len(history) - 1, history[-1] * REPEATS) for row, history in enumerate(histories)]
check("every node has the model's rows",
      [cluster.native("SELECT id, n, v FROM t ORDER BY id", "main", node) == model for node in NODES],
      [True] * 4)
check("so has a backup", backed_up_rows(1) == model, True)
cluster.run("backup", "now")
check("the continuous backup passes its verification",
      bool(cluster.run("backup", "verify", repository)), True)
