"""Prints the values that generated columns compute, to compare two releases on the same tables.

Usage: stored.py PORT [SEED TABLES]. With a seed it first creates the tables: one for each expression of
operands.py that may be stored, and for some that once changed their meaning.
"""
import sys

from operands import COLUMNS, Operands
from oracles import Server
from tree import expression, render

CHANGED = ["REGEXP_REPLACE(CONCAT(s, '+'), '[[:punct:]]', '')", "TIME(dt) > '0:00'",
           "NOT j -> '$.b'", "CASE j -> '$.a' WHEN 'null' THEN 1 ELSE 0 END",
           "CAST(j AS CHAR) >= REGEXP_REPLACE(note, 'b$', '', 1, 0, 'i')"]
NAMES = ', '.join(['id', 'part', *COLUMNS])


def expressions(operands):
    yield from CHANGED
    while True:
        operands.kind = operands.dice.choice([kind for kind, calls in operands.calls.items() for _ in calls])
        yield render(operands.value(expression('{}', operands.call()))[0], None)


def create(server, seed, tables):
    operands = Operands(seed)
    columns = 'id INT, part INT, ' + ', '.join(f'{name} {column.sql}' for name, column in COLUMNS.items())
    server.require(f'CREATE TABLE source ({columns})')
    server.require(f'INSERT INTO source VALUES {", ".join(map(operands.row, range(1, 10)))}')
    server.require('CREATE TABLE made (id INT PRIMARY KEY, expression TEXT)')
    for number, text in zip(range(tables), expressions(operands)):
        if not server.client.run(f'CREATE TABLE g{number} ({columns}, v BLOB AS ({text}) STORED)').error:
            server.require(f"INSERT INTO made VALUES ({number}, x'{text.encode().hex()}')")


def main():
    server = Server(int(sys.argv[1]), 'stored_expressions')
    if len(sys.argv) > 2:
        create(server, int(sys.argv[2]), int(sys.argv[3]))
    server.require("SET sql_mode = ''")
    for number, text in server.client.run('SELECT * FROM made ORDER BY id').rows:
        server.require(f'DELETE FROM g{number}')
        error = server.client.run(f'INSERT INTO g{number} ({NAMES}) SELECT * FROM source').error
        print(text, error, *server.client.run(f'SELECT v FROM g{number} ORDER BY id').rows)


main()
