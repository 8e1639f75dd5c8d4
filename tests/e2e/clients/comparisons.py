"""Compares numbers of all stored forms with each other, in MariaDB and in drover.

    comparisons.py MARIADB-PORT DROVER-PORT SEED COUNT

Prints each generated statement whose result differs, and at the end how many were compared.

Exact numbers (integers and decimals) are compared to their last digit. Where a double or a string
takes part, MariaDB's precision depends on its query plan, so those statements use a second set of
rows and constants in which two values are either equal or differ within 15 digits.
"""
import decimal
import random
import struct
import sys

import pymysql

decimal.getcontext().prec = 100
D = decimal.Decimal
rng = random.Random(int(sys.argv[3]))
pick = rng.choice

SMALL = ['0', '1', '-1', '2', '5', '-7', '100']
FRACTIONS = SMALL + ['0.5', '-0.25', '1.5', '0.33', '12345.75']
# For each column: its type, and its values in the tables `fine` and `coarse`.
EXACT = {
    'ti': ('TINYINT', SMALL, SMALL),
    'i': ('INT', SMALL + ['2147483647', '-2147483648'], SMALL + ['2000000000']),
    'bi': ('BIGINT', SMALL + ['9007199254740993', '-9007199254740993', '1700000000000000001',
                              '9223372036854775807', '-9223372036854775807'],
           SMALL + ['4000000000000000000', '-4000000000000000000']),
    'bu': ('BIGINT UNSIGNED', ['0', '1', '5', '9007199254740993', '9223372036854775807',
                               '9223372036854775808', '18446744073709551615'],
           ['0', '1', '5', '4000000000000000000', '10000000000000000000', '16000000000000000000']),
    'de': ('DECIMAL(10,2)', FRACTIONS, FRACTIONS),
    'df': ('DECIMAL(15,10)', FRACTIONS + ['0.3333333333'], FRACTIONS),
    'dm': ('DECIMAL(20,0)', SMALL + ['10000000000000000000', '50000000000000000000', '-50000000000000000000'],
           SMALL + ['10000000000000000000', '50000000000000000000']),
    'dw': ('DECIMAL(40,18)', FRACTIONS + ['0.333333333333333333', '-0.333333333333333333',
                                          '18446744073709551615', '9223372036854775808.5',
                                          '-123456789012345678901.000000000000000001'],
           FRACTIONS + ['10000000000000000000', '-50000000000000000000']),
}
INEXACT = {
    'd': ('DOUBLE', ['0'], FRACTIONS + ['1e19', '-5e19', '1e22', '4e18']),
    'f': ('FLOAT', ['0'], ['0', '1', '-1', '0.5', '-0.25', '1.5', '100']),
    'v': ('VARCHAR(50)', ["'0'"],
          [f"'{v}'" for v in FRACTIONS + ['10000000000000000000', '-50000000000000000000']]),
}
COLUMNS = {**EXACT, **INEXACT}
# Tables that drover gets in SQLite's SQL have these columns only.
SQLITE = {'i': 'INT', 'bi': 'INTEGER', 'de': 'DECIMAL(10,2)', 'd': 'REAL'}
SIGNS = ['=', '<', '>', '<=', '>=', '<>', '<=>']
FORMS = ['{a} * 1.0', '{a} + 0', '{a} * 2.00', '{a} / 4', 'ABS({a})', '{a} * 1.0000000000000000',
         '-({a} + 0.0)', 'COALESCE({a}, {b})', 'IF({t}.id % 2, {a}, {b})', 'GREATEST({a}, {b})',
         'LEAST({a}, {b})', 'NULLIF({a}, {b})', 'CASE WHEN {t}.id > 6 THEN {a} ELSE {b} END',
         'CAST({a} AS DECIMAL(60,20))', '(SELECT MAX({s}) FROM {table} s)',
         '(SELECT SUM({s}) FROM {table} s WHERE id = {t}.id)',
         '(SELECT {s} FROM {table} s WHERE s.id = {t}.id)']
EXACT_FORMS = ['{a} + 0.5', '{a} - 0.25', '{a} + {b} * 1.0', '{a} * 0.3333333333333333', 'ROUND({a}, 1)',
               'FLOOR({a} + 0.0)']


class Server:
    def __init__(self, port):
        self.c = pymysql.connect(host='127.0.0.1', port=int(port), user='root', database='main',
                                 autocommit=True)

    def query(self, sql):
        with self.c.cursor() as cursor:
            cursor.execute(sql)
            return [row[0] for row in cursor.fetchall()]

    def prepared(self, sql, params):
        """The statement returns one string, or nothing."""
        c = self.c
        c._execute_command(0x16, sql)
        head = c._read_packet()._data
        for n in struct.unpack('<HH', head[5:9]):
            for _ in range(n + 1 if n else 0):
                c._read_packet()
        c._execute_command(0x17, head[1:5] + struct.pack('<BI', 0, 1) + bytes((len(params) + 7) // 8) + b'\1'
                           + b''.join(p[0] for p in params) + b''.join(p[1] for p in params))
        rows = []
        if c._read_packet()._data[0]:
            c._read_packet(), c._read_packet()
            while (row := c._read_packet())._data[0] != 0xfe:
                row.advance(2)
                rows.append(None if row._data[1] else row.read_length_coded_string().decode())
        c._execute_command(0x19, head[1:5])
        return rows

    def run(self, statements, params):
        """The first statement has the parameters; the result is that of all."""
        rows = []
        try:
            for sql in statements:
                rows += self.prepared(sql, params) if '?' in sql else self.query(sql)
        except pymysql.MySQLError as e:
            self.query('ROLLBACK')
            return e.args
        return rows


class Case:
    """One generated statement."""

    def __init__(self):
        self.fine = rng.random() < 0.5
        self.sqlite = rng.random() < 0.25
        self.table = ('fine' if self.fine else 'coarse') + ('_sqlite' if self.sqlite else pick(['', '_keys']))
        self.columns = [c for c in (EXACT if self.fine else COLUMNS) if not self.sqlite or c in SQLITE]
        self.binds = rng.random() < 0.3
        self.params = []

    def digits(self):
        """Near a stored value, or of 1 to 40 random digits."""
        if rng.random() < 0.3:
            n = rng.randint(1, 40)
            v = D(rng.randrange(10 ** (n - 1), 10 ** n)).scaleb(-rng.randint(0, min(n, 30)))
            return format(v * pick([1, -1]), 'f')
        v = D(pick(pick(list(EXACT.values()))[1 if self.fine else 2]))
        if self.fine and rng.random() < 0.5:
            v += pick([1, -1]) * D(pick(['1', '0.5', '1e-16', '1e-19']))
        elif rng.random() < 0.4:
            v += D('0e-18')
        return format(v, 'f')

    def constant(self):
        text = self.digits()
        kind = 'exact' if self.fine else pick(['exact', 'exact', 'double', 'string'])
        if not self.binds:
            return {'exact': text, 'double': f'{float(text):.17e}', 'string': f"'{text}'"}[kind]
        if kind == 'double':
            self.params.append((b'\5\0', struct.pack('<d', float(text)), f'{text}e0'))
        elif kind == 'exact' and '.' not in text and -2 ** 63 <= int(text) < 2 ** 64:
            signed = int(text) < 2 ** 63
            self.params.append((b'\10\0' if signed else b'\10\x80',
                                int(text).to_bytes(8, 'little', signed=signed), text))
        else:
            self.params.append((b'\xf6\0' if kind == 'exact' else b'\xfd\0',
                                bytes([len(text)]) + text.encode(), f'{kind} {text}'))
        return '?'

    def column(self, table='t'):
        return f'{table}.{pick(self.columns)}'

    def number(self, table='t'):
        """Two strings are compared as strings. Beside a double, MariaDB takes a BIGINT UNSIGNED that
        it has kept from a subquery or function as signed."""
        others = ['v'] if self.fine else ['v', 'bu']
        return f'{table}.{pick([c for c in self.columns if c not in others])}'

    def value(self, table='t'):
        if rng.random() < 0.35:
            return self.number(table)
        form = pick(FORMS + (EXACT_FORMS if self.fine else ['{a} * 1e0']))
        return form.format(a=self.number(table), b=self.number(table), s=self.number('s'), t=table,
                           table=self.table)

    def other(self):
        r = rng.random()
        return self.constant() if r < 0.7 else self.column() if r < 0.85 else self.value()

    def condition(self, x, other):
        no = pick(['', '', 'NOT '])
        return pick([
            lambda: f'{x} {pick(SIGNS)} {other()}',
            lambda: f'{x} {pick(SIGNS)} {other()}',
            lambda: f'{other()} {pick(SIGNS)} {x}',
            lambda: f'{x} {no}BETWEEN {other()} AND {other()}',
            lambda: f'{x} {no}IN ({other()}, {other()}, {other()})',
            lambda: f'CASE {x} WHEN {other()} THEN 1 WHEN {other()} THEN 1 ELSE 0 END',
            lambda: f'NULLIF({x}, {other()}) IS NULL',
            # Beside a string, MySQL's GREATEST compares strings and MariaDB's numbers. Beside a double,
            # MariaDB's takes an unsigned sum as signed.
            lambda: f'{pick(["GREATEST", "LEAST"])}({x}, ({other()}) + 0.0) = {x}',
            lambda: f'({x}, 1) {pick(SIGNS)} ({other()}, 1)',
        ])()

    def definitions(self, ids):
        """A CHECK or a trigger. SQLite evaluates those, to the precision of a double."""
        self.fine = self.binds = False
        name = pick([c for c in COLUMNS if c not in ('v', 'f')])
        x = pick(['{}', '{}', '{} * 2.00']) if name not in ('bu', 'dw') else '{}'
        near = [format(D(v) + D(pick(['0', '0e-18'])), 'f') for v in COLUMNS[name][2] + ['1e21', '-3']]
        condition = pick([f'{x} {pick(SIGNS)} {pick(near)}', f'{pick(near)} {pick(SIGNS)} {x}',
                          f'{x} BETWEEN {pick(near)} AND {pick(near)}',
                          f'{x} NOT IN ({pick(near)}, {pick(near)})'])
        table = f'CREATE OR REPLACE TABLE made(id INT, mark INT, {name} {COLUMNS[name][0]}'
        rows = f'INTO made SELECT id, 0, {name} FROM coarse'
        if rng.random() < 0.5:
            return [f'{table}, CHECK ({condition.format(name)}))', f'INSERT IGNORE {rows}', f'{ids} made t']
        return [f'{table})', 'CREATE TRIGGER marks BEFORE INSERT ON made FOR EACH ROW '
                f'SET NEW.mark = {condition.format("NEW." + name)}', f'INSERT {rows}',
                f'{ids} made t WHERE mark']

    def statements(self):
        t, ids = self.table, 'SELECT GROUP_CONCAT(t.id ORDER BY t.id) FROM'

        def where():
            return self.condition(self.value(), self.other)

        def changed(sql):
            return ['BEGIN', sql, f'{ids} {t} t WHERE mark = 0', 'ROLLBACK']

        def aggregate():
            return f'{pick(["SUM", "MIN", "MAX", "AVG"])}({self.value()})'

        def both(word):
            return (f'(SELECT id, {self.value()} x FROM {t} t {word} '
                    f'SELECT id, {self.value()} FROM {t} t) t')

        if rng.random() < 0.02:
            return self.definitions(ids)
        return pick([
            *[lambda: [f'{ids} {t} t WHERE {where()}']] * 8,
            lambda: [f'{ids} {t} t WHERE {self.column().replace(".v", ".d")} {pick(SIGNS)} '
                     + self.constant()],
            lambda: [f'{ids} {t} t WHERE t.v {pick(SIGNS)} {self.value()}' if 'v' in self.columns else
                     f'{ids} {t} t WHERE {self.value()} {pick(SIGNS)} {self.value()}'],
            lambda: [f'{ids} {t} t JOIN {t} u ON {self.value()} {pick(SIGNS)} {self.value("u")}'],
            lambda: [f'{ids} {t} t WHERE {self.value()} {pick(["IN", "NOT IN"])} '
                     f'(SELECT {self.value("u")} FROM {t} u WHERE u.id < 6)'],
            lambda: [f'{ids} {t} t WHERE {self.value()} {pick(["< ANY", ">= ALL"])} '
                     f'(SELECT {self.number("a")} * 1.0 FROM {t} a WHERE a.id < 6)'],
            lambda: [f'{ids} {t} t WHERE ({self.value()}, 1) IN (SELECT {self.value("u")}, 1 FROM {t} u)'],
            lambda: [f'{ids} {t} t WHERE ({self.number()}, 1) {pick(SIGNS[:3])} '
                     f'(SELECT {self.value("u")}, 1 FROM {t} u WHERE u.id = 3)'],
            lambda: [f'{ids} (SELECT id FROM {t} t GROUP BY id '
                     f'HAVING {self.condition(aggregate(), self.constant)}) t'],
            lambda: [f'{ids} (SELECT id, {self.value()} x FROM {t} t) t '
                     f'WHERE {self.condition("x", self.constant)}'],
            lambda: [f'{ids} {t}_view t WHERE {self.condition(self.number(), self.constant)}'],
            lambda: [f'{ids} {both("UNION ALL")} WHERE {self.condition("x", self.constant)}'],
            lambda: [f'{ids} {both(pick(["UNION", "INTERSECT", "EXCEPT"]))}'] if not self.sqlite else
                    [f'SELECT COUNT(*) FROM (SELECT DISTINCT {self.number()} * 1.0 FROM {t} t) t'],
            lambda: [f'SELECT id FROM {both("UNION ALL")} ORDER BY x, id'],
            lambda: [f'SELECT id, {self.value()} x FROM {t} t UNION ALL '
                     f'SELECT id, {self.value()} FROM {t} t ORDER BY x, id'],
            lambda: [f'SELECT id FROM {t} t ORDER BY {self.value()}, id'],
            lambda: [f'SELECT MIN(id) FROM {t} t GROUP BY {self.value()} ORDER BY 1'],
            lambda: changed(f'UPDATE {t} t SET mark = 1 WHERE {where()}'),
            lambda: changed(f'DELETE t FROM {t} t WHERE {where()}'),
        ])()


def create(mariadb, drover):
    for size, place in ('fine', 1), ('coarse', 2):
        rows = [{name: 'NULL' if rng.random() < 0.05 else c[place][n % len(c[place])] if n % 2 else
                 pick(c[place]) for name, c in COLUMNS.items()} for n in range(24)]
        for kind in '', '_keys', '_sqlite':
            t, names = size + kind, SQLITE if kind == '_sqlite' else COLUMNS
            plain = f'CREATE TABLE {t}(id INT PRIMARY KEY, mark INT' + ''.join(
                f', {n} {COLUMNS[n][0]}' for n in names)
            mariadb.query(plain + ')')  # with keys it rounds what it looks up
            if kind == '_sqlite':
                drover.query("SET @mode = @@sql_mode, sql_mode = 'SQLITE'")
                drover.query(f'CREATE TABLE {t}(id INTEGER PRIMARY KEY, mark INT, '
                             + ', '.join(f'{n} {SQLITE[n]}' for n in names) + ')')
                drover.query('SET sql_mode = @mode')
            else:
                drover.query(plain + ''.join(f', KEY({n})' for n in names if kind == '_keys') + ')')
            for s in mariadb, drover:
                s.query(f'INSERT INTO {t} VALUES ' + ', '.join(
                    f'({n}, 0, {", ".join(row[name] for name in names)})' for n, row in enumerate(rows)))
                s.query(f'CREATE VIEW {t}_view AS SELECT id, '
                        + ', '.join(f'{n} * 1.0 AS {n}' if len(n) % 2 else n for n in names) + f' FROM {t}')


def main():
    mariadb, drover = Server(sys.argv[1]), Server(sys.argv[2])
    for s in mariadb, drover:
        for sql in 'DROP DATABASE IF EXISTS numbers', 'CREATE DATABASE numbers', 'USE numbers':
            s.query(sql)
    mariadb.query("SET optimizer_switch = 'materialization=off,semijoin=off,subquery_cache=off'")
    create(mariadb, drover)
    compared = 0
    for _ in range(int(sys.argv[4])):
        case = Case()
        statements = case.statements()
        wanted = mariadb.run(statements, case.params)
        if isinstance(wanted, tuple):  # out of range
            continue
        compared += 1
        got = drover.run(statements, case.params)
        if got != wanted:
            print('; '.join(statements), [p[2] for p in case.params] or '')
            print(f'  MariaDB {wanted}\n  drover  {got}')
    print('compared', compared)


main()
