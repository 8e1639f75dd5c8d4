"""Small tables on which an invalid rewrite changes a result.

A column's name determines its kind, also in derived tables and views, so USING and NATURAL compare like with
like. The few values of each kind collide often: as duplicates, under a collation, or after a conversion.
"""
import collections
from decimal import Decimal

from tree import Step, clause, listing, literal

# A `loose` string stands for all that are equal under its collation, as after GROUP BY or DISTINCT. SQL does
# not say which of them it is, so it is only used in ways that cannot tell them apart.
NAMES = {'int': ('id', 'k', 'n', 'x', 'y', 'z', 'gen'), 'unsigned': ('u', 'u2'), 'decimal': ('d', 'd2'),
         'string': ('s', 'r', 's2'), 'binary': ('b', 'b2'), 'date': ('day', 'day2'),
         'datetime': ('at', 'at2'), 'enum': ('e', 'e2')}
NAMES['loose'] = NAMES['string']
KIND_OF = {name: kind for kind, names in NAMES.items() if kind != 'loose' for name in names}

TYPES = {'int': ('INT', 'INT', 'BIGINT', 'TINYINT'), 'unsigned': ('BIGINT UNSIGNED',),
         'decimal': ('DECIMAL(6,2)', 'DECIMAL(24,2)'), 'string': ('VARCHAR(8)',),
         'binary': ('VARCHAR(8) COLLATE utf8mb4_bin',), 'date': ('DATE',), 'datetime': ('DATETIME',),
         'enum': ("ENUM('b', 'a', '1')",)}
COLLATIONS = 'utf8mb4_0900_ai_ci', 'utf8mb4_0900_ai_ci', 'utf8mb4_general_ci', 'utf8mb4_unicode_520_ci'

STORED = {
    'int': (0, 1, 1, 2, 2, 3, 4, -1),
    'unsigned': (0, 1, 2, 3, 2**63 + 1),
    'decimal': tuple(map(Decimal, ('0.00', '1.00', '1.50', '2.00', '-1.00'))),
    'string': ('a', 'A', 'á', 'a ', 'ab', 'b', 'B', '', '1', '01'),
    'binary': ('a', 'A', 'á', 'ab', 'b', '', '1'),
    'date': ('2024-01-01', '2024-01-02', '2024-02-29'),
    'datetime': ('2024-01-01 00:00:00', '2024-01-01 12:00:00', '2024-01-02 00:00:00'),
    'enum': ('a', 'b', '1'),
}
STORED['loose'] = STORED['string']

GENERATORS = '{} + 1', 'COALESCE({}, 2)'  # of the indexed column `gen`, from `n`

TABLES = 't0', 't1', 't2', 't3'
VIEWS = 'v0', 'v1', 'v2'
SINK = 'sink'  # the target of INSERT ... SELECT
RESET = f'DROP VIEW IF EXISTS {", ".join(VIEWS)}', f'DROP TABLE IF EXISTS {", ".join(TABLES)}, {SINK}'

Relation = collections.namedtuple('Relation', [
    'name',
    'kinds',  # of the columns, by name
    'indexed',  # the first columns of indexes
    'key',  # the columns that identify a row, if any do
    'near_keys',  # those that are unique but for NULLs, or only a part of a key
    'assignable',  # those that are in no unique key
    'required',  # those that are NOT NULL
], defaults=((),) * 5)

# The identifying key, its definition, and whether `id` has duplicates or NULLs.
IDENTITIES = [(('id',), 'PRIMARY KEY (id)', False)] * 5 + [
    (('id',), 'UNIQUE (id)', False), (('k', 'id'), 'PRIMARY KEY (k, id)', True),
    (('s',), 'PRIMARY KEY (s)', True), ((), 'UNIQUE (id)', True), ((), 'KEY (id)', True)]


def secondary_keys(dice, names):
    """Returns their definitions, their first columns, and the columns of the unique ones."""
    definitions, unique = [], []
    keys = [[name] for name in 'ks' if dice.random() < .7]
    keys += [dice.sample(names[1:], dice.choice([1, 1, 2])) for _ in range(dice.randint(0, 3))]
    for number, columns in enumerate(keys):
        parts = [name + '(1)' * (KIND_OF[name] in ('string', 'binary') and dice.random() < .2)
                 for name in columns]
        is_unique = 'n' not in columns and dice.random() < .15
        definitions.append(f'{"UNIQUE " * is_unique}KEY i{number} ({", ".join(parts)})')
        unique += [tuple(columns)] * is_unique
    return definitions, [columns[0] for columns in keys], unique


def random_rows(dice, names, required, ids_repeat):
    """Some tables are empty, and some are larger, with one value in most rows of each column."""
    count = dice.choice([0, 1, 24, 24] + [5, 6, 7, 8] * 4)

    def pool(name):
        values = STORED[KIND_OF[name]]
        values += (None,) * (0 if name in required else len(values) // 3)
        return values + (dice.choice(values),) * (40 if count > 8 else 0)

    columns = [dice.choices(pool(name), k=count) for name in names]
    if not ids_repeat:
        columns[0] = dice.sample(range(count + 1), count)
    return [f'({", ".join(map(literal, row))})' for row in zip(*columns)]


def random_table(dice, name, collation):
    """Returns a Relation and the steps that create it."""
    names = ['id', 'k', 'n', 's', *dice.sample(['x', 'y', 'r', 'b', 'b', 'u', 'd', 'day', 'at', 'e'], 3)]
    names = list(dict.fromkeys(names))
    key, identity, ids_repeat = dice.choice(IDENTITIES)
    required = {*key, *(column for column in names[1:] if dice.random() < .3)}
    columns = [f'{column} {dice.choice(TYPES[KIND_OF[column]])}{" NOT NULL" * (column in required)}'
               for column in names]
    definitions, indexed, unique = secondary_keys(dice, names)
    generated = ['gen'] * (dice.random() < .4)
    if generated:
        columns.append(f'gen INT AS ({dice.choice(GENERATORS).format("n")}) STORED')
        definitions.append('KEY (gen)')
    steps = [clause('CREATE TABLE {} ({}, {}{}) COLLATE {}', name, ', '.join(columns), identity,
                    listing([', ' + definition for definition in definitions], ''), collation)]
    if rows := random_rows(dice, names, required, ids_repeat):
        steps.append(clause('INSERT IGNORE INTO {} ({}) VALUES {}', name, ', '.join(names), listing(rows)))
    if dice.random() < .5:
        steps.append(f'ANALYZE TABLE {name}')
    assignable = [column for column in names[1:] if not any(column in part for part in (key, *unique))]
    relation = Relation(name, {column: KIND_OF[column] for column in names + generated},
                        [key[0] if key else 'id', *indexed], key, (('id',), *unique), assignable, required)
    return relation, [Step('setup', tree) for tree in steps]
