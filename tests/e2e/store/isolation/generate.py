"""Random schemas, statements and schedules over a parent table p and a child table c.

Every write stores a new stamp in column w, so no write leaves a row unchanged and no version recurs.
"""
from collections import namedtuple
from dataclasses import dataclass
from typing import Callable

Row = namedtuple('Row', 'table id u v w')
COLUMNS = 'id, u, v, w'


@dataclass
class Statement:
    sql: str
    kind: str = 'control'  # or read, share, lock (FOR UPDATE), change (UPDATE, DELETE), insert, ignore, copy
    table: str = ''  # the table that it searches
    where: Callable = None  # the rows that it searches for; of an insert, those that it may collide with
    form: str = ''  # point, range, aggregate, join or subquery
    writes: tuple = ()  # the values that it gives to key columns

    def matches(self, row):
        return row.table == self.table and self.where(row)

    def rows(self, state):
        found = [row for row in state.values() if self.matches(row)]
        if self.form == 'join':
            return [row for c in found if ('p', c.u) in state for row in (c, state['p', c.u])]
        return found


def scan(table):
    return Statement(f'SELECT {COLUMNS} FROM {table}', 'read', table, lambda row: True, 'range')


def values(rows):
    return ', '.join(str(row[1:]) for row in rows).replace('None', 'NULL')


def inserts(rows):
    tables = {table: [row for row in rows if row.table == table] for table in 'pc'}
    return [f'INSERT INTO {table}({COLUMNS}) VALUES {values(own)}' for table, own in tables.items() if own]


class Generator:
    def __init__(self, random):
        self.random, self.stamp = random, 10
        self.type = random.choice([int, int, str])
        self.keys = {'p': random.choice(['id', 'id', 'id, g']), 'c': random.choice(['id', 'g, id', None])}
        self.unique = random.random() < 0.6
        self.foreign = self.keys['p'] == 'id' and random.choice([None, 'RESTRICT', 'CASCADE', 'SET NULL'])
        self.schema = ['DROP TABLE IF EXISTS c, p', self.create('p'), self.create('c')]

    def create(self, table):
        column = 'INT' if self.type is int else 'VARCHAR(9)'
        parts = [f'id {column} NOT NULL, u {column}, v INT, w INT, g INT NOT NULL DEFAULT 0',
                 self.keys[table] and f'PRIMARY KEY ({self.keys[table]})',
                 self.random.random() < 0.5 and 'KEY (v)',
                 table == 'p' and self.unique and 'UNIQUE (u)',
                 table == 'c' and self.foreign
                 and f'FOREIGN KEY (u) REFERENCES p(id) ON DELETE {self.foreign}']
        return f'CREATE TABLE {table}({", ".join(filter(None, parts))})'

    def value(self):
        return self.type(self.random.randint(1, 6))

    def new_row(self, table):
        """The model identifies a row by its id, so a table without a key never gets the same id twice."""
        self.stamp += 1
        return Row(table, self.value() if self.keys[table] else self.type(self.stamp),
                   self.value() if self.random.random() < 0.8 else None, self.random.randrange(4), self.stamp)

    def initial_rows(self):
        ids = [self.type(n) for n in self.random.sample(range(1, 7), 4)]
        return ([Row('p', id, ids[n - 1], n, n) for n, id in enumerate(ids)]
                + [Row('c', id, self.random.choice(ids), n, n) for n, id in enumerate(ids[:3])])

    def predicate(self, t):
        a, b, n = self.value(), self.value(), self.random.randrange(4)
        low, high = sorted([a, b])
        if self.keys[t] and self.random.random() < 0.45:
            return f'{t}.id = {a!r}' + f' AND {t}.g = 0' * ('g' in self.keys[t]), lambda r: r.id == a, 'point'
        return *self.random.choice([
            (f'{t}.id BETWEEN {low!r} AND {high!r}', lambda r: low <= r.id <= high),
            (f'{t}.id IN ({a!r}, {b!r})', lambda r: r.id in (a, b)),
            (f'{t}.u = {a!r}', lambda r: r.u == a),
            (f'{t}.v = {n}', lambda r: r.v == n),
            (f'{t}.v >= {n}', lambda r: r.v >= n),
            (f'{t}.v % 2 = {n % 2}', lambda r: r.v % 2 == n % 2)]), 'range'

    def select(self, kind, table):
        text, where, form = self.predicate(table)
        form = self.random.choice([form, form, 'aggregate', 'join' if table == 'c' else form])
        what = {'aggregate': f'count(*), sum(w), count(u) FROM {table}',
                'join': '* FROM c JOIN p ON p.id = c.u'}.get(form, f'{COLUMNS} FROM {table}')
        suffix = {'read': '', 'share': ' LOCK IN SHARE MODE', 'lock': ' FOR UPDATE'}[kind]
        return Statement(f'SELECT {what} WHERE {text}{suffix}', kind, table, where, form)

    def change(self, kind, table):
        text, where, form = self.predicate(table)
        new = self.new_row(table)
        u = self.value()
        sets = ['v = v + 1', f'v = {new.v}', f'u = {u!r}']
        sets += [f'id = {new.id!r}'] * (form == 'point')
        verbs = [f'DELETE FROM {table}'] + [f'UPDATE {table} SET {s}, w = {new.w}' for s in sets]
        return Statement(f'{self.random.choice(verbs)} WHERE {text}', kind, table, where, form, (new.id, u))

    def insert(self, kind, table):
        rows = [self.new_row(table), self.new_row(table)]
        into = f'INTO {table}({COLUMNS}) VALUES {values(rows[:1])}'
        sql = f'INSERT IGNORE {into}' if kind == 'ignore' else self.random.choice([
            f'INSERT {into}', f'INSERT {into}, {values(rows[1:])}', f'REPLACE {into}',
            f'INSERT {into} ON DUPLICATE KEY UPDATE v = v + 1, w = VALUES(w)'])
        return Statement(sql, kind, table, lambda r: r.id == rows[0].id or r.u == rows[0].u,
                         writes=rows[0][1:3] + rows[1][1:3])

    def copy(self, kind, table):
        text, where, _ = self.predicate(table)
        new, source = self.new_row(self.random.choice('pc')), f'FROM {table} WHERE {text}'
        rest, form = self.random.choice([
            (f'count(*), {new.w} {source}', 'aggregate'),
            (f'{new.v}, {new.w} FROM DUAL WHERE NOT EXISTS (SELECT 1 {source})', 'subquery')])
        sql = f'INSERT INTO {new.table}({COLUMNS}) SELECT {new.id!r}, NULL, {rest}'
        return Statement(sql, kind, table, where, form, (new.id,))

    def statement(self, tables):
        make, kind = self.random.choice(
            [(self.select, 'read')] * 3 + [(self.change, 'change')] * 5 + [(self.insert, 'insert')] * 3
            + [(self.select, 'share'), (self.select, 'lock'), (self.insert, 'ignore'), (self.copy, 'copy')])
        return make(kind, self.random.choice(tables))

    def transaction(self, tables):
        body = [self.statement(tables) for _ in range(self.random.randint(2, 5))]
        if self.random.random() < 0.25:
            return body  # in autocommit mode
        if self.random.random() < 0.7:
            table = self.random.choice(tables)
            body.insert(0, scan(table) if self.random.random() < 0.3 else self.select('read', table))
        if self.random.random() < 0.5:
            body += map(scan, tables)
        # MariaDB drops the snapshot at a rollback to a savepoint that precedes all use of InnoDB.
        if body[0].kind == 'read' and self.random.random() < 0.35:
            start, end = sorted(self.random.sample(range(1, len(body) + 1), 2))
            body[start:end] = [Statement('SAVEPOINT s'), *body[start:end], Statement('ROLLBACK TO s')]
        return [Statement('BEGIN'), *body, Statement('COMMIT' if self.random.random() < 0.85 else 'ROLLBACK')]

    def schedule(self, writer, *names):
        """Returns (session, statement) pairs. The writer's autocommit statements make snapshots grow old."""
        tables = self.random.choice(['p', 'c', 'pc', 'pc'])
        scripts = {name: self.transaction(tables) + self.transaction(tables) for name in names}
        steps = []
        while unfinished := [name for name in names if scripts[name]]:
            name, count = self.random.choice(unfinished), self.random.choice([1, 1, 2, 2, 6])
            steps += [(name, statement) for statement in scripts[name][:count]]
            del scripts[name][:count]
            if self.random.random() < (0.7 if steps[-1][1].kind == 'read' else 0.1):
                steps.append((writer, self.change('change', self.random.choice(tables))))
        return steps + [(writer, scan(table)) for table in 'pc']
