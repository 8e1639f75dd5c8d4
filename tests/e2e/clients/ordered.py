"""Ranges and orders of a column with a key: the same statements for drover and MariaDB.

    ordered.py PORT MARIADB-PORT SEED COLLATION    compares the answers
    ordered.py PORT MARIADB-PORT SEED plans WORD   looks for WORD in drover's EXPLAIN, and at what it locks

Prints what is wrong, and then "end".
"""
import random
import sys

import pymysql

SEED, WHAT = int(sys.argv[3]), sys.argv[4]
ours, theirs, second = (pymysql.connect(host='127.0.0.1', port=int(sys.argv[i]), user='root', database='main',
                                        charset='utf8mb4', autocommit=True).cursor() for i in (1, 2, 1))
chance = random.Random(SEED)

# Each ? is a text. MariaDB's answers come from a table without the key, since its own ranges miss
# texts with a tab.
CONDITIONS = [
    'a < ?', 'a <= ?', 'a > ?', 'a >= ?', '? < a', 'a BETWEEN ? AND ?', 'a NOT BETWEEN ? AND ?',
    'a >= ? AND a < ? AND n < 7', 'a > ? AND a >= ? AND a <= ? AND a < ?', 'a < ? OR a BETWEEN ? AND ?',
    'a > ? OR a = ? AND id > 200', 'a < ? OR a IS NULL', '(a, id) > (?, 200)', 'NOT (a > ?)',
    'a > ? AND id < 90', "a > 'F' COLLATE utf8mb4_bin", 'a < ? AND a > NULL', 'a < CONCAT(?, ?)',
    "a LIKE CONCAT(?, '%')", "a LIKE CONCAT(?, '%') AND a > ?", "a NOT LIKE CONCAT(?, '%')",
    "a LIKE CONCAT(?, '%e') OR a LIKE CONCAT(?, '_')", 'NOT (a LIKE CONCAT(?, NULL))', 'a LIKE ?',
    "a LIKE CONCAT('/_', ?, '%') ESCAPE '/'", r"a LIKE '\_%'", "a LIKE 'É%'", "a LIKE 'и_%'",
    'n = 3', 'id + 0 < 9', 'TRUE',
]
# `same` is a number that equal texts have in common, for which of them comes first is left open.
QUERIES = [
    'SELECT id FROM t WHERE {} ORDER BY id',
    'SELECT id, a FROM t WHERE {} ORDER BY a, id LIMIT 7',
    'SELECT id, a AS n FROM t WHERE {} ORDER BY n DESC, id LIMIT 5 OFFSET 30',
    'SELECT same FROM t WHERE {} ORDER BY a LIMIT 25, 9',
    'SELECT same FROM t x WHERE {} ORDER BY x.a DESC LIMIT 9',
    'SELECT (SELECT MIN(same) FROM t WHERE a = l), (SELECT MIN(same) FROM t WHERE a = m) '
    'FROM (SELECT MIN(a) l, MAX(a) m FROM t WHERE {}) x',
    'SELECT id, v FROM t LEFT JOIN beside ON k = n WHERE {} ORDER BY a, id, v LIMIT 4, 9',
    'SELECT id FROM (SELECT * FROM t) x WHERE {} ORDER BY id',
]
OTHERS = [
    'SELECT a, id FROM t ORDER BY 1 DESC, 2 LIMIT 3',
    'SELECT id FROM t ORDER BY a, id LIMIT 0',
    'SELECT id FROM t ORDER BY a DESC, id LIMIT 390, 100',
    'SELECT -id AS a FROM t ORDER BY a LIMIT 3',
    'SELECT MAX(a) IS NULL, COUNT(*) FROM t',
    'SELECT MAX(a) IS NULL FROM t WHERE n = 99',
    'SELECT id, COUNT(*) OVER () FROM t ORDER BY a, id LIMIT 3',
    'SELECT DISTINCT same FROM t ORDER BY a LIMIT 5',
    'SELECT id, v FROM t JOIN beside ON k = n ORDER BY a, id, v LIMIT 9',
    'SELECT id, v FROM t LEFT JOIN beside ON k = n WHERE v = 2 ORDER BY a, id LIMIT 9',
    'SELECT id, v FROM beside LEFT JOIN t ON k = n AND id < 9 ORDER BY a, id, k, v LIMIT 9',
    'SELECT k, (SELECT id FROM t WHERE n = k ORDER BY a DESC, id LIMIT 1) FROM beside ORDER BY k',
    "SELECT COUNT(*) FROM (SELECT a FROM t UNION ALL SELECT 'Żż') x WHERE a > 'z'",
    'SELECT SQL_CALC_FOUND_ROWS id FROM t ORDER BY a, id LIMIT 2', 'SELECT FOUND_ROWS()',
    'CREATE OR REPLACE VIEW seen AS SELECT id, a AS b FROM t',
    "SELECT id FROM seen WHERE b BETWEEN 'é' AND 'f' ORDER BY b, id LIMIT 5",
    'CREATE TEMPORARY TABLE own (value VARCHAR(9) PRIMARY KEY, id INT) COLLATE utf8mb4_general_ci',
    "INSERT INTO own VALUES ('Émile', 1), ('eve', 2), ('Zoe', 3), ('_', 4)",
    "SELECT id FROM own WHERE value LIKE 'e%' AND id > 0 ORDER BY value LIMIT 1",
    "SELECT MIN(value), MAX(value), SUM(id) FROM own WHERE value > 'e'",
    'BEGIN', "INSERT INTO t VALUES (999, 'Żżżżżż', 0, 0)",
    "SELECT id FROM t WHERE a LIKE 'zz%' ORDER BY a DESC, id LIMIT 2 FOR UPDATE", 'ROLLBACK',
    "UPDATE t SET a = CONCAT('é', a) WHERE a BETWEEN 'a' AND 'f'",
    "UPDATE t SET n = 50 WHERE a > 'e' ORDER BY a, id LIMIT 20",
    'DELETE FROM t ORDER BY a DESC, id LIMIT 60', "DELETE FROM t WHERE a < 'ea'",
    'SELECT id, a, n FROM t ORDER BY id',
]


def text(most=4):
    return ''.join(chance.choices('aAäeEÉézZ_[@1 \tиИя', k=chance.randint(0, most)))


def answer(server, sql, args=None):
    server.execute(sql, args)
    return server.fetchall()


def compare(sql, values=()):
    filled = sql.replace('?', '{}').format(*map(ours.connection.escape, values))
    wanted, got = answer(theirs, filled), [answer(ours, filled)]
    if values:
        names = [f'@v{i}' for i in range(len(values))]
        answer(ours, 'SET ' + ', '.join(f'{name} = %s' for name in names), values)
        answer(ours, 'PREPARE s FROM %s', (sql,))
        got.append(answer(ours, 'EXECUTE s USING ' + ', '.join(names)))
    for way, one in zip(('as a text', 'prepared'), got):
        if one != wanted:
            print(f'seed {SEED}, {way}: {filled!r}: {one[:9]}, not {wanted[:9]}')


def fill(collation):
    texts = [text() for _ in range(320)] + [None, 'ee', 'Ée', 'EE '] * 12
    texts += ['a long beginning, ' + text() for _ in range(32)]
    chance.shuffle(texts)
    parts = 'a DESC, n' if 'unicode' in collation else 'a'
    for server, key in (theirs, ''), (ours, f', KEY ({parts})'):
        answer(server, 'DROP TABLE IF EXISTS t, beside')
        answer(server, f'CREATE TABLE t (id INT PRIMARY KEY, a VARCHAR(30), n INT, same INT{key}) '
               f'COLLATE {collation}')
        server.executemany('INSERT INTO t VALUES (%s, %s, %s, 0)',
                           [(i, a, i % 10) for i, a in enumerate(texts)])
        answer(server, 'CREATE TABLE beside (k INT, v INT)')
        answer(server, 'INSERT INTO beside VALUES (1, 1), (1, 2), (2, 1), (5, 2), (77, 1)')
        answer(server, 'UPDATE t JOIN (SELECT id, DENSE_RANK() OVER (ORDER BY a) r FROM t) x USING (id) '
               'SET same = r')


def answers():
    fill(WHAT)
    for condition in CONDITIONS:
        for query in QUERIES:
            compare(query.format(condition), [text(3) for _ in range(condition.count('?'))])
    for sql in OTHERS:
        compare(sql)
    for order in 'a', 'a DESC':
        answer(ours, f"PREPARE s FROM 'SELECT id FROM t ORDER BY {order} LIMIT ? OFFSET ?'")
        pages = [row for at in range(0, 400, 7) for row in answer(ours, f'EXECUTE s USING 7, {at}')]
        if sorted(pages) != sorted(answer(ours, 'SELECT id FROM t')):
            print(f'seed {SEED}: the pages of ORDER BY {order} do not have each row once')


def plans():
    fill('utf8mb4_general_ci')
    for walks, sql in (
            (True, "SELECT * FROM t WHERE a > 'x'"), (True, "SELECT * FROM t WHERE a >= 'x' AND a < 'y'"),
            (True, "SELECT * FROM t WHERE a BETWEEN 'é' AND 'f' AND n = 1"),
            (True, "SELECT * FROM t WHERE a LIKE 'abc%' OR a LIKE CONCAT('Иван', '%')"),
            (True, 'SELECT MIN(a) FROM t'), (True, "SELECT MIN(a), COALESCE(MAX(a), '') FROM t WHERE n = 1"),
            (True, 'SELECT * FROM t ORDER BY a LIMIT 10'),
            (True, "SELECT * FROM t WHERE a > 'x' OR a = 'x' AND id > 5 ORDER BY a, id LIMIT 10"),
            (True, 'SELECT * FROM t LEFT JOIN beside ON k = n ORDER BY a DESC LIMIT 5, 10'),
            (True, "UPDATE t SET n = 1 WHERE a < 'b'"), (True, 'DELETE FROM t ORDER BY a LIMIT 1'),
            (False, "SELECT * FROM t WHERE id IN (1, 2) AND a > 'x' ORDER BY a LIMIT 1")):
        steps = [row[-1] for row in answer(ours, 'EXPLAIN ' + sql)]
        scans = any(s.startswith('SCAN t') and not ('LIMIT' in sql and sys.argv[5] in s) for s in steps)
        if scans or any(sys.argv[5] in s for s in steps) != walks:
            print(sql, steps)
    answer(ours, 'BEGIN')
    (first, _), = answer(ours, 'SELECT id, a FROM t ORDER BY a LIMIT 1 FOR UPDATE')
    answer(second, f'UPDATE t SET n = 9 WHERE id <> {first}')  # fails if more than that row is locked


if WHAT == 'plans':
    plans()
else:
    answers()
print('end')
