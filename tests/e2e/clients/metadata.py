"""Compares result types, table metadata and error numbers with MySQL 8.4's, and prints the differences.

With --mysql it generates statements and runs them on both servers; with --recording as well, it saves them
with MySQL's results. With only --recording it replays them. The exit status is 1 if there is a difference.
"""
import argparse
import collections
import itertools
import json
import lzma
import pathlib
import random
import re
import struct
import sys

TESTS = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(TESTS / 'e2e/sqlfuzz'))
from cases import Case  # noqa: E402
from client import Client, Packet  # noqa: E402
from effects import Effects  # noqa: E402
from expressions import Expressions  # noqa: E402
from tree import render  # noqa: E402
from values import any_type  # noqa: E402

DATABASE = 'look_alike'
# Drivers treat all types of strings alike. Which one an expression has in MySQL depends on the query plan.
TYPES = {1: 'tinyint', 2: 'smallint', 9: 'mediumint', 3: 'int', 8: 'bigint', 246: 'decimal', 4: 'float',
         5: 'double', 6: 'null', 7: 'timestamp', 10: 'date', 11: 'time', 12: 'datetime', 13: 'year',
         16: 'bit', 245: 'json', 255: 'geometry'}
KEY_FLAGS = 0x400e  # drover sets them by the first column of each key
COLUMNS = dict(column.split(' ', 1) for column in (
    'ti TINYINT; tu TINYINT UNSIGNED; bo BOOL; su SMALLINT UNSIGNED; mu MEDIUMINT UNSIGNED; i INT; '
    'iu INT UNSIGNED; bi BIGINT; bu BIGINT UNSIGNED; d DECIMAL(10,2); f FLOAT; db DOUBLE; da DATE; tm TIME; '
    "dt DATETIME(3); ts TIMESTAMP; v VARCHAR(20); tx TEXT; vb VARBINARY(9); e ENUM('a','b')").split('; '))
NUMBERS = [*list(COLUMNS)[:12], '0', '-1', '1.5', 'i + 1', 'i > 0', 'NULL']
UNARY = '''@; -@; @ + 1; @ * 1.5; @ / 2; @ DIV 2; @ % 2; @ & 1; @ IS NULL; ABS(@); FLOOR(@); ROUND(@);
    ROUND(@, 1); MAX(@); SUM(@); AVG(@); COUNT(@); STD(@); GROUP_CONCAT(@); ANY_VALUE(@);
    IFNULL(MAX(@), 0) + 1; COALESCE(SUM(@), 0); COALESCE(@, ''); NULLIF(@, @); CONCAT(@);
    (SELECT MAX(@) FROM t); (SELECT @ + 1 FROM t); CAST(@ AS SIGNED); CAST(@ AS UNSIGNED)'''
BINARY = ['IF(i, {}, {})', 'COALESCE({}, {})', 'GREATEST({}, {})', '({}) + ({})', '{} FROM t UNION SELECT {}']
ROW_ERROR = '(1048|1062|1264|1265|1292|1364|1366|1441|1452|3819)'  # a row can have several
# Differences that the manual lists, as patterns of the lines that compare() returns.
KNOWN = [r'=> float, not double$', r'NULLIF.* => string, not (date|time)',
         r'SELECT (-|ABS\(|FLOOR\(|ROUND\()(e|da|tm|dt|ts)\b.* => double, not',
         r'^SELECT NULL .* NULL FROM t =>',
         r'=> cast\(.* as date\), not date\([^;]*$', r"=> _utf8mb4\\'[^;]*[^ -~][^;]*$",
         rf'^(INSERT|REPLACE|UPDATE) .*\bt[01] .* => {ROW_ERROR}, not {ROW_ERROR}']
OF_TABLE = [
    'SHOW FULL COLUMNS FROM {}', 'SHOW INDEX FROM {}',
    *(f"SELECT * FROM information_schema.{name} WHERE table_schema = DATABASE() AND table_name = '{{}}'"
      for name in ('columns', 'statistics', 'key_column_usage', 'table_constraints'))]


class Server(Client):
    def receive(self):
        self.packets.append(super().receive())
        return self.packets[-1]

    def __init__(self, port):
        self.packets = []
        super().__init__(port)

    def result(self, first, binary):
        if first[0] != 0xff:
            self.packets = [first]
        return super().result(first, binary)

    def observe(self, aspect, sql, prepared=False):
        """An error, or what the aspect selects of a result."""
        result = self.run(sql, [] if prepared else None)
        if result.error:
            state = self.packets[-1][4:9].decode()
            return ['error', result.error, state] + [result.message] * (aspect == 'message')
        columns = [describe(data, aspect == 'field') for data in self.packets[1:1 + self.packets[0][0]]]
        if aspect in ('type', 'field'):
            return [kind for _, kind in columns]
        # MySQL widens integers or not, depending on how it sorts the rows.
        heading = [f'{name} {re.sub(r".*int( unsigned)?$", "integer", kind)}' for name, kind in columns]
        if aspect == 'rows' and columns:
            return [heading, *sorted(map(list, result.rows), key=repr)]
        return heading if aspect == 'heading' else []


def describe(data, exactly):
    packet = Packet(data)
    name = [packet.string() for _ in range(5)][4].decode(errors='replace')
    charset, length, number, flags, scale = struct.unpack('<HIBHB', data[-12:-2])
    if exactly:
        flags &= ~KEY_FLAGS
        return name, f'{name}: {number=} {length=} {flags=} {scale=} {charset=}'
    kind = TYPES.get(number, 'bytes' if charset == 63 else 'string')
    kind += ' unsigned' * bool(kind.endswith('int') and flags & 32)
    return name, kind + f'({scale})' * (kind == 'decimal' or 'time' in kind)


def fresh(*statements):
    for sql in (f'DROP DATABASE IF EXISTS {DATABASE}', f'CREATE DATABASE {DATABASE}', f'USE {DATABASE}',
                'SET NAMES utf8mb4', 'SET sql_mode = DEFAULT, div_precision_increment = DEFAULT',
                *statements):
        yield 'error', sql


def pairs(_):
    yield from fresh(f'CREATE TABLE t ({", ".join(map(" ".join, COLUMNS.items()))})')
    for form, name in itertools.product(UNARY.split(';'), COLUMNS):
        yield 'type', f'SELECT {form.strip().replace("@", name)} FROM t'
    for form, pair in itertools.product(BINARY, itertools.combinations_with_replacement(NUMBERS, 2)):
        yield 'type', f'SELECT {form.format(*pair)} FROM t'


def expressions(seeds):
    for dice in map(random.Random, seeds):
        columns = {f'c{i}': any_type(dice, 'utf8mb4_0900_ai_ci') for i in range(30)}
        yield from fresh(f'CREATE TABLE t ({", ".join(f"{name} {t.sql}" for name, t in columns.items())})')
        yield 'field', 'SELECT * FROM t'
        for i in range(250):
            yield 'type', f'SELECT {render(Expressions(dice, columns).any(1 + i % 2))} FROM t'


def tables(seeds):
    for case in map(Case, seeds):
        yield from fresh()
        for table in 't0', 't1':
            yield 'failure', render(next(case.create(table)).tree)
            yield 'field', f'SELECT * FROM {table}'
            yield 'failure', render(case.alter(table).tree)
            yield from (('rows', sql.format(table)) for sql in OF_TABLE)


def writes(seeds):
    for seed, kind in itertools.product(seeds, (Case, Effects)):
        yield from fresh()
        yield from (('failure', render(step.tree)) for step in kind(seed).steps() if not step.reads)


def listed(_):
    yield from fresh()
    for line in (TESTS / 'data/mysql/metadata.txt').read_text().splitlines():
        if line and not line.startswith('--'):
            yield line.split(' ', 1)


def difference(expected, got):
    """Only the parts that differ, if the two have the same shape."""
    if not (isinstance(expected, list) and isinstance(got, list) and len(expected) == len(got)):
        return f'{expected}, not {got}'
    return '; '.join(dict.fromkeys(difference(a, b) for a, b in zip(expected, got) if a != b))


def compare(drover, aspect, sql, expected):
    """Returns a difference, or None. Whether a 'failure' or 'type' statement fails is left to sqlfuzz."""
    for prepared in (False, True)[:1 + (aspect in ('type', 'field', 'heading'))]:
        got = drover.observe(aspect, sql, prepared)
        if ('error' in expected) != ('error' in got) and (
                aspect == 'failure' or aspect == 'type' and 'error' in expected):
            continue
        if got != expected:
            return f'{sql} => {"prepared: " * prepared}{difference(expected, got)}'
    return None


def main():
    generators = {g.__name__: g for g in (listed, pairs, expressions, tables, writes)}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('drover', type=int, help="drover's MySQL port")
    parser.add_argument('--mysql', type=int, help="the reference's port")
    parser.add_argument('--recording')
    parser.add_argument('--generators', nargs='+', choices=generators, default=generators)
    parser.add_argument('--seed', type=int, default=10)
    parser.add_argument('--cases', type=int, default=6)
    o = parser.parse_args()
    if o.mysql:
        mysql = Server(o.mysql)
        steps = [(aspect, sql, mysql.observe(aspect, sql)) for name in o.generators
                 for aspect, sql in generators[name](range(o.seed, o.seed + o.cases))]
        if o.recording:
            pathlib.Path(o.recording).write_bytes(lzma.compress(json.dumps(steps).encode()))
    else:
        steps = json.load(lzma.open(o.recording))
    drover = Server(o.drover)
    found = [line for step in steps if (line := compare(drover, *step))]
    found = [line for line in found if not re.search('|'.join(KNOWN), line)]
    drover.run(f'DROP DATABASE {DATABASE}')
    counts = dict(collections.Counter(step[0] for step in steps))
    print(*found, f'{len(found)} differences in {counts}', sep='\n')
    return bool(found)


if __name__ == '__main__':
    sys.exit(main())
