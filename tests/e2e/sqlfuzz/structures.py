"""Cases with deeply nested queries on small integers. They test names, scopes, joins and grouping,
where the other cases test types.

MySQL 8.4 has faults of its own here, with ANY and ALL and with subqueries beside the aggregates of no
rows. So a finding needs a look before it counts as drover's. INTERSECT and EXCEPT stay out of conditions.
"""
import dataclasses
import itertools
import random

from tree import Node, Step, clause, optional, render

TABLES = {'t0': ['id', 'a', 'b'], 't1': ['id', 'a', 'c']}
VALUES = ['NULL', '0', '1', '1', '2', '2', '3', '5']
NUMBERS = ['({} + {})', '({} - {})', 'COALESCE({}, {})', 'NULLIF({}, {})', 'GREATEST({}, {})', 'ABS({})',
           'CASE {} WHEN {} THEN 7 END']
TESTS = ['({} = {})', '({} = {})', '({} < {})', '({} <> {})', '({} <=> {})', '({} IS NULL)',
         '({} NOT IN ({}, 2))', '({} BETWEEN {} AND 3)', '(({}, {}) = ({}, 2))', '({} IS NOT TRUE)']
LOGIC = ['({} AND {})', '({} OR {})', '({} XOR {})', '(NOT {})']
QUANTIFIED = ['IN', 'NOT IN', '= ANY', '<> ALL', '> ANY', '<= ALL', '<> ANY', '= ALL']
AGGREGATES = ['COUNT({})', 'SUM({})', 'MIN({})', 'MAX({})', 'COUNT(DISTINCT {})', 'SUM(DISTINCT {})']
WINDOWS = ['RANK()', 'DENSE_RANK()', 'COUNT(*)', 'SUM({})', 'MIN({})']
JOINS = ['JOIN', 'LEFT JOIN', 'LEFT JOIN', 'RIGHT JOIN']
COMPOUNDS = ['UNION', 'UNION', 'UNION ALL', 'UNION ALL']


@dataclasses.dataclass(frozen=True)
class Scope:
    columns: tuple = ()
    outer: tuple = ()  # columns of the enclosing queries
    grouped: tuple = ()  # columns that only an aggregate may use
    named: tuple = ()  # views and common table expressions, which have the columns a and b

    def inner(self, columns=()):
        qualified = tuple(name for name in self.columns if '.' in name)
        return Scope(tuple(columns), self.outer + qualified, (), self.named)


class Structures:
    def __init__(self, seed):
        self.dice = random.Random(seed)
        self.aliases = (f'x{i}' for i in itertools.count())

    def chance(self, probability):
        return self.dice.random() < probability

    def fill(self, templates, operand):
        template = self.dice.choice(templates)
        operands = tuple(operand() for _ in range(template.count('{}')))
        return Node(template, operands, 'expression')

    def leaf(self, scope):
        if scope.grouped and self.chance(.5):
            return self.fill(AGGREGATES, lambda: self.dice.choice(scope.grouped))
        columns = scope.outer if self.chance(.2) and scope.outer else scope.columns
        return self.fill(columns if columns and self.chance(.85) else VALUES[1:], None)

    def number(self, scope, depth):
        form = self.dice.random()
        if depth <= 0 or form < .45:
            return self.leaf(scope)
        if form < .7:
            return self.fill(NUMBERS, lambda: self.number(scope, depth - 1))
        if form < .8:
            return self.test(scope, depth - 1)
        return self.fill(['({})'], lambda: self.select(scope, depth - 1, 1, single=True))

    def test(self, scope, depth):
        form = self.dice.random()
        if depth <= 0 or form < .4:
            return self.fill(TESTS, lambda: self.number(scope, depth - 1))
        if form < .55:
            return self.fill(LOGIC, lambda: self.test(scope, depth - 1))
        if form < .7:
            return self.fill(['EXISTS ({})', '(NOT EXISTS ({}))'], lambda: self.query(scope, depth - 1, 1))
        width = 1 if form < .92 else 2
        left = ', '.join(['{}'] * width)
        return Node(f'(({left}) {self.dice.choice(QUANTIFIED[:2 if width > 1 else None])} ({{}}))',
                    (*(self.number(scope, depth - 1) for _ in range(width)),
                     self.query(scope, depth - 1, width)), 'expression')

    def table(self, scope, depth):
        """Returns it, its qualified columns, and the names that * gives."""
        alias = next(self.aliases)
        if depth > 0 and self.chance(.25):
            query = self.query(Scope(named=scope.named), depth - 1, 2, limits=True)
            source, names = clause('({})', query), ['a', 'b']
        else:
            source = self.dice.choice([*TABLES, *TABLES, *scope.named])
            names = TABLES.get(source, ['a', 'b'])
        return clause('{} {}', source, alias), [f'{alias}.{name}' for name in names], names

    def tables(self, scope, depth, count):
        if count == 1:
            return self.table(scope, depth)
        split = self.dice.randrange(1, count)
        left, columns, names = self.tables(scope, depth, split)
        right, others, more = self.tables(scope, depth, count - split)
        right = clause('({})', right) if count - split > 1 else right
        join = self.dice.choice(JOINS)
        if len(set(names)) + len(set(more)) == len(names + more) and self.chance(.35):
            natural = self.chance(.4)
            tree = clause('{} NATURAL {} {}' if natural else '{} {} {} USING (a)', left, join, right)
            more = [name for name in more if name not in (names if natural else ['a'])]
        else:
            on = (self.test(scope.inner(columns + others), depth - 1) if self.chance(.4) else
                  f'{self.dice.choice(columns)} = {self.dice.choice(others)}')
            tree = clause('{} {} {} ON {}', left, join, right, on)
        return tree, columns + others, names + more

    def source(self, outer, depth):
        """Returns FROM and WHERE, and their scope."""
        count = self.dice.choice([1, 1, 1, 2, 2, 3][:4 + max(depth, 0)])
        tree, columns, names = self.tables(outer, depth, count)
        scope = outer.inner(columns + [name for name in names if names.count(name) == 1])
        where = optional(' WHERE {}', self.test(scope, depth)) if self.chance(.55) else ''
        return clause(' FROM {}{}', tree, where), scope

    def window(self, scope):
        return clause('{} OVER (PARTITION BY {} + 0 ORDER BY {} + 0{})',
                      self.fill(WINDOWS, lambda: self.leaf(scope)), self.leaf(scope), self.leaf(scope),
                      self.dice.choice(['', ' DESC']))

    def select(self, outer, depth, width, single=False, windows=False):
        source, scope = self.source(outer, depth)
        rest, aggregate = '', ''
        if self.chance(.35):
            own = tuple(name for name in scope.columns if '.' in name)
            keys = tuple(self.dice.sample(own, self.dice.randrange(3)))
            scope = dataclasses.replace(scope, columns=keys, grouped=own)
            if keys:
                rest = ' GROUP BY ' + ', '.join(keys)
            else:
                aggregate = ' + 0 * COUNT(*)'
            if self.chance(.4):
                rest = clause('{}{}', rest, optional(' HAVING {}', self.test(scope, depth - 1)))
        items = [clause('{}{} AS {}', self.window(scope) if windows and self.chance(.1) else
                        self.number(scope, depth), aggregate, name) for name in 'ab'[:width]]
        order = f' ORDER BY 1 {self.dice.choice(["ASC", "DESC"])} LIMIT 1' if single else ''
        return clause('SELECT {}' + ', '.join(['{}'] * width) + '{}{}{}',
                      optional('DISTINCT ' * self.chance(.15)), *items, source, rest, order)

    def query(self, outer, depth, width, limits=False):
        form = self.dice.random()
        if form < .15 and depth >= 0:
            operator = self.dice.choice(COMPOUNDS + ['INTERSECT', 'EXCEPT'] * limits)
            left, right = (self.query(outer, depth - 1, width, limits) for _ in range(2))
            tree = Node(f'({{}}) {operator} ({{}})', (left, right), 'expression', 'query')
        elif form < .22 and depth > 0:
            name = next(self.aliases)
            common = self.query(Scope(named=outer.named), depth - 1, 2, limits=True)
            outer = dataclasses.replace(outer, named=outer.named + (name,) * 3)
            tree = clause('WITH {} AS ({}) {}', name, common, self.select(outer, depth - 1, width))
        else:
            tree = self.select(outer, depth, width, windows=limits)
        if limits and self.chance(.15):
            tree = clause('{} ORDER BY a DESC, 2 LIMIT {}', tree, self.dice.choice(['0', '2', '3', '1, 3']))
        return Node('{}', (tree,), 'expression', 'query')

    def view(self, name, scope, depth):
        query = self.query(scope, depth, 2, limits=True)
        while 'WITH' in render(query):  # MySQL can crash on those
            query = self.query(scope, depth, 2, limits=True)
        return Step('define', clause('CREATE OR REPLACE VIEW {} AS {}', name, query))

    def read(self, scope):
        depth = self.dice.choice([1, 1, 2, 2, 3])
        form = self.dice.random()
        if form < .15:
            yield Step('query', clause('SELECT *{}', self.source(scope, depth)[0]))
        elif form < .25:
            yield self.view('w', scope, depth)
            yield Step('query', 'SELECT * FROM w')
        else:
            yield Step('query', self.query(scope, depth, 2, limits=True))

    def write(self, outer):
        """Changes a table that no subquery reads, since MySQL rejects that."""
        scope = dataclasses.replace(outer, columns=('audit.a', 'audit.b'))
        joined, columns, _ = self.table(outer, 1)
        on = self.test(outer.inner(columns + list(scope.columns)), 1)
        return Step('write', self.dice.choice([
            clause('INSERT INTO audit {}', self.query(outer, 1, 2, limits=True)),
            clause('UPDATE audit SET a = {}, b = {} WHERE {}', self.number(scope, 2), self.number(scope, 2),
                   self.test(scope, 2)),
            clause('UPDATE audit JOIN {} ON {} SET audit.b = {}', joined, on, self.number(scope, 2)),
            clause('DELETE FROM audit WHERE {} AND {}', self.test(scope, 2), self.test(scope, 1)),
            clause('DELETE audit FROM audit JOIN {} ON {} WHERE audit.a = 1', joined, on)]), 'audit')

    def steps(self):
        yield Step('setup', "SET sql_mode = 'STRICT_TRANS_TABLES,ONLY_FULL_GROUP_BY'")
        for table, (_, first, second) in TABLES.items():
            key = self.dice.choice(['', f', KEY ({first})', f', KEY ({second}, {first})'])
            yield Step('define', f'CREATE TABLE {table} (id INT PRIMARY KEY, {first} INT, {second} INT{key})')
            for row in range(self.dice.choice([0, 1, 4, 4, 5, 5, 5])):
                yield Step('write', f'INSERT INTO {table} SET id = {row}, {first} = '
                           f'{self.dice.choice(VALUES)}, {second} = {self.dice.choice(VALUES)}')
            yield Step('define', f'CREATE TABLE plain_{table} AS SELECT * FROM {table}')
        yield self.view('v', Scope(), 1)
        for _ in range(100):
            yield from self.read(Scope(named=('v',)))
        yield Step('define', 'CREATE TABLE audit AS SELECT a, b FROM t0 UNION ALL SELECT c, a FROM t1')
        yield from (self.write(Scope(named=('v',))) for _ in range(10))
