"""Queries that are rewritten for their keys: each shape searches an index, and random ones give the same
results as on a table without keys."""
import datetime
import random
import re
import sys

from cluster import Cluster, attempt, check

drover, ini, base_port, directory, node, seed, queries = sys.argv[1:]
cluster = Cluster(drover, ini, base_port)
run = cluster.mysql("main", node=int(node))
r = random.Random(int(seed))
ZONES = ["+00:00", "+05:30", "-11:00", "Europe/Berlin", "Australia/Lord_Howe"]
COLUMNS = """id INT PRIMARY KEY, shop INT, n INT, price DECIMAL(8,2), wide DECIMAL(30,10),
             big BIGINT UNSIGNED, mid DECIMAL(20,4), kind ENUM('z','m','a','never'),
             word VARCHAR(9) COLLATE utf8mb4_general_ci,
             at TIMESTAMP NULL, stamp TIMESTAMP(3) NOT NULL DEFAULT 0, day DATE"""
KEYS = "shop;shop,price;shop,at;n;price;wide;big;mid;kind;kind,n;word;word,day;at;stamp;day"


def time():
    """Around the hours that the zones repeat and skip."""
    change = r.choice([(2024, 10, 27, 1), (2024, 10, 27, 1), (2024, 4, 6, 15), (2024, 3, 31, 1)])
    return datetime.datetime(*change) + datetime.timedelta(minutes=r.randint(-90, 50))


VALUES = {
    "shop": lambda: r.choice([1] * 40 + [2, 2, 3]),
    "n": lambda: r.randint(-300, 300),
    "price": lambda: f"{r.randint(-500, 5000) / 4:.2f}",
    "wide": lambda: f"{r.randint(-99, 99) * 10 ** 15}.{r.randrange(10 ** 10):010}",
    "big": lambda: r.choice([0, 2 ** 63 - 20, 2 ** 64 - 41]) + r.randrange(40),
    "mid": lambda: f"{r.choice([0, 1, -1]) * 10 ** 15 + r.randrange(50)}.{r.randrange(3):04}",
    "kind": lambda: r.choice(["'z'"] + ["'m'"] * 90 + ["'a'"] * 30),
    "word": lambda: r.choice(["'ab'", "'Ab'", "'äb '", "'b'", "'_'", "'Zoë'", "'zoe'", "''"]),
    "at": lambda: f"'{time()}'",
    "stamp": lambda: f"'{time()}.{r.randrange(3)}'",
    "day": lambda: f"'2024-02-{r.randint(1, 29):02}'",
}


def fill(rows):
    """t has keys and u has none."""
    run("SET time_zone = '+00:00'")
    run("DROP TABLE IF EXISTS t, u")
    run(f"CREATE TABLE t ({COLUMNS}, {','.join(f'KEY ({key})' for key in KEYS.split(';'))})")
    run(f"CREATE TABLE u ({COLUMNS})")
    for i in range(0, rows, 500):
        run(f"INSERT INTO t (id, {','.join(VALUES)}) VALUES " + ",".join(
            "(%d,%s)" % (k, ",".join("NULL" if r.random() < 0.004 and c != "stamp" else str(value())
                                     for c, value in VALUES.items())) for k in range(i, min(i + 500, rows))))
    run("UPDATE IGNORE t SET kind = 'other', stamp = 0 WHERE id % 1000 = 2")
    run("INSERT IGNORE INTO u SELECT * FROM t")
    run("ANALYZE TABLE t, u")


def shown(column):
    """Which spelling stands for equal strings is not defined."""
    return f"FIELD({column}, '', 'ab', 'b', '_', 'zoe')" if "word" in column else column


def condition(c=None):
    c = c if c in VALUES else r.choice(list(VALUES))
    a, b = VALUES[c](), VALUES[c]()
    return r.choice([f"a.{c} = {a}", f"a.{c} > {a}", f"{a} >= a.{c}", f"a.{c} BETWEEN {a} AND {b}",
                     f"a.{c} IN ({a}, {b})", f"a.{c} IS NULL", f"a.{c} <> {a}", "a.shop = 1", "a.id % 7 = 0",
                     "a.word LIKE 'z%'"])


def where(*more):
    parts = [condition() for _ in range(r.choice([0, 0, 1, 1, 2, 3]))] + list(more)
    return " WHERE " + " AND ".join(parts) if parts else ""


def limit():
    return f" LIMIT {r.choice([0, 1, 5, 30, 200])}" + r.choice(["", "", " OFFSET 7", " OFFSET 900"])


def direction():
    return r.choice(["", " DESC"])


def ends(columns):
    return ", ".join(shown(f"{r.choice(['MIN', 'MAX'])}({r.choice(columns)})")
                     for _ in range(r.randint(1, 3)))


def page():
    c = r.choice(list(VALUES) + ["kind", "at", "stamp"] * 3 + ["id"])
    more = r.choice(["", "", f"a.{r.choice(list(VALUES))}{direction()}, "])
    join = r.choice(["", "", "", " JOIN {t} b ON b.id = a.n", " LEFT JOIN {t} b ON b.id = a.n",
                     " RIGHT JOIN {t} b ON b.n = a.id"])
    if join and r.random() < 0.5:
        join += " AND " + condition().replace("a.", r.choice(["a.", "b."]))
    return (f"SELECT a.id, a.{c} FROM {{t}} a{join}{where()} "
            f"ORDER BY {r.choice(['2', 'a.' + c])}{direction()}, {more}a.id{direction()}{limit()}")


def keyset():
    c = r.choice(list(VALUES))
    value, sign, way = VALUES[c](), r.choice("<>"), direction()
    other = r.choice([value, value, VALUES[c]()])
    after = f"(a.{c} {sign} [{value}] OR a.{c} = [{other}] AND id {sign} 700)"
    return f"SELECT id FROM {{t}} a{where(after)} ORDER BY {c}{way}, id{way}{limit()}"


def extremes():
    return f"SELECT {ends(list(VALUES) + ['id'])} FROM {{t}} a{r.choice(['', ' WHERE shop = 2', where()])}"


def groups():
    key, columns = r.choice([("shop", ["price", "at", "id", "shop"]), ("kind", ["n", "id"]), ("day", ["id"]),
                             ("word", ["day", "id", "word"]), ("mid", ["id"])])
    c = columns[0]
    bounds = [condition(r.choice([key, key, c])) for _ in range(r.randint(1, 2))]
    return r.choice([f"SELECT {shown(key)}, {ends(columns)} FROM {{t}} a GROUP BY {key} ORDER BY a.{key}",
                     f"SELECT {shown(key)}, {ends([c])} FROM {{t}} a WHERE {' AND '.join(bounds)} "
                     f"GROUP BY {key} ORDER BY a.{key}",
                     f"SELECT DISTINCT {r.choice(['kind', 'at'])} FROM {{t}} a{where()} ORDER BY 1{limit()}",
                     f"SELECT {shown(key)} FROM {{t}} a GROUP BY {key} "
                     f"HAVING MAX(id) > 1400 ORDER BY a.{key}",
                     f"SELECT COUNT(DISTINCT {key}), {ends(columns)} FROM {{t}} a",
                     f"SELECT COUNT(*) FROM (SELECT DISTINCT {key} FROM {{t}}) a",
                     f"SELECT COUNT(*), {ends(columns)} FROM {{t}} a{where()} GROUP BY {key} ORDER BY {key}"])


def subquery():
    a, b = r.choice([("n", "id"), ("id", "n"), ("big", "big"), ("n", "big"),
                     ("word", "word"), ("id", "shop")])
    inner = " AND ".join(condition() for _ in range(r.randint(1, 2)))
    inner = inner.replace("a.", r.choice(["b.", ""]))
    test = r.choice([f"EXISTS (SELECT 1 FROM {{t}} b WHERE b.{b} = a.{a} AND {inner} AND b.id < 60)",
                     f"a.{a} IN (SELECT {b} FROM {{t}} b WHERE {inner}) AND a.n = 7"])
    return f"SELECT id FROM {{t}} a{where(r.choice(['', '', 'NOT ']) + test)} ORDER BY id"


def results(sql, prepared):
    """The values in brackets may be parameters."""
    values = re.findall(r"\[(.*?)]", sql)
    if not prepared or not values:
        return repr(attempt(run, re.sub(r"[][]", "", sql)))
    run(f"SET @a = {values[0]}, @b = {values[1]}")
    run('PREPARE p FROM "%s"' % re.sub(r"\[.*?]", "?", sql))
    return repr(attempt(run, "EXECUTE p USING @a, @b"))


def compare(name, n):
    wrong = []
    for _ in range(n):
        zone, prepared = r.choice(ZONES), r.random() < 0.5
        sql = r.choice([page, page, keyset, extremes, groups, subquery])()
        run(f"SET time_zone = '{zone}'")
        got, wanted = (results(sql.format(t=t), prepared) for t in "tu")
        if got != wanted or "Rejected" in got:
            wrong.append((zone, prepared, sql, got[:100], wanted[:100]))
    check(f"keys change no results {name}, seed {seed}", wrong, [])


def uses(sql, wanted, zone="+00:00"):
    """The plan has a step that matches, and reads no table from end to end."""
    run(f"SET time_zone = '{zone}'")
    steps = [row[-1] for row in run("EXPLAIN FORMAT=JSON " + sql)]
    good = "SCAN t" not in steps and any(re.search(wanted, step) for step in steps)
    check(f"an index serves {sql} in {zone}", "" if good else steps, "")


fill(0)
compare("in an empty table", int(queries) // 10)
fill(1500)
compare("in a table with statistics", int(queries))
BY_ROWID = "SEARCH t USING INTEGER PRIMARY KEY"
uses("SELECT id, at FROM t ORDER BY at DESC LIMIT 5", "INDEX t.at", "+02:00")
uses("SELECT id, stamp FROM t ORDER BY stamp DESC LIMIT 5", r"INDEX t.stamp \(stamp>", "Europe/Berlin")
uses("SELECT MAX(at) FROM t", "SEARCH t USING COVERING INDEX t.at", "+02:00")
uses("SELECT MAX(at) FROM t", BY_ROWID, "Europe/Berlin")
uses("SELECT MIN(price), MAX(price), MAX(wide) FROM t", BY_ROWID)
uses("SELECT shop, MAX(price) FROM t GROUP BY shop", BY_ROWID)
uses("SELECT COUNT(DISTINCT word) FROM t", BY_ROWID)
uses("SELECT id FROM t ORDER BY kind, id LIMIT 5", r"t.kind.* \(kind=")
uses("SELECT * FROM t WHERE n > 295 ORDER BY id", r"INDEX t.n \(n>")
uses("SELECT * FROM t WHERE n > 5 OR n = 5 AND id > 9 ORDER BY n, id LIMIT 5", r"^SEARCH.*t.n \(n>")
uses("SELECT * FROM t WHERE kind = 'z' AND n > -290", r"\(kind=")
uses("SELECT * FROM t WHERE kind = 'm' AND price > 1240", r"\(price>")
uses("SELECT * FROM t WHERE kind = 'z' ORDER BY day LIMIT 5", r"\(kind=")
uses("SELECT * FROM t WHERE kind = 'm' ORDER BY day LIMIT 5", "INDEX t.day")
uses("SELECT id FROM t WHERE EXISTS (SELECT 1 FROM t b WHERE b.n = t.id AND b.price > 1240)", BY_ROWID)
uses("SELECT id FROM t a WHERE price = 7 AND id IN (SELECT n FROM t WHERE id % 2)", r"SEARCH t .*\(n=")
