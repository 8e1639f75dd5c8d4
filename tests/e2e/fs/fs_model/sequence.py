"""Runs lists of steps against the model, and reduces those that fail."""
import itertools
import os
import re
import time
from collections import namedtuple

from contents import Violation
from faults import Model
from state import DIRECTORY_OWNERS
from worker import PATIENCE_S, UIDS, Stuck, Worker

REDUCE_S = 2 * PATIENCE_S


class Failure(namedtuple('Failure', 'steps kind details')):
    """`steps` are those that ran, and the last of them failed."""

    def summary(self):
        return f'{self.kind} in {self.steps[-1].split()[1]}'

    def matches(self, pattern):
        return re.search(pattern, '; '.join([*self.steps, self.summary()]))


def parse(model, step):
    who, operation, *words = step.split()
    process = None if who == '-' else model.processes[ord(who[0]) - ord('A')][int(who[1])]
    return process, operation, [int(word) if word.isdigit() else word for word in words]


def final_steps(model):
    """Every sequence ends by closing everything and reading every name on every mount."""
    yield '- recover'
    for letter, row in zip('ABC', model.processes):
        for user, process in enumerate(row):
            yield from [f'{letter}{user} close {slot}' for slot in process.descriptors]
    for letter in 'ABC'[:model.mounts]:
        yield from [f'{letter}0 cat {name}' for name in sorted(model.name_changes)]


def new_directory(mount_point):
    name = f'run{time.time_ns()}'
    os.mkdir(f'{mount_point}/{name}', 0o777)
    os.mkdir(f'{mount_point}/{name}/d', 0o755)
    fd = os.open(f'{mount_point}/{name}/d', os.O_RDONLY)
    os.fchown(fd, DIRECTORY_OWNERS['d'], -1)
    os.fsync(fd)  # mounts of release 0.2.0 send new directories later
    os.close(fd)
    return name


class Runner:
    def __init__(self, mount_points, cluster):
        self.mount_points, self.cluster = mount_points, cluster
        self.workers = [[Worker(path, user) for user in range(len(UIDS))] for path in mount_points]
        self.directories = []
        self.fault_errors = 0
        self.count = 0  # of the steps that were not skipped

    def enter(self, directory):
        deadline = time.monotonic() + PATIENCE_S
        for worker in itertools.chain(*self.workers):
            while error := worker.call('enter', directory):
                if error != 'ENOENT' or time.monotonic() > deadline:
                    raise Stuck(f'entering a new directory failed with {error}')
                time.sleep(0.05)

    def next_directory(self):
        """They are made in batches, because a mount of release 0.2.0 may miss a new one for a second."""
        if not self.directories:
            self.directories = [new_directory(self.mount_points[0])
                                for _ in range(min(1 + self.count // 20, 100))]
        return self.directories.pop()

    def settle(self):
        """Waits until every mount has recovered from earlier faults."""
        for row in self.workers:
            if error := row[0].call('probe', 20000):
                raise Stuck(f'a mount still fails with {error} after a fault')

    def run(self, steps, hurry=False):
        """Returns a Failure or None. In a hurry, it waits only briefly for the release of a lock."""
        self.enter('.')
        self.enter(self.next_directory())
        model, done, failure = Model(self.workers, self.cluster), [], None
        if hurry:
            model.release_wait_s = 0.3
        try:
            for step in itertools.chain(steps, final_steps(model)):
                done.append(step)
                if not model.run(len(done), *parse(model, step)):
                    done.pop()
        except Violation as violation:
            failure = Failure(done, *violation.args)
        except Stuck as stuck:
            return Failure(done, 'stuck', str(stuck))
        self.count += len(done)
        self.fault_errors += model.fault_errors
        self.cluster.repair()
        if any(model.faults):
            self.settle()
        return failure

    def reduce(self, failure, pattern):
        """Removes steps and flags, and shortens writes, for as long as the same kind of violation remains."""
        deadline = time.monotonic() + REDUCE_S

        def improves(steps):
            nonlocal failure
            found = time.monotonic() < deadline and failure.kind != 'stuck' and self.run(steps, hurry=True)
            if (found and found.summary() == failure.summary() and found.matches(pattern)
                    and cost(found.steps) < cost(failure.steps)):
                failure = found
                return True
            return False

        before = None
        while before != failure.steps:
            before, size = failure.steps, len(failure.steps)
            while size := size // 2:
                for at in range(len(failure.steps) - 1 - size, -size, -size):
                    if at < len(failure.steps) - 1:
                        improves(failure.steps[:max(at, 0)] + failure.steps[at + size:])
            for at in range(len(failure.steps)):
                while at < len(failure.steps) and any(
                        improves(failure.steps[:at] + [step] + failure.steps[at + 1:])
                        for step in simpler(failure.steps[at])):
                    pass
        return failure


def cost(steps):
    return len(steps), sum(map(len, steps))


def simpler(step):
    words = step.split()
    if words[1] == 'open':
        yield from (step.replace('|' + flag, '') for flag in words[4].split('|')[1:])
    if words[1] in ('write', 'append', 'mapwrite') and len(words[-1]) > 1:
        yield ' '.join(words[:-1] + ['8'])
    if words[1] in ('write', 'mapwrite') and len(words[3]) > 1:
        yield ' '.join(words[:3] + ['0', words[4]])
