"""A FULLTEXT index gives the rows and relevance that a scan does, whatever changes the table."""
import random
import re
import sys

from cluster import Cluster, check, eventually

drover, ini, base_port, directory, leader, follower, seed = sys.argv[1:]
cluster = Cluster(drover, ini, base_port)
r = random.Random(int(seed))
cluster.native("CREATE NAMESPACE words; CREATE USER web PASSWORD 'web-pass-1' ROLE admin")
WORDS = "the ab café CAFE straße strase lamp lamps lampshade lampshades lampshadez ёлка Елка x_1".split()
WORDS += "2024 naïve thé strasse aß ass müller mueller chata cena \u0301\u0301\u0301".split()
COMMON = WORDS[:]
WORDS += [f"word{i}" for i in range(150)]


def sessions(namespace):
    for n in (leader, follower):
        eventually(lambda: cluster.mysql(namespace, node=int(n))("SELECT 1"), [(1,)])
        run = cluster.mysql(namespace, node=int(n))
        run("SET drover_read_consistency = linearizable")
        yield run


def text():
    return "'" + "".join(r.choice(WORDS) + r.choice([" ", " ", ", ", "—", "-"]) for _ in range(5)) + "'"


def search():
    def term(depth=0):
        word = r.choice(COMMON + ["absent"])
        return r.choice(["", "", "+", "+", "-", "~"]) + r.choice(
            [word, word, word[:r.randint(1, 9)] + "*", f'"{word} {r.choice(COMMON)}"',
             f'"{word} {r.choice(COMMON)}" @4', f"({term(1)} {term(1)})" if depth == 0 else word])
    words = " ".join(term() for _ in range(r.randint(1, 3)))
    return f"MATCH (a, b) AGAINST ('{words}'{r.choice(['', ' IN BOOLEAN MODE', ' IN BOOLEAN MODE'])})"


def differences(run, n):
    """TRIM hides a search from the index."""
    searches = [search() for _ in range(n)] + ["MATCH (a, b) AGAINST ('fresh')"]
    searches.append("""MATCH (a, b) AGAINST ('"lamp thé"')""")
    query = "SELECT id, {0} FROM docs WHERE {0} ORDER BY id".format
    return [s for s in searches if run(query(s)) != run(query(re.sub("'.*'", r"TRIM(\g<0>)", s)))]


def is_indexed(run):
    plan = run("EXPLAIN FORMAT=JSON SELECT {0} FROM docs WHERE {0}".format("MATCH (a, b) AGAINST ('lamp')"))
    return "json_each" in str(plan) and "SCALAR SUBQUERY" not in str(plan)


def agrees(name, n=5):
    assert near("SELECT * FROM docs ORDER BY id") == far("SELECT * FROM docs ORDER BY id"), name
    check(f"the index is right {name}, seed {seed}",
          [(eventually(lambda: is_indexed(run), True), differences(run, n)) for run in (near, far)],
          [(True, [])] * 2)


near, far = sessions("words")
near("CREATE TABLE docs (id INT PRIMARY KEY, a VARCHAR(200), b TEXT, FULLTEXT (a, b)) "
     "COLLATE utf8mb4_general_ci")
agrees("in an empty table")
near("INSERT INTO docs VALUES " + ",".join(f"({i * 3 - 300}, {text()}, {text()})" for i in range(300)))
agrees("after INSERT", 100)
near("UPDATE docs SET a = 'fresh', b = NULL WHERE id = 3")
check("a search within a nested join",
      near("SELECT x.id FROM docs x JOIN (docs d JOIN docs y ON y.id = d.id) ON d.id = x.id "
           "WHERE MATCH (d.a, d.b) AGAINST ('fresh')"), [(3,)])
far("REPLACE INTO docs VALUES (6, NULL, 'fresh lamp'), (7, 'fresh', 'fresh')")
near("UPDATE docs SET id = -1000 WHERE id = 7")
near("DELETE FROM docs WHERE id > 500")
agrees("after UPDATE, REPLACE and DELETE")
cluster.native("UPDATE docs SET b = b || ' fresh' WHERE id = 9", "words")
cluster.http("INSERT INTO docs VALUES (10, 'Fresh', 12345)", "words", "web", "web-pass-1", int(follower))
agrees("after writes of the other protocols")

for name, node in (("leader", leader), ("follower", follower)):
    old = cluster.mysql("words", node=int(node))
    old("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ")
    near("INSERT INTO docs VALUES (13, 'fresh', 'unsearched')")
    eventually(lambda: old("SELECT id FROM docs WHERE id = 13"), [(13,)])
    old("BEGIN")
    old("SELECT COUNT(*) FROM docs")
    near("UPDATE docs SET a = IF(a = 'fresh', 'stale', 'fresh') WHERE id IN (3, 12)")
    near("DELETE FROM docs WHERE id = 13")
    agrees(f"beside a transaction on the {name}")
    check(f"and in its snapshot on the {name}", differences(old, 5), [])
    old("INSERT INTO docs VALUES (11, 'fresh', '')")
    check(f"which finds its own row on the {name}",
          (11,) in old("SELECT id FROM docs WHERE MATCH (a, b) AGAINST ('fresh')"), True)
    old("ROLLBACK" if node == leader else "COMMIT")
    agrees(f"after its end on the {name}")

near("ALTER TABLE docs CHANGE a b VARCHAR(300), CHANGE b a MEDIUMTEXT, ADD c INT FIRST")
agrees("after ALTER TABLE")
near("ALTER TABLE docs ADD UNIQUE (c)")
near("UPDATE docs SET c = 1 WHERE id = -1000")
agrees("with a unique key")
cluster.native("REPLACE INTO docs (c, id, a) VALUES (1, -2000, 'lamp')", "words")
agrees("after REPLACE has deleted another row")
near("UPDATE docs SET a = 'lamp the' WHERE id = 6")
for collation in "de_pb_0900_ai_ci", "czech_ci", "0900_as_cs", "bin":
    near(f"ALTER TABLE docs CONVERT TO CHARACTER SET utf8mb4 COLLATE utf8mb4_{collation}")
    agrees(f"with the collation {collation}", 30)
near("CREATE TABLE other LIKE docs")
near("INSERT INTO other SELECT c, id + 1, b, a FROM docs")
near("RENAME TABLE docs TO gone, other TO docs")
agrees("after another table took its name")
cluster.backup("words", f"{directory}/words.db")
near("DELETE FROM docs")
near("INSERT INTO docs (id, a) VALUES (1, 'fresh'), (2, 'lamp')")
agrees("after all rows were deleted")
near("TRUNCATE docs")
agrees("after TRUNCATE")
cluster.run("restore", f"{directory}/words.db", "-d", "restored", "--yes")
near, far = sessions("restored")
agrees("after a restore")
