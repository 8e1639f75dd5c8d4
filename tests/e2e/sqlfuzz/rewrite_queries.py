"""Queries in the shapes that the planner rewrites, nested and combined.

SQL determines each result: a LIMIT follows a total order, and no expression can fail.
"""
import collections

from rewrite_conditions import Column, Conditions, Scope, condition
from rewrite_tables import NAMES, Relation
from tree import Node, clause, listing, optional

ALIASES = 'abcfgh'  # each query starts with the first, so that the same ones occur at several levels

# `kinds` maps the names of the result's columns to their kinds.
Query = collections.namedtuple('Query', 'tree kinds is_sorted', defaults=(False,))
# A part of a FROM clause. `tables` maps aliases to Relations, and an outer join can make `nullable` NULL.
Source = collections.namedtuple('Source', 'tree columns star tables nullable', defaults=((),))
# A select list as pairs of tree and kind, what follows WHERE, and sort keys that identify a row, if known.
Projection = collections.namedtuple('Projection', 'items tail order', defaults=('', ()))


def source_node(template, *children):
    """The reducer may replace a join by one of its sides."""
    return Node(template, children, 'expression', 'source')


def loosened(kind):
    """The kind of a value that represents all equal ones."""
    return 'loose' if kind == 'string' else kind


def derived(name, query):
    """The first column is the likeliest to come from an index."""
    return Relation(name, query.kinds, list(query.kinds)[:1])


def qualified(column):
    return f'{column.table}.{column.name}'


class Queries(Conditions):
    def __init__(self, dice, for_mysql):
        super().__init__(dice, for_mysql)
        self.tables, self.views, self.ctes = [], [], []

    def some(self, members):
        return self.dice.sample(members, min(len(members), self.one_or_two()))

    # FROM

    def leaf(self, outer, taken, relation=None, query=None):
        """A table, view, common table expression or derived table, with an alias that is not yet taken."""
        free = [alias for alias in ALIASES if alias not in taken] or [f'a{len(taken)}']
        alias = free[0] if self.chance(.5) else self.dice.choice(free)
        shape = self.choose({'table': 6, 'view': 1.2, 'cte': 6 * bool(self.ctes),
                             'derived': 3 * (self.tables_left > 0)})
        if query or shape == 'derived' and not relation and not self.aims():
            self.tables_left -= .5
            query = query or self.query(outer if self.chance(.1) else None, correlated=.5)
            relation, tree = derived('', query), source_node('({}) {}', query.tree, alias)
        else:
            others = not self.aims() and {'view': self.views, 'cte': self.ctes}.get(shape)
            relation = relation or self.dice.choice(others or self.tables)
            self.tables_left -= 2 if relation in self.views else 1
            if relation.name not in taken and self.chance(.15):
                alias = relation.name
            tree = source_node(relation.name + f' {alias}' * (alias != relation.name))
        taken.add(alias)
        columns = [Column(alias, name, kind, name in relation.indexed)
                   for name, kind in relation.kinds.items()]
        return Source(tree, columns, columns, {alias: relation})

    def join(self, left, right, outer, kind=None):
        kind = kind or self.choose({'JOIN': 4, 'LEFT JOIN': 7, 'RIGHT JOIN': 1})
        columns, star = left.columns + right.columns, left.star + right.star
        counts = [collections.Counter(column.name for column in side.star) for side in (left, right)]
        common = [name for name in counts[0] if name in counts[1]]
        if common and all(count[name] == 1 for name in common for count in counts) and self.chance(.15):
            is_natural = len(common) < 3 and self.chance(.5)
            using = common if is_natural else self.some(common)
            first, second = (right, left) if kind == 'RIGHT JOIN' else (left, right)
            star = sorted(first.star, key=lambda column: column.name not in using)
            star += [column for column in second.star if column.name not in using]
            suffix = '' if is_natural else f' USING ({", ".join(using)})'
            tree = source_node(f'{{}} {"NATURAL " * is_natural}{kind} {{}}{suffix}', left.tree, right.tree)
        else:
            scope = Scope(columns, star, outer)
            terms = [self.link(scope, left.columns, right.columns)] if self.chance(.95) else []
            if not terms or self.chance(.3):
                terms.append(self.simple(scope) if self.chance(.7) else self.predicate(scope, 1))
            if len(terms) == 2 and self.chance(.15):
                terms = [condition('({} OR {})', *terms)]
            tree = source_node(f'{{}} {kind} {{}} ON {{}}', left.tree, right.tree, listing(terms, ' AND '))
        nullable = [*(left.columns if kind == 'RIGHT JOIN' else left.nullable),
                    *(right.columns if kind == 'LEFT JOIN' else right.nullable)]
        return Source(tree, columns, star, left.tables | right.tables, nullable)

    def lateral(self, left, outer, taken):
        alias = f'l{len(taken)}'
        taken.add(alias)
        query = self.query(Scope(left.columns, left.star, outer), correlated=1)
        columns = [Column(alias, name, kind) for name, kind in query.kinds.items()]
        kind = self.dice.choice(['JOIN', 'LEFT JOIN'])
        tree = source_node('{} {} LATERAL ({}) {} ON TRUE', left.tree, kind, query.tree, alias)
        return Source(tree, left.columns + columns, left.star + columns,
                      left.tables | {alias: Relation('', query.kinds)}, left.nullable)

    def source(self, outer, first=None, joins=.55):
        taken = set()
        source = self.leaf(outer, taken, first)
        while self.tables_left > 0 and self.chance(joins):
            joins = .35
            if self.chance(.03):
                source = self.lateral(source, outer, taken)
                continue
            right = self.leaf(outer, taken)
            if self.tables_left > 0 and self.chance(.25):
                right = self.join(right, self.leaf(outer, taken), outer)
                right = right._replace(tree=source_node('({})', right.tree))
            source = self.join(source, right, outer)
        return source

    # Select lists. `wanted` has the kind of each item, or None for any.

    def constant_item(self, kind):
        kind = kind or self.dice.choice(['int', 'int', 'string', 'decimal', 'date'])
        return self.constant(kind) + ' COLLATE utf8mb4_bin' * (kind == 'binary'), kind

    def item(self, scope, kind):
        kinds = kind and (('string', 'loose') if kind in ('string', 'loose') else (kind,))
        column = self.column(scope.columns, kinds)
        if kind in (None, 'int') and self.chance(.07) and not self.aims():
            if self.tables_left > 0 and self.chance(.3):
                return self.scalar(scope), 'int'
            return clause('({})', self.predicate(scope, 1)), 'int'
        if not column or self.chance(.08) and not (kind and self.aims()):
            return self.constant_item(kind)
        sql, result = self.operand(scope, column, .2)
        return (sql, result) if not kind or result in kinds else (self.name(scope, column), column.kind)

    def plain(self, scope, source, wanted):
        keys = [Column(alias, name, '') for alias, table in source.tables.items() for name in table.key]
        is_identified = all(table.key for table in source.tables.values())
        return Projection([self.item(scope, kind) for kind in wanted],
                          order=list(map(qualified, keys)) if is_identified else ())

    def distinct(self, scope, source, wanted):
        return self.plain(scope, source, wanted)

    def windowed(self, scope, source, wanted):
        items, _, order = self.plain(scope, source, wanted)
        partition = self.column(scope.columns)
        if not wanted[0]:
            items[0] = qualified(partition), partition.kind
        sort = qualified(self.column(scope.columns))
        for at in [at for at, kind in enumerate(wanted) if kind in (None, 'int')][-self.one_or_two():]:
            window = self.choose({f'PARTITION BY {qualified(partition)}': 4, '': 1})
            calls = [f'COUNT(*) OVER ({window})', f'RANK() OVER ({window} ORDER BY {sort})',
                     f'COUNT({sort}) OVER ({window} ORDER BY {sort} DESC)']
            if order:
                calls.append(f'ROW_NUMBER() OVER ({window} ORDER BY {", ".join(order)})')
            items[at] = self.dice.choice(calls), 'int'
        return Projection(items, order=order)

    def grouping_keys(self, scope, source):
        """Returns the keys, and the columns that depend on them. Grouping by a unique key can be needless."""
        alias, table = self.dice.choice(list(source.tables.items()))
        own = [column for column in scope.columns if column.table == alias]
        if table.key and self.chance(.45):
            return [column for column in own if column.name in table.key], own
        if table.near_keys and self.chance(.3):
            names = self.dice.choice(table.near_keys)
            return [column for column in own if column.name in names], []
        return self.some(scope.columns) if self.chance(.88) else [], []

    def grouped(self, scope, source, wanted):
        keys, dependent = self.grouping_keys(scope, source)
        if self.aims() and (key := self.column(scope.columns, wanted[0] and (wanted[0],))):
            keys, dependent = [key, *self.some(scope.columns)[1:]], []
        rollup = ' WITH ROLLUP' * (bool(keys) and self.chance(.12))
        usable = [Column('', qualified(column), loosened(column.kind)) for column in keys]
        aggregates = [Column('', *self.aggregate(scope)) for _ in range(self.choose({0: 2, 1: 3, 2: 1}))]
        having = Scope(usable + aggregates or [Column('', 'COUNT(*)', 'int')], [])
        if not rollup:
            usable += [Column('', qualified(column), column.kind) for column in dependent[:4]]
        items = []
        for at, kind in enumerate(wanted):
            pool = usable[:len(keys)] if at == 0 else aggregates if at == 1 else usable
            kinds = kind and {kind, loosened(kind)}
            column = self.column(pool, kinds) or self.column(usable + having.columns, kinds)
            items.append((column.name, column.kind) if column else self.constant_item(kind))
        tail = f' GROUP BY {", ".join(map(qualified, keys))}{rollup}' if keys else ''
        if keys and self.chance(.25):
            tail = clause('{}{}', tail, optional(' HAVING {}', self.simple(having)))
        order = [] if rollup else self.some(dependent) * self.chance(.5) + keys
        return Projection(items, tail, list(map(qualified, order)))

    def regrouped(self, scope, source, wanted):
        """Groups without aggregates, mostly by a key of the first table."""
        alias, table = next(iter(source.tables.items()))
        own = [column for column in scope.columns if column.table == alias]
        if not table.key or not self.aims():
            return self.grouped(scope, source, wanted)
        keys = [qualified(column) for column in own if column.name in table.key]
        items = [self.item(Scope(own, []), kind) for kind in wanted]
        return Projection(items, f' GROUP BY {", ".join(keys)}', [qualified(self.column(own)), *keys])

    def names(self, items):
        """Names for the items. A column often keeps its own, and otherwise can take that of another."""
        kinds = {}
        for tree, kind in items:
            free = [name for name in NAMES[kind] if name not in kinds] or [f'{kind}{len(kinds)}']
            own = isinstance(tree, str) and tree.rpartition('.')[2]
            kinds[own if own in free and self.chance(.7) else self.dice.choice(free)] = kind
        return kinds

    # Queries

    def order_by(self, keys, limits, offsets=True):
        keys = ', '.join(f'{key}{" DESC" * self.chance(.3)}' for key in keys)
        limit = f' LIMIT {self.dice.choice([1, 2, 3, 5])}' + ' OFFSET 1' * (offsets and self.chance(.2))
        return f' ORDER BY {keys}{limit * limits}'

    def sorted_by_all(self, query, limits):
        """Rows that tie in every column differ at most within their collation."""
        positions = self.dice.sample(range(1, len(query.kinds) + 1), len(query.kinds))
        return Query(clause('{}{}', query.tree, self.order_by(positions, limits)),
                     {name: loosened(kind) for name, kind in query.kinds.items()}, True)

    def body(self, outer, correlated=0, filtered=.4, **source_options):
        """Returns a Source and its WHERE clause."""
        source = self.source(outer, **source_options)
        scope = Scope(source.columns, source.star, outer)
        return source, self.where(scope, correlated, source.nullable, filtered)

    def select(self, outer, wanted, correlated=0, sorts=0, is_top=False, body=None, project=None):
        source, where = body or self.body(outer, correlated, .9 if is_top else .4)
        scope = Scope(source.columns, source.star, outer)
        star = {column.name: column.kind for column in source.star}
        may_star = not wanted and not project and (is_top or len(star) == len(source.star))
        if may_star and self.chance(.25 if is_top else .12):
            if is_top:
                star = {at: column.kind for at, column in enumerate(source.star)}
            return Query(clause('SELECT * FROM {}{}', source.tree, where), star)
        project = project or self.choose({self.plain: 60 if self.aim else 12, self.grouped: 5,
                                          self.windowed: 1.2})
        items, tail, order = project(scope, source, wanted or [None] * self.dice.randint(2, 4))
        is_distinct = project == self.distinct or self.chance(.15)
        if is_distinct and not wanted and project == self.plain and order and self.chance(.6):
            kind_of = {qualified(column): column.kind for column in scope.columns}
            items += [(key, kind_of[key]) for key in order]  # which makes DISTINCT needless
        kinds = self.names([(tree, loosened(kind) if is_distinct else kind) for tree, kind in items])
        select_list = listing(clause('{} AS {}', tree, name) for (tree, _), name in zip(items, kinds))
        query = Query(clause('SELECT {}{} FROM {}{}{}', optional('DISTINCT ') if is_distinct else '',
                             select_list, source.tree, where, tail), kinds)
        if not self.chance(sorts):
            return query
        limits = self.chance(.75)
        if order and not is_distinct:
            return Query(clause('{}{}', query.tree, self.order_by(order, limits)), kinds, True)
        return self.sorted_by_all(query, limits)

    def compound(self, outer, wanted, correlated, sorts):
        first = self.select(outer, wanted, correlated, sorts / 2)
        second = self.select(outer, list(first.kinds.values()), correlated, sorts / 2)
        operator = self.choose({'UNION ALL': 8, 'UNION': 4, 'EXCEPT': 1, 'INTERSECT': 1})
        kinds = {name: kind if operator == 'UNION ALL' and other != 'loose' else loosened(kind)
                 for (name, kind), other in zip(first.kinds.items(), second.kinds.values())}
        arms = [clause('({})', arm.tree) if arm.is_sorted else arm.tree for arm in (first, second)]
        query = Query(clause(f'{{}} {operator} {{}}', *arms), kinds)
        return self.sorted_by_all(query, True) if self.chance(sorts) else query

    def common_table(self):
        """Defines one for the queries that follow."""
        name = f'w{len(self.ctes)}'
        if self.chance(.1):
            self.ctes.append(Relation(name, {'k': 'int', 'n': 'int'}))
            return (f'WITH RECURSIVE {name} (k, n) AS '
                    f'(SELECT 0, 3 UNION ALL SELECT k + 1, n - 1 FROM {name} WHERE k < 3) ')
        query = self.query(None)
        self.ctes.append(derived(name, query))
        self.tables_left = max(self.tables_left, 1.5)  # so that it can be used twice
        columns = f' ({", ".join(query.kinds)})' * self.chance(.2)
        return optional('WITH {}{} AS ({}) ', name, columns, query.tree)

    def query(self, outer, wanted=None, correlated=0, may_limit=True, may_combine=True, is_top=False):
        sorts = may_limit * (.25 if is_top else .12)
        has_cte = self.tables_left > 1 and not self.ctes and self.chance(.15 if is_top else .02)
        prefix = self.common_table() if has_cte else ''
        if may_combine and self.tables_left > 0 and self.chance(.05 if is_top or self.aim else .13):
            query = self.compound(outer, wanted, correlated, sorts)
        else:
            query = self.select(outer, wanted, correlated, sorts, is_top)
        if has_cte:
            self.ctes.pop()
        return query._replace(tree=clause('{}{}', prefix, query.tree))
