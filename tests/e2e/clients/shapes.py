"""Statements of any size. SHAPES maps a name to a function of n that returns SQL of a length linear in n.

A shape may return a list: all but its last statement prepare for that one. They run in the database of
SCHEMA. Those in SQLITE are also valid in SQLite's dialect, for the other protocols. Those in EXPANDING are
short, but stand for 2 ** n parts.
"""

SCHEMA = ["CREATE TABLE t(id INT PRIMARY KEY, a INT, s VARCHAR(40), d DECIMAL(12,2), at DATETIME, KEY(a))",
          "INSERT INTO t VALUES (1, 1, 'x1', 1.5, '2020-01-01'), (2, 7, 'x7', 2.5, '2021-01-01')",
          "CREATE TABLE u(id INT PRIMARY KEY, a INT, s VARCHAR(40))",
          "CREATE FUNCTION twice(x INT) RETURNS INT DETERMINISTIC RETURN 2 * x"]


def each(n, part, between=", "):
    return between.join(part.replace("#", str(i)) for i in range(1, n + 1))


def balanced(n, part, between):
    """The same in nested groups, so that no limit on depth or on the length of a list applies."""
    parts = [part.replace("#", str(i)) for i in range(1, n + 1)]
    while len(parts) > 1:
        parts = ["(" + between.join(parts[i:i + 8]) + ")" for i in range(0, len(parts), 8)]
    return parts[0]


def where(condition):
    return "SELECT id FROM t WHERE " + condition


def routine(body, declared=""):
    return ["DROP PROCEDURE IF EXISTS p",
            f"CREATE PROCEDURE p() BEGIN DECLARE x INT DEFAULT 0; {declared} {body} END"]


def new_table(columns):
    return ["DROP TABLE IF EXISTS w", f"CREATE TABLE w(id INT PRIMARY KEY, {columns})"]


SQLITE = {
    "or_tree": lambda n: where(balanced(n, "a = #", " OR ")),
    "and_tree": lambda n: where(balanced(n, "a <> -#", " AND ")),
    "sum_tree": lambda n: f"SELECT {balanced(n, 'a * #', ' + ')} FROM t",
    "in_numbers": lambda n: where(f"a IN ({each(n, '#')})"),
    "in_strings": lambda n: where("s IN (" + each(n, "'x#'") + ")"),
    "in_columns": lambda n: where(f"7 IN ({each(n, 'a + #')})"),
    "case_simple": lambda n: f"SELECT CASE a {each(n, 'WHEN # THEN #', ' ')} END FROM t",
    "case_searched": lambda n: "SELECT CASE " + each(n, "WHEN a = # THEN 'v#'", " ") + " END FROM t",
    "case_update": lambda n: "UPDATE u SET s = CASE id " + each(n, "WHEN # THEN 'v#'", " ") + " END",
    "insert_rows": lambda n: ["DELETE FROM u", "INSERT INTO u VALUES " + each(n, "(#, #, 'v#')")],
    "insert_expressions": lambda n:
        ["DELETE FROM u", "INSERT INTO u VALUES " + each(n, "(#, # + 1, lower('V#'))")],
    "replace_rows": lambda n: "REPLACE INTO u VALUES " + each(n, "(#, #, 'v#')"),
    "subqueries": lambda n: where(balanced(n // 8, "a = (SELECT max(a) + # FROM u)", " OR ")),
    "ctes": lambda n: f"WITH {each(n // 8, 'c# AS (SELECT # x)')} SELECT * FROM c1",
    "script": lambda n: each(n // 8, "SELECT #", "; "),
    "comments": lambda n: "SELECT " + each(n, "/* # */", " ") + " 1",
    "long_string": lambda n: "SELECT length('" + each(n, "it''s #; ") + "')",
    "semicolons": lambda n: "; " * n + "SELECT 1",
}

SHAPES = dict(SQLITE, **{
    "or_numbers": lambda n: where(each(n, "a = #", " OR ")),
    "or_strings": lambda n: where(each(n, "s = 'x#'", " OR ")),
    "or_pairs": lambda n: where(each(n, "(a = # AND s = 'x#')", " OR ")),
    "or_ranges": lambda n: where(each(n, "a BETWEEN #0 AND #5", " OR ")),
    "or_like": lambda n: where(each(n, "s LIKE 'x#%'", " OR ")),
    "or_dates": lambda n: where(each(n, "at = '2020-01-01' + INTERVAL # DAY", " OR ")),
    "and_numbers": lambda n: where(each(n, "a <> -#", " AND ")),
    "or_update": lambda n: "UPDATE u SET a = a + 1 WHERE " + each(n, "id = #", " OR "),
    "or_delete": lambda n: "DELETE FROM u WHERE " + each(n, "id = -#", " OR "),
    "or_having": lambda n: "SELECT a FROM t GROUP BY a HAVING " + each(n, "sum(id) = #", " OR "),
    "or_join": lambda n: "SELECT t.id FROM t JOIN u ON " + each(n, "t.a = u.a + #", " OR "),
    "in_decimals": lambda n: where(f"d IN ({each(n, '#.5')})"),
    "in_mixed": lambda n: where("a IN (" + each(n, "#, '#'") + ")"),
    "in_rows": lambda n: where("(a, s) IN (" + each(n, "(#, 'x#')") + ")"),
    "case_grouped": lambda n: "SELECT CASE a {0} END, count(*) FROM t GROUP BY CASE a {0} END".format(
        each(n, "WHEN # THEN #", " ")),
    "aggregates": lambda n: f"SELECT {balanced(n // 8, 'sum(a + #)', ' + ')} FROM t",
    "concat": lambda n: "SELECT concat(" + each(n, "s, 'x#'") + ") FROM t",
    "coalesce": lambda n: f"SELECT coalesce({each(n, 'a + #')}) FROM t",
    "field": lambda n: f"SELECT id FROM t ORDER BY field(a, {each(n, '#')})",
    "json_array": lambda n: f"SELECT json_length(json_array({each(n, '#')}))",
    "stored_functions": lambda n: where(balanced(n // 8, "a = twice(#)", " OR ")),
    "columns": lambda n: f"SELECT {each(n, 'a + # AS c#')} FROM t",
    "derived_columns": lambda n: f"SELECT {each(n, 'c#')} FROM (SELECT {each(n, 'a + # AS c#')} FROM t) x",
    "order_by": lambda n: f"SELECT id FROM t ORDER BY {each(n, 'a + #')}",
    "group_by": lambda n: f"SELECT {each(n, 'a + #')} FROM t GROUP BY {each(n, 'a + #')}",
    "windows": lambda n: f"SELECT {each(n // 8, 'sum(a) OVER (ORDER BY id + #)')} FROM t",
    "unions": lambda n: each(n, "SELECT # x", " UNION ALL "),
    "unions_distinct": lambda n: each(n // 8, "SELECT a + # FROM t", " UNION "),
    "values": lambda n: "SELECT count(*) FROM (VALUES " + each(n, "ROW(#, 'v#')") + ") v",
    "joins": lambda n: "SELECT 1 FROM t " + each(n, "JOIN t t# ON t#.id = t.id", " "),
    "nested": lambda n: "SELECT * FROM (" * n + "SELECT 1" + ") x" * n,
    "upsert_rows": lambda n: "INSERT INTO u VALUES " + each(n, "(#, #, 'v#')") +
    " ON DUPLICATE KEY UPDATE a = VALUES(a)",
    "ignore_rows": lambda n: "INSERT IGNORE INTO u VALUES " + each(n, "(#, 'a#', 'v#')"),
    "assignments": lambda n: "UPDATE u SET " + each(n, "a = #") + " WHERE id = 0",
    "set_variables": lambda n: "SET " + each(n, "@v# = #"),
    "assigned_variables": lambda n: "SELECT " + balanced(n // 8, "(@v := a + #)", " + ") + " FROM t",
    "session_script": lambda n: each(n, "SET autocommit = 1", "; "),
    "empty_script": lambda n: each(n, "COMMIT", "; "),
    "parameters": lambda n: "PREPARE q FROM '" + where(f"a IN ({each(n, '?')})") + "'",
    "or_parameters": lambda n: "PREPARE q FROM '" + where(each(n, "a = ?", " OR ")) + "'",
    "routine": lambda n: routine(each(n, "SET x = x + #;", " ")),
    "routine_call": lambda n: routine(each(n // 8, "IF x < 0 THEN SET x = #; END IF;", " ")) + ["CALL p()"],
    "routine_variables": lambda n: routine("SET x = 1;", each(n, "DECLARE v# INT;", " ")),
    "trigger": lambda n: new_table("a INT") + [
        "CREATE TRIGGER g BEFORE INSERT ON w FOR EACH ROW BEGIN " +
        each(n // 8, "SET NEW.a = NEW.a + #;", " ") + " END"],
    "view": lambda n: "CREATE OR REPLACE VIEW v AS " + where(each(n, "a = #", " OR ")),
    "table_columns": lambda n: new_table(each(n, "c# INT")),
    "table_keys": lambda n: new_table("a INT, " + each(n, "KEY k#(a)")),
    "table_checks": lambda n: new_table("a INT, " + each(n // 8, "CHECK (a <> #)")),
    "table_enum": lambda n: new_table("e ENUM(" + each(n, "'v#'") + ")"),
    "alter_columns": lambda n: new_table("a INT") + ["ALTER TABLE w " + each(n, "ADD c# INT")],
    "drop_tables": lambda n: "DROP TABLE IF EXISTS " + each(n, "n#"),
    "syntax_error": lambda n: where(each(n, "a = #", "\nOR ")) + " OR OR",
    "sqlite_dialect": lambda n: where(balanced(n, "a = #", " OR ") + " AND s GLOB 'x*'"),
})


def doubled(n, first, step):
    """`step` has {0} for what is defined so far."""
    for _ in range(n):
        first = step.format(first)
    return first


def views(n):
    steps = [f"VIEW v{i + 1} AS SELECT a.x FROM v{i} a JOIN v{i} b LIMIT 1" for i in range(n)]
    return ["CREATE OR REPLACE " + v for v in ["VIEW v0 AS SELECT 1 x", *steps]] + [f"SELECT * FROM v{n}"]


EXPANDING = {
    "doubling_ctes": lambda n: "WITH c0 AS (SELECT 1 x), " + ", ".join(
        f"c{i + 1} AS (SELECT (SELECT x FROM c{i}) + (SELECT x FROM c{i}) x)" for i in range(n)) +
    f" SELECT x FROM c{n}",
    "doubling_columns": lambda n: doubled(n, "SELECT a x FROM t", "SELECT x + x x FROM ({0}) d"),
    "doubling_operands": lambda n: "SELECT " + doubled(n, "a", "nullif({0}, s) BETWEEN d AND s") + " FROM t",
    "doubling_cases": lambda n: "SELECT " + doubled(n, "s", "CASE {0} WHEN 1 THEN s WHEN 'a' THEN s END") +
    " FROM t",
    "doubling_subqueries": lambda n: doubled(n, "SELECT a FROM t", "SELECT a FROM t WHERE a > ALL ({0})"),
    "doubling_views": views,
}
