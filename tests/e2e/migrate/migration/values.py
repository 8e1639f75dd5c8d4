"""Column types, each with a function that makes a random SQL literal from a generator. Limits are likely."""
import json
import struct

from pymysql.converters import escape_string

CHARACTERS = "aAzZ09 _%'\"\\\0\t\n\r\x1a;?éÅßñœ€łşāЖяΩאعกԱა中國あｱ한😀"
OMITTED = ("binary", "gb18030")  # the first is no text, and drover lacks the second


def quoted(string):
    return f"'{escape_string(string)}'"


def string(rng, length, characters=CHARACTERS):
    return "".join(rng.choices(characters, k=rng.choice((0, 1, length, rng.randint(0, length)))))


def text(length, characters=CHARACTERS):
    return lambda rng: quoted(string(rng, length, characters))


def binary(length):
    return lambda rng: f"x'{string(rng, length, ['00', '20', '27', '5c', '61', '80', 'c3', 'ff'])}'"


def one_of(*choices):
    """A choice is a literal, or a function that makes one."""
    return lambda rng: choice(rng) if callable(choice := rng.choice(choices)) else str(choice)


def integer(low, high):
    return lambda rng: str(rng.choice((low, high, 0, rng.randint(low, high), rng.randint(low, high))))


def decimal(precision, scale):
    def make(rng):
        digits = integer(1, 10**precision - 1)(rng).zfill(precision)
        return f"{rng.choice('+-')}{int(digits[:precision - scale] or 0)}.{digits[precision - scale:] or 0}"
    return make


def real(exponent):
    return lambda rng: f"{rng.uniform(-1, 1) * 10**rng.choice((2, rng.randint(-exponent, exponent))):.17e}"


def clock(rng, digits, hours=23):
    fraction = f".{rng.randrange(10**digits):0{digits}}" if digits else ""
    return f"{rng.choice((0, rng.randint(0, hours)))}:{rng.randrange(60):02}:{rng.randrange(60):02}{fraction}"


def date(rng, first=1000, last=9999):
    return f"{rng.randint(first, last)}-{rng.randint(1, 12)}-{rng.randint(1, 28)}"


def times(digits):
    return {
        f"TIME({digits})": one_of("'-838:59:59'", lambda rng: f"'{clock(rng, digits, 837)}'",
                                  lambda rng: f"'-{clock(rng, digits, 837)}'"),
        f"DATETIME({digits})": one_of(0, "'9999-12-31 23:59:59'",
                                      lambda rng: f"'{date(rng)} {clock(rng, digits)}'"),
        # In New York, the server's zone, an hour of this night occurs twice.
        f"TIMESTAMP({digits})": one_of(0, f"NOW({digits})", "'2021-11-07 06:30:00'",
                                       lambda rng: f"'{date(rng, 1971, 2037)} {clock(rng, digits)}'")}


def document(rng, depth=3):
    kind = rng.randrange(3) if depth else None
    if kind == 0:
        return [document(rng, depth - 1) for _ in range(rng.randrange(4))]
    if kind == 1:
        return {string(rng, 4): document(rng, depth - 1) for _ in range(rng.randrange(4))}
    return rng.choice((None, True, False, -2**63, 2**64 - 1, rng.randint(-70000, 70000), 1.0, rng.random(),
                       float(real(300)(rng)), string(rng, 150)))


def wkb(rng, kind):
    points = [struct.pack("<dd", rng.uniform(-80, 80), rng.uniform(-80, 80)) for _ in range(3)]
    if kind > 3:
        body = struct.pack("<I", 2) + b"".join(wkb(rng, kind - 3) for _ in range(2))
    else:
        ring = struct.pack("<I", 4) + b"".join(points) + points[0]
        body = (points[0], ring, struct.pack("<I", 1) + ring)[kind - 1]
    return struct.pack("<BI", 1, kind) + body


def geometry(*kinds):
    return lambda rng: f"x'00000000{wkb(rng, rng.choice(kinds)).hex()}'"


def members(count):
    return ",".join(f"'m{i}'" for i in range(count))


INTEGERS = {"TINYINT": 8, "SMALLINT": 16, "MEDIUMINT": 24, "INT": 32, "BIGINT": 64}
SHAPES = "POINT LINESTRING POLYGON MULTIPOINT MULTILINESTRING MULTIPOLYGON GEOMETRYCOLLECTION".split()
TYPES = {
    **{name: integer(-2**(bits - 1), 2**(bits - 1) - 1) for name, bits in INTEGERS.items()},
    **{f"{name} UNSIGNED": integer(0, 2**bits - 1) for name, bits in INTEGERS.items()},
    **{f"BIT({bits})": integer(0, 2**bits - 1) for bits in (1, 13, 64)},
    **{f"DECIMAL({p},{s})": decimal(p, s) for p, s in ((4, 4), (10, 2), (15, 7), (19, 0), (65, 30))},
    "INT(6) ZEROFILL": integer(0, 999), "FLOAT": real(37), "DOUBLE": real(307),
    "FLOAT(7,3)": decimal(6, 3), "DOUBLE(12,4)": decimal(12, 4), "YEAR": integer(1901, 2155),
    "DATE": one_of(0, "'2020-00-00'", lambda rng: f"'{date(rng)}'"),
    **times(0), **times(1), **times(4), **times(6),
    "CHAR(5)": text(5), "CHAR(100)": text(100), "VARCHAR(20)": text(20), "VARCHAR(300)": text(300),
    "BINARY(8)": binary(8), "VARBINARY(300)": binary(300),
    **{f"{size}TEXT": text(60) for size in ("TINY", "", "MEDIUM", "LONG")},
    **{f"{size}BLOB": binary(60) for size in ("TINY", "", "MEDIUM", "LONG")},
    "ENUM('2','1','it''s','é,\\\\')": one_of(1, 2, 3, 4), f"ENUM({members(300)})": one_of(1, 256, 300),
    "SET('a','4','ü')": integer(0, 7), f"SET({members(64)})": one_of("'m0,m63'", integer(0, 2**63 - 1)),
    "JSON": lambda rng: quoted(json.dumps(document(rng), ensure_ascii=rng.random() < 0.3)),
    "GEOMETRY": geometry(*range(1, 8)), **{name: geometry(i + 1) for i, name in enumerate(SHAPES)}}
MARIADB_TYPES = {
    "UUID": lambda rng: f"'{rng.getrandbits(32):08x}-0a0b-{rng.choice('147')}000-8000-00000000ff00'",
    "INET4": one_of("'0.0.0.0'", "'192.0.2.0'"),
    "INET6": one_of("'::'", "'2001:db8::1:0'", "'::ffff:192.0.2.1'")}


def character_sets(server):
    """A type for each of the server's character sets, with the characters that it can store."""
    types = {}
    for name in sorted(row[0] for row in server.run("SHOW CHARACTER SET") if row[0] not in OMITTED):
        (kept,), = server.run(f"SELECT CONVERT({quoted(CHARACTERS)} USING {name})")
        kind = ("VARCHAR(12)", "CHAR(12)", "TEXT")[len(types) % 3]
        types[f"{kind} CHARACTER SET {name}"] = text(12, [a for a, b in zip(CHARACTERS, kept) if a == b])
    return types
