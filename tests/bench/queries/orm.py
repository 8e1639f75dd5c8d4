"""Queries in the shapes that ORMs, content management systems and reports write.

A query starts from a table, is filtered by its own and by related rows, and ends as a page, a count or the
like. Each framework does these in its own ways. SQL determines every result, and a node's `kind` names the
construct, so that reduced queries can be grouped by what is left of them.
"""
import collections
import itertools
import random

from models import MODELS, RELATIONS, VIEWS, WORDS, Field, time_of, value
from tree import Node, clause, listing, literal

SMALL_BLOCKS = 4  # the queries' values are from these
ID = Field('id', 'BIGINT', 'key')

# A table or view in a query. `fields` are those that it has of `table`.
Row = collections.namedtuple('Row', 'alias table fields')

# The methods of Query that a framework uses: to filter by related rows, to add them, and to end the query.
# `habits` are its ways to write conditions.
Framework = collections.namedtuple('Framework', 'filters extras endings habits')
FRAMEWORKS = {
    'Django': Framework('join join left_join_or in_subquery exists not_exists not_in having_count',
                        'to_one counted latest exists_column',
                        'rows page page count count_wrapped existence totals',
                        'not_equal like_binary date_part'),
    'Rails': Framework('join join in_subquery not_in missing exists', 'to_one to_many counted',
                       'rows page page keyset count count_wrapped existence totals',
                       'lower false_or not_equal'),
    'Hibernate': Framework('join comma_join left_join exists in_subquery not_exists count_subquery',
                           'to_one to_many nested_join count_column', 'rows page keyset count totals',
                           'optional optional true_and lower row_in'),
    'Prisma': Framework('in_own_ids not_in_own_ids left_join exists not_exists', 'count_derived lateral',
                        'rows page page keyset count_wrapped totals', 'true_and false_or not_equal'),
    'Laravel': Framework('exists exists not_exists exists_or count_subquery in_subquery join',
                         'count_column exists_column latest latest_joined', 'rows page page count existence',
                         'date_part false_or'),
    'Drupal': Framework('left_join left_join join missing left_join_or exists in_subquery', 'to_one to_many',
                        'page page count_wrapped rows', 'quoted like_escape'),
    'WordPress': Framework('join left_join left_join_or missing not_in in_subquery count_subquery', 'to_one',
                           'found_rows found_rows page rows count', 'true_and quoted date_part'),
    'report': Framework('join in_subquery not_in exists missing derived_join expression_join',
                        'to_one view_join count_derived nested_join latest_joined ranked counted',
                        'rows totals grouped grouped page union', 'optional date_part lower'),
}


def construct(name, template, *children):
    return Node(template, children, kind=name)


def constructs(node):
    """The names of the constructs in a tree."""
    if not isinstance(node, Node):
        return set()
    return {node.kind}.union(*map(constructs, node.children)) - {''}


def conjunction(terms):
    return listing(terms, ' AND ')


def further(terms):
    return listing([clause(' AND {}', term) for term in terms], '')


def where(terms):
    return listing([clause(' WHERE {}', conjunction(terms))] if terms else [])


def table_of(row):
    return f'{row.table} {row.alias}'


def matches(left, relation, right):
    return f'{right.alias}.{relation.column} = {left.alias}.{relation.own}'


class Conditions:
    """Conditions on one table's own fields."""

    def __init__(self, dice, habits):
        self.dice, self.habits = dice, habits
        self.filtered = set()  # aliases and fields; two conditions on one would often contradict each other

    def unfiltered(self, row, fields):
        """Chooses one of the fields, or else the id."""
        fields = [field for field in fields if (row.alias, field) not in self.filtered]
        field = self.dice.choice(fields or [ID])
        self.filtered.add((row.alias, field))
        return field

    def chance(self, probability):
        return self.dice.random() < probability

    def has_habit(self, habit, probability=.25):
        return self.chance(probability * self.habits.count(habit))

    def sample(self, row, field):
        """A literal that the field has in some row."""
        model = MODELS[row.table]
        number = self.dice.randrange(model.rows * (1 if model.fixed else SMALL_BLOCKS))
        found = number + 1 if field is ID else value(self.dice, model, field, number - number % field.sharing)
        return literal(str(found) if isinstance(found, int) and self.has_habit('quoted', .5) else found)

    def equality(self, row, field):
        column, sample = f'{row.alias}.{field.name}', self.sample(row, field)
        if self.has_habit('optional'):
            template = self.dice.choice(['({1} IS NULL OR {0} = {1})'] * 3 + ['{0} = COALESCE({1}, {0})'])
            return construct('optional filter', template, column, sample)
        if self.has_habit('false_or', .1):
            return construct('1=0 OR', '(1=0 OR {} = {})', column, sample)
        if self.has_habit('row_in', .1):
            pairs = ', '.join(f'({self.sample(row, field)}, {self.sample(row, ID)})' for _ in range(3))
            return construct('IN of rows', '({}, {}.id) IN ({})', column, row.alias, pairs)
        if self.chance(.3):
            samples = (self.sample(row, field) for _ in range(self.dice.choice([2, 3, 10, 25])))
            return clause('{} IN ({})', column, ', '.join(samples))
        return clause('{} = {}', column, sample)

    def by_name(self, row, field):
        column, sample = f'{row.alias}.{field.name}', self.sample(row, field)
        if self.has_habit('lower', .15):
            return construct('LOWER', 'LOWER({}) = LOWER({})', column, sample)
        if self.has_habit('like_escape'):
            return construct('LIKE', "{} LIKE {} ESCAPE '\\\\'", column, sample)
        if self.chance(.15):
            prefix = sample.partition('@')[0].rstrip("'")[:-1]
            binary = 'BINARY ' * self.has_habit('like_binary', .5)
            return construct(binary and 'LIKE BINARY', "{} LIKE {}{}%'", column, binary, prefix)
        return self.equality(row, field)

    def by_rare_value(self, column, usual, unusual):
        if usual is None:
            template = 'NOT ({} IS NULL)' if self.has_habit('not_equal') else '{} IS NOT NULL'
            return construct('IS NOT NULL', template, column)
        if self.chance(.6):
            return clause('{} = {}', column, literal(unusual))
        templates = ['NOT ({} = {})'] if self.has_habit('not_equal', .7) else ['{} <> {}', '{} NOT IN ({})']
        return construct('not equal', self.dice.choice(templates), column, literal(usual))

    def by_time(self, column):
        start = self.dice.uniform(0, SMALL_BLOCKS - .1)
        first, last = (literal(time_of(blocks)) for blocks in (start, start + self.dice.choice([.02, .1])))
        if self.has_habit('date_part'):
            template = self.dice.choice(['DATE({0}) = DATE({1})', 'YEAR({0}) = YEAR({1}) AND MONTH({0}) = 2'])
            return construct('part of a date', template, column, first)
        template = self.dice.choice(['{0} BETWEEN {1} AND {2}', '{0} >= {1} AND {0} < {2}',
                                     '{0} >= {1} AND {0} < {1} + INTERVAL 1 DAY'])
        return clause(template, column, first, last)

    def selective(self, row):
        """A condition that few rows meet, at any size."""
        fields = [field for field in row.fields if field.role in ('name', 'rare', 'time')
                  or field.role == 'key' and not MODELS[field.values].fixed]
        field = self.unfiltered(row, [ID, *fields])
        column = f'{row.alias}.{field.name}'
        match field.role:
            case 'name':
                return self.by_name(row, field)
            case 'rare':
                return self.by_rare_value(column, *field.values)
            case 'time':
                return self.by_time(column)
        return self.equality(row, field)

    def broad(self, row):
        """A condition that a fixed share of the rows meets."""
        field = self.unfiltered(row, [field for field in row.fields
                                      if field.role != 'name' and (field.role != 'key' or field.sharing > 1)])
        if field is ID:
            return clause('{}.id > {}', row.alias, self.sample(row, ID))
        column = f'{row.alias}.{field.name}'
        match field.role:
            case 'choice' if self.has_habit('optional'):
                return construct('unused filter', '(NULL IS NULL OR {} = NULL)', column)
            case 'choice':
                operator = self.dice.choice(['=', '=', '=', '<>'])
                return clause('{} {} {}', column, operator, self.sample(row, field))
            case 'rare':
                usual = field.values[0]
                return clause('{} = {}', column, literal(usual)) if usual else clause('{} IS NULL', column)
            case 'number' | 'time':
                return clause('{} {} {}', column, self.dice.choice(['>', '>=', '<']), self.sample(row, field))
            case 'text':
                return clause("{} LIKE '%{}%'", column, self.dice.choice(WORDS))
        return clause('{} IS NOT NULL', column)

    def conditions(self, row, is_selective):
        terms = [self.broad(row) for _ in range(self.dice.choice([0, 0, 1] if is_selective else [1, 1, 2]))]
        if is_selective and self.chance(.1):
            terms.append(clause('({})', Node(' OR ', (self.selective(row), self.selective(row)), 'list')))
        elif is_selective:
            terms.append(self.selective(row))
        return ['1=1'] * self.has_habit('true_and', .5) + terms


class Query(Conditions):
    """One seed's query, in `tree`. `core` has its tables and conditions, without the ending."""

    def __init__(self, seed):
        dice = random.Random(seed)
        self.framework = dice.choice(list(FRAMEWORKS))
        filters, extras, endings, habits = map(str.split, FRAMEWORKS[self.framework])
        super().__init__(dice, habits)
        self.numbers = itertools.count()
        self.prefix, self.items, self.joins, self.terms, self.having = '', [], [], [], []
        self.repeats = False  # a join can repeat the root's rows
        self.is_grouped = False  # by the root's id
        self.root, self.source = self.choose_root()

        anchor = dice.choices(['own', 'related', None], [5, 4, 2])[0]  # which rows are few
        if anchor != 'related' or self.chance(.4):
            self.terms += self.conditions(self.root, anchor == 'own')
        for at in range(dice.choice([1, 1, 1, 2] if anchor == 'related' else [0, 1, 1, 2])):
            getattr(self, dice.choice(filters))(anchor == 'related' and at == 0)
        ending = dice.choice([name for name in endings if anchor or name not in ('rows', 'union')])
        if ending in ('rows', 'page', 'keyset', 'found_rows'):
            for extra in dice.sample(extras, min(len(extras), dice.choice([0, 1, 1, 2]))):
                getattr(self, extra)()
        self.core = clause('{}{}', self.prefix, self.select(f'{self.root.alias}.id'))
        self.tree = clause('{}{}', self.prefix, getattr(self, ending)())

    def row(self, table, fields=None):
        own = [field for field in MODELS[table].fields if fields is None or field.name in fields]
        return Row(f't{next(self.numbers)}', table, own)

    def choose_root(self):
        if self.chance(.3 if self.framework == 'report' else .04):
            name, view = self.dice.choice(list(VIEWS.items()))
            root = self.row(view.table, view.fields)
            return root, construct(f'view {name}', '{} {}', name, root.alias)
        root = self.row(self.dice.choice(['users', 'orders', 'posts', 'products'] * 3 + list(MODELS)))
        if self.framework == 'report' and self.chance(.25):
            self.prefix = clause('WITH base AS (SELECT * FROM {}{}) ', table_of(root),
                                 where([self.broad(root)]))
            return root, construct('CTE', 'base {}', root.alias)
        return root, table_of(root)

    def step(self, row, is_many=None, previous=None):
        """Returns a relation of the row and its other side, with that cardinality if there is one."""
        names = {'id', *(field.name for field in row.fields)}
        relations = [relation for relation in RELATIONS[row.table] if relation.own in names]
        for prefers in (lambda relation: not (relation.is_many and MODELS[row.table].fixed),
                        lambda relation: relation.table != previous,
                        lambda relation: is_many in (None, relation.is_many)):
            relations = list(filter(prefers, relations)) or relations
        relation = self.dice.choice(relations)
        return relation, self.row(relation.table)

    def path(self):
        """Follows relations from the root. Returns each step as its row, relation and other side."""
        steps, row, previous = [], self.root, None
        for _ in range(self.dice.choice([1, 1, 1, 2, 2, 3])):
            relation, other = self.step(row, previous=previous)
            steps.append((row, relation, other))
            row, previous = other, row.table
            if MODELS[row.table].fixed:
                break
        return steps

    def joined(self, steps, kind):
        name = '' if kind == 'JOIN' else kind
        return listing([construct(name, ' {} {} ON {}', kind, table_of(step[2]), matches(*step))
                        for step in steps], '')

    def subquery(self, item, steps, terms, is_correlated=False):
        """A query of the tables that the steps lead to. The reducer cannot remove the correlation."""
        joins = [construct('JOIN in the subquery', ' JOIN {} ON {}', table_of(step[2]), matches(*step))
                 for step in steps[1:]]
        tail = clause(' WHERE {}{}', matches(*steps[0]), further(terms)) if is_correlated else where(terms)
        return clause('SELECT {} FROM {}{}{}', item, table_of(steps[0][2]), listing(joins, ''), tail)

    # Filters by related rows.

    def join(self, is_selective, kind='JOIN'):
        steps = self.path()
        self.joins.append(self.joined(steps, kind))
        self.repeats |= any(relation.is_many for _, relation, _ in steps)
        self.terms += self.conditions(steps[-1][2], is_selective)

    def left_join(self, is_selective):
        self.join(is_selective, 'LEFT JOIN')

    def left_join_or(self, is_selective):
        self.left_join(is_selective)
        own = self.selective(self.root) if is_selective else self.broad(self.root)
        self.terms[-1] = construct('OR across tables', '({} OR {})', own, self.terms[-1])

    def comma_join(self, is_selective):
        relation, other = self.step(self.root, False)
        self.joins.append(clause(' CROSS JOIN {}', table_of(other)))
        self.repeats |= relation.is_many
        # In one term, so that the reducer leaves no Cartesian product.
        self.terms.append(clause('{} AND {}', matches(self.root, relation, other),
                                 conjunction(self.conditions(other, is_selective))))

    def missing(self, is_selective):
        relation, other = self.step(self.root, True)
        on = [self.broad(other)] * self.chance(.4)
        self.joins.append(construct('LEFT JOIN, IS NULL', ' LEFT JOIN {} ON {}{}', table_of(other),
                                    matches(self.root, relation, other), further(on)))
        self.terms += [f'{other.alias}.id IS NULL', *[self.selective(self.root)] * is_selective]

    def correlated(self, is_selective, item='*'):
        steps = self.path()
        terms = self.conditions(steps[-1][2], is_selective)
        if self.framework == 'Laravel':  # which nests a subquery for each step
            for step in steps[:0:-1]:
                terms = [construct('nested EXISTS', 'EXISTS ({})', self.subquery('*', [step], terms, True))]
            steps = steps[:1]
        return self.subquery(item, steps, terms, True)

    def exists(self, is_selective):
        limit = ' LIMIT 1' * (self.framework == 'Django')
        query = self.correlated(is_selective, '1')
        self.terms.append(construct('EXISTS' + limit, 'EXISTS ({}{})', query, limit))

    def exists_or(self, is_selective):
        own = self.selective(self.root) if is_selective else self.broad(self.root)
        query = self.correlated(is_selective)
        self.terms.append(construct('EXISTS under OR', '({} OR EXISTS ({}))', own, query))

    def not_exists(self, is_selective):
        self.terms.append(construct('NOT EXISTS', 'NOT EXISTS ({})', self.correlated(self.chance(.3))))
        self.terms += [self.selective(self.root)] * is_selective

    def count_subquery(self, is_selective):
        self.terms.append(construct('COUNT subquery in WHERE', '({}) >= {}',
                                    self.correlated(is_selective, 'COUNT(*)'), str(self.dice.randint(1, 2))))

    def in_subquery(self, is_selective, operator='IN'):
        steps = self.path()
        _, relation, other = steps[0]
        column = f'{other.alias}.{relation.column}'
        terms = self.conditions(steps[-1][2], is_selective) + [f'{column} IS NOT NULL'] * (operator != 'IN')
        self.terms.append(construct(f'{operator} subquery', '{}.{} {} ({})', self.root.alias, relation.own,
                                    operator, self.subquery(column, steps, terms)))

    def not_in(self, is_selective):
        self.in_subquery(self.chance(.3), 'NOT IN')
        self.terms += [self.selective(self.root)] * is_selective

    def in_own_ids(self, is_selective, operator='IN'):
        """The subquery joins the root's table again."""
        (_, relation, other), *rest = self.path()
        twin = self.row(self.root.table)
        steps = [(None, None, twin), (twin, relation, other), *rest]
        terms = [*self.conditions(steps[-1][2], is_selective), f'{twin.alias}.id IS NOT NULL']
        self.terms.append(construct(f'{operator} subquery', '({}.id) {} ({})', self.root.alias, operator,
                                    self.subquery(f'{twin.alias}.id', steps, terms)))

    def not_in_own_ids(self, is_selective):
        self.in_own_ids(self.chance(.3), 'NOT IN')
        self.terms += [self.selective(self.root)] * is_selective

    def having_count(self, is_selective):
        relation, other = self.step(self.root, True)
        self.joins.append(self.joined([(self.root, relation, other)], 'LEFT JOIN'))
        self.having.append(construct('HAVING', 'COUNT(DISTINCT {}.id) > 1', other.alias))
        self.terms += [self.selective(self.root)] * is_selective
        self.is_grouped = True

    def derived_join(self, is_selective):
        steps = self.path()
        _, relation, other = steps[0]
        query = self.subquery(f'DISTINCT {other.alias}.{relation.column}', steps,
                              self.conditions(steps[-1][2], is_selective))
        self.joins.append(construct('JOIN of a DISTINCT table', ' JOIN ({}) {} ON {}', query, other.alias,
                                    matches(*steps[0])))

    def expression_join(self, is_selective):
        """As between tables that were imported from different systems."""
        field = next((field for field in self.root.fields if field.role == 'name'), ID)
        other = self.row(self.root.table)
        function = self.dice.choice(['LOWER({})', 'TRIM({})', 'CAST({} AS CHAR)'])
        sides = (function.format(f'{row.alias}.{field.name}') for row in (other, self.root))
        self.joins.append(construct('JOIN on expressions', ' JOIN {} ON {} = {}', table_of(other), *sides))
        self.terms += self.conditions(other, is_selective)
        self.repeats = True

    # Further columns of the result. They are aggregated if the query is grouped by the root.

    def add_column(self, row, name=None):
        self.items.append(f'{row.alias}.{name or self.dice.choice(row.fields).name}')

    def to_one(self, is_many=False):
        relation, other = self.step(self.root, is_many)
        self.joins.append(self.joined([(self.root, relation, other)], 'LEFT JOIN'))
        self.add_column(other, 'id')
        self.add_column(other)

    def to_many(self):
        self.to_one(is_many=True)

    def nested_join(self):
        relation, first = self.step(self.root, True)
        inner, second = self.step(first, False, self.root.table)
        self.joins.append(construct('LEFT JOIN of a join', ' LEFT JOIN ({}{}) ON {}', table_of(first),
                                    self.joined([(first, inner, second)], 'JOIN'),
                                    matches(self.root, relation, first)))
        self.add_column(second, 'id')

    def view_join(self):
        names = {'id', *(field.name for field in self.root.fields)}
        choices = [(name, relation) for name, view in VIEWS.items() for relation in RELATIONS[self.root.table]
                   if relation.table == view.table and relation.own in names
                   and relation.column in ('id', *view.fields)]
        if not choices:
            return self.to_one()
        name, relation = self.dice.choice(choices)
        other = self.row(relation.table, VIEWS[name].fields)
        kind = self.dice.choice(['JOIN', 'LEFT JOIN'])
        self.joins.append(construct(f'{kind} of view {name}', ' {} {} {} ON {}', kind, name, other.alias,
                                    matches(self.root, relation, other)))
        self.add_column(other)

    def counted(self):
        relation, other = self.step(self.root, True)
        self.joins.append(self.joined([(self.root, relation, other)], 'LEFT JOIN'))
        self.items.append(clause('COUNT(DISTINCT {}.id)', other.alias))
        self.is_grouped = True

    def count_column(self):
        self.items.append(construct('COUNT subquery', '({})', self.correlated(False, 'COUNT(*)')))

    def exists_column(self):
        self.items.append(construct('EXISTS as a column', 'EXISTS ({})', self.correlated(False)))

    def newest(self, item, limit):
        relation, other = self.step(self.root, True)
        order = 'created_at DESC, ' * any(field.role == 'time' for field in other.fields) + 'id DESC'
        return other, (f'SELECT {other.alias}.{item} FROM {table_of(other)} '
                       f'WHERE {matches(self.root, relation, other)} ORDER BY {order} LIMIT {limit}')

    def latest(self):
        self.items.append(construct('subquery for the latest row', '({})', self.newest('id', 1)[1]))

    def lateral(self):
        other, query = self.newest('*', 3)
        self.joins.append(construct('LATERAL', ' LEFT JOIN LATERAL ({}) {} ON TRUE', query, other.alias))
        self.add_column(other, 'id')

    def derived(self, name, item, suffix='', on=''):
        """Joins a table that computes `n` from the related rows."""
        relation, other = self.step(self.root, True)
        self.joins.append(construct(
            name, ' LEFT JOIN (SELECT {}, {} AS n FROM {}{}{}) {} ON {}{}', relation.column,
            item.format(relation.column), table_of(other), where([self.broad(other)] * self.chance(.4)),
            suffix.format(relation.column), other.alias, matches(self.root, relation, other),
            on.format(other.alias)))
        self.add_column(other, 'n')

    def count_derived(self):
        self.derived('LEFT JOIN of a grouped table', 'COUNT(*)', ' GROUP BY {}')

    def latest_joined(self):
        self.derived('LEFT JOIN of a grouped table', 'MAX(id)', ' GROUP BY {}')

    def ranked(self):
        self.derived('LEFT JOIN of a window', 'ROW_NUMBER() OVER (PARTITION BY {} ORDER BY id DESC)',
                     on=' AND {}.n <= 2')

    # Endings.

    def select(self, items, tail=''):
        return clause('SELECT {} FROM {}{}{}{}', items, self.source, listing(self.joins, ''),
                      where(self.terms), tail)

    def entities(self, modifier=''):
        """Returns a query for the root's rows, each once, with the further columns, and its sort keys."""
        root = self.root
        own = [f'{root.alias}.{field.name}' for field in (ID, *root.fields) if field.type[:4] != 'TEXT']
        groups = self.is_grouped or self.repeats and self.framework == 'WordPress'
        items = [f'MAX({item})' if groups and isinstance(item, str) else item for item in self.items]
        tail = ''
        if groups:
            keys = own if isinstance(self.source, Node) else own[:1]  # a view has no primary key
            having = listing([clause(' HAVING {}', conjunction(self.having))] if self.having else [])
            tail = construct('GROUP BY id', ' GROUP BY {}{}', ', '.join(keys), having)
        elif self.repeats:
            modifier = listing([modifier, construct('DISTINCT', 'DISTINCT ')], '')
        columns = listing([clause(', {} AS c{}', item, str(at)) for at, item in enumerate(items)], '')
        ties = [] if groups else [item for item in self.items if isinstance(item, str)]
        return self.select(clause('{}{}{}', modifier, ', '.join(own), columns), tail), own, ties

    def rows(self):
        return self.entities()[0]

    def page(self, modifier='', key=None):
        query, own, ties = self.entities(modifier)
        times = [column for column in own if column.endswith('created_at')]
        key = key or self.dice.choice([own[0], own[0], self.dice.choice(own), *times * 3])
        direction = self.dice.choice(['', ' DESC'])
        keys = [column + direction for column in dict.fromkeys([key, own[0]])]
        limit = self.dice.choice(['1', '10', '20', '25', '20 OFFSET 40'])
        name = 'page by ' + ('id' if key == own[0] else 'time' if key in times else 'another column')
        order = construct(name, ' ORDER BY {}{} LIMIT {}', ', '.join(keys),
                          listing([f', {tie}' for tie in ties], ''), limit)
        return clause('{}{}', query, listing([order]))

    def found_rows(self):
        return self.page(construct('SQL_CALC_FOUND_ROWS', 'SQL_CALC_FOUND_ROWS '))

    def keyset(self):
        alias, last = self.root.alias, self.sample(self.root, ID)
        field = next((field for field in self.root.fields if field.role == 'time'), ID)
        column = f'{alias}.{field.name}'
        template = '{0} < {1}' if field is ID else self.dice.choice(
            ['({0} < {1} OR {0} = {1} AND {2}.id < {3})', '({0}, {2}.id) < ({1}, {3})'])
        self.terms.append(construct('keyset', template, column, self.sample(self.root, field), alias, last))
        return self.page(key=column)

    def count(self):
        if self.having:
            return self.count_wrapped()
        return self.select(f'COUNT(DISTINCT {self.root.alias}.id)' if self.repeats else 'COUNT(*)')

    def count_wrapped(self):
        return construct('COUNT of a derived table', 'SELECT COUNT(*) FROM ({}) subquery', self.rows())

    def existence(self):
        if self.having:
            return self.count_wrapped()
        if self.framework == 'Laravel':
            return construct('SELECT EXISTS', 'SELECT EXISTS ({})', self.select('*'))
        return self.select('1', listing([construct('LIMIT 1', ' LIMIT 1')]))

    def aggregates(self):
        fields = [ID, *(field for field in self.root.fields if field.role in ('number', 'time'))]
        field = self.dice.choice(fields)
        function = self.dice.choice(['SUM', 'AVG', 'MAX'] if field.role == 'number' else ['MIN', 'MAX'])
        return listing([construct(function, '{}({}.{})', function, self.root.alias, field.name),
                        *['COUNT(*)'] * self.chance(.5)])

    def totals(self):
        return self.count_wrapped() if self.having else self.select(self.aggregates())

    def grouped(self):
        field = self.dice.choice([field for field in self.root.fields if field.role != 'text'])
        key = f'{self.root.alias}.{field.name}'
        if field.role == 'time':
            key = self.dice.choice(['DATE({})', "DATE_FORMAT({}, '%Y-%m')"]).format(key)
        tail = self.dice.choice([' ORDER BY 2 DESC, 1 LIMIT 10', ' ORDER BY 1 LIMIT 50',
                                 ' HAVING COUNT(*) > 1 ORDER BY 1 LIMIT 50'])
        return self.select(clause('{} AS k, COUNT(*), {}', key, self.aggregates()),
                           construct('GROUP BY', ' GROUP BY k{}', listing([tail])))

    def union(self):
        other = self.row(self.root.table)
        terms = self.conditions(other, True)
        second = clause('SELECT {}.id FROM {}{}', other.alias, table_of(other), where(terms))
        return construct('UNION', '{} UNION {}', self.select(f'{self.root.alias}.id'), second)
