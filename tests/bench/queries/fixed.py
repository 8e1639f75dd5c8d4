"""Compares the processor time and the results of fixed queries in drover and MySQL 8.4.

application.sql has the queries of applications and reports, selective.sql small ones that must not read a
whole table, and catalog.sql those of information_schema. The exit status is 1 if a result differs.
"""
import argparse
import pathlib
import re
import statistics
import sys

from application import Application
from client import Result
from server import Server, best_timings, differ, figure, fill, ratio

HERE = pathlib.Path(__file__).parent
DATABASES = {'application.sql': 'app', 'selective.sql': 'app', 'catalog.sql': 'many'}
CATALOG_TABLES = 2000
PLANS_PER_RUN = 10
ANY_ROWS = '(any rows)'  # ends the name of a query with LIMIT but no order


def run_script(servers, name):
    for sql in (HERE / name).read_text().split(';\n')[:-1]:
        for server in servers:
            server.require(sql)


def load(servers, scale):
    for server in servers:
        server.create_database('app')
    run_script(servers, 'application_schema.sql')
    for table, rows in Application(scale).tables().items():
        fill(servers, table, rows)
    run_script(servers, 'selective_schema.sql')
    for server in servers:
        server.create_database('many')
        for i in range(max(100, int(CATALOG_TABLES * scale))):
            reference = ', FOREIGN KEY (p) REFERENCES t0 (id)' * (i % 10 == 1)
            server.require(f'CREATE TABLE t{i} (id INT AUTO_INCREMENT PRIMARY KEY, p INT, name VARCHAR(40), '
                           f'at DATETIME, KEY (name){reference})')


def queries(servers, only):
    """Yields the name and text of each query, with its database selected."""
    placeholders = Application(1).placeholders()
    for file, database in DATABASES.items():
        for server in servers:
            server.require(f'USE {database}')
        parts = re.split(r'(?m)^-- (.*)\n', (HERE / file).read_text().format_map(placeholders))
        for name, sql in zip(parts[1::2], parts[2::2]):
            if re.search(only, name):
                yield name, sql.strip()


def milliseconds(timing):
    return f'{">" * (timing.rows is None)}{timing.seconds * 1000:.2f}'


def compare(servers, o):
    """The servers are drover, MySQL and perhaps an earlier release. Returns whether the results are equal."""
    headings = *('drover', 'MySQL', 'release')[:len(servers)], '/ MySQL'
    print(f'{"processor time in ms":24}', *(f'{heading:>9}' for heading in headings))
    ratios, released, slower, wrong = [], [], 0, 0
    for name, sql in queries(servers, o.only):
        timings = ours, mysql, *release = best_timings(servers, sql, o.runs)
        ratios.append(ratio(ours, mysql))
        released += [ratio(timing, mysql) for timing in release]
        is_slower = any(ratio(ours, timing) > 2 for timing in release)
        slower += is_slower
        is_wrong = differ(ours, mysql, len if name.endswith(ANY_ROWS) else list)
        wrong += is_wrong
        print(f'{name:24}', *(f'{milliseconds(timing):>9}' for timing in timings), f'{ratios[-1]:9.2f}',
              *['slower than the release'] * is_slower, *['different results'] * is_wrong, flush=True)
    figure('queries', statistics.median(ratios))
    figure('queries_count', len(ratios))
    figure('queries_over_5', sum(value > 5 for value in ratios))
    figure('queries_over_20', sum(value > 20 for value in ratios))
    if released:
        figure('queries_released', statistics.median(released))
        figure('queries_slower', slower)
    return not wrong


def planning_s(server, sql):
    """Preparing a statement plans it without executing it."""
    start = server.processor_s()
    for _ in range(PLANS_PER_RUN):
        handle = server.prepare(sql)
        if isinstance(handle, Result):
            raise RuntimeError(f'{handle.message}: {sql[:1000]}')
        server.deallocate(handle)
    return server.processor_s() - start


def compare_planning(o):
    sessions = [Server(o.drover) for _ in range(2)]
    for session, state in zip(sessions, ('ON', 'OFF')):
        session.require(f'SET drover_plan_cache = OFF, drover_rewrites = {state}')
    ratios = {}
    for name, sql in queries(sessions, o.only):
        on, off = map(min, zip(*([planning_s(session, sql) for session in sessions] for _ in range(o.runs))))
        ratios[name] = on / off
    worst = sorted(ratios, key=ratios.get, reverse=True)[:5]
    print('planning with the rewrites, at worst:', ', '.join(f'{name} {ratios[name]:.2f}' for name in worst))
    figure('queries_planning', statistics.geometric_mean(ratios.values()))
    figure('queries_planning_worst', ratios[worst[0]])


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('steps', nargs='+', choices=['load', 'compare', 'planning'])
    parser.add_argument('--drover', required=True, metavar='PORT:PID')
    parser.add_argument('--mysql', required=True, metavar='PORT:PID')
    parser.add_argument('--release', metavar='PORT:PID', help='an earlier drover to compare with')
    parser.add_argument('--scale', type=float, default=1, help='multiplies the rows and tables to load')
    parser.add_argument('--runs', type=int, default=5, help='of each query; the best one counts')
    parser.add_argument('--only', default='', help="a regular expression for the queries' names")
    o = parser.parse_args()
    servers = [Server(address) for address in (o.drover, o.mysql, o.release) if address]
    if 'load' in o.steps:
        load(servers, o.scale)
    is_right = 'compare' not in o.steps or compare(servers, o)
    if 'planning' in o.steps:
        compare_planning(o)
    return None if is_right else 'results differ'


sys.exit(main())
