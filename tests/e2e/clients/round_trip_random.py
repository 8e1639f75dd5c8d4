"""Runs round_trip.py in both directions on the databases that sqlfuzz's generators make.

Usage: round_trip_random.py REFERENCE-PORT DROVER-PORT FIRST-SEED DATABASES TOOL...
A database that the reference cannot load from its own dump and then show is replaced by the next
seed's. That happens to about one in six, and the run fails if it is every other.
"""
import re
import sys

import round_trip
from cases import Case
from effects import Effects
from structures import Structures
from tree import render

DATABASE = 'dumps_random'


def is_mariadb(port):
    return 'MariaDB' in round_trip.Client(port).run('SELECT VERSION()').rows[0][0]


def fill(ports, case):
    """Both servers get the statements that the reference accepts, and views of the queries that both do."""
    clients = [round_trip.Client(port) for port in ports]
    # MariaDB lacks MySQL's default collation.
    options = ' COLLATE utf8mb4_general_ci' * is_mariadb(ports[0])
    for client in clients:
        for sql in ('SET NAMES utf8mb4' + options, f'DROP DATABASE IF EXISTS {DATABASE}',
                    f'CREATE DATABASE {DATABASE}{options}', f'USE {DATABASE}'):
            round_trip.query(client, sql)
    steps = list(case.steps())
    views = [f'CREATE VIEW q{i} AS ' + render(step.tree).replace('plain_', '')
             for i, step in enumerate(steps) if step.reads]
    for sql in [render(step.tree) for step in steps if not step.reads] + ['COMMIT'] + views[:12]:
        # MySQL 8.4.2 can keep the old values in an index of the column's expression, and then crashes.
        if re.match(r'ALTER TABLE \w+ MODIFY ', sql):
            sql += ', FORCE'
        if not clients[0].run(sql).error and clients[1].run(sql).error and sql in views:
            clients[0].run('DROP VIEW ' + sql.split()[2])


def main():
    reference, drover, first, wanted = map(int, sys.argv[1:5])
    tried = failed = 0
    for seed in range(first, first + 2 * wanted):
        if tried == wanted:
            break
        kind, tool = (Case, Structures, Effects)[seed % 3], sys.argv[5 + seed % len(sys.argv[5:])]
        fill((reference, drover), kind(seed))
        try:
            written = round_trip.contents(reference, DATABASE, False)
            round_trip.copy(reference, reference, DATABASE, tool)
            round_trip.contents(reference, DATABASE, True)
        except round_trip.Failed:
            continue
        found = []
        if seed // 6 % 2:
            # Generated columns change in any dump if they depend on sql_mode or the time zone. MariaDB also
            # computes them by other rules than MySQL: the JSON string "10" is 0 as a number.
            stable = not is_mariadb(reference) and written == round_trip.contents(reference, DATABASE, False)
            found = round_trip.from_drover(drover, reference, DATABASE, tool, generated=stable)
        found = found or round_trip.through_drover(reference, drover, DATABASE, tool)
        tried, failed = tried + 1, failed + bool(found)
        for difference in found:
            print(f'seed {seed}: {difference}')
    print(f'{tried} databases, {failed} differ')
    return failed or tried < wanted


sys.exit(bool(main()))
