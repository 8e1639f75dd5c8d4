"""Runs a step on drover and on the reference, and judges the results."""
import collections
import dataclasses
import re

from client import Client
from tree import clause, render

# The verdicts. The first four are the oracles, and all of WRONG are wrong results without an error.
#   differs    the reference has other rows
#   index      the query has other rows on a copy of the tables without indexes
#   partition  the rows where p, NOT p and p IS NULL are not together all rows
#   hidden     a write has stored a value with more digits than its column shows
#   accepted   only drover executed a write
#   lenient    only drover executed a query, a definition, or a write whose error is tolerated
#   rejected   only the reference executed the statement
#   undefined  the reference contradicts itself, by one of the other oracles
#   known      the statement is listed as a known difference
WRONG = ('differs', 'index', 'partition', 'hidden', 'accepted')
Finding = collections.namedtuple('Finding', 'verdict detail')

RESET = ['DROP VIEW IF EXISTS v, w', 'DROP FUNCTION IF EXISTS total_of',
         *(f'DROP FUNCTION IF EXISTS {name}' for name in ('f0', 'f1')),
         *(f'DROP PROCEDURE IF EXISTS {name}' for name in ('p0', 'w0', 'w1')),
         'DROP TABLE IF EXISTS t1, t0, plain_t0, plain_t1, audit, total, src, renamed',
         'SET NAMES utf8mb4 COLLATE utf8mb4_bin',
         "SET sql_mode = 'STRICT_TRANS_TABLES', time_zone = '+00:00', div_precision_increment = 4, "
         'timestamp = 1700000000, @n = 0, @a = 1, @b = 1, @k = 2']


class Server:
    def __init__(self, port, database):
        self.client = Client(port)
        self.lock = ''  # a clause that follows each query
        self.require(f'CREATE DATABASE IF NOT EXISTS {database} COLLATE utf8mb4_bin', f'USE {database}')

    def require(self, *statements):
        for sql in statements:
            result = self.client.run(sql)
            assert not result.error, (sql, result)

    def reset(self):
        self.require(*RESET)

    def run(self, step, tree, plain=False):
        parameters = [] if step.prepared else None
        sql = render(tree, parameters) + (self.lock if step.reads else '')
        result = self.client.run(re.sub(r'\bt\d\b', r'plain_\g<0>', sql) if plain else sql, parameters)
        return result if step.kind == 'sorted' else result._replace(rows=sorted(result.rows, key=repr))

    def partition(self, step, rows):
        *rest, predicate = step.tree.children
        variants = clause('NOT ({})', predicate), clause('({}) IS NULL', predicate), 'TRUE'
        false, null, whole = (self.run(step, dataclasses.replace(step.tree, children=(*rest, variant)))
                              for variant in variants)
        together = sorted(rows + false.rows + null.rows, key=repr)
        if false.error or null.error or whole.error or together == whole.rows:
            return None
        return Finding('partition', difference(whole.rows, together))

    def hidden(self, table):
        tests = []
        for name, kind, *_ in self.client.run(f'SHOW COLUMNS FROM {table}').rows:
            if kind.startswith('decimal'):
                tests.append(f'{name} <> CAST(CONCAT({name}) AS {kind.split()[0]})')
            elif 'time' in kind.split('(')[0]:
                tests.append(f'{name} <> CONCAT({name})')
        rows = tests and self.client.run(f'SELECT * FROM {table} WHERE {" OR ".join(tests)}').rows
        return Finding('hidden', f'in {rows[0]}') if rows else None

    def observe(self, step, trusted=None):
        """Returns the result, and a finding if the server contradicts itself. It does not examine a
        result that is `trusted`."""
        if step.kind == 'trial':
            self.require('BEGIN')
            result = self.run(step, step.tree)
            if not result.error:
                contents = self.client.run(f'SELECT * FROM {step.table} ORDER BY id')
                result = result._replace(rows=result.rows + contents.rows)
            self.require('ROLLBACK')
            return result, None
        result = self.run(step, step.tree)
        if result.error:
            return result, None
        if not step.reads:
            rows = result.rows if step.kind == 'write' else []
            if re.search('ON DUPLICATE|^UPDATE .* JOIN', str(step)):  # these counts may differ
                rows = []
            for table in (*step.table.split(), 'audit') if step.table else ():
                contents = self.client.run(f'SELECT * FROM {table}')
                rows += sorted(contents.rows, key=repr) + [(str(contents.error),)]
            result = result._replace(rows=rows)
            return result, self.hidden(step.table.split()[0]) if step.table and result != trusted else None
        if result == trusted:
            return result, None
        plain = self.run(step, step.tree, plain=True)
        if not plain.error and plain.rows != result.rows:
            return result, Finding('index', difference(plain.rows, result.rows))
        return result, self.partition(step, result.rows) if step.kind == 'partition' else None


def difference(expected, got):
    missing = list(collections.Counter(expected) - collections.Counter(got))
    extra = list(collections.Counter(got) - collections.Counter(expected))
    if not missing and not extra:
        missing, extra = zip(*((a, b) for a, b in zip(expected, got) if a != b))
    return f'expected {list(missing[:1])}, got {list(extra[:1])}'


def judge(step, drover, reference):
    """Returns a finding, or None if all is well."""
    got, contradiction = drover.observe(step)
    expected, undefined = reference.observe(step, None if contradiction else got)
    if undefined:
        return Finding('undefined', undefined.detail)
    if contradiction:
        return contradiction
    if got.error:
        return None if expected.error else Finding('rejected', f'{got.error} {got.message}')
    if expected.error:
        writes = step.kind in ('write', 'uncounted', 'trial')
        verdict = 'accepted' if writes and expected.error not in step.tolerated else 'lenient'
        return Finding(verdict, f'{expected.error} {expected.message}')
    return Finding('differs', difference(expected.rows, got.rows)) if got.rows != expected.rows else None
