"""A case is a list of steps that depends only on its seed: settings, tables, writes and queries."""
import random

from expressions import Expressions
from queries import Query
from tree import Step, clause, listing, literal, optional
from values import COLLATIONS, Type, any_type

ID = Type('INT', 'i', list(range(1, 13)), [0])
KEYED = {'i': '{} % 3', 'd': 'ABS({})', 's': 'LOWER(LEFT({}, 2))', 'w': 'DATE({})'}
MODES = ['STRICT_TRANS_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE,ERROR_FOR_DIVISION_BY_ZERO,ONLY_FULL_GROUP_BY',
         'STRICT_TRANS_TABLES,ERROR_FOR_DIVISION_BY_ZERO', 'TRADITIONAL', '']


class Case:
    def __init__(self, seed):
        self.dice = random.Random(seed)
        self.collation = self.dice.choice(COLLATIONS)
        self.tables = {}
        self.rules = [rule for rule in (self.check, self.generated, self.trigger) if self.chance(.35)]

    def chance(self, probability):
        return self.dice.random() < probability

    def scope(self, table, prefix=''):
        return Expressions(self.dice, {prefix + name: t for name, t in self.tables[table].items()}, True)

    def writable(self, table):
        return [(name, t) for name, t in self.tables[table].items() if name[0] == 'c']

    def settings(self):
        return Step('setup', clause('SET {}', listing([
            f"sql_mode = '{self.dice.choice(MODES)}'",
            f"time_zone = '{self.dice.choice(['+00:00', '+00:00', '+09:00', '-03:30'])}'",
            f'div_precision_increment = {self.dice.choice([4, 4, 4, 2])}',
            f'timestamp = {self.dice.randrange(1700000000, 1710000000)}'])))

    def column(self, name, column_type):
        # With a trigger, MySQL checks NOT NULL late, and blames the next statement too.
        options = [' NOT NULL'] * (self.trigger not in self.rules and self.chance(.15) and
                                   column_type.sql != 'JSON')
        if column_type.sql in ('DATETIME', 'TIMESTAMP') and self.chance(.5):
            options += [' DEFAULT CURRENT_TIMESTAMP'] + [' ON UPDATE CURRENT_TIMESTAMP'] * self.chance(.5)
        elif self.chance(.3):
            default = literal(self.dice.choice(column_type.values))
            large = column_type.sql.startswith(('TEXT', 'BLOB', 'JSON'))
            enclosed = large or self.chance(.2) and not column_type.sql.startswith('TIMESTAMP')
            options.append(f' DEFAULT ({default})' if enclosed else f' DEFAULT {default}')
        return clause('{} {}{}', name, column_type.sql, listing(options, ''))

    def key(self, table):
        scope = self.scope(table)
        names = dict.fromkeys(scope.column() for _ in range(self.dice.choice([1, 1, 2])))
        parts = [name + '(3)' * scope.columns[name].sql.startswith(('TEXT', 'BLOB')) for name in names]
        return clause('{}KEY ({})', 'UNIQUE ' * self.chance(.15), listing(parts))

    def create(self, table):
        self.tables[table] = {'id': ID} | {f'c{i}': any_type(self.dice, self.collation) for i in range(7)}
        parts = [self.column(*column) for column in self.writable(table)]
        parts += [self.key(table) for _ in range(3)]
        yield Step('define', clause('CREATE TABLE {} (id INT PRIMARY KEY, {})', table, listing(parts)))
        for rule in self.rules:
            if self.chance(.7):
                yield Step('define', rule(table))

    def check(self, table):
        predicate = self.scope(table).make('p')
        return clause('ALTER TABLE {} ADD CHECK (id % 3 > 0 OR {})', table, predicate)

    def generated(self, table):
        column_type = self.dice.choice(self.writable(table))[1]
        return clause('ALTER TABLE {} ADD g {} AS ({}) {}', table, column_type.sql,
                      self.scope(table).make(column_type.kind, 1), self.dice.choice(['STORED', 'VIRTUAL']))

    def trigger(self, table):
        row = self.scope(table, 'NEW.')
        name, column_type = self.dice.choice(self.writable(table))
        if self.chance(.5):
            time, body = 'BEFORE', clause('SET NEW.{} = {}', name, row.make(column_type.kind, 1))
        else:
            time, body = 'AFTER', clause('INSERT INTO audit VALUES (NEW.id, CONCAT({}))', row.make('a', 1))
        if self.chance(.3):
            body = clause('IF {} THEN {}; END IF', row.make('p', 1), body)
        return clause('CREATE TRIGGER on_{} {} {} ON {} FOR EACH ROW {}', table, time,
                      self.dice.choice(['INSERT', 'UPDATE']), table, body)

    def assignment(self, table, name, column_type):
        scope = self.scope(table)
        value = scope.value(column_type, .2) if self.chance(.5) else scope.make(column_type.kind, 1)
        return clause('{} = {}', name, value)

    def assignments(self, table):
        columns = self.dice.sample(self.writable(table), self.dice.choice([1, 2]))
        return listing(self.assignment(table, *column) for column in columns)

    def insert(self, table, row_id):
        values = [clause(', {} = {}', name, self.scope(table).value(t, .02))
                  for name, t in self.writable(table) if self.chance(.9)]
        verb = self.dice.choice(['INSERT'] * 4 + ['INSERT IGNORE', 'REPLACE'])
        upsert = optional(' ON DUPLICATE KEY UPDATE {}', self.assignments(table))
        tree = clause(f'{verb} INTO {table} SET id = {row_id}{{}}{{}}', listing(values, ''),
                      upsert if verb == 'INSERT' and self.chance(.3) else '')
        return Step('write', tree, table, self.chance(.3))

    def alter(self, table):
        name, old = self.dice.choice(self.writable(table))
        new = any_type(self.dice, self.collation)
        # The statement may fail, and later ones must suit either type.
        while new.kind != old.kind or new.sql.startswith(('BIT', 'FLOAT', 'TIME(')):
            new = any_type(self.dice, self.collation)
        action = self.dice.choice([
            clause('MODIFY {}', self.column(name, new)), clause('ADD {}', self.key(table)),
            clause('ADD {}', self.column(f'x{self.dice.randrange(9)}', new)),
            f'ADD KEY (({KEYED.get(old.kind, "LENGTH({})").format(name)}))', 'FORCE'])
        return Step('define', clause('ALTER TABLE {} {}', table, action), table)

    def joined(self, table):
        """A write that reads the other table. Each row has at most one partner."""
        other, = set(self.tables) - {table}
        source = self.scope(other, 'o.')
        name, column_type = self.dice.choice(self.writable(table))
        value = source.make(column_type.kind, 1)
        where = optional(' AND {}', source.search())
        # The updates skip NULL, because MySQL can take setting it again for a change.
        form = self.dice.random()
        if form < .3:
            tree = clause(f'UPDATE {table} t {self.dice.choice(["", "LEFT "])}JOIN {other} o '
                          f'ON o.id = t.id + 1{{}} SET t.{name} = {{}} '
                          f'WHERE t.{name} IS NOT NULL', where, value)
        elif form < .4:
            tree = clause(f'DELETE t FROM {table} t JOIN {other} o ON o.id = t.id * 3{{}}', where)
        elif form < .6:
            tree = clause(f'UPDATE {table} t SET {name} = (SELECT {{}} FROM {other} o WHERE o.id = t.id{{}}) '
                          f'WHERE {name} IS NOT NULL ORDER BY id', value, where)
        else:
            verb, upsert = self.dice.choice([
                ('INSERT IGNORE', ''), ('REPLACE', ''),
                ('INSERT', f' ON DUPLICATE KEY UPDATE {table}.{name} = VALUES({name})')])
            tree = clause(f'{verb} INTO {table} (id, {name}) SELECT o.id + 4, {{}} FROM {other} o '
                          f'WHERE o.id > 5{{}} ORDER BY o.id{upsert}', value, where)
        return Step('write', tree, table, self.chance(.3))

    def change(self, table):
        if self.chance(.25):
            return self.joined(table)
        form = self.dice.random()
        if form < .2:
            return self.alter(table)
        if form < .5:
            return self.insert(table, self.dice.randrange(1, 16))
        where = optional(' WHERE {}', self.scope(table).search())
        if form < .6:
            tree = clause('DELETE FROM {}{} ORDER BY id LIMIT 1', table, where)
        else:
            tree = clause('UPDATE {} SET {}{} ORDER BY id', table, self.assignments(table), where)
        return Step('write', tree, table, self.chance(.3))

    def steps(self):
        yield Step('setup', f'SET NAMES utf8mb4 COLLATE {self.collation}')
        yield self.settings()
        yield Step('define', 'CREATE TABLE audit (id INT, v TEXT)')
        for table in 't0', 't1':
            yield from self.create(table)
            yield from (self.insert(table, row_id) for row_id in ID.values)
        for _ in range(2):
            # Copies without indexes, on which each query runs too.
            for table in self.tables:
                yield Step('define', f'CREATE TABLE plain_{table} AS SELECT * FROM {table}', f'plain_{table}')
            yield from (Query(self.dice, self.tables).step() for _ in range(80))
            yield Step('define', 'DROP TABLE IF EXISTS plain_t0, plain_t1')
            if self.generated not in self.rules:  # MySQL would compute them again, with the new settings
                yield self.settings()
            yield from (self.change(self.dice.choice(list(self.tables))) for _ in range(12))
