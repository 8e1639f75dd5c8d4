"""Usage: bulk_insert.py SEED CASES PORT...

Runs random INSERTs of several rows in two databases. In the second, one value is 0+0 instead of 0, so the
rows are not packed. Results, errors, warnings and the stored values must be the same.
"""
import random
import sys

import pymysql

TIMES = ["'2024-02-29 23:59:59'", "'2001-1-2'", "20240301", "'2020-05-06 07:08:09.987654'"]
STRINGS = ["''", "'a'", "'A '", r"'it\'s\n\\'", "'a''b'", "'Köln'", "'a' 'b'", "-1.50", "0x41"]
BYTES = ["''", "0x00ff", "x''", r"_binary 'a\0\''", "_binary 0x80", "'ä'", "12"]
REALS = ["0", "-0.0", "1.5", "-12.25", "'3.75'", "1e2", "-2.5e-1"]
TYPES = {  # values that fit, and others
    "INT": (["0", "-7", "'12'", "2147483647", "TRUE", "2.5", "0x10"], ["2147483648", "'x'", "'1x'"]),
    "BIGINT UNSIGNED": (["0", "'5'", "18446744073709551615", "9223372036854775808"], ["-1"]),
    "DECIMAL(8,2)": (REALS, ["1.005", "1234567.8", "'x'"]),
    "DECIMAL(20,6)": (REALS + ["12345678901234.123456", "0.000001"], ["1e30"]),
    "DECIMAL(50,20)": (REALS + ["-123456789012345678901234.5"], ["''"]),
    "FLOAT": (REALS + ["0.1"], ["1e39"]),
    "DOUBLE": (REALS + ["-0e0", "1e300", "5e-324", "0.2074657", "1e20", "8.9e-23"], ["'x'"]),
    "DATE": (TIMES, ["'2023-02-30'", "'0000-00-00'"]),
    "DATETIME(3)": (TIMES, ["'x'", "'2024-01-01 00:00:00+01:00'"]),
    "TIMESTAMP": (TIMES[:2], ["'1960-01-01'", "'x'"]),
    "TIME": (["'-1:2:3'", "101112"], ["'900:00:00'"]),
    "YEAR": (["2024", "'0'", "0"], ["1800"]),
    "CHAR(8)": (STRINGS, ["'123456789'"]),
    "VARCHAR(8) CHARACTER SET latin1": (STRINGS, ["'😀'"]),
    "TEXT": (STRINGS + [r"'a\0b'", "'😀'"], ["0xff"]),
    "BINARY(4)": (BYTES, ["_binary '12345'"]),
    "BLOB": (BYTES, ["1e3"]),
    "BIT(9)": (["b'101'", "0", r"_binary '\0'", "0x01ff"], ["512"]),
    "ENUM('a','b')": (["'a'", "'B'", "2"], ["'c'"]),
    "SET('a','b')": (["''", "'b,a'", "1"], ["'c'"]),
    "JSON": (["'[1.0, null]'", "'\"a\"'"], ["'{'"]),
}
EXTRAS = ["UNIQUE (u)", "CHECK (u <> 13)", "g INT AS (u + 1) STORED", "late INT DEFAULT (u * 2)",
          "FOREIGN KEY (parent) REFERENCES t (id)", "made DATETIME(6) DEFAULT NOW(6)"]
TRIGGERS = ["BEFORE INSERT ON t FOR EACH ROW SET NEW.u = IFNULL(NEW.u, 0) + 1",
            "BEFORE INSERT ON t FOR EACH ROW SET NEW.zero = (SELECT COUNT(*) FROM log)",
            "AFTER INSERT ON t FOR EACH ROW INSERT INTO log (id) VALUES (NEW.id)"]
FORMS = [("INSERT", "")] * 4 + [("INSERT IGNORE", ""), ("REPLACE", ""), ("INSERT", "RETURNING id, u"),
                                ("INSERT", "ON DUPLICATE KEY UPDATE c0 = VALUES(c0)")]
BRACKETS = [("DO 0", "DO 0"), ("BEGIN", "COMMIT"), ("BEGIN", "ROLLBACK"),
            ("LOCK TABLES t WRITE, log WRITE", "UNLOCK TABLES")]


def some(rng, choices):
    return [each for each in choices if rng.random() < 0.25]


def definitions(rng, columns):
    parts = ["id INT AUTO_INCREMENT PRIMARY KEY, u INT NOT NULL, parent INT, at DATETIME, zero INT"]
    parts += [f"c{i} {kind} {'' if nullable else 'NOT'} NULL" for i, (kind, nullable) in enumerate(columns)]
    yield "DROP TABLE IF EXISTS t, log"
    yield "CREATE TABLE log (n INT AUTO_INCREMENT PRIMARY KEY, id INT)"
    yield f"CREATE TABLE t ({', '.join(parts + some(rng, EXTRAS))})"
    for i, trigger in enumerate(some(rng, TRIGGERS)):
        yield f"CREATE TRIGGER r{i} {trigger}"
    yield (f"SET sql_mode = {rng.choice(['DEFAULT', 'NO_AUTO_VALUE_ON_ZERO', repr('')])}, "
           f"time_zone = '{rng.choice(['+00:00', '+02:00'])}', foreign_key_checks = {rng.randrange(2)}")


def insert(rng, columns):
    """The last value is left as ZERO."""
    faults, numbered = rng.choice([0, 0, 0.1]), rng.choice([0, 0.5, 1])
    at, rows = rng.choice(["NOW()", "DEFAULT", TIMES[0]]), []
    for _ in range(rng.randint(2, 6)):
        row = [rng.choice(["NULL", 0]) if rng.random() < numbered else rng.randrange(1, 200),
               "NULL" if rng.random() < faults else rng.randrange(100),
               rng.randrange(9) if rng.random() < 0.1 else "NULL", at]
        row += ["NULL" if rng.random() < (0.2 if nullable else faults) else
                rng.choice(TYPES[kind][rng.random() < faults]) for kind, nullable in columns]
        rows.append(",".join(map(str, row)))
    verb, tail = rng.choice(FORMS)
    names = ",".join(f"c{i}" for i in range(len(columns)))
    return f"{verb} INTO t (id,u,parent,at,{names},zero) VALUES ({',0),('.join(rows)},ZERO) {tail}"


def outcome(cursor, database, sql):
    try:
        result = cursor.execute(sql), cursor.lastrowid, cursor._result.message, cursor.fetchall()
    except pymysql.MySQLError as error:
        result = error
    cursor.execute("SHOW WARNINGS")
    return repr((result, cursor.fetchall())).replace(database, "")


def connect(port, database):
    cursor = pymysql.connect(host="127.0.0.1", port=port, user="root", autocommit=True, conv={}).cursor()
    cursor.execute(f"CREATE DATABASE IF NOT EXISTS {database}")
    cursor.execute(f"USE {database}")
    cursor.execute("SET drover_plan_cache = OFF, timestamp = 1700000000")  # short statements are packed too
    return cursor


def run_case(seed, packed, general):
    """Returns how many INSERTs have succeeded."""
    rng, succeeded = random.Random(seed), 0
    columns = [(kind, rng.random() < 0.7) for kind in rng.sample(list(TYPES), 5)]
    history = list(definitions(rng, columns))
    for sql in history:
        packed.execute(sql)
        general.execute(sql)
    for _ in range(8):
        before, after = rng.choice(BRACKETS)
        for sql in (before, insert(rng, columns), "SELECT *, LAST_INSERT_ID() FROM t ORDER BY id", after,
                    "SELECT * FROM log ORDER BY n"):
            history.append(sql)
            got = outcome(packed, "db_one", sql.replace("ZERO", "0"))
            wanted = outcome(general, "db_two", sql.replace("ZERO", "0+0"))
            if got != wanted:
                sys.exit(";\n".join(history) + f"\nseed {seed}\npacked:  {got}\ngeneral: {wanted}")
            succeeded += "Records:" in got
    return succeeded


def main():
    seed, cases, *ports = map(int, sys.argv[1:])
    pairs = [(connect(port, "db_one"), connect(port, "db_two")) for port in ports]
    print(sum(run_case(i, *pairs[i % len(pairs)]) for i in range(seed, seed + cases)), "succeeded")


if __name__ == "__main__":
    main()
