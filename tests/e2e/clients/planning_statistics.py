"""ANALYZE TABLE and automatic statistics, as each node shows them."""
import sys

from cluster import Cluster, attempt, check, eventually

drover, ini, base_port, directory, leader, follower = sys.argv[1:]
cluster = Cluster(drover, ini, base_port)
nodes = {n: cluster.mysql("main", node=n) for n in (1, 2, 3, 4)}
near, far = nodes[int(leader)], nodes[int(follower)]
NUMBERS = "WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 99) SELECT {} FROM " \
          "(SELECT a.i * 100 + b.i AS i FROM n a, n b) n WHERE i < {}"


def figures(run, index):
    """The rows of the table, and those for each value."""
    rows = attempt(run, f"SELECT stat FROM sqlite_stat1 WHERE idx = '{index}'")
    return [int(n) for n in rows[0][0].split() if n.isdigit()] if isinstance(rows, list) and rows else None


def key_for_join(run):
    """Only statistics tell that `shop` is of no use: there is no value to count by."""
    plan = run("EXPLAIN FORMAT=JSON SELECT COUNT(*) FROM o a JOIN o b "
               "ON b.shop = a.shop AND b.buyer = a.buyer WHERE a.id = 5")
    return [key for key in ("by_shop", "by_buyer") if key in str(plan)]


near("CREATE TABLE o (id BIGINT PRIMARY KEY, shop INT, buyer INT, KEY by_buyer (buyer), KEY by_shop (shop))")
near("INSERT INTO o " + NUMBERS.format("i, 1, i DIV 4", 800))
for n, run in nodes.items():
    check(f"node {n} guesses without statistics",
          eventually(lambda: key_for_join(run), ["by_shop"]), ["by_shop"])

waiting = cluster.mysql("main", node=int(follower))
waiting("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE")
waiting("BEGIN")
waiting("SELECT * FROM o WHERE id = 1")
waiting("UPDATE o SET buyer = 7 WHERE id = 1")
check("ANALYZE TABLE reports each table", far("ANALYZE TABLE o, missing")[0::2],
      [("main.o", "analyze", "status", "OK"), ("main.missing", "analyze", "status", "Operation failed")])
waiting("UPDATE o SET buyer = 0 WHERE id = 1")
check("an open transaction neither holds it up nor fails", attempt(waiting, "COMMIT"), [])
for n, run in nodes.items():
    check(f"the readers of node {n} use them",
          eventually(lambda: key_for_join(run), ["by_buyer"]), ["by_buyer"])
check("a small table counts as 1000 rows", figures(near, "o.by_buyer"), [1000, 4])

# Ids with a large gap, which must not count as rows.
near("INSERT INTO o " + NUMBERS.format("(1 << 60) + i * 3, 1, 1000 + i DIV 40", 9200))
check("they are renewed after many changes", eventually(lambda: figures(far, "o.by_shop"), [10000, 1250]),
      [10000, 1250])
near("ALTER TABLE o ADD KEY by_both (shop, id)")
check("a new index gets them", eventually(lambda: figures(far, "o.by_both"), [10000, 1250, 1]),
      [10000, 1250, 1])

cluster.native("CREATE TABLE plain (a TEXT, b INT, PRIMARY KEY (a, b)) WITHOUT ROWID; "
               "CREATE INDEX plain_length ON plain (length(a) DESC, b); INSERT INTO plain "
               + NUMBERS.format("'k' || (1000 + i / 5), i", 2000))
check("so do tables of other protocols",
      eventually(lambda: figures(far, "plain"), [2000, 5, 1]), [2000, 5, 1])
check("and keys on expressions", figures(far, "plain_length"), [2000, 250, 1])
for name in ('a"b', "the_long_name_of_a_primary_key"):
    near(f"CREATE TABLE odd (`{name}` INT PRIMARY KEY, v INT, KEY v (v))")
    near("INSERT INTO odd VALUES (1, 1)")
    near("ANALYZE TABLE odd")
    check(f"a key may be named {name}", figures(near, "odd.v"), [1000, 1])
    near("DROP TABLE odd")
feed = cluster.run("wal", "--from", 1, "-d", "main", "-t", "none", "-o", "json", leader)
check("the change feed shows definitions, but no statistics",
      ["plain_length" in feed, "ANALYZE" in feed or "_stat" in feed], [True, False])

cluster.run("restart", follower, "--yes")
check("they survive a restart",
      eventually(lambda: figures(cluster.mysql("main", node=int(follower)), "o.by_shop"), [10000, 1250]),
      [10000, 1250])
