"""Runs the statements of rewrite_cases.py, and checks either their results or their plans."""
import re
import sys

from cluster import Cluster, attempt, check, check_error
from rewrite_cases import CASES, LARGE_ROWS, PLANS, PROBES, ROWS, SEARCHES, TABLES, outcome


def rules_fired(run):
    return run("SHOW SESSION STATUS LIKE 'Last_query_rewrites'")[0][1].split(",")


def check_results(run):
    for sql in ROWS:
        run(sql)
    for rule, cases in CASES.items():
        for fires, sql, rows in cases:
            fired = []
            run("SET drover_rewrites = OFF")
            without = attempt(outcome, run, sql)
            run("SET drover_rewrites = ON")
            got = attempt(outcome, run, sql, lambda: fired.extend(rules_fired(run)))
            check(f"{rule}: {' '.join(sql.split()):.200}",
                  {"on": got, "off": without, "fires": None if fires is None else rule in fired},
                  {"on": rows, "off": rows, "fires": fires})


def check_locks(run, other):
    """As in MySQL, a write shares the row of a subquery that makes its condition true."""
    for sql in ("UPDATE buyer SET city = 'x' WHERE id = 3 AND id IN (SELECT buyer FROM sale)",
                "DELETE FROM line WHERE id = 23 AND sale IN (SELECT id FROM sale)",
                "DELETE FROM line WHERE EXISTS (SELECT 1 FROM sale s WHERE s.id = line.sale AND s.buyer = 3)",
                "INSERT INTO line SELECT 9, 1, 1 FROM buyer WHERE id = 3 AND id IN (SELECT buyer FROM sale)"):
        run("BEGIN")
        run(sql)
        check_error(f"a row of the subquery is locked: {sql}",
                    attempt(other, "SELECT * FROM sale WHERE id = 13 FOR UPDATE NOWAIT"), r"^\((1205|3572),")
        run("ROLLBACK")


def check_schema_changes(run, other):
    """A cached plan or a prepared statement must not rely on a constraint that has been dropped."""
    queries = {  # the rule, and the values before and after the change
        "SELECT code FROM tag GROUP BY code ORDER BY code DESC LIMIT 5": ("drop_grouping", [1], [1]),
        "SELECT id FROM tag WHERE (id, owner) NOT IN (SELECT next, code FROM tag)":
            ("row_not_in", [1], [1]),
        "SELECT a.id FROM tag a LEFT JOIN tag b ON b.next = a.next WHERE b.owner IS NULL":
            ("anti_join", [], [1, 2]),
    }

    def values(sql):
        return sorted(int(value) for value, in run(sql))

    run("SET drover_rewrites = ON")
    run("""CREATE TABLE tag(id INT PRIMARY KEY, code INT NOT NULL, owner INT NOT NULL,
        next INT NOT NULL DEFAULT 2, UNIQUE KEY one(code), KEY (next))""")
    run("INSERT INTO tag (id, code, owner) VALUES (1, 1, 1)")
    for sql, (rule, before, _) in queries.items():
        run(f"PREPARE {rule} FROM '{sql}'")
        check(f"{rule} relies on a constraint",
              (values(f"EXECUTE {rule}"), values(sql), rule in rules_fired(run)), (before, before, True))
    other("ALTER TABLE tag DROP KEY one, MODIFY owner INT")
    other("INSERT INTO tag (id, code, owner) VALUES (2, 1, NULL)")
    for sql, (rule, _, after) in queries.items():
        check(f"{rule} notices that it is gone", (values(f"EXECUTE {rule}"), values(sql)), (after, after))


def check_row_not_in(run):
    """The rule leaves the steps of the plan as they are. Both tables have five rows."""
    sql = "EXPLAIN ANALYZE SELECT id FROM sale WHERE (id, tries) NOT IN (SELECT sale, id FROM line)"
    reads_once = {}
    for setting in "OFF", "ON":
        run(f"SET drover_rewrites = {setting}")
        reads_once[setting] = int(re.search(r"rows examined=(\d+)", run(sql)[0][0])[1]) <= 10
    check("row_not_in examines each row once", reads_once, {"OFF": False, "ON": True})


def check_plans(run):
    for sql in LARGE_ROWS:
        run(sql)
    for rule, (sql, slow_step) in PLANS.items():
        has_step = {}
        for setting in "OFF", "ON":
            run(f"SET drover_rewrites = {setting}")
            plan = str(run("EXPLAIN FORMAT=JSON " + sql))
            has_step[setting] = bool(re.search(slow_step, plan))
        check(f"{rule} avoids {slow_step}", has_step, {"OFF": True, "ON": False})
    plan = str(run("""EXPLAIN FORMAT=JSON SELECT s.code FROM sale x
                   LEFT JOIN (sale s JOIN line l ON l.sale = s.id AND l.id = 5) ON s.tries = x.tries"""))
    check("a flattened join begins with a unique key that has a constant",
          re.findall(r"SEARCH (\w+) [^']*rowid=\?\) LEFT-JOIN", plan), ["l", "s"])


def check_expression_joins(run):
    """If the second table were searched by its own condition, all pairs of rows would be compared."""
    for own in "s.buyer = 7", "s.id < 30", "s.buyer = 7 OR s.id = 9":
        plan = str(run("EXPLAIN FORMAT=JSON SELECT s.id FROM buyer b JOIN sale s "
                       f"ON LOWER(s.code) = LOWER(b.city) WHERE {own}"))
        check(f"a join on expressions looks up its rows despite {own}",
              bool(re.search(r"SCAN b.* keys.*SEARCH s USING INTEGER PRIMARY KEY \(rowid=", plan)), True)


def check_expression_keys(run):
    joins = {"DATE(x.added) = DATE(y.added)": "k=?", "x.id + 1 = y.id + 2 AND x.grams = y.grams": "=? AND k"}
    for condition, index in joins.items():
        plan = str(run("EXPLAIN FORMAT=JSON SELECT x.id FROM article x JOIN article y ON " + condition))
        check(f"the temporary index serves {condition}", index in plan, True)


def check_uncommon_values(run):
    """If SQLite took a tenth of the rows for rare, it would read all of them in each loop of a join."""
    run("UPDATE line SET article = NULL WHERE id % 10")
    run("ANALYZE TABLE line")
    plan = str(run("""EXPLAIN FORMAT=JSON SELECT SUM(a.sale + b.sale + c.grams) FROM line a
                   JOIN article c ON c.id = a.article JOIN line b ON b.article = c.id
                   WHERE a.article IS NOT NULL"""))
    check("at most one table of a join is searched for IS NOT NULL", plan.count("article>?") <= 1, True)


def check_probes(run):
    for sql, is_correlated in PROBES.items():
        plan = str(run("EXPLAIN FORMAT=JSON " + sql))
        check(f"the subquery runs {'for each row' if is_correlated else 'once'}: {' '.join(sql.split())}",
              plan.count("CORRELATED LIST"), int(is_correlated))


def check_searches(run):
    for sql in SEARCHES:
        scanned = re.findall(r"SCAN (?!d\b|\(subquery)\w+", str(run("EXPLAIN FORMAT=JSON " + sql)))
        check(f"no table is scanned: {' '.join(sql.split())}", scanned, [])


drover, ini, base_port, directory, part = sys.argv[1:]
cluster = Cluster(drover, ini, base_port)
session = cluster.mysql("main")
for statement in TABLES:
    session(statement)
if part == "results":
    check_results(session)
    check_row_not_in(session)
    check_locks(session, cluster.mysql("main"))
    check_schema_changes(session, cluster.mysql("main"))
else:
    check_plans(session)
    check_expression_joins(session)
    check_expression_keys(session)
    check_uncommon_values(session)
    check_probes(session)
    check_searches(session)
