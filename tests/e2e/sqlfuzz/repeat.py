"""Repeats each statement with other literals, in one session with the plan cache and one without.

Results, errors, warnings, insert ids and the tables' rows must be the same. The statements come from the
fuzzer's generators, and from simple ones over all types, whose literals the planner lifts.
Usage: repeat.py PORT SEED CASES. The exit status is 1 if something differs.
"""
import random
import re
import sys

from cases import Case
from client import Client
from effects import Effects
from oracles import RESET
from structures import Structures
from tree import render

INTEGERS = ('0 1 2 3 5 7 9 00 07 24 69 99 127 128 255 256 2024 65536 20240229 16777217 2147483647 2147483648 '
            '999999999999999 9007199254740993 999999999999999999 9223372036854775807 9223372036854775808 '
            '18446744073709551615').split()
DECIMALS = ('0.0 1.0 1.5 2.5 .5 1. 0.10 1.25 2.00 00.5 1.005 19.99 999.99 0.000001 1234567.891234 '
            '0.1234567890123456 9007199254740993.5').split()
WORDS = ['', ' ', 'a', 'A', 'a ', 'b', 'ab', 'a,b', 'á', 'ß', 'ss', '€', '😀', "''", '\\0', '\\\\', '%',
         'longer than some', '[1]', '{"b": 1, "a": 2}', 'null']
NUMERALS = ['0', '1', '2', '07', '-1', '1.5', '1e2', '1x', ' 1', '255', '9007199254740993']
TIMES = ['2024-02-29', '2024-03-01', '2023-02-29', '2024-2-29', '0000-00-00', '2024-00-10', '1960-01-01',
         '2024-02-29 00:00:00', '2024-02-29 10:30:00', '2024-02-29 23:59:59.9999', '2024-02-29 10:30:00.5',
         '2024-02-29 24:00:00', '2024-02-29T10:30:00', '2024-02-29 10:30:00+02:00', '10:30:00', '0001-01-01']
WORDS, NUMERALS, TIMES = ([f"'{text}'" for text in texts] for texts in (WORDS, NUMERALS, TIMES))
TYPES = [(kind, pools) for kinds, pools in (
    ('TINYINT|INT|INT UNSIGNED|BIGINT|BIGINT UNSIGNED|YEAR|BIT(8)', [INTEGERS, INTEGERS, NUMERALS]),
    ('DECIMAL(5,2)|DECIMAL(15,6)|DECIMAL(10)|DECIMAL(18,2)|DECIMAL(30,10)|DOUBLE|FLOAT|FLOAT(7,2)',
     [DECIMALS, DECIMALS, INTEGERS, NUMERALS]),
    ("CHAR(3)|VARCHAR(9)|VARCHAR(9) COLLATE utf8mb4_general_ci|VARCHAR(9) COLLATE utf8mb4_0900_ai_ci|TEXT|"
     "VARCHAR(9) CHARSET latin1|VARCHAR(9) CHARSET utf8mb3|BINARY(2)|VARBINARY(9)|JSON|ENUM('b', 'a', '1')|"
     "SET('a', 'b')", [WORDS, WORDS, NUMERALS]),
    ('DATE|DATETIME|DATETIME(3)|TIMESTAMP NULL|TIME', [TIMES])) for kind in kinds.split('|')]
LITERAL = re.compile(r"""`[^`]*`|\w+'\w*'|('(?:[^'\\]|\\.|'')*'|(?<![\w.@])(?:\d+\.?\d*|\.\d+)(?![\w.]))""")


def simple_case(rng):
    """Yields statements, each with the tables that it changes. <a> is a literal for column a."""
    columns = dict(zip('ab', rng.sample(TYPES, 2)))
    yield 'SET sql_mode = ' + rng.choice(["''", 'TRADITIONAL', 'DEFAULT', 'NO_AUTO_VALUE_ON_ZERO']), ''
    yield 'SET time_zone = ' + rng.choice(["'+00:00'", "'+00:00'", "'+05:30'"]), ''
    yield f"CREATE TABLE t0 (id INT AUTO_INCREMENT KEY, a {columns['a'][0]}, b {columns['b'][0]})", ''
    for change in ('KEY (a)', 'UNIQUE (b)', 'CHECK (a <> b)', 'g TEXT AS (HEX(a)) STORED',
                   'u DATETIME ON UPDATE CURRENT_TIMESTAMP'):
        if rng.random() < 0.3:
            yield f'ALTER TABLE t0 ADD {change}', ''
    if rng.random() < 0.2:
        yield 'CREATE TRIGGER same BEFORE INSERT ON t0 FOR EACH ROW SET NEW.a = NEW.a', ''

    def literal(match):
        usual = columns[match[1]][1] if match[1] in columns else [INTEGERS[:7]]
        text = rng.choice(rng.choice(usual if rng.random() < 0.9 else [INTEGERS, DECIMALS, WORDS, TIMES]))
        return '-' + text if text[0] != "'" and rng.random() < 0.15 else text

    for turn in range(24):
        where = rng.choice(['a = <a>', 'a <> <a>', 'a < <a>', 'b >= <b>', 'b <=> <b>', 'NOT a > <a>',
                            'a BETWEEN <a> AND <a>', 'b IN (<b>, <b>)', 'a NOT IN (<a>, <a>)',
                            'a > <a> OR a = <a> AND id > <i>', 'a IN (<a>, b)'])
        sql = rng.choice([
            'INSERT INTO t0 (a) VALUES (<a>)', 'INSERT IGNORE t0 (a, b) VALUES (<a>, <b>)',
            'INSERT INTO t0 (id, b) VALUES (<i>, <b>), (<i>, <b>)', 'REPLACE t0 SET id = <i>, a = <a>, b = a',
            'INSERT INTO t0 (id, a) VALUES (<i>, <a>) ON DUPLICATE KEY UPDATE b = <b>'] + (turn > 5) * [
            f'UPDATE t0 SET a = <a> WHERE {where} ORDER BY id LIMIT 2',
            'UPDATE t0 SET a = a + <a> WHERE id < <i>', 'UPDATE t0 SET b = b - <b>, a = b WHERE id = <i>',
            f'DELETE FROM t0 WHERE {where} ORDER BY id LIMIT 1', f'SELECT id FROM t0 WHERE {where}',
            f'SELECT id FROM t0 WHERE {where} ORDER BY a, id LIMIT 3',
            f'SELECT COUNT(*) FROM t0 WHERE {where}', f'SELECT id FROM (SELECT * FROM t0) d WHERE {where}',
            f'SELECT <a>, id FROM t0 WHERE id IN (SELECT id FROM t0 WHERE {where})'])
        yield re.sub('<([abi])>', literal, sql), '' if sql.startswith('SELECT') else 't0'


def vary(rng, sql, share):
    def other(match):
        text = match[1]
        if not text or rng.random() > share or re.search('(LIMIT|OFFSET|BY) $', sql[:match.start()]):
            return match[0]
        pools = [WORDS, NUMERALS, TIMES] if text[0] == "'" else [DECIMALS if '.' in text else INTEGERS]
        pool = next((pool for pool in pools if text in pool), pools[0])
        return rng.choice(pool if share > 0.5 and rng.random() < 0.5 else pool[:7])
    return LITERAL.sub(other, sql)


def observe(client, sql, tables):
    checks = ['SHOW WARNINGS'] + [f'SELECT LAST_INSERT_ID(), t.* FROM {t} t' for t in tables.split()]
    results = [client.run(text) for text in (sql, *checks)]
    return re.sub('cache_(on|of)', 'db', repr([r._replace(rows=sorted(r.rows, key=repr)) for r in results]))


def run_case(seed, clients):
    rng = random.Random(seed)
    generator = None if seed % 10 else [Case, Structures, Effects][seed // 10 % 3]
    steps = [(render(s.tree), s.table) for s in generator(seed).steps()] if generator else simple_case(rng)
    history = []
    for sql, tables in [(text, '') for text in RESET] + list(steps):
        repeats = 0 if re.match('CREATE|ALTER|DROP|SET|RENAME', sql) else 2 if generator else 5
        for text in [sql] + [vary(rng, sql, 0.2 if generator else 0.8) for _ in range(repeats)]:
            cached, planned = (observe(client, text, tables) for client in clients)
            if cached != planned:
                print(f'-- seed {seed}', *history, text, f'on:  {cached:.700}', f'off: {planned:.700}',
                      sep='\n')
                return False
        history += [] if repeats or sql in RESET else [sql]
    return True


def main(port, first, cases):
    clients = [Client(port), Client(port)]
    for client, mode in zip(clients, ('on', 'off')):
        database = f'cache_{mode:.2}'  # of the same length, for messages that are cut
        for sql in f'CREATE DATABASE {database}', f'USE {database}', f'SET drover_plan_cache = {mode}':
            assert not client.run(sql).error, sql
    same = [run_case(seed, clients) for seed in range(first, first + cases)]
    print(clients[0].run("SHOW STATUS LIKE 'Plan_cache_hits'").rows[0][1], 'hits')
    return not all(same)


sys.exit(main(*map(int, sys.argv[1:])))
