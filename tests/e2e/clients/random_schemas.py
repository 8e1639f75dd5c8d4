"""Random table definitions on a real server, through 'drover load schema', 'run' and 'verify'.

Usage: random_schemas.py DROVER TARGET ADDRESS FIRST-SEED SEEDS [MYSQL-PORT]

TARGET is postgresql, mysql, or for drover the dialect of the definitions: drover-sqlite or drover-mysql.
ADDRESS has {} in place of the database. drover's tables are defined and inspected through MYSQL-PORT.
The judges are the server's constraints, its information_schema, and queries for orphans and duplicates.
"""
import random
import re
import subprocess
import sys
import urllib.parse

import pymysql

DROVER, TARGET, ADDRESS = sys.argv[1:4]
PG, SQLITE, OURS = TARGET == 'postgresql', TARGET == 'drover-sqlite', TARGET.startswith('drover')
PORT = int(sys.argv[6]) if OURS else urllib.parse.urlsplit(ADDRESS).port

KEYS = ['int', 'bigint', 'varchar(40)', 'smallint'] + (['uuid', 'text'] if PG else ['char(20)'])
VALUES = ['int', 'bigint', 'smallint', 'varchar(12)', 'varchar(100)', 'char(3)', 'decimal(8,2)', 'date',
          'boolean']
OTHERS = ['text', 'double precision', 'time', 'json']
if PG:
    VALUES += ['timestamp(0)', 'timestamptz', 'mood', 'uuid']
    OTHERS += ['jsonb', 'bytea', 'int[]', 'text[]', 'real', 'inet', 'interval',
               'point', 'tsvector', 'numeric']
elif SQLITE:
    VALUES += ['datetime', 'INTEGER']
    OTHERS += ['blob', 'real', '', 'money']
else:
    KEYS += ['int unsigned', 'binary(16)', 'tinyint unsigned']
    VALUES += ['datetime', 'datetime(3)', "enum('new','it''s','a,b','null')", 'mediumint unsigned', 'year']
    OTHERS += ['blob', 'longtext', "set('x','y z')", 'float', 'tinyint', 'varbinary(9)', 'bit(1)']
NAMES = ['status', 'quantity', 'price', 'email', 'name', 'created_at', 'updated_at', 'order', 'city',
         'Mixed Case', 'a"b', 'x`y', "it's", 'null', 'größe', 'a: #b', 'year', 'zip']


def quoted(name):
    mark = '"' if PG or SQLITE else '`'
    return mark + name.replace(mark, mark * 2) + mark


def listed(names):
    return ', '.join(map(quoted, names))


class Table:
    def __init__(self, name):
        self.name, self.columns, self.key = name, {}, []
        self.indexes, self.foreigns, self.required, self.tenant = [], [], set(), None

    def add(self, name, kind, required=True):
        while name in self.columns:
            name += '2'
        self.columns[name] = kind
        if required:
            self.required.add(name)
        return name

    def refer(self, parent, required=True, to=None, action=''):
        to = to or parent.key
        shared = self.tenant and parent.tenant and parent.tenant in to and len(to) > 1
        columns = [self.tenant if shared and c == parent.tenant
                   else self.add(f'r{len(self.columns)}', parent.columns[c], required) for c in to]
        self.foreigns.append((columns, parent, to, action))
        return columns


def make_table(rand, name, earlier):
    t = Table(name)
    parents = [p for p in earlier if 0 < len(p.key) < 4]
    shape = rand.choice(['plain', 'lines', 'pairs', 'extension', 'keyless', 'tenant', 'tenant', 'composite'])
    if not parents or shape == 'plain':
        t.key = [t.add('id', rand.choice(KEYS) if parents else 'int')]
    elif shape == 'lines':
        t.key = t.refer(rand.choice(parents), action=' ON DELETE CASCADE') + [t.add('line', 'int')]
    elif shape == 'pairs':
        t.key = t.refer(rand.choice(parents)) + t.refer(rand.choice(parents))
    elif shape == 'extension':
        t.key = t.refer(rand.choice(parents))
    elif shape == 'tenant':
        t.tenant, = t.refer(earlier[0])
        t.key = [t.tenant, t.add('id', rand.choice(['int', 'bigint', 'varchar(40)']))]
    elif shape == 'composite':
        t.key = [t.add('k', rand.choice(VALUES)) for _ in range(rand.randint(2, 3))]
    else:
        t.add('at', 'bigint')
    for _ in range(rand.randint(0, 2) if parents else 0):
        parent = rand.choice(parents)
        unique = [c for c, is_unique in parent.indexes if is_unique and set(c) <= parent.required]
        t.refer(parent, rand.random() < 0.5, rand.choice(unique) if unique and rand.random() < 0.5 else None)
    if t.key and shape in ('plain', 'tenant', 'lines') and rand.random() < 0.4:
        t.refer(t, required=rand.random() < 0.2)
    values = [t.add(rand.choice(NAMES), rand.choice(VALUES), rand.random() < 0.6)
              for _ in range(rand.randint(0, 4))]
    for _ in range(rand.randint(0, 3)):
        t.add(rand.choice(NAMES), rand.choice(OTHERS), required=False)
    groups = [[c] for c in values] + [f[0] for f in t.foreigns if f[1] is not t and t.tenant not in f[0]]
    for _ in range(rand.randint(0, 3) if groups else 0):
        columns = sum(rand.sample(groups, rand.randint(1, min(2, len(groups)))), [])
        if all(set(columns) != set(c) for c in [t.key] + [x[0] for x in t.indexes]):
            t.indexes.append((columns, rand.random() < 0.5))
    return t


def make_tables(rand):
    tables = []
    names = ['users', 'order', 'Line Items', 'a', 'b', 'z', "o'clock", 'müll']
    for name in rand.sample(names, rand.randint(3, 7)):
        tables.append(make_table(rand, name, tables))
    later = [t for t in tables[1:] if len(t.key) == 1]
    if later and rand.random() < 0.5:
        tables[0].refer(rand.choice(later), required=False)  # may close a cycle
    return tables


def definitions(tables):
    creates, rest = ["CREATE TYPE mood AS ENUM ('new', 'it''s', 'a,b', 'null')"] if PG else [], []
    for i, t in enumerate(tables):
        parts = [f'{quoted(c)} {kind}{" NOT NULL" if c in t.required else ""}'
                 for c, kind in t.columns.items()]
        parts += [f'PRIMARY KEY ({listed(t.key)})'] if t.key else []
        parts += [f'UNIQUE ({listed(c)})' for c, unique in t.indexes if unique]
        rest += [f'CREATE INDEX i{i}_{k} ON {quoted(t.name)} ({listed(c)})'
                 for k, (c, unique) in enumerate(t.indexes) if not unique]
        for columns, parent, to, action in t.foreigns:
            text = f'FOREIGN KEY ({listed(columns)}) REFERENCES {quoted(parent.name)} ({listed(to)}){action}'
            if SQLITE:
                parts.append(text)
            else:
                rest.append(f'ALTER TABLE {quoted(t.name)} ADD {text}')
        creates.append(f'CREATE TABLE {quoted(t.name)} ({", ".join(parts)})')
    return creates + rest


def call(*command, text=None):
    done = subprocess.run(command, input=text, capture_output=True, text=True, timeout=200)
    said = done.stdout + done.stderr
    assert done.returncode == 0, f'{" ".join(command)}: exit code {done.returncode}\n{said}'
    return done.stdout


def sql(database, statements, own_dialect=True):
    if PG:
        out = call('psql', ADDRESS.format(database or 'postgres'), '-XqAt', '-F\t', '-vON_ERROR_STOP=1',
                   text=';\n'.join(statements))
        return [tuple(line.split('\t')) for line in out.splitlines()]
    with pymysql.connect(host='127.0.0.1', port=PORT, user='root', database=database,
                         autocommit=True) as link:
        cursor, rows = link.cursor(), []
        for statement in ["SET sql_mode = 'SQLITE'"] * (SQLITE and own_dialect) + statements:
            cursor.execute(statement)
            rows += [tuple(map(str, row)) for row in cursor.fetchall()]
        return rows


def catalog(database):
    """Keys, indexes and nullability, without names."""
    here = "table_schema = " + ("'public'" if PG else 'database()')
    rows = sql(database, [
        f"SELECT 'column', table_name, column_name, is_nullable FROM information_schema.columns WHERE {here}"
        " AND data_type <> 'tsvector'"] + ([
            "SELECT 'key', conrelid::regclass, pg_get_constraintdef(oid), '' FROM pg_constraint"
            " WHERE connamespace = 'public'::regnamespace AND contype <> 'n'",
            "SELECT 'index', tablename, regexp_replace(indexdef, 'INDEX .* ON ', ''), '' FROM pg_indexes"
            " WHERE schemaname = 'public'"] if PG else [
            "SELECT 'index', table_name, group_concat(column_name ORDER BY seq_in_index), min(non_unique)"
            f" FROM information_schema.statistics WHERE {here} GROUP BY table_name, index_name",
            "SELECT 'key', table_name, column_name,"
            " concat(referenced_table_name, '.', referenced_column_name)"
            f" FROM information_schema.key_column_usage WHERE {here} AND referenced_table_name IS NOT NULL",
            "SELECT 'rule', table_name, referenced_table_name, delete_rule = 'CASCADE'"
            " FROM information_schema.referential_constraints WHERE constraint_schema = database()"]), False)
    return set(rows)


def check_rows(database, tables):
    queries = []
    for t in tables:
        name = quoted(t.name)
        queries.append(f'SELECT CASE count(*) WHEN 0 THEN 1 ELSE 0 END FROM {name}')
        for columns, parent, to, _ in t.foreigns:
            given = ' AND '.join(f'c.{quoted(c)} IS NOT NULL' for c in columns)
            same = ' AND '.join(f'c.{quoted(c)} = p.{quoted(k)}' for c, k in zip(columns, to))
            queries.append(f'SELECT count(*) FROM {name} c WHERE {given}'
                           f' AND NOT EXISTS (SELECT 1 FROM {quoted(parent.name)} p WHERE {same})')
    for query, (wrong,) in zip(queries, sql(database, queries)):
        assert wrong == '0', f'{query}: {wrong}'


def try_seed(seed):
    rand = random.Random(seed)
    tables = make_tables(rand)
    prefix = re.sub(r'\W', '', TARGET) + f'_{seed}'
    theirs, ours, file = prefix + 'a', prefix + 'b', prefix + '.yaml'
    sql(None, [f'CREATE DATABASE {theirs}'], False)
    sql(theirs, definitions(tables))
    before = catalog(theirs)
    try:
        call(DROVER, 'load', 'schema', ADDRESS.format(theirs), '--file', file)
    except AssertionError as error:
        # A documented limit: unique keys that combine the same foreign keys in several ways.
        if 'or other keys use them all' not in str(error):
            raise
        return False
    rows = rand.randint(1, 150)

    def load(database, *flags):
        shared = ['--schema', file, '--connection-string', ADDRESS.format(database),
                  '--row-count', str(rows), '--seed', str(seed), '--results-dir', database,
                  '--source', 'drover' if OURS else TARGET]
        call(DROVER, 'load', 'run', *shared, '--workers', str(rand.choice([1, 2, 3, 9])),
             '--concurrency', '2', '--batch-size', str(rand.choice([7, 40, 1000])), *flags)
        call(DROVER, 'load', 'verify', *shared)
        check_rows(database, tables)

    load(theirs)
    load(theirs, '--append')
    load(theirs, '--replace', '--duration', '100ms')
    assert catalog(theirs) == before, 'the definitions have changed'
    load(ours)
    load(ours, '--replace', '--duration', '100ms')
    after = catalog(ours)
    if SQLITE and ADDRESS.startswith('mysql'):  # new tables get MySQL's indexes for their foreign keys
        after -= {('index', t.name, ','.join(f[0]), '1') for t in tables for f in t.foreigns} - before
    assert after == before, f'missing: {before - after}\nadditional: {after - before}'
    return True


def main():
    failed = refused = 0
    for seed in range(int(sys.argv[4]), int(sys.argv[4]) + int(sys.argv[5])):
        try:
            refused += not try_seed(seed)
        except (AssertionError, pymysql.Error) as error:
            failed += 1
            print(f'seed {seed}: {error}', *definitions(make_tables(random.Random(seed))), sep='\n  ')
    print(f'{failed} failed, {refused} refused')
    return 1 if failed or refused > 1 + int(sys.argv[5]) // 4 else 0


sys.exit(main())
