"""A multi-valued index gives the rows that a scan does, whatever changes the table, and reads few others."""
import random
import sys

from cluster import Cluster, attempt, check, eventually

drover, ini, base_port, directory, leader, follower, seed = sys.argv[1:]
cluster = Cluster(drover, ini, base_port)
r = random.Random(int(seed))
cluster.native("CREATE NAMESPACE members")
ROWS = 600
NUMBERS = "0 -0.0 1 1.0 2 3 4e0 -5 9007199254740992 9007199254740993 true".split() + ['"1"', '"3"']
STRINGS = ['"a"', '"A"', '"a "', '"é"', r'"\\u00e9"', '""', r'"q\\""', '"1"', "1", "false"]
ARRAYS = {"doc->'$.n'": NUMBERS, "JSON_EXTRACT(doc, '$.n')": NUMBERS, "doc->'$.o[*].k'": NUMBERS,
          "tags": STRINGS}


def session(node):
    eventually(lambda: cluster.mysql("members", node=int(node))("SELECT 1"), [(1,)])
    run = cluster.mysql("members", node=int(node))
    run("SET drover_read_consistency = linearizable")
    return run


def some(values, most=3):
    return "[" + ",".join(r.sample(values, r.randint(0, most))) + "]"


def row(i):
    """Every row has 7 in doc.n, and one has each number from 1000 on."""
    n, tags = some(NUMBERS, 1)[1:-1], r.choice([some(STRINGS, 2), r.choice(STRINGS)])
    doc = f"""{{"n": [7, {1000 + i}{n and ","}{n}], "o": [{{"k": {r.choice(NUMBERS)}}}]}}"""
    tags = r.choice(["NULL", f"'{tags}'"])
    return f"({i}, {i % 100}, '{doc}', {tags}, 'x')"


def condition():
    array, values = r.choice(list(ARRAYS.items()))
    one = r.choice(values).replace('"', "'").replace(r"\\'", '"')
    wanted = r.choice([some(values), some(values), r.choice(values), "[[1]]", '{"k": 1}', "[null]", "[1"])
    wanted = r.choice(["'{}'", "CAST('{}' AS JSON)"]).format(wanted)
    return r.choice([f"{one} MEMBER OF ({array})", f"JSON_CONTAINS({array}, {wanted})",
                     f"JSON_OVERLAPS({array}, {wanted})", f"JSON_OVERLAPS({wanted}, {array})",
                     f"JSON_CONTAINS({wanted}, {array})", f"JSON_CONTAINS(doc, {wanted}, '$.n')",
                     f"JSON_CONTAINS({array}, JSON_ARRAY({one}))", f"NULL MEMBER OF ({array})",
                     f"NOT {one} MEMBER OF ({array})"])


def differences(run, n):
    """IS TRUE hides a condition from the index."""
    searches = [condition() for _ in range(n)] + [f"{i} MEMBER OF (doc->'$.n')" for i in (555, 556, 1003)]
    query = "SELECT id FROM p WHERE {} ORDER BY id".format
    return [s for s in searches if run(query(s)) != run(query(f"({s}) IS TRUE"))]


def examined(run, test, rest=""):
    """Each row that is read raises one warning."""
    run(f"SELECT id FROM p WHERE word + 0 = 0 AND {test} {rest}")
    return run("SELECT @@warning_count")[0][0]


def agrees(name, n=5):
    check(f"the index is right {name}, seed {seed}",
          [(examined(run, "1001 MEMBER OF (doc->'$.n')"), differences(run, n)) for run in (near, far)],
          [(1, [])] * 2)


near, far = session(leader), session(follower)
near("CREATE TABLE p (id INT PRIMARY KEY, shop INT, doc JSON, tags JSON, word VARCHAR(9), KEY (shop))")
near("INSERT INTO p VALUES " + ",".join(row(i) for i in range(ROWS)))
check("without a key all rows are read", examined(far, "1001 MEMBER OF (doc->'$.n')"), ROWS)
near("ALTER TABLE p ADD KEY n ((CAST(doc->'$.n' AS SIGNED ARRAY))), "
     "ADD KEY o (shop, (CAST(JSON_EXTRACT(doc, '$.o[*].k') AS SIGNED ARRAY))), "
     "ADD KEY tags ((CAST(tags AS CHAR(9) ARRAY)))")
check("a key that can be searched raises no warning", near("SHOW WARNINGS"), [])
agrees("after it was added", 100)
near(r"""INSERT INTO p VALUES (-2, 0, '{"n": [7, -0.0, 6.0]}', '["\\u00fc"]', 'x')""")
check("equal values are found however they are spelled",
      far("""SELECT id FROM p WHERE JSON_CONTAINS(doc->'$.n', '[0, 6]') AND 'ü' MEMBER OF (tags)"""), [(-2,)])

far("SET @wanted = 1002")
for test, rows in [("JSON_CONTAINS(doc->'$.n', '[7, 1002]')", 1), ("JSON_CONTAINS(doc, '1002', '$.n')", 1),
                   ("JSON_OVERLAPS('[1002, 1003, 999]', doc->'$.n')", 2), ("'b' MEMBER OF (tags)", 0),
                   ("JSON_OVERLAPS(doc->'$.n', CAST('[1002, 1003]' AS JSON))", 2),
                   ("@wanted MEMBER OF (JSON_EXTRACT(doc, '$.n'))", 1),
                   ("7 MEMBER OF (doc->'$.n') AND shop = 3", ROWS // 100)]:
    check(f"{test} reads {rows} rows", examined(far, test), rows)
check("a LIMIT stops the search for a frequent member",
      examined(far, "7 MEMBER OF (doc->'$.n')", "LIMIT 2"), 2)
far("""PREPARE s FROM "SELECT id FROM p WHERE word + 0 = 0 AND ? MEMBER OF (doc->'$.n')" """)
check("a parameter is searched for", [far("EXECUTE s USING @wanted"), far("SELECT @@warning_count")],
      [[(2,)], [(1,)]])
for tables in ("p a LEFT JOIN p ON p.id = a.id", "p a JOIN (p JOIN p b ON b.id = p.id) ON p.id = a.id"):
    check(f"a search in {tables}",
          attempt(far, f"SELECT a.id FROM {tables} WHERE 1002 MEMBER OF (p.doc->'$.n')"), [(2,)])
near("CREATE TEMPORARY TABLE p (id INT, doc JSON, KEY ((CAST(doc->'$.n' AS SIGNED ARRAY))))")
near("""INSERT INTO p VALUES (-1, '{"n": [1002]}')""")
check("a temporary table of the same name has its own rows",
      near("SELECT id FROM p WHERE 1002 MEMBER OF (doc->'$.n')"), [(-1,)])
near("DROP TEMPORARY TABLE p")

near("""UPDATE p SET doc = '{"n": [555]}' WHERE id = 3""")
far("""REPLACE INTO p VALUES (4, 1, '{"n": 555}', NULL, 'x'), (-7, 1, '{"n": [555, 555]}', NULL, 'x')""")
near("UPDATE p SET id = 9000 WHERE id = 4")
near("DELETE FROM p WHERE id BETWEEN 500 AND 600")
check("it finds the changed rows", far("SELECT id FROM p WHERE 555 MEMBER OF (doc->'$.n') ORDER BY id"),
      [(-7,), (3,), (9000,)])
agrees("after UPDATE, REPLACE and DELETE")
cluster.native("""UPDATE p SET doc = '{"n": [555], "n": [556]}' WHERE id = 9""", "members")
agrees("after SQLite's dialect has stored a key twice")

for name, node in (("leader", leader), ("follower", follower)):
    old = session(node)
    old("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ")
    old("BEGIN")
    before = old("SELECT id FROM p WHERE 555 MEMBER OF (doc->'$.n') ORDER BY id")
    near("UPDATE p SET doc = JSON_OBJECT('n', IF(555 MEMBER OF (doc->'$.n'), 556, 555)) WHERE id IN (3, 12)")
    agrees(f"beside a transaction on the {name}")
    check(f"and in its snapshot on the {name}",
          [old("SELECT id FROM p WHERE 555 MEMBER OF (doc->'$.n') ORDER BY id"), differences(old, 5)],
          [before, []])
    old("""UPDATE p SET doc = '{"n": [557]}' WHERE id = 11""")
    check(f"which finds its own row on the {name}", old("SELECT id FROM p WHERE 557 MEMBER OF (doc->'$.n')"),
          [(11,)])
    old("ROLLBACK")
    agrees(f"after its end on the {name}")

near("ALTER TABLE p ADD c INT FIRST, MODIFY tags JSON FIRST")
agrees("after ALTER TABLE")
near("CREATE TABLE other LIKE p")
near("INSERT INTO other (id, doc, tags, word) SELECT id + 1, doc, tags, word FROM p")
near("RENAME TABLE p TO gone, other TO p")
agrees("after another table took its name")
near("DROP INDEX n ON p")
check("a key that was dropped is not used", examined(near, "1001 MEMBER OF (doc->'$.n')"),
      near("SELECT COUNT(*) FROM p")[0][0])
