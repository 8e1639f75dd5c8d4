"""Cases of writes whose effects depend on triggers, keys, checks and foreign keys, with schema changes
between them. The values are small integers, so that most statements meet a constraint.

t1 refers to t0 or to itself. Triggers write to audit and total, and those of t0 also to t1. The column
total.trace is a hash of the order in which they fired. Nothing writes to src.

No NULL is written to a NOT NULL column, because MySQL then blames the next statement too if the table has
a trigger. No row is deleted by a cascade within its table, because MySQL's DELETE then ends early.
"""
import random

from tree import Node, Step, clause, listing, optional

TABLES = 't0 t1 total'
COLUMNS = ['k', 'p', 'a', 'b']
ACTIONS = ['CASCADE', 'CASCADE', 'SET NULL', 'RESTRICT', 'NO ACTION']
EVENTS = [('INSERT', ['NEW.']), ('UPDATE', ['NEW.', 'OLD.'])] * 2 + [('DELETE', ['OLD.'])]
NUMBERS = ['({} + 1)', '({} - 1)', '({} + {})', '(7 - {})', 'COALESCE({}, {})', 'NULLIF({}, {})']
TESTS = ['({} = {})', '({} < {})', '({} < {})', '({} <> {})', '({} % 2 = 0)', '({} IS NOT NULL)']


class Effects:
    def __init__(self, seed):
        self.dice = random.Random(seed)
        self.triggers = 0
        # If a trigger writes to t1, the BEFORE triggers there that set NEW run after the row is written.
        self.nested = self.chance(.3)

    def chance(self, probability):
        return self.dice.random() < probability

    def fill(self, templates, operand):
        template = self.dice.choice(templates)
        return Node(template, tuple(operand() for _ in range(template.count('{}'))), 'expression')

    def leaf(self, names):
        return self.fill(names if names and self.chance(.7) else '123456', None)

    def number(self, names):
        return self.fill(NUMBERS, lambda: self.leaf(names)) if self.chance(.5) else self.leaf(names)

    def test(self, names):
        return self.fill(TESTS, lambda: self.leaf(names))

    @staticmethod
    def names(*prefixes):
        return [prefix + name for prefix in prefixes for name in ['id', *COLUMNS]]

    def create(self, table):
        parts = ['id INT PRIMARY KEY', 'k INT', 'p INT', 'a INT', 'b INT']
        unique = self.dice.choice(['UNIQUE (k)', 'UNIQUE (k)', 'UNIQUE (k, b)'])
        extras = [(.8 if table == 't0' else .3, unique),
                  (.3, f'CONSTRAINT {table}_small CHECK (a < 8)'), (.2, 'g INT AS (a + b) STORED'),
                  (.2, 'changed DATETIME ON UPDATE CURRENT_TIMESTAMP')]
        if table == 't1':
            parent = self.dice.choice(['t0', 't0', 't1'])
            own = parent == table
            deletes = optional(' ON DELETE {}', self.dice.choice(ACTIONS[2 * own:]))
            updates = optional(' ON UPDATE {}', self.dice.choice(ACTIONS[3 * own:]))
            extras.append((.7, clause('FOREIGN KEY (p) REFERENCES {} (id){}{}', parent, deletes, updates)))
        parts += [part for probability, part in extras if self.chance(probability)]
        return Step('define', clause('CREATE TABLE {} ({})', table, listing(parts)))

    def lookup(self, table, names):
        return self.dice.choice([
            clause('(SELECT n FROM total WHERE id = {} % 3)', self.leaf(names)),
            clause('(SELECT a FROM v WHERE id = {})', self.leaf(names)),
            clause('total_of({})', self.leaf(names)),
            f'(SELECT COALESCE(MAX(k), 0) + 1 FROM {table})', f'(SELECT COUNT(*) FROM {table})'])

    def action(self, table, names, sets):
        """A statement of a trigger."""
        form = self.dice.random()
        if sets and form < .45:
            value = self.lookup(table, names) if self.chance(.4) else self.number(names)
            tree = clause('SET NEW.{} = {}', self.dice.choice(COLUMNS), value)
        elif form < .6:
            tree = clause(f'INSERT INTO audit VALUES ({self.triggers}, {{}})',
                          self.lookup(table, names) if self.chance(.2) else self.number(names))
        elif form < .75:
            tree = clause(f'UPDATE total SET trace = (trace * 31 + {self.triggers} * {names[0]}) % 10007')
        elif form < .87:
            tree = clause('UPDATE total SET {} = {} WHERE id = {} % 3', self.dice.choice('nnnu'),
                          self.number(['n', *names]), self.leaf(names))
        elif form < .9 or table == 't1' or not self.nested:
            return clause("IF {} = 6 THEN SIGNAL SQLSTATE '45000'; END IF", self.leaf(names))
        else:
            tree = self.dice.choice([
                clause('UPDATE t1 SET b = {} WHERE id = {}', self.number(names), self.leaf(names)),
                clause('DELETE FROM t1 WHERE id = {}', self.leaf(names)),
                clause('{} INTO t1 SET id = {}, a = 1', self.dice.choice(['INSERT IGNORE', 'REPLACE']),
                       names[0])])
        return clause('IF {} THEN {}; END IF', self.test(names), tree) if self.chance(.25) else tree

    def trigger(self):
        self.triggers += 1
        table, time = self.dice.choice(['t0', 't1']), self.dice.choice(['BEFORE', 'BEFORE', 'AFTER'])
        event, rows = self.dice.choice(EVENTS)
        sets = time == 'BEFORE' and event != 'DELETE' and not (self.nested and table == 't1')
        body = [clause('{}; ', self.action(table, self.names(*rows), sets))
                for _ in range(self.dice.choice([1, 1, 2, 3]))]
        return Step('define', clause(f'CREATE TRIGGER fire{self.triggers} {time} {event} ON {table} '
                                     'FOR EACH ROW BEGIN {}END', listing(body, '')))

    def assignments(self, names, prefix=''):
        columns = self.dice.sample(['id', *COLUMNS, *COLUMNS], self.dice.choice([1, 1, 2]))
        key = self.dice.choice(['{} + 1', '{} - 1', '7 - {}']).format(prefix + 'id')
        return listing(clause(f'{prefix}{name} = {{}}',
                              key if name == 'id' else self.number(names + [prefix + name] * 5))
                       for name in dict.fromkeys(columns))

    def order(self):
        first = self.dice.choice(['', '', 'k, ', 'k DESC, ', 'b, '])
        return clause(' ORDER BY {}id{}{}', optional(first), optional(' DESC' * self.chance(.5)),
                      optional(' LIMIT 2' * self.chance(.3)))

    def target(self, table):
        return 'w' if table == 't1' and self.chance(.2) else table

    def row(self):
        values = [self.dice.choice('123456789'), *self.dice.choices([*'123456', 'NULL'], k=4)]
        return f'({", ".join(values)})'

    def insert(self, table):
        verb = self.dice.choice(['INSERT'] * 3 + ['INSERT IGNORE'] * 2 + ['REPLACE'])
        if self.chance(.75):
            rows = clause('VALUES {}', listing(self.row() for _ in range(self.dice.choice([1, 1, 2, 3]))))
        else:
            items = [self.number(self.names('src.')) for _ in range(4)]
            rows = clause('SELECT src.id + {}, {}, {}, {}, {} FROM src WHERE {} ORDER BY src.id',
                          self.dice.choice('036'), *items, self.test(self.names('src.')))
        upsert = ''
        if verb == 'INSERT' and self.chance(.5):
            names = self.names(table + '.') + [f'VALUES({name})' for name in COLUMNS]
            upsert = optional(' ON DUPLICATE KEY UPDATE {}', self.assignments(names, table + '.'))
        return clause(f'{verb} INTO {table} (id, k, p, a, b) {{}}{{}}', rows, upsert)

    def write(self):
        table, form = self.dice.choice(['t0', 't1']), self.dice.random()
        where = optional(' WHERE {}', self.test(self.names(''))) if self.chance(.7) else ''
        if form < .5:
            tree = self.insert(table)
        elif form < .8:
            tree = clause('UPDATE {}{} SET {}{}{}', optional('IGNORE ' * self.chance(.15)),
                          self.target(table), self.assignments(self.names('')), where, self.order())
        elif form < .87:  # one row, since MySQL's order of several depends on its plan
            tree = clause(f'UPDATE {table} JOIN src ON src.id = {table}.id SET {table}.{{}} = {{}} '
                          'WHERE src.id = {}', self.dice.choice(COLUMNS), self.number(self.names('src.')),
                          self.dice.choice('1234'))
        elif form < .89:
            tree = clause(f'DELETE {table} FROM {table} JOIN src ON src.k = {table}.id WHERE src.id = {{}}',
                          self.dice.choice('1234'))
        else:
            ignore = optional('IGNORE ' * (table == 't0' and self.chance(.3)))
            tree = clause('DELETE {}FROM {} WHERE {}{}', ignore,
                          self.target(table), self.test(self.names('')), self.order())
        # Foreign keys are checked at the end of an INSERT, and a row may refer only to itself.
        tolerated = (1451, 1452) * (form < .5 or table == 't1')
        return Step('write', tree, TABLES, self.chance(.2), tolerated)

    def numbering(self):
        yield Step('define', 'SET @n = 0')
        tree = clause('UPDATE t0 SET {} = (@n := @n + 1){}', self.dice.choice(COLUMNS), self.order())
        yield Step('write', tree, TABLES)

    def transaction(self):
        yield Step('define', 'BEGIN')
        yield self.write()
        yield Step('define', 'SAVEPOINT s')
        yield self.write()
        if self.chance(.5):
            yield Step('define', 'ROLLBACK TO s', TABLES)
        yield self.write()
        yield Step('define', self.dice.choice(['COMMIT', 'ROLLBACK']), TABLES)

    def alter(self):
        table = self.dice.choice(['t0', 't1'])
        scripts = [[f'ALTER TABLE {table} {action}'] for action in (
            'FORCE', 'ADD x INT DEFAULT 4 FIRST', 'DROP x', 'MODIFY b BIGINT AFTER id', 'ADD KEY (b)',
            'ADD CHECK (b < 9)', 'ADD UNIQUE (a, b)')]
        scripts += [
            [f'RENAME TABLE {table} TO renamed', f'RENAME TABLE renamed TO {table}'],
            [f'ALTER TABLE {table} RENAME COLUMN k TO j', f'ALTER TABLE {table} RENAME COLUMN j TO k'],
            ['ALTER TABLE total MODIFY trace BIGINT FIRST'], ['TRUNCATE audit'], ['DROP VIEW IF EXISTS v'],
            [f'CREATE OR REPLACE VIEW v AS SELECT id, {self.dice.choice(COLUMNS)} AS a FROM src'],
            [f'DROP TRIGGER IF EXISTS fire{self.dice.randrange(self.triggers + 1)}'],
            [f'SET timestamp = {self.dice.randrange(1700000000, 1710000000)}']]
        return [Step('define', sql) for sql in self.dice.choice(scripts)]

    def steps(self):
        for sql in ['CREATE TABLE audit (id INT, v INT)',
                    'CREATE TABLE total (id INT PRIMARY KEY, n INT CHECK (n < 9), u INT UNIQUE, trace INT)',
                    'INSERT INTO total VALUES (0, 1, 1, 0), (1, 2, 2, 0), (2, 3, 3, 0)',
                    'CREATE TABLE src (id INT PRIMARY KEY, k INT, p INT, a INT, b INT)',
                    'INSERT INTO src VALUES (1, 4, 1, 2, NULL), (2, 3, NULL, 2, 1), '
                    '(3, 2, 1, 5, 1), (4, 1, 2, 6, 3)',
                    'CREATE VIEW v AS SELECT id, a FROM src',
                    'CREATE FUNCTION total_of(i INT) RETURNS INT READS SQL DATA '
                    'RETURN (SELECT n FROM total WHERE id = i % 3)']:
            yield Step('define', sql)
        for table in 't0', 't1':
            yield self.create(table)
            rows = listing(f'({i}, {i}, {self.dice.choice([*range(1, i), "NULL"])}, '
                           f'{self.dice.choice("1234")}, 1)' for i in range(1, 6))
            yield Step('write', clause(f'INSERT INTO {table} (id, k, p, a, b) VALUES {{}}', rows))
        yield Step('define', 'CREATE VIEW w AS SELECT id, k, p, a, b FROM t1 WHERE id <> 2')
        yield from (self.trigger() for _ in range(self.dice.randrange(5)))
        for _ in range(60):
            form = self.dice.random()
            if form < .1:
                yield from [self.trigger()] if form < .02 else self.alter()
            elif form < .16:
                yield from self.transaction() if form < .14 else self.numbering()
            else:
                yield self.write()
