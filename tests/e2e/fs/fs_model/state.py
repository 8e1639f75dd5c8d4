"""The model's files, descriptors, locks and processes."""
import math
from collections import namedtuple

from contents import Contents, Reader
from worker import UIDS

READ, WRITE = 4, 2
# Each sequence runs in a new directory that everybody may change. Only root and user 1 may change `d` in it.
DIRECTORY_OWNERS = {'.': 0, 'd': UIDS[1]}

# `owner` is a Process for a POSIX lock, and otherwise the descriptor.
Lock = namedtuple('Lock', 'owner descriptor is_flock exclusive start end')


def directory_of(name):
    return name.rpartition('/')[0] or '.'


def conflicts(lock, others):
    return [other for other in others
            if other.owner is not lock.owner and other.is_flock == lock.is_flock
            and (other.exclusive or lock.exclusive) and other.start < lock.end and lock.start < other.end]


class History:
    """The values that something has had, each with the last time at which it may have been current."""

    def __init__(self):
        self.until = {}

    def record(self, values, now):
        self.until = {value: min(until, now) for value, until in self.until.items()}
        self.until.update(dict.fromkeys(values, math.inf))

    def since(self, time):
        return {value for value, until in self.until.items() if until > time}

    def transform(self, change):
        self.until = {change(value): until
                      for value, until in sorted(self.until.items(), key=lambda item: item[1])}


class Process:
    def __init__(self, worker, mount, user):
        self.worker, self.mount, self.uid = worker, mount, UIDS[user]
        self.descriptors = {}
        self.listing = None
        self.locked_at = -math.inf
        self.created_at = dict.fromkeys(DIRECTORY_OWNERS, -math.inf)
        self.listed_at = dict.fromkeys(DIRECTORY_OWNERS, -math.inf)
        self.stat_at, self.looked_at = {}, {}  # by name; the second counts all but a successful open

    def may_change(self, name):
        return directory_of(name) == '.' or self.uid in (0, DIRECTORY_OWNERS[directory_of(name)])


class Listing:
    def __init__(self, directory, opened_at):
        self.directory, self.opened_at, self.names = directory, opened_at, []


class File:
    def __init__(self, mounts, uid, mode):
        self.uid, self.mode, self.nlink, self.ino = uid, mode, 1, None
        self.contents = Contents(mounts)
        self.descriptors, self.locks = [], []
        self.closed_locks = []  # released by close(), which the mount learns a little later
        self.lost_holders = set()  # the processes whose locks ended with a session
        self.history = [{field: History() for field in ('mode', 'uid', 'nlink', 'size')}
                        for _ in range(mounts)]
        self.errors = [set() for _ in range(mounts)]  # that a fault allows on each mount
        self.creator = None  # the mount that created it, until that flushes it
        self.made_by = None  # the process and the directory
        self.was_saved = False  # a write has been flushed
        self.deferred = False  # the creator may not have sent its name or attributes yet
        self.deferred_until = [-math.inf] * mounts
        self.mapper = None  # the mount that has dirty mapped pages
        self.unshared = False  # removed while another mount had it open

    def permits(self, uid, access):
        bits = int(self.mode, 8) >> (6 if uid == self.uid else 0)
        return uid == 0 or bits & access == access

    def attributes(self, mount):
        return {'mode': {self.mode}, 'uid': {self.uid}, 'nlink': {self.nlink},
                'size': self.contents.sizes(mount)}

    def set(self, mount, field, value):
        """A mount never reports a value from before its own change."""
        setattr(self, field, value)
        self.history[mount][field] = History()

    def record(self, now):
        for mount, history in enumerate(self.history):
            hidden = self.deferred and mount != self.creator
            self.deferred_until[mount] = math.inf if hidden else min(self.deferred_until[mount], now)
            for field, values in self.attributes(mount).items():
                history[field].record(values | history[field].since(now) if hidden else values, now)
        for descriptor in self.descriptors:
            descriptor.reader.follow()

    def on(self, mount):
        return [descriptor for descriptor in self.descriptors if descriptor.mount == mount]

    def changed(self, mount, change, is_append=False):
        """Updates what descriptors may see after a mount has changed the contents by change(bytes)."""
        self.history[mount]['size'].transform(lambda size: len(change(bytes(size))))
        for descriptor in self.descriptors:
            if descriptor.mount != mount or self.contents.others_pending(mount):
                descriptor.reader.current = descriptor.knows_end = False
            if descriptor.mount == mount and is_append and not self.unshared:
                descriptor.reader.own_append()
            elif descriptor.mount == mount:
                descriptor.reader.own_change(change)

    def may_have_changed(self, mount, change):
        sizes = self.history[mount]['size'].until
        sizes.update({len(change(bytes(size))): math.inf for size in sizes})
        for descriptor in self.descriptors:
            descriptor.reader.current = descriptor.knows_end = False
            descriptor.reader.versions |= {change(version) for version in descriptor.reader.versions}
            descriptor.reader.sizes |= set(sizes)

    def shows_failed_writes(self, mount):
        """A mount may read back its own writes until it learns that they have failed."""
        return bool(self.errors[mount]) or any(write.may_fail for write in self.contents.pending[mount])

    def flush(self, mount):
        self.was_saved |= bool(self.contents.pending[mount])
        self.contents.flush(mount)
        if self.creator == mount:
            self.creator, self.deferred = None, False
        if self.mapper == mount:
            self.mapper = None

    def endanger(self, mount, error):
        self.errors[mount].add(error)
        for descriptor in self.on(mount):
            descriptor.errors.add(error)
            descriptor.reader.current = descriptor.knows_end = False

    def set_lock(self, lock, unlock):
        locks = [] if unlock else [lock]
        for old in self.locks:
            if old.owner is not lock.owner or old.is_flock != lock.is_flock:
                locks.append(old)
                continue
            if old.start < lock.start:
                locks.append(old._replace(end=min(old.end, lock.start)))
            if old.end > lock.end:
                locks.append(old._replace(start=max(old.start, lock.end)))
        self.locks = locks


class Descriptor:
    def __init__(self, file, process, slot, flags, now):
        self.file, self.process, self.mount, self.slot = file, process, process.mount, slot
        self.readable, self.writable = 'WRONLY' not in flags, 'RDONLY' not in flags
        self.appends, self.syncs = 'APPEND' in flags, 'SYNC' in flags
        self.knows_end = not file.contents.others_pending(self.mount)  # its offset after an append is right
        self.errors = set(file.errors[self.mount])
        self.fenced = False  # its mount lost a lock on the file
        self.unconfirmed = set()  # the writes since its last fsync or error
        self.revalidate(now)

    def revalidate(self, now):
        self.reader, self.revalidated_at = Reader(self.file.contents, self.mount), now
