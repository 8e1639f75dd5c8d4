"""Conditions in the shapes that the planner simplifies or turns into joins, and their near misses."""
import collections
import dataclasses
import re
from decimal import Decimal

from rewrite_tables import GENERATORS, STORED
from tree import Node, Value, clause, listing, literal

ROUNDS = 3  # executions of a statement, each with other values

# `table` is an alias, or '' if the name cannot be qualified.
Column = collections.namedtuple('Column', 'table name kind is_indexed', defaults=(False,))

COMPARABLE = {'int': ('int', 'unsigned', 'decimal'), 'unsigned': ('unsigned', 'int', 'decimal'),
              'decimal': ('decimal', 'int', 'unsigned'), 'string': ('string', 'loose', 'binary', 'enum'),
              'loose': ('loose', 'string'), 'binary': ('binary', 'string'), 'enum': ('enum', 'string'),
              'date': ('date', 'datetime'), 'datetime': ('datetime', 'date')}
# These comparisons convert strings to numbers. Whether that fails in a strict write depends on the plan.
CONVERTIBLE = {'int': ('string', 'binary', 'enum'), 'string': ('int',), 'binary': ('int',), 'enum': ('int',)}
# Values that a column can be compared with, but does not hold.
ABSENT = {'int': (77, 300, Decimal('2.0'), '1'), 'unsigned': (-1, 2**63),
          'decimal': (1, 2, Decimal('1.505')), 'string': ('c', 'AB'), 'loose': ('c', 'AB'),
          'binary': ('B', 'a '), 'enum': ('A', 'c'), 'date': ('2024-01-01 12:00:00', '2023-12-31'),
          'datetime': ('2024-01-01', '2024-01-02')}

# Functions of a column, with the kinds of their results. {1} is a constant. Some hide a NULL.
HIDING = 'COALESCE({0}, {1})', 'IFNULL({0}, {1})', 'CASE WHEN {0} IS NULL THEN {1} ELSE {0} END'
FUNCTIONS = {kind: [(template, kind) for template in HIDING] for kind in COMPARABLE}
FUNCTIONS['int'] += [(template, 'int') for template in (
    '({0} + 1)', '({0} + 1)', '({0} * 0)', '({0} % 2)', 'ABS({0})', '({0} IS NULL)', '({0} <=> {1})',
    '({0} > {1})', 'IF({0} > 1, 1, 0)', 'GREATEST({0}, {1})', 'NULLIF({0}, {1})')]
FUNCTIONS['int'] += [("CONCAT({0}, '')", 'string')]
FUNCTIONS['decimal'] += [('({0} + 1)', 'decimal'), ('ROUND({0})', 'decimal')]
FUNCTIONS['loose'] += [('LOWER({0})', 'loose'), ('UPPER({0})', 'loose')]
FUNCTIONS['string'] += [('LOWER({0})', 'string'), ('UPPER({0})', 'string'), ('LEFT({0}, 1)', 'string'),
                        ("CONCAT({0}, 'b')", 'string'), ("CONCAT_WS('', {0}, 'a')", 'string'),
                        ('NULLIF({0}, {1})', 'string'), ('LENGTH({0})', 'int'),
                        ('CAST({0} AS CHAR)', 'string'), ('(RTRIM({0}) COLLATE utf8mb4_bin)', 'binary')]
FUNCTIONS['binary'] += [('LOWER({0})', 'binary'), ('LOWER({0})', 'binary'), ('LENGTH({0})', 'int')]
FUNCTIONS['date'] += [('({0} + INTERVAL 1 DAY)', 'date'), ('DAY({0})', 'int')]
FUNCTIONS['datetime'] += [('DATE({0})', 'date'), ('DATE({0})', 'date')]

OPERATORS = '=', '=', '=', '=', '<>', '<>', '<', '<=', '>', '>=', '<=>'
TRUTH_TESTS = ('NOT ({})', 'NOT ({})', 'NOT ({})', 'NOT (NOT ({}))', '({}) = TRUE', '({}) = FALSE',
               '({}) <> 0', '({}) = 2', '({}) IS TRUE', '({}) IS NOT TRUE', '({}) IS FALSE',
               '({}) IS NOT FALSE', '({}) IS NULL', '({}) IS NOT NULL', '({}) <=> TRUE', 'COALESCE({}, TRUE)',
               'IF({}, 1, 0) = 1', 'CASE WHEN {} THEN 0 ELSE 1 END = 1')
OPTIONAL_FILTERS = (
    '({1} IS NULL OR {0} = {1})', '({1} IS NULL OR {0} = {1})', '({0} = {1} OR {1} IS NULL)',
    '({1} IS NOT NULL AND {0} <> {1})', '({1} = {2} OR {0} = {1})', '{0} = COALESCE({1}, {0})',
    '{0} = IFNULL({1}, {0})', '{0} <=> COALESCE({1}, {0})', '{0} >= COALESCE({0}, {1})',
    '{0} = IF({1} IS NULL, {0}, {1})', 'CASE WHEN {1} IS NULL THEN TRUE ELSE {0} = {1} END')
CONSTANT_CONDITIONS = ('1 = 0', '1 = 1', '0', '1', '2', 'TRUE', 'FALSE', 'NULL', 'NULL = NULL', '77 IS NULL',
                       'NULL IS NULL', "'a' = 'A'", "'a' = 'a '", "'1' = 1", '1.0 = 1', '1 IN (2, NULL)',
                       'RAND() < 2')


def condition(template, *children):
    """The reducer may replace a condition by one of its own conditions."""
    return Node(template, children, 'expression', 'condition')


def where_clause(terms):
    return listing([clause(' WHERE {}', listing(terms, ' AND '))] if terms else [])


@dataclasses.dataclass
class Scope:
    """The columns of a FROM clause, or of a part of it."""
    columns: list
    star: list  # those of `*`, which need no qualifier unless they are ambiguous
    outer: 'Scope' = None

    def resolve(self, table, name):
        """Returns the scope that a name refers to, and its columns of that name."""
        found = [column for column in (self.columns if table else self.star)
                 if column.name == name and table in ('', column.table)]
        return self.outer.resolve(table, name) if self.outer and not found else (self, found)

    def visible(self):
        """The columns of the outer scopes that no inner one hides."""
        level, columns = self.outer, []
        while level:
            columns += [column for column in level.columns if self.resolve(*column[:2])[0] is level]
            level = level.outer
        return columns


class Conditions:
    """A subclass provides query() and source(), and counts the tables that a statement may still use."""

    def __init__(self, dice, for_mysql):
        self.dice = dice
        self.for_mysql = for_mysql  # avoid what MySQL gets wrong
        self.converts = True  # strings may be compared with numbers
        self.has_values = True  # false in a view, which has no parameters
        self.tables_left = 0
        self.aim = 0  # how often to choose what most rules need, such as a bare indexed column

    def chance(self, probability):
        return self.dice.random() < probability

    def aims(self):
        return self.chance(self.aim)

    def choose(self, weights):
        return self.dice.choices(list(weights), weights.values())[0]

    def one_or_two(self):
        return 1 + self.chance(.2)

    def one_of(self, pool, nulls=.06):
        """A literal or parameter, with a value for each round."""
        values = tuple(None if self.chance(nulls) else self.dice.choice(pool) for _ in range(ROUNDS))
        return Value(values) if self.has_values else literal(values[0])

    def value(self, kind, nulls=.06):
        if self.converts and kind in ('string', 'binary', 'enum') and self.chance(.05):
            return self.one_of((0, 1, 2), nulls)
        fractions = (Decimal('1.5'),) * (kind == 'int' and not self.for_mysql)  # MySQL can round them
        return self.one_of(STORED[kind] + (ABSENT[kind] + fractions) * self.chance(.3), nulls)

    def constant(self, kind):
        """A literal that has the type of its kind, and is the same in every round."""
        prefix = {'date': 'DATE ', 'datetime': 'TIMESTAMP '}.get(kind, '')
        return prefix + literal(self.dice.choice(STORED[kind]))

    def name(self, scope, column):
        level, found = scope.resolve('', column.name)
        is_plain = found == [column] and (not column.table or level is scope.resolve(*column[:2])[0])
        if not column.table or is_plain and self.chance(.4):
            return column.name
        return f'{column.table}.{column.name}'

    def column(self, columns, kinds=None):
        """Returns None if there is none of these kinds."""
        fitting = [column for column in columns if not kinds or column.kind in kinds]
        if self.aims():
            fitting = [column for column in fitting if column.is_indexed] or fitting
        return self.dice.choice(fitting) if fitting else None

    def operand(self, scope, column, computed=.15):
        """Returns the column or a function of it, and the kind."""
        name = self.name(scope, column)
        if not self.chance(computed) or self.aims():
            return name, column.kind
        template, kind = self.dice.choice(FUNCTIONS[column.kind])
        return template.format(name, self.constant(column.kind)), kind

    def counterpart(self, scope, columns, kind, computed=.15):
        """An operand on one of the columns that can be compared with this kind, or else a value."""
        kinds = ('string', 'loose') if kind in ('string', 'loose') else (kind,)
        if self.chance(.25) and not self.aims():
            kinds = COMPARABLE[kind] + CONVERTIBLE.get(kind, ()) * self.converts
        column = self.column(columns, kinds) or self.column(columns, COMPARABLE[kind])
        if not column:
            return self.value(kind)
        sql, result = self.operand(scope, column, computed)
        return sql if result in COMPARABLE[kind] else self.name(scope, column)

    def value_or_column(self, scope, kind):
        return self.value(kind) if self.chance(.8) else self.counterpart(scope, scope.columns, kind)

    def link(self, scope, left, right):
        """The condition of a join or a correlated subquery, between two lists of columns."""
        shared = {column.kind for column in right if column.is_indexed or not self.aim}
        shared |= {'string'} if 'loose' in shared else set()
        column = self.chance(.5) and self.column(left, {'int'} & shared) or self.column(left, shared)
        computed = .8 if self.chance(.2) else 0
        first, kind = self.operand(scope, column or self.column(left), computed)
        operands = [first, self.counterpart(scope, right, kind, computed)]
        self.dice.shuffle(operands)
        operator = '=' if self.chance(.8) or self.aims() else self.dice.choice(OPERATORS)
        return condition(f'{{}} {operator} {{}}', *operands)

    def comparison(self, scope, column):
        sql, kind = self.operand(scope, column)
        operands = [sql, self.value_or_column(scope, kind)]
        return condition(f'{{}} {self.dice.choice(OPERATORS)} {{}}', *operands[::self.choose({1: 4, -1: 1})])

    def lookup(self, scope, columns):
        """A condition by which an index may find few rows."""
        column = self.column(columns)
        template = self.choose({'{} = {}': 5, '{} IN ({}, {})': 2, '{} >= {}': 1})
        values = (self.value(column.kind) for _ in range(template.count('{}') - 1))
        return condition(template, self.name(scope, column), *values)

    def by_bytes(self, scope, column):
        if column.kind != 'string':
            return self.comparison(scope, column)
        template = self.dice.choice(['{} = BINARY {}', '{} = {} COLLATE utf8mb4_bin', '{} LIKE BINARY {}'])
        patterns = ('a%', 'A_', '%b', 'á%') * ('LIKE' in template)
        value = self.one_of(STORED['string'] + patterns, nulls=0)
        return condition(template, self.name(scope, column), value)

    def by_text(self, scope, column):
        """LIKE and LOWER can tell apart strings that are equal."""
        if column.kind != 'string':
            return self.comparison(scope, column)
        template = self.dice.choice(['{} LIKE {}', "{} LIKE {} ESCAPE '|'", 'LOWER({}) = LOWER({})'])
        value = self.one_of(STORED['string'] + ('a%', 'A_', '_') * ('LIKE' in template), nulls=0)
        return condition(template, self.name(scope, column), value)

    def by_generator(self, scope, column):
        """Compares an expression that may also generate a column."""
        sources = [other for other in scope.columns if other.name == 'n']
        if not sources:
            return self.comparison(scope, column)
        expression = self.dice.choice(GENERATORS).format(self.name(scope, self.dice.choice(sources)))
        return condition('{} = {}', expression, self.value('int'))

    def null_test(self, scope, column):
        return condition(self.dice.choice(['{} IS NULL', '{} IS NOT NULL']), self.operand(scope, column)[0])

    def in_list(self, scope, column):
        sql, kind = self.operand(scope, column)
        members = [self.value(kind) for _ in range(self.dice.randint(1, 3))]
        if self.chance(.15):
            members.append(self.counterpart(scope, scope.columns, kind))
        return condition(self.dice.choice(['{} IN ({})', '{} NOT IN ({})']), sql, listing(members))

    def between(self, scope, column):
        sql, kind = self.operand(scope, column)
        negation = 'NOT ' * self.chance(.4)
        if kind in ('string', 'loose', 'binary') and self.chance(.6):
            patterns = ('a%', 'A%', '%b%', '%') + ('a', 'a_') * (kind != 'loose')
            return condition(f'{{}} {negation}LIKE {{}}', sql, self.one_of(patterns))
        high = self.value_or_column(scope, kind)
        return condition(f'{{}} {negation}BETWEEN {{}} AND {{}}', sql, self.value(kind), high)

    def row_comparison(self, scope, column):
        columns = column, self.column(scope.columns)
        nulls = 0 if self.for_mysql else .15  # MySQL misjudges a row with a NULL
        rows = [clause('({}, {})', *(self.value(part.kind, nulls) for part in columns)) for _ in range(2)]
        template = self.dice.choice(['= {}', '<> {}', '> {}', '<=> {}', 'IN ({}, {})', 'NOT IN ({}, {})'])
        return condition('({}, {}) ' + template, *(self.name(scope, part) for part in columns),
                         *rows[:template.count('{}')])

    def optional_filter(self, scope, column):
        """A filter that a NULL or another special value turns off."""
        name, value = self.name(scope, column), self.one_of(STORED[column.kind], nulls=.4)
        operands = name, value, literal(self.dice.choice(STORED[column.kind]))
        parts = re.split(r'\{(\d)\}', self.dice.choice(OPTIONAL_FILTERS))  # each use is a parameter
        return condition('{}'.join(parts[::2]), *(operands[int(at)] for at in parts[1::2]))

    def constant_condition(self):
        if self.chance(.5):
            return condition(self.dice.choice(CONSTANT_CONDITIONS))
        pool = STORED[self.dice.choice(['int', 'int', 'string', 'decimal'])]
        template = self.dice.choice(['{} IS NULL', '{} IS NOT NULL', '{} = {}', '{} <> {}', '{} < {}'])
        return condition(template, *(self.one_of(pool, nulls=.25) for _ in range(template.count('{}'))))

    def simple(self, scope, columns=None):
        """A condition without AND, OR or subqueries."""
        make = self.choose({self.comparison: 8, self.null_test: 4, self.in_list: 3, self.between: 2,
                            self.optional_filter: 3, self.row_comparison: 1, self.by_bytes: 2,
                            self.by_text: 1, self.by_generator: 1.5})
        return make(scope, self.column(columns or self.chance(.08) and scope.visible() or scope.columns))

    def exists(self, scope):
        # MySQL discards the select lists of a set operation in EXISTS.
        query = self.query(scope, correlated=.9, may_combine=not self.for_mysql)
        return condition('NOT ' * self.chance(.35) + 'EXISTS ({})', query.tree)

    def in_subquery(self, scope, width=None):
        wanted = [self.column(scope.columns).kind for _ in range(width or self.one_or_two())]
        query = self.query(scope, wanted, correlated=.25, may_limit=False)
        left = [self.counterpart(scope, scope.columns if self.chance(.95) else [], kind)
                for kind in query.kinds.values()]
        if len(left) == 2:
            return condition(f'({{}}, {{}}) {"NOT " * self.chance(.5)}IN ({{}})', *left, query.tree)
        operator = self.choose({'IN': 10, 'NOT IN': 8, '= ANY': 1, '<> ALL': 1, '> ANY': 1, '<= ALL': 1})
        return condition(f'{{}} {operator} ({{}})', *left, query.tree)

    def scalar(self, scope):
        """A subquery with one number."""
        source = self.source(scope)
        inner = Scope(source.columns, source.star, scope)
        return clause('(SELECT {} FROM {}{})', self.aggregate(inner, ('int',))[0], source.tree,
                      self.where(inner, correlated=.9))

    def aggregate(self, scope, kinds=None):
        """Returns an aggregate of the scope's own columns, and its kind."""
        column = self.column(scope.columns, kinds)
        if not column or self.chance(.3):
            return 'COUNT(*)', 'int'
        extreme = {'string': 'loose', 'enum': 'loose'}.get(column.kind, column.kind)
        choices = [('COUNT({})', 'int'), ('COUNT(DISTINCT {})', 'int'), ('MIN({})', extreme),
                   ('MAX({})', extreme)] + [('SUM({})', 'decimal')] * (column.kind in ('int', 'decimal'))
        template, kind = self.dice.choice(choices)
        return template.format(f'{column.table}.{column.name}'), kind

    def predicate(self, scope, depth):
        shapes = {'simple': 8, 'constant': .3}
        if depth:
            shapes |= {'AND': 2, 'OR': 3, 'XOR': .2, 'with constant': 2, 'truth': 3}
        if self.tables_left > 0:
            shapes |= {'exists': 5, 'in': 5, 'scalar': .7}
        match shape := self.choose(shapes):
            case 'simple':
                return self.simple(scope)
            case 'constant':
                return self.constant_condition()
            case 'truth':
                return condition(f'({self.dice.choice(TRUTH_TESTS)})', self.predicate(scope, depth - 1))
            case 'exists':
                return self.exists(scope)
            case 'in':
                return self.in_subquery(scope)
            case 'scalar':
                return condition(f'{{}} {self.dice.choice(OPERATORS)} {{}}', self.scalar(scope),
                                 self.counterpart(scope, self.chance(.5) and scope.columns or [], 'decimal'))
            case 'with constant':
                operands = [self.constant_condition(), self.predicate(scope, depth - 1)]
                self.dice.shuffle(operands)
                return condition(self.dice.choice(['({} OR {})', '({} OR {})', '({} AND {})']), *operands)
        return condition(f'({{}} {shape} {{}})', *(self.predicate(scope, depth - 1) for _ in range(2)))

    def where(self, scope, correlated=0, nullable=(), wanted=.6):
        """`nullable` are the columns that an outer join can make NULL."""
        terms = []
        if self.chance(correlated) and (outer := scope.visible()):
            terms = [self.link(scope, scope.columns, outer) for _ in range(self.one_or_two())]
            if self.chance(.1):
                terms[0] = condition('({} OR {})', terms[0], self.simple(scope))
        if terms and self.aim and self.chance(.7):
            terms.append(self.lookup(scope, scope.columns))
        if nullable and self.chance(.5):
            is_null = condition('{} IS NULL', self.name(scope, self.column(nullable)))
            terms.append(is_null if self.chance(.45) else self.simple(scope, nullable))
        if self.chance(wanted / 2 if terms else wanted) or self.tables_left > 1 and self.chance(.3):
            terms += [self.predicate(scope, self.dice.randint(0, 2)) for _ in range(self.one_or_two())]
        self.dice.shuffle(terms)
        return where_clause(terms)
