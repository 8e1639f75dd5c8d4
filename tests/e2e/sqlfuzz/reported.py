"""Checks what statements report besides rows: affected rows, insert id, LAST_INSERT_ID(), info and warnings.

Usage: reported.py PORT DATABASE [released]. It prints each wrong report, and then the number of statements.
With `released`, it leaves out the reports that need feature level 5.
"""
import sys

from client import Client

KEPT = 777  # LAST_INSERT_ID() before each statement
SCHEMA = [
    'CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, k INT UNIQUE, n INT)',
    'INSERT t VALUES (1, 1, 0), (2, 2, 0), (3, 3, 5)',
    'CREATE TABLE counter (name VARCHAR(9) PRIMARY KEY, n INT)',
    "INSERT counter VALUES ('a', 10), ('b', 20)",
    'CREATE TABLE ratio (a INT, b INT, q INT AS (a DIV b) STORED)',
    'CREATE TABLE filled (a INT, b INT, q INT DEFAULT (a DIV b))',
    'CREATE TABLE checked (a INT, b INT, CHECK (a DIV b > 0))',
    'CREATE TABLE fires (a INT, b INT)',
    'CREATE TRIGGER fire AFTER INSERT ON fires FOR EACH ROW INSERT t (n) VALUES (LAST_INSERT_ID(NEW.a))',
    'CREATE TRIGGER warn AFTER DELETE ON counter FOR EACH ROW INSERT fires VALUES (1, OLD.n DIV 0)',
    'CREATE VIEW small AS SELECT * FROM t WHERE n < 9 WITH CHECK OPTION',
    'CREATE VIEW divided AS SELECT 1 DIV n AS q FROM t',
]
BUMP = 'ON DUPLICATE KEY UPDATE n = LAST_INSERT_ID(n + 1)'


def matched(found, changed):
    return f'Rows matched: {found}  Changed: {changed}  Warnings: 0'


# Statement, affected rows (None: a query), insert id, LAST_INSERT_ID(), info, the warnings' numbers.
RELEASED = [
    ('INSERT t (k) VALUES (4), (5)', 2, 4, 4, 'Records: 2  Duplicates: 0  Warnings: 0', []),
    ('INSERT t (id) VALUES (8), (9)', 2, 9, KEPT, 'Records: 2  Duplicates: 0  Warnings: 0', []),
    ('INSERT t (id) VALUES (8), (NULL)', 2, 9, 9, 'Records: 2  Duplicates: 0  Warnings: 0', []),
    ('INSERT t (id) VALUES (-8)', 1, 2**64 - 8, KEPT, '', []),
    ('INSERT t (k) VALUES (2) ON DUPLICATE KEY UPDATE n = 1', 2, 2, KEPT, '', []),
    ('INSERT t (k) VALUES (2) ON DUPLICATE KEY UPDATE id = LAST_INSERT_ID(id), n = 1', 2, 2, 2, '', []),
    ('INSERT t (id) VALUES (2), (3), (7) ON DUPLICATE KEY UPDATE n = 5', 3, 7, KEPT,
     'Records: 3  Duplicates: 1  Warnings: 0', []),
    ('INSERT small (k, n) VALUES (4, 1), (5, 1)', 2, 4, 4, 'Records: 2  Duplicates: 0  Warnings: 0', []),
    ('INSERT fires VALUES (50, 1)', 1, 0, KEPT, '', []),
    ('UPDATE t SET n = 5', 2, 0, KEPT, matched(3, 2), []),
    ("UPDATE counter SET n = LAST_INSERT_ID(n + 1) WHERE name = 'a'", 1, 11, 11, matched(1, 1), []),
    (f"INSERT counter VALUES ('b', 1) {BUMP}", 2, 21, 21, '', []),
    ("INSERT counter VALUES ('0123456789', 1)", 1, 0, KEPT, '', [1265]),
    ('SELECT q FROM divided', None, 0, KEPT, '', [1365, 1365]),
    ('INSERT ratio (a, b) VALUES (1, 0)', 1, 0, KEPT, '', [1365]),
    ('INSERT filled (a, b) VALUES (1, 0)', 1, 0, KEPT, '', [1365]),
    ('INSERT checked VALUES (1, 0)', 1, 0, KEPT, '', [1365]),
    ('UPDATE small SET n = 5', 2, 0, KEPT, matched(3, 2), []),
    ("DELETE FROM counter WHERE name = 'a'", 1, 0, KEPT, '', []),
]
LEVEL_5 = [
    ('DO 1 DIV 0', 0, 0, KEPT, '', [1365]),
    (f"INSERT counter VALUES ('c', LAST_INSERT_ID(40)) {BUMP}", 1, 40, 40, '', []),
    (f"INSERT counter VALUES ('c', 1) {BUMP}", 1, 0, KEPT, '', []),
    ('INSERT t (n) VALUES (LAST_INSERT_ID(40)), (1)', 2, 4, 4, 'Records: 2  Duplicates: 0  Warnings: 0', []),
    ('INSERT t (id) VALUES (-8), (-9)', 2, 2**64 - 9, KEPT, 'Records: 2  Duplicates: 0  Warnings: 0', []),
    ('UPDATE t SET n = LAST_INSERT_ID(5)', 2, 5, 5, matched(3, 2), []),
    ('UPDATE t SET n = IF(k = 9, LAST_INSERT_ID(5), 7) WHERE id = 2', 1, 0, KEPT, matched(1, 1), []),
]


def main(port, database, cases):
    client = Client(port)

    def run(sql):
        result = client.run(sql)
        assert not result.error, (sql, result)
        return result.rows

    for sql in (f'CREATE DATABASE {database}', f'USE {database}',
                "SET sql_mode = 'ERROR_FOR_DIVISION_BY_ZERO'", *SCHEMA):
        run(sql)
    for begin in ([], ['BEGIN']):
        for sql, *wanted in cases:
            for reset in ('TRUNCATE t', SCHEMA[1], 'TRUNCATE counter', SCHEMA[3], *begin,
                          f'SELECT LAST_INSERT_ID({KEPT})'):
                run(reset)
            client.insert_id, client.info = 0, ''
            rows = run(sql)
            got = [None if sql.startswith('SELECT') else int(rows[0][0]), client.insert_id, 0, client.info,
                   [int(row[1]) for row in run('SHOW WARNINGS')]]
            got[2] = int(run('SELECT LAST_INSERT_ID()')[0][0])
            run('COMMIT')
            if got != wanted:
                print(*begin, sql, 'gives', got, 'instead of', wanted)
    print(len(cases), 'statements')


main(int(sys.argv[1]), sys.argv[2], RELEASED if sys.argv[3:] == ['released'] else RELEASED + LEVEL_5)
