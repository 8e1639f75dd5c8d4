"""Three transactions take turns, statement by statement, on the tables of compilations.t.

Usage: turns.py PORT FIRST ROUNDS FOREIGN_KEY_CHECKS. Prints the number of statements.
"""
import sys

import pymysql

port, first, rounds, checks = map(int, sys.argv[1:])
cursors = [pymysql.connect(host='127.0.0.1', port=port, user='root', database='main', autocommit=True,
                           init_command=f'SET foreign_key_checks = {checks}').cursor() for _ in range(3)]
statements = 0


def transaction(client, n):
    """Yields each statement with its rows, or with the number of rows that it changes."""
    account = 1000000 * client + n
    yield 'BEGIN', 0
    yield f'SELECT name FROM account WHERE id = {account}', ()
    yield f"INSERT INTO account (id, name) VALUES ({account}, 'name {n}')", 1
    for amount in n, n + 1:
        yield f'INSERT INTO payment (account, amount) VALUES ({account}, {amount})', 1
    yield f'SELECT total FROM account WHERE id = {account} FOR UPDATE', ((2 * n + 1,),)
    yield f"UPDATE account SET name = 'other {n}' WHERE id = {account}", 1
    yield f'UPDATE payment SET amount = amount + {n} WHERE account = {account}', 2
    yield f'SELECT COUNT(*) FROM payment WHERE account = {account}', ((2,),)
    if n % 2:
        yield f'DELETE FROM account WHERE id = {account}', 1
    yield 'COMMIT', 0
    yield f'SELECT COUNT(*) FROM payment WHERE account = {account}', ((0 if n % 2 and checks else 2,),)
    yield f'SELECT total FROM account WHERE id = {account}', () if n % 2 else ((2 * n + 1,),)
    yield f'SELECT COUNT(*) FROM audit WHERE account = {account}', ((2,),)


for n in range(first, first + rounds):
    for turn in zip(*(transaction(client, n) for client in range(len(cursors)))):
        for cursor, (sql, expected) in zip(cursors, turn):
            changed = cursor.execute(sql)
            got = cursor.fetchall() if cursor.description else changed
            assert got == expected, (sql, got, expected)
            statements += 1
print(statements)
