"""Statements as long and as deep as programs write them: the same for drover and MariaDB.

    large.py PORT MARIADB-PORT

Prints those with different answers, and then "end".
"""
import sys

import pymysql


def many(n, form, between=','):
    return between.join(form.format(i) for i in range(1, n + 1))


def nested(n, form, text):
    for i in range(n):
        text = form.format(text, i)
    return text


ITEMS = [
    f'FIELD(id, {many(10000, "{}")})',
    f'FIELD(c, {many(100, "CONCAT({})")}, "a")',
    f'FIELD(c, {many(300, "CONCAT({})")}, "B", "a")',
    f'ELT(id, {many(300, "{}")})',
    f'INTERVAL(id, {many(300, "{}")})',
    f'CONCAT({many(127, "id")})',
    f'CONCAT({many(128, "m")})',
    f'CONCAT_WS("-", {many(300, "s, m")})',
    many(200, 's', ' || '),
    f'JSON_ARRAY({many(200, "a > 1, JSON_ARRAY(s), m")})',
    f'JSON_OBJECT({many(100, "{}, d")})',
    f'JSON_SET(JSON_OBJECT(), {many(100, "CONCAT(0x242e6b, {}), a")})',
    nested(100, 'REPLACE({0}, {1}, "<{1}>")', 'CONCAT(s, id)'),
    nested(9, 'REPLACE({0}, "a", CONCAT(s, "{1}"))', '"banana"'),
    nested(60, 'IF(id = {1}, m, {0})', 'a'),
    many(1200, 'id = {}', ' OR '),
]
CONDITIONS = [
    many(3000, '(id = {} AND a = 2)', ' OR '),
    many(3000, 'id <> 2 * {}', ' AND '),
    many(1200, 'c LIKE "%{}%"', ' OR ') + ' OR c = "a"',
    'NOT (' + many(251, 'id = {}', ' OR ') + ') AND a > 0',
    nested(90, '({0} OR id = {1})', 'a = 3'),
    nested(90, '(id = {1} OR {0})', 'a = 3'),
]
STATEMENTS = [
    'CREATE TABLE t(id INT PRIMARY KEY, a INT, s VARCHAR(20), d DATE, m DECIMAL(10, 2), '
    'c VARCHAR(20) COLLATE utf8mb4_general_ci)',
    "INSERT INTO t VALUES (1, 1, 'a', '2020-01-01', 1.5, 'A'), (200, 2, 'b', '2020-01-02', 2.5, 'b'), "
    '(900, 3, NULL, NULL, NULL, NULL)',
    *(f'SELECT {item} v FROM t ORDER BY id' for item in ITEMS),
    *(f'SELECT id FROM t WHERE {condition} ORDER BY id' for condition in CONDITIONS),
    *(f'SELECT COUNT(*), SUM(n) FROM ({many(n, "SELECT {} % 700 n", how)}) x'
      for n in (400, 401, 801, 1500) for how in (' UNION ALL ', ' UNION ')),
    f'SELECT COUNT(*) FROM ({many(600, "SELECT {} % 9", " UNION ")} UNION ALL '
    f'{many(600, "SELECT {} % 9", " UNION ALL ")}) x',
    f'INSERT INTO t(id) {many(1500, "SELECT 1000 + {}", " UNION ALL ")}',
    f'CREATE TABLE wide(id INT PRIMARY KEY, {many(1000, "c{} INT")})',
    f'INSERT INTO wide VALUES ({many(1001, "{}")})',
    f'UPDATE wide SET {many(1000, "c{0} = c{0} + 1")}',
    'ALTER TABLE wide ADD x INT AFTER c5, MODIFY c7 BIGINT',
    'SELECT * FROM wide',
]


def answers(port):
    cursor = pymysql.connect(host='127.0.0.1', port=int(port), user='root', autocommit=True).cursor()
    for statement in ('CREATE DATABASE large', 'USE large', "SET sql_mode = 'PIPES_AS_CONCAT'"):
        cursor.execute(statement)
    for statement in STATEMENTS:
        try:
            yield cursor.execute(statement), cursor.fetchall()
        except pymysql.Error as error:
            print(f'{statement:.80} fails at {port}: {error}')
            yield None


for text, ours, theirs in zip(STATEMENTS, answers(sys.argv[1]), answers(sys.argv[2])):
    if ours != theirs:
        print(f'{text:.80} gives {ours!s:.200} and not {theirs!s:.200}')
print('end')
