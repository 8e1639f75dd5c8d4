"""Runs round_trip.py in both directions on the databases that sqlfuzz's generators make.

Usage: round_trip_random.py REFERENCE-PORT DROVER-PORT FIRST-SEED SEEDS TOOL...
A database that the reference cannot load from its own dump and then show is not counted; most must be.
"""
import itertools
import sys

import round_trip
from cases import Case
from effects import Effects
from structures import Structures
from tree import render

DATABASE = 'dumps_random'


def fill(ports, case):
    """Both servers get the statements that the reference accepts, and views of the queries that both do."""
    clients = [round_trip.Client(port) for port in ports]
    for client, verb in itertools.product(clients, ['DROP DATABASE IF EXISTS', 'CREATE DATABASE', 'USE']):
        round_trip.query(client, f'{verb} {DATABASE}')
    steps = list(case.steps())
    views = [f'CREATE VIEW q{i} AS ' + render(step.tree).replace('plain_', '')
             for i, step in enumerate(steps) if step.reads]
    for sql in [render(step.tree) for step in steps if not step.reads] + ['COMMIT'] + views[:12]:
        if not clients[0].run(sql).error and clients[1].run(sql).error and sql in views:
            clients[0].run('DROP VIEW ' + sql.split()[2])


def main():
    reference, drover, first, seeds = map(int, sys.argv[1:5])
    tried = failed = 0
    for seed in range(first, first + seeds):
        kind, tool = (Case, Structures, Effects)[seed % 3], sys.argv[5 + seed % len(sys.argv[5:])]
        fill((reference, drover), kind(seed))
        try:
            round_trip.copy(reference, reference, DATABASE, tool)
            round_trip.contents(reference, DATABASE, True)
        except round_trip.Failed:
            continue
        found = round_trip.from_drover(drover, reference, DATABASE, tool) if seed // 6 % 2 else []
        found = found or round_trip.through_drover(reference, drover, DATABASE, tool)
        tried, failed = tried + 1, failed + bool(found)
        for difference in found:
            print(f'seed {seed}: {difference}')
    print(f'{tried} databases, {failed} differ')
    return failed or tried < seeds * .8


sys.exit(bool(main()))
