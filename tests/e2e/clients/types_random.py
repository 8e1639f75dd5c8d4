"""Prints random statements on geometry, multi-valued indexes and full-text search, for recorded.py.

Usage: types_random.py SEED ROUNDS
"""
import json
import random
import sys

r = random.Random(int(sys.argv[1]))
KINDS = "POINT LINESTRING POLYGON MULTIPOINT MULTILINESTRING MULTIPOLYGON GEOMETRYCOLLECTION".split()
WORDS = "lamp lamps lampshade oakwood table tablecloth chair café ёлка 2024 stool shelf".split()
MEMBERS = {"CHAR(4)": ["a", "A", "éééé", "ab", "", "1"], "SIGNED": [0, 1, -1, 7, 2**63 - 1],
           "UNSIGNED": [0, 1, 7, 2**64 - 1], "DECIMAL(6,2)": [0, 1, 1.5, -2.25, 100]}


def some(make, least, most, between=","):
    return between.join(make() for _ in range(r.randint(least, most)))


def number():
    return r.choice([str(r.randint(-90, 90))] * 4 + [f"{r.uniform(-93, 93):.4f}", f"1.5e-{r.randint(0, 9)}"])


def pair():
    return f"{number()} {number()}"


def ring():
    first = pair()
    return f"({first},{some(pair, 2, 3)},{first})"


def body(kind):
    if kind.startswith("MULTI"):
        return f"({some(lambda: body(kind[5:]), 1, 2)})"
    make, least, most = {"POINT": (pair, 1, 1), "LINESTRING": (pair, 2, 3), "POLYGON": (ring, 1, 2),
                         "GEOMETRYCOLLECTION": (lambda: wkt(r.choice(KINDS)), 0, 2)}[kind]
    return f"({some(make, least, most)})"


def wkt(kind):
    return r.choice([kind, kind.lower() + " "]) + body(kind)


def geometry():
    kind, srid = r.choice(KINDS), r.choice([0, 4326, 4326, 4269, 3857])

    def value(of):
        text = wkt(of if r.random() < 0.9 else r.choice(KINDS))
        if r.random() < 0.15:
            at = r.randrange(len(text))
            text = text[:at] + r.choice(["", " ", ",", "(", ")", "x"]) + text[at + 1:]
        return f"ST_GeomFromText('{text}', {srid if r.random() < 0.9 else 0}{order()})"

    def order():
        return r.choice(["", "", ", 'axis-order=long-lat'", ", 'axis-order=lat-long'"])

    yield f"CREATE TABLE t (id INT, g {r.choice([kind, 'GEOMETRY'])}{r.choice(['', f' SRID {srid}'])})"
    for i in range(4):
        yield f"INSERT INTO t VALUES ({i}, {value(kind)})"
    yield f"SELECT id, CRC32(g), ST_SRID(g), ST_AsText(g{order()}) FROM t"
    yield f"SELECT id, CRC32(ST_GeomFromWKB(ST_AsBinary(g{order()}), {srid}{order()})) FROM t"
    axes = ["X", "Y", "Latitude", "Longitude"]
    for name in axes:  # MySQL's last digits suffer from a conversion to radians
        point = r.choice([value("POINT"), f"ST_{r.choice(axes)}({value('POINT')}, {number()})"])
        yield f"SELECT ROUND(ST_{name}({point}), 11)"
    yield (f"SELECT ROUND(ST_Distance_Sphere({value('MULTIPOINT')}, "
           f"ST_SRID(POINT({number()}, {r.randint(-90, 90)}), {srid}){r.choice(['', ', 1000'])}), 3)")


def arrays():
    kind = r.choice(list(MEMBERS))

    def array(least, others=()):
        return json.dumps(r.choices(MEMBERS[kind] * 6 + list(others), k=r.randint(least, 3)),
                          ensure_ascii=False)

    yield f"CREATE TABLE t (id INT, j JSON, KEY k ((CAST(j->'$.a' AS {kind} ARRAY))))"
    for i in range(6):
        yield f"""INSERT INTO t VALUES ({i}, '{{"a": {array(0, [None, [1], "longer", -1000])}}}')"""
    added = r.choice(MEMBERS[kind] + ["longer"])
    yield f"UPDATE t SET j = JSON_ARRAY_APPEND(j, '$.a', {added!r}) WHERE id = 1"
    for condition in (f"{r.choice(MEMBERS[kind])!r} MEMBER OF (j->'$.a')",
                      f"JSON_CONTAINS(j->'$.a', '{array(1)}')",
                      f"JSON_OVERLAPS(j->'$.a', CAST('{array(1)}' AS JSON))"):
        yield f"SELECT id FROM t WHERE {r.choice(['', '', 'NOT '])}{condition}"


def search(myisam):
    """Avoids MySQL's faults. InnoDB drops a * after a phrase, can ignore + and - beside a group or
    before a phrase, and repeats > < ~ for each word with a prefix. MyISAM finds phrases inside words.
    """
    words = r.sample(WORDS, len(WORDS))
    extra = r.choice(["prefix", "stop word"] if myisam else ["prefix", "stop word", "phrase", "group"])
    required = r.random() < 0.5

    def term(nested=False):
        sign = r.choice(["", "", "", "+", "+", "-", ">", "<", "~"])
        if extra == "group" and not nested:
            sign = "+" if required else sign.strip("+-")
        if nested or r.random() < 0.5:
            return (sign.strip("+-~") if nested and required else sign) + words.pop()
        if extra == "group":
            return f"{sign}({term(True)} {term(True)})"
        if extra == "phrase":
            return f'{sign.strip("+")}"{words.pop()} {words.pop()}"'
        return f"{sign.strip('<>~')}{words.pop()}*" if extra == "prefix" else f"{sign}the"
    return some(term, 1, 3, " ")


def fulltext():
    myisam = r.random() < 0.25

    def text():  # InnoDB can miss a phrase after an empty column
        return some(lambda: r.choice(WORDS + WORDS[:5] + ["the", "LAMP"]), 1, 5, " ")

    yield f"CREATE TABLE t (id INT PRIMARY KEY, a TEXT, b TEXT) ENGINE = {'MyISAM' if myisam else 'InnoDB'}"
    # Among ten rows, a word of one row weighs 1, which < would cancel. MySQL then drops the match.
    rows = ",".join(f"({i}, '{text()}', '{text()}')" for i in range(r.randint(3, 8)))
    yield f"INSERT INTO t VALUES {rows}, (10, '{' '.join(WORDS)}', NULL)"
    if not myisam:
        yield "ALTER TABLE t ADD FULLTEXT (a, b); ANALYZE TABLE t; DO 0"
    for _ in range(10):
        mode = " IN BOOLEAN MODE" if myisam or r.random() < 0.7 else ""
        match = f"MATCH (a, b) AGAINST ('{search(myisam)}'{mode})"
        yield (f"SELECT id, ROUND({match}, 4) FROM t WHERE {match}" +
               r.choice(["", "", " > 0", " LIMIT 2"]))


for _ in range(int(sys.argv[2])):
    for subject in geometry, arrays, fulltext:
        print(*subject(), "DROP TABLE t", sep="\n")
