"""A join begins at the table whose conditions leave the fewest rows, also if no index serves them."""
import random
import re
import sys

from cluster import Cluster, attempt, check, eventually

drover, ini, base_port, directory, leader, follower, seed = sys.argv[1:]
cluster = Cluster(drover, ini, base_port)
r = random.Random(int(seed))
cluster.native("CREATE NAMESPACE joins")
eventually(lambda: cluster.mysql("joins", node=int(leader))("SELECT 1"), [(1,)])
near = cluster.mysql("joins", node=int(leader))
LAND_IDS = [-2 ** 63, 2 ** 63 - 1, *range(18)]
TABLES = {
    "land": ("name VARCHAR(9), zone INT", [(id, f"n{i}", i % 3) for i, id in enumerate(LAND_IDS)]),
    "shop": ("land BIGINT, size INT, KEY (land)", [(i, LAND_IDS[i % 20], i % 7) for i in range(100)]),
    "part": ("kind VARCHAR(9), size INT", [(i * 3, f"k{i * 7 % 53}", i % 11) for i in range(2000)]),
    "sale": ("part INT, shop INT, day INT, KEY (part), KEY (shop)",
             [(i, i * 13 % 2000 * 3, i * 7 % 101, i * 31 % 997) for i in range(12000)]),
}
for table, (columns, rows) in TABLES.items():
    near(f"CREATE TABLE {table} (id BIGINT PRIMARY KEY, {columns})")
    near(f"INSERT INTO {table} VALUES " + ",".join(map(repr, rows)))
near("ANALYZE TABLE " + ",".join(TABLES))
far = cluster.mysql("joins", node=int(follower))
far("SET drover_read_consistency = linearizable")
far("SELECT 1 FROM land")


def order(run, sql):
    steps = " ".join(row[-1] for row in run("EXPLAIN FORMAT=JSON " + sql))
    return re.findall(r"(?:SCAN|SEARCH) (\w+)", steps)


PARTS = "SELECT SUM(p.size) FROM sale s JOIN part p ON p.id = s.part"
LANDS = "SELECT SUM(s.day) FROM sale s, shop h, land a WHERE h.id = s.shop AND a.id = h.land"
for sql, wanted in [
        (f"{PARTS} WHERE s.day >= 500 AND s.day < 510", "sp"),
        (f"{PARTS} WHERE s.day >= 500 AND p.kind LIKE '%k17'", "ps"),
        (f"{PARTS} AND s.day IN (5, 6) WHERE p.size > 0", "sp"),
        (f"SELECT * FROM ({PARTS} WHERE s.day BETWEEN 500 AND 510) d", "spd"),
        (f"{PARTS} WHERE (s.day = 5 AND p.size > 1) OR (s.day = 6 AND p.size < 9)", "sp"),
        (f"{LANDS} AND (a.name = 'n3' OR a.name LIKE '%4')", "ahs"),
        (f"{LANDS} AND ((a.name = 'n3' AND s.day > 9) OR (a.name = 'n4' AND s.day < 900))", "ahs")]:
    check(f"the order of {sql}", ["".join(order(run, sql)) for run in (near, far)], [wanted] * 2)

LATE = f"{PARTS} WHERE s.day > 990 AND p.kind LIKE '%k1%'"
before = order(far, LATE)
near("UPDATE sale SET day = day + 1000 WHERE id % 5")
check("the order follows the rows", [before, order(far, LATE)], [["s", "p"], ["p", "s"]])
near("UPDATE sale SET day = day - 1000 WHERE id % 5")
near("ALTER TABLE sale ADD note INT FIRST")
check("also after a schema change", eventually(lambda: order(far, LATE), ["s", "p"]), ["s", "p"])
far("BEGIN")
check("and in a transaction", order(far, LATE), ["s", "p"])
far("UPDATE sale SET day = 5000, part = 6 WHERE id = 1")
check("which sees its own rows", far(f"{PARTS} WHERE s.day > 4000"), [(2,)])
far("ROLLBACK")

COLUMNS = {"s.day": range(997), "s.note": [0], "p.size": range(11), "p.kind": ["'k1'", "'K17'", "'k5 '"],
           "h.size": range(7), "a.zone": range(3), "a.name": ["'n0'", "'n1'", "'N7'", "'none'"]}


def condition(depth=0):
    if depth < 2 and r.random() < 0.5:
        return "(" + r.choice([" AND ", " OR "]).join(condition(depth + 1) for _ in range(2)) + ")"
    c, values = r.choice(list(COLUMNS.items()))
    a, b = r.choice(values), r.choice(values)
    return r.choice([f"{c} = {a}", f"{c} = {a}", f"{c} < {a}", f"{c} IN ({a}, {b})", f"{c} IS NULL",
                     f"NOT {c} BETWEEN {a} AND {b}", f"IFNULL({c}, {a}) = {a}", "h.size = p.size"])


def join():
    return r.choice(["JOIN", "JOIN", "JOIN", "LEFT JOIN"])


def query():
    """Returns a query, and the same with a CASE that hides its conditions from the estimates."""
    shops = r.choice([f"{join()} shop h ON h.id = s.shop {join()} land a ON a.id = h.land AND a.zone < 2",
                      f"{join()} shop h ON h.id = s.shop RIGHT JOIN land a ON a.id = h.land",
                      "JOIN shop h ON h.id = s.shop JOIN land a ON a.id = h.land",
                      f"{join()} (shop h JOIN land a ON a.id = h.land) ON h.id = s.shop"])
    head = f"SELECT COUNT(*), SUM(s.id) FROM sale s {join()} part p ON p.id = s.part AND p.size < 9 {shops}"
    test = " AND ".join(condition() for _ in range(r.randint(1, 3)))
    return f"{head} WHERE {test}", f"{head} WHERE CASE WHEN {test} THEN 1 END"


pairs = [query() for _ in range(60)]
check(f"estimates change no results, seed {seed}", [a for a, b in pairs if attempt(far, a) != far(b)], [])
check("a small table keeps its least and greatest id", far(f"{LANDS} AND a.name IN ('n0', 'n1')"),
      [(sum(day for _, _, shop, day in TABLES["sale"][1] if shop < 100 and shop % 20 < 2),)])
