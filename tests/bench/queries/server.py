"""A connection to a server on this machine, which measures the server's processor time."""
import collections
import itertools
import math
import time

from client import Client
from tree import literal

TIMED_OUT = 3024
SETTLE_S = .0005  # another process's clock omits a running thread's time, so it must have gone to sleep
REPEAT_BELOW_S = .1  # the time of a slower query varies too little to matter

# `rows` is None if the query reached the time limit.
Timing = collections.namedtuple('Timing', 'seconds rows')


class Server(Client):
    def __init__(self, address, time_limit_ms=10000):
        """`address` is PORT:PID."""
        port, pid = map(int, address.split(':'))
        super().__init__(port)
        self.socket.settimeout(None)
        self.clock = ~pid << 3 | 2  # the id that clock_getcpuclockid() returns
        self.require('SET NAMES utf8mb4 COLLATE utf8mb4_0900_ai_ci')
        self.require(f"SET max_execution_time = {time_limit_ms}, time_zone = '+00:00'")

    def create_database(self, name):
        self.require(f'DROP DATABASE IF EXISTS {name}')
        self.require(f'CREATE DATABASE {name} COLLATE utf8mb4_0900_ai_ci')
        self.require(f'USE {name}')

    def processor_s(self):
        time.sleep(SETTLE_S)
        return time.clock_gettime(self.clock)

    def discard(self, sql):
        """Runs a query without decoding its rows. Returns its error, or 0."""
        self.send(b'\x03' + sql.encode())
        last = self.receive()
        if last[0] != 0xff:
            self.until_end()
            last = [last, *self.until_end()][-1]
        return self.result(last, False).error if last[0] == 0xff else 0

    def time(self, sql):
        start = self.processor_s()
        result = self.run(sql)
        seconds = self.processor_s() - start
        if result.error not in (0, TIMED_OUT):
            raise RuntimeError(f'error {result.error}, {result.message}: {sql[:1000]}')
        return Timing(seconds, None if result.error else sorted(result.rows, key=repr))


def fill(servers, table, rows):
    """Inserts the rows on every server, and updates the table's statistics."""
    rows = iter(rows)
    while batch := [f'({",".join(map(literal, row))})' for row in itertools.islice(rows, 1000)]:
        for server in servers:
            server.require(f'INSERT INTO {table} VALUES {",".join(batch)}')
    for server in servers:
        server.require(f'ANALYZE TABLE {table}')


def best_timings(servers, sql, runs):
    """Returns each server's best of alternating runs. A first run may have to fill caches."""
    best = [server.time(sql) for server in servers]
    for run in range(1, runs):
        for at, server in enumerate(servers):
            if best[at].rows is not None and (run == 1 or best[at].seconds < REPEAT_BELOW_S):
                best[at] = min(best[at], server.time(sql), key=lambda timing: timing.seconds)
    return best


def ratio(timing, reference):
    """A query that reached the time limit might never have ended, unless the reference reached it too."""
    if timing.rows is None and reference.rows is not None:
        return math.inf
    return timing.seconds / reference.seconds


def differ(timing, reference, aspect=list):
    return None not in (timing.rows, reference.rows) and aspect(timing.rows) != aspect(reference.rows)


def figure(name, value):
    """For tests/bench/script.h."""
    print(f'figure: {name} {value:.4g}', flush=True)
