"""Runs random interleavings of transactions on drover and MariaDB, and prints those that fail.

One statement runs at a time, with a lock timeout of 0: error 1205 means "would wait", and nothing
depends on timing. model.py judges every result. Twin sessions on MariaDB run the statements that
drover completed and must get the same results, until one of InnoDB's wider locks stops them.
"""
import argparse
import sys
from collections import Counter
from random import Random

from generate import Generator, inserts
from model import CONFLICT, WAIT, Model, same
from session import LEVELS, Failure, Session, require

NAMES = 'ABCD'
SEEDS_PER_SCHEMA = 5


class Comparison:
    def __init__(self, mariadb, ports):
        Session(mariadb).must('CREATE DATABASE IF NOT EXISTS twin', 'CREATE DATABASE IF NOT EXISTS scratch')
        self.sessions = {name: Session(ports[n % len(ports)]) for n, name in enumerate(NAMES)}
        self.twins = {name: Session(mariadb, 'twin') for name in NAMES}
        self.scratch = Session(mariadb, 'scratch')
        self.schema, self.counts = None, Counter()

    def reset(self, schema, rows, levels):
        for session in (*self.sessions.values(), *self.twins.values(), self.scratch):
            session.must('ROLLBACK')
        for name, level in levels.items():
            self.sessions[name].configure(level, 0)
            # InnoDB's own SERIALIZABLE reads the latest rows under locks instead of a snapshot.
            self.twins[name].configure('RC' if level == 'RC' else 'OFF', 0)
        for session, content in (self.sessions['A'], rows), (self.twins['A'], rows), (self.scratch, []):
            ddl = schema if schema != self.schema else []
            session.must('SET innodb_lock_wait_timeout = 60', *ddl, 'DELETE FROM c', 'DELETE FROM p',
                         *inserts(content), 'SET innodb_lock_wait_timeout = 0')
        self.schema = schema

    def mirror(self, name, statement, got, model):
        """Returns whether the twins can still follow the schedule."""
        if got == CONFLICT:
            self.twins[name].must('ROLLBACK')
        elif got != WAIT:
            twin, tx = self.twins[name].run(statement.sql), model.open.get(name)
            if twin == WAIT:
                return False
            if not (statement.kind == 'read' and tx and model.ever_hidden(tx)):
                require(same(got, twin), f'the same schedule on MariaDB gives {twin}')
                self.counts['results confirmed by twins'] += statement.kind != 'control'
        return True

    def play(self, seed, choices, log):
        generator = Generator(Random(f'schema {seed // SEEDS_PER_SCHEMA}'))
        random = generator.random
        random.seed(seed)
        names = random.sample(NAMES, random.choice([2, 3, 3, 4, 4]))
        choices = choices if random.random() < 0.2 else [random.choice(choices)]
        levels = {name: random.choice(choices) for name in names}
        rows = generator.initial_rows()
        log += generator.schema + inserts(rows)
        log += [f'{name}: {levels[name]} at port {self.sessions[name].port}' for name in sorted(names)]
        self.reset(generator.schema, rows, levels)
        model = Model(generator, rows, self.scratch, self.counts, self.sessions['A'].is_mariadb)
        mirrored = True
        for name, statement in generator.schedule(*names):
            if statement.kind == 'control' and statement.sql != 'BEGIN' and name not in model.open:
                continue  # after 1213, the rest of the transaction runs in autocommit mode
            got = self.sessions[name].run(statement.sql)
            log.append(f'{name} {statement.sql} -> {got}{self.sessions[name].message}')
            model.step(name, levels[name], statement, got)
            mirrored = mirrored and self.mirror(name, statement, got, model)
            self.counts[got if got.startswith('error') else f'{statement.kind} statements'] += 1


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('mariadb', type=int, help="MariaDB's port")
    parser.add_argument('ports', type=int, nargs='+', help="the nodes' MySQL ports")
    parser.add_argument('--seed', type=int, default=1, help='of the first schedule; the others count up')
    parser.add_argument('--schedules', type=int, default=100)
    parser.add_argument('--levels', nargs='+', choices=LEVELS, default=[*LEVELS, 'RR'])
    parser.add_argument('--max-failures', type=int, default=3)
    options = parser.parse_args()
    comparison = Comparison(options.mariadb, options.ports)
    counts = comparison.counts
    for seed in range(options.seed, options.seed + options.schedules):
        log = []
        counts['schedules'] += 1
        try:
            comparison.play(seed, options.levels, log)
        except Failure as failure:
            counts['failures'] += 1
            print(f'FAILED at the last statement: {failure}', *log, sep='\n    ')
            print(f'Repeat with SEED={seed} SCHEDULES=1, or --seed {seed} --schedules 1', flush=True)
            if counts['failures'] == options.max_failures:
                break
    print(', '.join(f'{what}: {count}' for what, count in sorted(counts.items())))
    return counts['failures'] > 0


if __name__ == '__main__':
    sys.exit(main())
