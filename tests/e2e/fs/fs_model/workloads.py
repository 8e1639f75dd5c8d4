"""Workloads whose processes really run at the same time, each with an invariant.

They find the races that single steps cannot, but the seed does not determine their timing. Each process
repeats its action at least `rounds` times, and until the fault is over. Only the errors that the fault allows
may occur, and what failed with one of them may or may not have happened.
"""
import errno
import itertools
import multiprocessing
import os
import random
import re
import time
from collections import Counter

from contents import Violation, common_length
from sequence import new_directory
from worker import PATIENCE_S, UIDS, become, lock, receive, start

APPEND_MAX = 1000000
LOCK_KINDS = ('flock', 'posix', 'ofd')
HEADER = re.compile(rb'<(\d+) (\d+) (\d+)>')


def require(condition, details):
    if not condition:
        raise Violation('invariant', details)


def record(writer, number, length):
    header = b'<%d %d %d>' % (writer, number, length)
    return (header * (length // len(header) + 1))[:length]


def records(data):
    """The (writer, number) of each record; they must be whole."""
    found, at = [], 0
    while at < len(data):
        header = HEADER.match(data, at)
        require(header, f'no record starts at offset {at}: {data[at:at + 40]}')
        writer, number, length = map(int, header.groups())
        require(data[at:at + length] == record(writer, number, length),
                f'the record at offset {at} is not whole')
        found.append((writer, number))
        at += length
    return found


def contents(name):
    with open(name, 'rb', buffering=0) as file:
        return file.read()


def opened(name, flags, mode=0o666):
    return open(os.open(name, flags, mode), 'r+b', buffering=0)


class Workload:
    """`actions` yields (mount, user, action), where action(number, dice) returns something for `check`."""

    def __init__(self, mounts):
        self.mounts = mounts
        self.users = [(mount, user) for mount in range(mounts) for user in (1, 2)]

    def prepare(self):
        pass


class Appends(Workload):
    """Every acknowledged append is there once, whole and in order, beside listings and readers."""

    def prepare(self):
        for name in ('log', *(f'other{i}' for i in range(20))):
            opened(name, os.O_CREAT | os.O_RDWR).close()

    def actions(self):
        for writer, (mount, user) in enumerate(self.users):
            yield mount, user, lambda number, dice, writer=writer: self.append(writer, number, dice)
        for mount in range(self.mounts):
            yield mount, 0, self.list
            yield mount, 0, self.tail

    def append(self, writer, number, dice):
        numbers = range(3 * number, 3 * number + dice.randint(1, 3))
        with opened('log', os.O_WRONLY | os.O_APPEND) as file:
            for each in numbers:
                length = (APPEND_MAX if each == 30
                          else dice.randint(30, 100 if number < 5 else dice.choice((100, 9000))))
                require(file.write(record(writer, each, length)) == length, 'an append is short')
        return 'appended', [(writer, each) for each in numbers]

    def list(self, *_):
        for entry in os.scandir('.'):
            entry.stat()

    tail_file, tail_offset = None, 0

    def tail(self, *_):
        self.tail_file = self.tail_file or opened('log', os.O_RDONLY)
        offset, data = self.tail_offset, os.pread(self.tail_file.fileno(), 2 * APPEND_MAX, self.tail_offset)
        self.tail_offset += len(data)
        return 'read', (offset, data)

    def check(self, results, failures):
        data = contents('log')
        found = records(data)
        require(len(set(found)) == len(found), f'records are repeated: {Counter(found).most_common(3)}')
        require(sorted(found, key=lambda each: each[0]) == sorted(found),
                'the records of a writer are out of order')
        missing = {each for kind, value in results if kind == 'appended' for each in value} - set(found)
        require(not missing, f'{len(missing)} acknowledged records are missing: {sorted(missing)[:5]}')
        for offset, read in (value for kind, value in results if kind == 'read'):
            same = common_length(data[offset:offset + len(read)], read)
            # After appends have failed, the kernel may fill the size that they would have had with zeros.
            require(same == len(read) or (failures and not any(read[same:])),
                    f'a read of {len(read)} bytes at offset {offset} had {read[same:same + 40]} at '
                    f'offset {offset + same}, where the file has {data[offset + same:offset + same + 40]}')


class Counters(Workload):
    """Counters in one small file, incremented under each kind of lock, lose no increment."""
    CELLS = [('flock', 0), *((kind, cell) for kind in LOCK_KINDS[1:] for cell in (1, 2))]

    def prepare(self):
        with opened('counters', os.O_CREAT | os.O_RDWR) as file:
            file.write(bytes(24))

    def actions(self):
        return [(mount, user, self.increment) for mount, user in self.users]

    file = None

    def increment(self, _, dice):
        kind, cell = dice.choice(self.CELLS)
        file, self.file = self.file or opened('counters', os.O_RDWR), None
        try:
            lock(file.fileno(), kind, 'exclusive', 8 * cell, 8, wait=True)
            value = int.from_bytes(os.pread(file.fileno(), 8, 8 * cell), 'big') + 1
            os.pwrite(file.fileno(), value.to_bytes(8, 'big'), 8 * cell)
            if dice.random() < 0.7:
                lock(file.fileno(), kind, 'unlock', 8 * cell, 8)
                os.fsync(file.fileno())
                self.file = file
        finally:
            if not self.file:
                file.close()
        return cell, value

    def check(self, results, failures):
        require(len(set(results)) == len(results),
                f'increments gave the same value: {Counter(results).most_common(3)}')
        data = contents('counters')
        for cell in range(3):
            value = int.from_bytes(data[8 * cell:8 * cell + 8], 'big')
            count = sum(each == cell for each, _ in results)
            require(count <= value <= count + failures, f'counter {cell} is {value} after {count} increments')


class Journal(Workload):
    """Records written at the end of a file under a lock, without O_APPEND, are all there."""
    file = None

    def prepare(self):
        opened('journal', os.O_CREAT | os.O_WRONLY).close()

    def actions(self):
        return [(mount, user, self.extend) for mount, user in self.users]

    def extend(self, _, dice):
        file, self.file = self.file or opened('journal', os.O_RDWR), None
        data = dice.randbytes(dice.choice((10, 3000)))
        try:
            lock(file.fileno(), 'flock', 'exclusive', 0, 0, wait=True)
            offset = file.seek(0, os.SEEK_END)
            file.write(data)
            lock(file.fileno(), 'flock', 'unlock', 0, 0)
            self.file = file
        finally:
            if not self.file:
                file.close()
        return offset, data

    def check(self, results, failures):
        data = contents('journal')
        for offset, written in results:
            require(data[offset:offset + len(written)] == written, f'the record at {offset} was overwritten')


class Replacement(Workload):
    """A name that is being replaced by rename always opens, and gives a whole, current version."""

    def prepare(self):
        self.replace(0, 0, random.Random(0))

    def actions(self):
        for writer, (mount, user) in enumerate(self.users):
            yield mount, user, (self.read if user == 2
                                else lambda *rest, writer=writer: self.replace(writer, *rest))

    def replace(self, writer, number, dice):
        with opened(f'new{writer}', os.O_CREAT | os.O_WRONLY | os.O_TRUNC) as file:
            file.write(record(writer, number, dice.choice((100, 16384, 40000))))
        os.rename(f'new{writer}', 'current')

    newest = {}

    def read(self, _, dice):
        if dice.random() < 0.3:
            os.listdir('.')
        os.stat('current')
        found = records(contents('current'))
        require(len(found) == 1, f'the file has {len(found)} records')
        writer, number = found[0]
        require(number >= self.newest.get(writer, 0), f'version {found[0]} was read after a later one')
        self.newest = {**self.newest, writer: number}

    def check(self, results, failures):
        self.read(0, random.Random(0))


class Exclusive(Workload):
    """O_EXCL, link() and mkdir() have one winner for each name."""

    def actions(self):
        return [(mount, user, self.claim) for mount, user in self.users]

    def claim(self, number, dice):
        name, own, how = f'name{number}', f'own{os.getpid()}', dice.choice(('open', 'open', 'link', 'mkdir'))
        try:
            if how == 'mkdir':
                os.mkdir(name)
            else:
                opened(name if how == 'open' else own,
                       os.O_CREAT | os.O_WRONLY | os.O_EXCL * (how == 'open')).close()
            if how == 'link':
                os.link(own, name)
        except FileExistsError:
            return name, None
        return name, os.getuid()

    def check(self, results, failures):
        for name in {name for name, _ in results}:
            winners = [uid for each, uid in results if each == name and uid is not None]
            require(winners == [os.stat(name).st_uid] or (failures and not winners),
                    f'{name} was created by {winners}')


class Private(Workload):
    """Users who create the same names with mode 0600 never get at each other's files."""

    def actions(self):
        return [(mount, user, self.create) for mount, user in self.users]

    def create(self, number, dice):
        name = f'name{number}'
        try:
            with opened(name, os.O_CREAT | os.O_RDWR | dice.choice((0, os.O_TRUNC, os.O_APPEND)),
                        0o600) as file:
                require(set(file.read()) <= {os.getuid() % 256}, f'{name} shows the data of another user')
                file.write(bytes([os.getuid() % 256]))
        except PermissionError:
            return None
        return name, os.getuid()

    def check(self, results, failures):
        for name, uid in results:
            require(os.stat(name).st_uid == uid, f'user {uid} opened {name}, which belongs to another')
            require(set(contents(name)) <= {uid % 256}, f'{name} has the data of another user')


class Overwrite(Workload):
    """The owner of a directory creates the same names with O_TRUNC on every mount: no call fails."""

    def prepare(self):
        os.chown('.', UIDS[1], -1)

    def actions(self):
        return [(mount, 1, self.create) for mount, _ in self.users]

    def create(self, number, _):
        with opened(f'name{number}', os.O_CREAT | os.O_WRONLY | os.O_TRUNC) as file:
            file.write(record(0, number, 50))
        return number

    def check(self, results, failures):
        for number in set(results):
            allowed = (record(0, number, 50), *[b''] * bool(failures))
            require(contents(f'name{number}') in allowed,
                    f'name{number} does not have what all of them wrote')


WORKLOADS = {each.__name__.lower(): each
             for each in (Appends, Counters, Journal, Replacement, Exclusive, Private, Overwrite)}
FAULT_ERRORS = {None: (), 'kill': (), 'endsession': (errno.EIO,), 'fill': (errno.ENOSPC,)}


def repeat(pipe, directory, user, action, seed, rounds, errors, begin, fault_over):
    os.chdir(directory)
    become(user)
    dice, results, failures = random.Random(seed), [], 0
    begin.wait()
    for number in itertools.count():
        if number >= rounds and fault_over.is_set():
            break
        try:
            results.append(action(number, dice))
        except OSError as error:
            if error.errno not in errors:
                return pipe.send(f'round {number} of user {user} in {directory}: {error}')
            failures += 1
        except Violation as violation:
            return pipe.send(str(violation))
        time.sleep(dice.random() * (0.002 if number < rounds else 0.05))
    return pipe.send(([result for result in results if result is not None], failures))


def cause(fault, cluster, dice):
    time.sleep(dice.uniform(0.02, 0.2))
    if fault == 'kill':
        cluster.kill(dice.choice(('leader', 'leader', 1, 2, 3)))
    elif fault == 'endsession':
        cluster.end_session(dice.randrange(len(cluster.mount_points)))
    elif fault == 'fill':
        cluster.set_full(True)
    time.sleep(0.5)
    cluster.repair()


def run(name, cluster, seed, rounds, fault):
    """Raises Violation or Stuck; returns the number of results that were checked."""
    mount_points, dice = cluster.mount_points, random.Random(seed)
    workload, directory = WORKLOADS[name](len(mount_points)), new_directory(mount_points[0])
    os.chdir(f'{mount_points[0]}/{directory}')
    workload.prepare()
    begin, fault_over = multiprocessing.Event(), multiprocessing.Event()
    processes = [start(repeat, f'{mount_points[mount]}/{directory}', user, action, dice.random(), rounds,
                       FAULT_ERRORS[fault], begin, fault_over) for mount, user, action in workload.actions()]
    begin.set()
    try:
        if fault:
            cause(fault, cluster, dice)
    finally:
        fault_over.set()
    answers = [receive(pipe, 'the workload', 4 * PATIENCE_S) for _, pipe in processes]
    for answer in answers:
        require(not isinstance(answer, str), answer)
    results = [result for each, _ in answers for result in each]
    for mount_point in mount_points:
        os.chdir(f'{mount_point}/{directory}')
        workload.check(results, sum(failures for _, failures in answers))
    return len(results)
