"""One seed's tables and views, and queries and writes on them.

Half of the statements are free combinations. The others aim at a rule: they start from the shape that it
matches, and mostly use bare indexed columns, while any detail can still turn them into a near miss. A write's
values do not depend on which row of a join is found first.
"""
import dataclasses
import random

from rewrite_conditions import ROUNDS, Scope, condition, where_clause
from rewrite_queries import Queries, derived, source_node
from rewrite_tables import COLLATIONS, SINK, TABLES, VIEWS, random_table
from tree import Step, clause, listing, optional

AIM = .85


@dataclasses.dataclass(frozen=True)
class Statement(Step):
    """Each Value in the tree has a tuple, which `rounds` index."""
    rounds: tuple = tuple(range(ROUNDS))
    is_loose: bool = False  # strings in the result may differ within their collation


def scope_of(source):
    return Scope(source.columns, source.star)


class Statements(Queries):
    def __init__(self, seed, for_mysql=False):
        super().__init__(random.Random(seed), for_mysql)
        self.table_shapes = self.searched_exists, self.probed_in, self.row_in, self.filtered
        self.join_shapes = (self.nested_join, self.mergeable_join, self.joined_groups, self.unmatched,
                            self.either_table)
        self.is_strict = self.chance(.5)
        collation = self.dice.choice(COLLATIONS)
        mode = 'ONLY_FULL_GROUP_BY' + ',STRICT_TRANS_TABLES' * self.is_strict
        self.settings = f'SET NAMES utf8mb4 COLLATE {collation}', f"SET sql_mode = '{mode}'"
        self.setup = [Step('setup', f'CREATE TABLE {SINK} (a VARCHAR(40), b VARCHAR(40))')]
        for name in TABLES:
            table, steps = random_table(self.dice, name, collation)
            self.tables.append(table)
            self.setup += steps
        self.converts, self.has_values = not self.is_strict, False
        for name in VIEWS:
            self.tables_left, self.aim = self.dice.randint(1, 2), self.dice.choice([0, AIM])
            query = self.query(None)
            algorithm = 'ALGORITHM = TEMPTABLE ' * self.chance(.1)
            self.setup.append(Step('setup', clause(f'CREATE {algorithm}VIEW {name} AS {{}}', query.tree)))
            self.views.append(derived(name, query))
        self.has_values = True

    # Shapes. Each returns a Source and its conditions, given the first table and the aliases that are taken.

    def nested_join(self, first, taken):
        right = self.join(self.leaf(None, taken), self.leaf(None, taken), None)
        if self.chance(.3):
            right = self.join(right, self.leaf(None, taken), None)
        return self.join(first, right._replace(tree=source_node('({})', right.tree)), None, 'LEFT JOIN'), []

    def mergeable_join(self, first, taken):
        if self.chance(.3):
            right = self.leaf(None, taken, self.dice.choice(self.views))
        else:
            wanted = [self.column(first.columns).kind, None, None]
            right = self.leaf(None, taken, query=self.select(None, wanted, sorts=.05))
        return self.join(first, right, None, 'LEFT JOIN'), []

    def groups(self, taken, kind):
        project = self.choose({self.grouped: 6, self.distinct: 3, self.windowed: 1})
        return self.leaf(None, taken, query=self.select(None, [kind, None], sorts=.1, project=project))

    def joined_groups(self, first, taken):
        source = self.join(first, self.groups(taken, self.column(first.columns).kind), None)
        return source, [self.lookup(scope_of(source), first.columns)]

    def filtered_groups(self, first, taken):
        groups = self.groups(taken, 'string')
        source = self.join(first, groups, None) if self.chance(.4) else groups
        make = self.choose({self.comparison: 3, self.in_list: 1, self.between: 1, self.by_text: 1})
        if self.chance(.25):
            return source, [self.dice.choice([self.exists, self.in_subquery])(scope_of(source))]
        return source, [make(scope_of(source), self.column(groups.columns))]

    def filtered_union(self, _, taken):
        union = self.leaf(None, taken, query=self.compound(None, ['int', None], 0, .1))
        scope = scope_of(union)
        return union, [self.lookup(scope, union.columns), *[self.in_subquery(scope, 1)] * self.chance(.5)]

    def either_table(self, first, taken):
        right = self.leaf(None, taken)
        source = self.join(first, right, None)
        lookups = (self.lookup(scope_of(source), side.columns) for side in (first, right))
        return source, [condition('({} OR {})', *lookups)]

    def unmatched(self, first, taken):
        right = self.leaf(None, taken)
        source = self.join(first, right, None, 'LEFT JOIN')
        return source, [condition('{} IS NULL', self.name(scope_of(source), self.column(right.columns)))]

    def searched_exists(self, first, _):
        return first, [self.exists(scope_of(first))]

    def probed_in(self, first, _):
        scope = scope_of(first)
        test = self.in_subquery(scope, 1)
        if self.chance(.3):
            test = condition('({} OR {})', test, self.simple(scope))
        other = self.in_subquery(scope, 1) if self.chance(.2) else self.lookup(scope, first.columns)
        return first, [other, test]

    def row_in(self, first, _):
        """Mostly on columns that are NOT NULL."""
        def candidates(source):
            (table,), columns = source.tables.values(), source.columns
            return self.aims() and [column for column in columns if column.name in table.required] or columns

        inner = self.leaf(None, set(), self.dice.choice(self.tables))
        outer_scope = scope_of(first)
        scope = Scope(inner.columns, inner.star, outer_scope)
        items = self.dice.choices(candidates(inner), k=2)
        row = [self.counterpart(outer_scope, candidates(first), item.kind) for item in items]
        return first, [condition('({}, {}) {}IN (SELECT {} FROM {}{})', *row, 'NOT ' * self.chance(.8),
                                 ', '.join(self.operand(scope, item)[0] for item in items), inner.tree,
                                 self.where(scope, correlated=.2))]

    def filtered(self, first, _):
        return first, [self.simple(scope_of(first))]

    def shaped(self, shapes):
        """Returns a Source and its WHERE clause."""
        taken = set()
        source, terms = self.dice.choice(shapes)(self.leaf(None, taken, self.dice.choice(self.tables)), taken)
        if self.chance(.3):
            terms.append(self.predicate(scope_of(source), 1))
        return source, where_clause(terms)

    # Statements

    def common_table_twice(self, wanted):
        prefix, taken = self.common_table(), set()
        table = self.ctes[-1]
        source = self.join(self.leaf(None, taken, table), self.leaf(None, taken, table), None)
        query = self.select(None, wanted, is_top=True, body=(source, self.where(scope_of(source))))
        self.ctes.pop()
        return query._replace(tree=clause('{}{}', prefix, query.tree))

    def top_query(self, wanted=None):
        if not self.aim:
            return self.query(None, wanted, is_top=True)
        if self.chance(.07):
            return self.common_table_twice(wanted)
        if self.chance(.1):
            return self.select(None, wanted, sorts=.9, is_top=True, project=self.regrouped)
        body = self.shaped([*self.table_shapes, *self.join_shapes, self.filtered_groups, self.filtered_union])
        return self.select(None, wanted, sorts=.25, is_top=True, body=body)

    def read(self):
        query = self.top_query()
        return Statement('sorted' if query.is_sorted else 'query', query.tree,
                         is_loose='loose' in query.kinds.values())

    def assignment(self, alias, table):
        name = self.dice.choice(table.assignable)
        value = f'{alias}.n + 1' if name == 'n' else self.constant(table.kinds[name])
        return f'{alias}.{name} = {value}'

    def write_one(self):
        source, where = self.shaped(self.table_shapes) if self.aim else self.body(
            None, filtered=1, first=self.dice.choice(self.tables), joins=0)
        (alias, table), = source.tables.items()
        limit = optional(self.order_by(table.key, True, False)) if table.key and self.chance(.15) else ''
        if self.chance(.5):
            tree = clause('DELETE FROM {}{}{}', source.tree, where, limit)
        else:
            tree = clause('UPDATE {} SET {}{}{}', source.tree, self.assignment(alias, table), where, limit)
        return Statement('trial', tree, table.name)

    def write_joined(self):
        self.tables_left = max(self.tables_left, 2)
        source, where = self.shaped(self.join_shapes) if self.aim else self.body(
            None, filtered=.6, first=self.dice.choice(self.tables), joins=1)
        writable = {table.name: (alias, table) for alias, table in source.tables.items() if table.assignable}
        targets = self.some(list(writable.values()))
        if self.chance(.5):
            tree = clause('DELETE {} FROM {}{}', listing(alias for alias, _ in targets), source.tree, where)
        else:
            tree = clause('UPDATE {} SET {}{}', source.tree,
                          listing(self.assignment(*target) for target in targets), where)
        return Statement('trial', tree, ' '.join(table.name for _, table in targets))

    def insert(self):
        query = self.top_query(['int', self.dice.choice(['int', 'string'])])
        return Statement('trial', clause(f'INSERT INTO {SINK} {{}}', query.tree), SINK,
                         is_loose='loose' in query.kinds.values())

    def statement(self):
        make = self.choose({self.read: 16, self.write_one: 2, self.write_joined: 1.5, self.insert: .7})
        self.converts = make == self.read or not self.is_strict
        self.tables_left = self.choose({1: 2, 2: 5, 3: 6, 4: 4, 5: 2})
        self.aim = self.dice.choice([0, AIM])
        return make()
