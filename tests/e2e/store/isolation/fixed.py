"""Runs the schedules of hermitage.txt and schedules.txt. Prints those that fail."""
import argparse
import itertools
import re
import sys
import time
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path

from session import LEVELS, PATIENCE, Failure, Session, require

CONFLICT = 'error 1213'
# MariaDB shows waiting schema changes only in the process list.
WAITERS = """SELECT (SELECT count(DISTINCT requesting_trx_id) FROM information_schema.INNODB_LOCK_WAITS)
    + (SELECT count(*) FROM information_schema.PROCESSLIST WHERE state LIKE '%metadata lock')"""


class Client(Session):
    """A session with a thread of its own, so that the schedule continues while it is blocked."""

    def __init__(self, port, level):
        super().__init__(port)
        self.configure(level, 30 * PATIENCE)
        self.thread = ThreadPoolExecutor(1)
        self.last = None  # the future of the last statement
        self.waits = False
        self.ended_by = None  # the error that stands for the rest of the transaction

    def step(self, sql, races):
        if self.ended_by and sql != 'BEGIN':
            return self.ended_by
        result = self.run(sql)
        self.ended_by = result if result == CONFLICT or races and result.startswith('error') else None
        return result


class Monitor(Session):
    def wait_until_blocked(self, clients):
        """Returns once every unfinished statement waits for a lock."""
        futures, end = [client.last for client in clients], time.monotonic() + 10 * PATIENCE
        poll_s = 0.12 if self.is_mariadb else 0.005  # MariaDB refreshes the table after 0.1 s without a read
        while len(wait(futures, poll_s).not_done) != self.must(WAITERS)[0][0]:
            require(time.monotonic() < end, 'a statement neither finishes nor waits for a lock')


def parse_step(line, level):
    """Returns the session's name, the statement and what is expected at this level."""
    step, _, results = line.partition(' -> ')
    wanted, *exceptions = results.split('; ')
    for levels, result in (exception.split(': ') for exception in exceptions):
        if level in levels.split():
            wanted = result
    return step[0], step[2:], wanted


def play(steps, level, ports, monitor, log):
    clients = {}
    try:
        for name, sql, wanted in steps:
            if name not in clients:
                clients[name] = Client(ports[ord(name) % len(ports)], level)
            client = clients[name]
            if sql:
                for other_name, other in clients.items():
                    if other.waits and other.last.done():
                        raise Failure(f'{other_name} should be waiting, but got {other.last.result()}')
                client.last = client.thread.submit(client.step, sql, wanted == 'races')
            client.waits = wanted == 'waits'
            if wanted in ('waits', 'races'):
                log.append(f'{name} {sql} ...')
                monitor.wait_until_blocked(clients.values())
                continue
            got = client.last.result()
            log.append(f'{name} {sql} -> {got}{client.message}')
            if level == 'SER' and got == CONFLICT and (name, 'COMMIT', CONFLICT) in steps:
                continue
            require(got in wanted.split(' or ') if wanted else not got.startswith('error'),
                    f'expected {wanted or "success"}')
    finally:
        for client in clients.values():
            client.thread.submit(client.run, 'ROLLBACK')
        for client in clients.values():
            client.thread.shutdown()
            client.connection.close()


def schedules():
    """Yields (name, level, steps) for each variant of each schedule."""
    text = ''.join(Path(__file__).with_name(name).read_text() for name in ('hermitage.txt', 'schedules.txt'))
    blocks = re.sub(r'(?m)^#.*\n', '', text).strip().split('\n\n')
    for title, *lines in map(str.splitlines, blocks):
        name, levels = re.fullmatch(r'(.*) \[(.*)\]', title).groups()
        variants = [line[2:].split(' | ') for line in lines if line[0] == '$'] or [[]]
        for values, level in itertools.product(variants, LEVELS if levels == 'all' else levels.split()):
            yield name, level, [parse_step(line.format(*values), level) for line in lines if line[0] != '$']


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('ports', type=int, nargs='+', help='the sessions are spread over these')
    parser.add_argument('--only', default='', metavar='REGEX', help='selects by "NAME [LEVEL]"')
    options = parser.parse_args()
    monitor = Monitor(options.ports[0])
    chosen = [s for s in schedules() if re.search(options.only, f'{s[0]} [{s[1]}]')]
    failed = 0
    for name, level, steps in chosen:
        monitor.must('DROP TABLE IF EXISTS c, t, h', 'CREATE TABLE h(id INT PRIMARY KEY, v INT)',
                     'INSERT INTO h VALUES (1, 10), (2, 20)')
        log = []
        try:
            play(steps, level, options.ports, monitor, log)
        except Failure as failure:
            failed += 1
            print(f'FAILED {name} [{level}]: {failure}', *log, sep='\n    ', flush=True)
    print(f'{len(chosen)} schedules, {failed} failed')
    return failed > 0 or not chosen


if __name__ == '__main__':
    sys.exit(main())
