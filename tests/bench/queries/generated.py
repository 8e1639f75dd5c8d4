"""Finds generated queries that are slow in drover but not in MySQL 8.4.

`load` fills two databases, one four times as large as the other. `growth` counts each query's work in both,
as the steps of SQLite's virtual machine and as MySQL's Handler_read counters. If the work grows faster in
drover, the query is reduced and reported, grouped by its constructs. `times` compares processor times in the
large database. The exit status is 1 if a result differs, or if too many queries grow.
"""
import argparse
import collections
import functools
import math
import statistics
import sys

from models import MODELS, VIEWS, definition, rows
from orm import SMALL_BLOCKS, Query, constructs
from reduce import shrink_step
from server import TIMED_OUT, Server, best_timings, differ, figure, fill, ratio
from tree import Step, render

GROWTH = 4
DATABASES = 'orm_small', 'orm_large'
SUSPECT = 2.2  # how much more drover's work must grow than MySQL's; a full scan against a lookup gives GROWTH
STEPS_PER_READ = 20  # up to which drover does no more work than MySQL, however it has grown
TIME_LIMIT_MS = 2000
SLOW = 10

# The work in each of DATABASES. It is infinite if the query reached the time limit.
Work = collections.namedtuple('Work', 'small large')


class Meter:
    """Counts the work of queries on one server."""
    FLOOR = 0  # is added to each count, so that a few rows more are not taken for growth

    def __init__(self, address):
        self.sessions = [Server(address, TIME_LIMIT_MS) for _ in DATABASES]
        for session, database in zip(self.sessions, DATABASES):
            session.require(f'USE {database}')

    def work(self, sql):
        """Returns None if the query is rejected."""
        counts = []
        for session in self.sessions:
            before = self.count(session)
            error = session.discard(sql)
            if error:
                return Work(*(counts or [math.inf]), math.inf) if error == TIMED_OUT else None
            counts.append(self.count(session) - before)
        return Work(*counts)

    def growth(self, work):
        return math.inf if work.large == math.inf else (work.large + self.FLOOR) / (work.small + self.FLOOR)


class Steps(Meter):
    """Reads the counter of droverd-steps. It includes the agent's own statements, such as periodic ones."""
    FLOOR = 2000

    def __init__(self, address, path):
        super().__init__(address)
        self.file = open(path, 'rb', buffering=0)
        if not self.work('SELECT SUM(total) FROM orders').large:
            sys.exit(f'{path} counts no steps')

    def count(self, _):
        self.file.seek(0)
        return int.from_bytes(self.file.read(8), sys.byteorder)


class HandlerReads(Meter):
    FLOOR = 100

    def count(self, session):
        return sum(int(value) for _, value in session.require("SHOW SESSION STATUS LIKE 'Handler\\_read%'"))


def load(servers, scale):
    for database, blocks in zip(DATABASES, (SMALL_BLOCKS, SMALL_BLOCKS * GROWTH)):
        for server in servers:
            server.create_database(database)
        for table in MODELS:
            for server in servers:
                server.require(definition(table))
            fill(servers, table, rows(table, max(1, round(blocks * scale))))
        for server in servers:
            for name, view in VIEWS.items():
                server.require(f'CREATE VIEW {name} AS {view.sql}')


def queries(o):
    return ((seed, Query(seed)) for seed in range(o.seed, o.seed + o.queries))


def excess(drover, mysql, sql):
    """Returns both servers' work if drover's grows faster, and otherwise None."""
    ours = drover.work(sql)
    if not ours or drover.growth(ours) < SUSPECT:
        return None
    theirs = mysql.work(sql)
    if not theirs or ours.large <= STEPS_PER_READ * theirs.large:
        return None
    if ours.large < math.inf:  # the agent's own statements may have been counted
        ours = Work(*map(min, ours, drover.work(sql)))
    return (ours, theirs) if drover.growth(ours) > SUSPECT * max(1, mysql.growth(theirs)) else None


def reduce(query, grows):
    """Returns the smallest tree that still grows. Removing a condition can make a join removable."""
    step, before = Step('query', query.core if grows(query.core) else query.tree), None
    while step != before:
        before, step = step, shrink_step(step, lambda smaller: grows(smaller.tree))
    return step.tree


def find_growth(o):
    """Returns the share of the queries whose work grows faster in drover, in percent."""
    drover, mysql = Steps(o.drover, o.steps_file), HandlerReads(o.mysql)
    excess_of = functools.cache(functools.partial(excess, drover, mysql))
    classes = collections.defaultdict(list)
    for seed, query in queries(o):
        if excess_of(render(query.tree)):
            tree = reduce(query, lambda smaller: excess_of(render(smaller)))
            sql, name = render(tree), ' + '.join(sorted(constructs(tree))) or 'plain conditions and joins'
            classes[name].append((len(sql), seed, query.framework, sql, *excess_of(sql)))
    for name, members in sorted(classes.items(), key=lambda item: -len(item[1])):
        _, seed, framework, sql, ours, theirs = min(members)
        print(f'-- {len(members)} times {name}: seeds', *(member[1] for member in members[:10]))
        print(f'-- seed {seed} ({framework}): {ours.small} and {ours.large} steps,',
              f'in MySQL {theirs.small} and {theirs.large} reads\n{sql};\n')
    count = sum(map(len, classes.values()))
    print(f'{count} of {o.queries} queries from seed {o.seed} grow faster than in MySQL')
    return 100 * count / o.queries


def compare_times(servers, o):
    """Returns whether the results are equal."""
    for server in servers:
        server.require(f'USE {DATABASES[-1]}')
    ratios, wrong = [], 0
    for seed, query in queries(o):
        sql = render(query.tree)
        ours, mysql = best_timings(servers, sql, o.runs)
        ratios.append(ratio(ours, mysql))
        wrong += differ(ours, mysql)
        if ratios[-1] > SLOW or differ(ours, mysql):
            print(f'-- seed {seed} ({query.framework}): {ours.seconds * 1000:.1f} ms, {ratios[-1]:.0f} times',
                  f"MySQL's{', with different results' * differ(ours, mysql)}\n{sql};", flush=True)
    figure('queries_generated', 100 * sum(value > SLOW for value in ratios) / len(ratios))
    figure('queries_generated_median', statistics.median(ratios))
    figure('queries_generated_count', len(ratios))
    return not wrong


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('steps', nargs='+', choices=['load', 'growth', 'times'])
    parser.add_argument('--drover', required=True, metavar='PORT:PID')
    parser.add_argument('--mysql', required=True, metavar='PORT:PID')
    parser.add_argument('--steps-file', help='for growth: the DROVER_STEPS_FILE of the agent droverd-steps')
    parser.add_argument('--scale', type=float, default=1, help='multiplies the rows to load')
    parser.add_argument('--seed', type=int, default=1, help='of the first query')
    parser.add_argument('--queries', type=int, default=2000)
    parser.add_argument('--runs', type=int, default=3, help='of each query for its time; the best one counts')
    parser.add_argument('--growing', type=float, default=.5, help='the percentage of queries that may grow')
    o = parser.parse_args()
    if 'growth' in o.steps and not o.steps_file:
        parser.error('growth needs --steps-file')
    servers = [Server(address, TIME_LIMIT_MS) for address in (o.drover, o.mysql)]
    failures = []
    if 'load' in o.steps:
        load(servers, o.scale)
    if 'growth' in o.steps and find_growth(o) > o.growing:
        failures.append(f'more than {o.growing}% of the queries grow')
    if 'times' in o.steps and not compare_times(servers, o):
        failures.append('results differ')
    return '\n'.join(failures) or None


sys.exit(main())
