"""Checks that LAST_INSERT_ID() is the id of the first row whose AUTO_INCREMENT value converts to 0 or NULL.
The OK packet has the same id, or else that of the last row. A rollback frees no id.

Usage: insert_ids.py PORT. It prints each wrong result, and then the number of statements.
"""
import collections
import decimal
import itertools
import sys

from client import Client

LITERALS = "NULL DEFAULT 0 00 -0 0.0 0.4 0e0 '0' '0.0' '' 'x' FALSE 0x00 1-1".split()
PARAMETERS = [None, 0, 0.0, 0.4, decimal.Decimal('0.0'), '0', '00', '', b'0']
STATEMENTS = ['INSERT t VALUES {}', 'INSERT IGNORE t VALUES {}', 'REPLACE t VALUES {}',
              'INSERT t VALUES {} ON DUPLICATE KEY UPDATE place = -1', 'INSERT t VALUES {} RETURNING id',
              'INSERT copied VALUES {}']
GIVEN = ['5', "'5'", '-5', '0.6']
LAYOUTS = [['zero'], ['zero', 'zero'], ['zero', '-5'], ['5', 'zero', 'NULL'],
           *([given, 'zero'] for given in GIVEN), *([given] for given in GIVEN)]
# These are packed into a parameter, or divided among several statements.
LONG_LAYOUTS = [['zero'] * 1000, ['5'] + ['zero'] * 1000, [f'{i} + 1' for i in range(500)] + ['zero'] * 500]
UNCHANGED = 777777


def main(port):
    client = Client(port)

    def run(sql, parameters=None):
        result = client.run(sql, parameters)
        assert not result.error, (sql, parameters, result)
        return result.rows

    for sql in ('CREATE DATABASE ids', 'USE ids', "SET sql_mode = ''",
                'CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, place INT)', 'CREATE TABLE copied LIKE t',
                'CREATE TRIGGER copy AFTER INSERT ON copied FOR EACH ROW '
                'INSERT t VALUES (NEW.id, NEW.place)'):
        run(sql)
    zeros = [(text, None) for text in LITERALS] + [('?', value) for value in PARAMETERS]
    cases = list(itertools.product(STATEMENTS, LAYOUTS, zeros))
    cases += itertools.product(STATEMENTS, LONG_LAYOUTS, [(text, None) for text in ('NULL', '1-1', '?')])
    used = collections.Counter()  # the largest id of each table
    for statement, ids, (zero, value) in cases:
        rows = ', '.join(f'({text}, {place})' for place, text in enumerate(ids))
        sql = statement.format(rows.replace('zero', zero))
        parameters = [value] * ids.count('zero') if zero == '?' else None
        run('BEGIN')
        run(f'SELECT LAST_INSERT_ID({UNCHANGED})')
        run(sql, parameters)
        got = {'OK packet': client.insert_id, 'LAST_INSERT_ID()': int(run('SELECT LAST_INSERT_ID()')[0][0])}
        place = ids.index('zero') if 'zero' in ids else len(ids) - 1
        row, largest = map(int, run(f'SELECT id, (SELECT MAX(id) FROM t) FROM t WHERE place = {place}')[0])
        run('ROLLBACK')
        wanted = {'OK packet': row % 2**64, 'LAST_INSERT_ID()': row if 'zero' in ids else UNCHANGED}
        if 'RETURNING' in statement:
            del got['OK packet'], wanted['OK packet']
        table = 'copied' if 'copied' in statement else 't'
        if 'zero' in ids and row <= used[table]:
            got['reused'] = row
        used[table] = max(used[table], largest)
        if got != wanted:
            print(statement, len(ids), ids[:3], zero, repr(value), 'gives', got, 'instead of', wanted)
    print(len(cases), 'statements')


main(int(sys.argv[1]))
