"""The oracle for names and attributes: runs steps one at a time, and raises Violation for a result that the
guarantees in drover-fs(7) do not allow.

Every list of steps is valid, which the reducer relies on. A step is skipped if it makes no sense, such as a
read from a closed slot, or if the guarantees leave its effect open. Times only ever allow more results, so a
slow machine cannot cause a violation.
"""
import math
import time
from collections import defaultdict

from contents import Violation
from state import READ, WRITE, History, Listing, Process, directory_of
from worker import UIDS

STALE_S = 1.1  # the age of cached attributes: one second, and the kernel's rounding
BURST_S = 0.1  # creates that are further apart are not "without pause"
MISS_S = 0.02  # the age of a name that such a burst may miss: 10 ms, and rounding

with open('/proc/sys/fs/protected_hardlinks', encoding='ascii') as setting:
    PROTECTED_HARDLINKS = int(setting.read())


class Skip(Exception):
    pass


def skip_if(condition):
    if condition:
        raise Skip


def expect(result, *allowed):
    """`allowed` are names of errors, and None for success. Returns whether the call succeeded."""
    error = result if isinstance(result, str) and result.isupper() else None
    if error not in allowed:
        raise Violation(error or 'success', f'it returned {error or "success"}; allowed: '
                        + ', '.join(name or 'success' for name in allowed))
    return error is None


class NameModel:
    """A method `step_NAME` runs the step NAME."""

    def __init__(self, workers):
        self.mounts = len(workers)
        self.processes = [[Process(worker, mount, user) for user, worker in enumerate(row)]
                          for mount, row in enumerate(workers)]
        self.files, self.names = [], {}
        self.name_history = [defaultdict(History) for _ in workers]
        self.name_changes = defaultdict(list)  # name: (time, mount)
        self.faults = [set() for _ in workers]  # the errors that new writes may meet on each mount
        self.number = self.now = 0

    def run(self, number, process, operation, arguments):
        """Returns False if the step was skipped."""
        self.number, self.now = number, time.monotonic()
        try:
            getattr(self, 'step_' + operation)(process, *arguments)
        except Skip:
            return False
        self.record()
        return True

    def record(self):
        now = time.monotonic()
        for process in self.all_processes():
            process.looked_at = {name: min(at, now) for name, at in process.looked_at.items()}
        for file in self.files:
            file.record(now)
        for history in self.name_history:
            for name in self.name_changes:
                history[name].record({self.names[name]} if name in self.names else set(), now)

    def all_processes(self):
        return [process for row in self.processes for process in row]

    # --- what the exceptions to the rule allow ---

    def resolve(self, process, name, opens=False):
        file = self.names.get(name)
        skip_if(file and file.deferred and file.creator != process.mount)
        if not opens:
            process.looked_at[name] = math.inf  # until the step has ended
        return file

    def may_miss(self, process, name):
        changes = [at for at, mount in self.name_changes[name] if mount != process.mount]
        if name in self.names:
            changes.append(self.names[name].deferred_until[process.mount])
        return (process.created_at[directory_of(name)] > self.now - BURST_S
                and any(at > self.now - MISS_S for at in changes))

    def oldest_entry(self, process, name):
        """The time since which a lookup other than open() must see all changes."""
        directory, recently = directory_of(name), self.now - STALE_S
        others = [other for other, at in process.looked_at.items()
                  if other != name and directory_of(other) == directory and at > recently]
        if process.listed_at[directory] < recently and not others:
            return self.now
        return max(recently, process.locked_at, process.stat_at.get(name, -math.inf))

    def resolve_exactly(self, process, name):
        """For a change, which must not be applied to an old entry if the model is to know its effect."""
        file, since = self.resolve(process, name), self.oldest_entry(process, name)
        skip_if(self.name_history[process.mount][name].since(since) - {file})
        skip_if(file and any(len(file.history[process.mount][field].since(since)) > 1
                             for field in ('mode', 'uid')))
        self.outwait_burst(process, name)
        return file

    def outwait_burst(self, process, name):
        if self.may_miss(process, name):
            time.sleep(MISS_S)
            self.now = time.monotonic()

    # --- names ---

    def bind(self, mount, name, file):
        old = self.names.pop(name, None)
        if file:
            self.names[name] = file
        self.name_changes[name].append((time.monotonic(), mount))
        if mount is not None:
            self.name_history[mount][name] = History()
        return old

    def drop_link(self, mount, file):
        file.set(mount, 'nlink', file.nlink - 1)
        if file.nlink == 0 and any(descriptor.mount != mount for descriptor in file.descriptors):
            file.unshared = True
            for descriptor in file.descriptors:
                descriptor.reader.current = descriptor.knows_end = False

    def step_unlink(self, process, name):
        file = (self.resolve if process.may_change(name) else self.resolve_exactly)(process, name)
        self.outwait_burst(process, name)
        error = 'ENOENT' if not file else None if process.may_change(name) else 'EACCES'
        if expect(process.worker.call('unlink', name), error):
            self.drop_link(process.mount, self.bind(process.mount, name, None))

    def step_link(self, process, name, to):
        file, target = self.resolve_exactly(process, name), self.resolve_exactly(process, to)
        if not file or target:
            error = 'EEXIST' if file else 'ENOENT'
        elif PROTECTED_HARDLINKS and process.uid != file.uid and not file.permits(process.uid, READ | WRITE):
            error = 'EPERM'
        else:
            error = None if process.may_change(to) else 'EACCES'
        if expect(process.worker.call('link', name, to), error):
            self.bind(process.mount, to, file)
            file.set(process.mount, 'nlink', file.nlink + 1)

    def step_rename(self, process, name, to, how):
        file, target = self.resolve_exactly(process, name), self.resolve_exactly(process, to)
        if not file or (how == 'exchange' and not target):
            error = 'ENOENT'
        elif how == 'noreplace' and target:
            error = 'EEXIST'
        else:
            may_change = process.may_change(name) and process.may_change(to)
            error = None if file is target or may_change else 'EACCES'
        if expect(process.worker.call('rename', name, to, how), error) and file is not target:
            self.bind(process.mount, to, file)
            self.bind(process.mount, name, target if how == 'exchange' else None)
            if target and how != 'exchange':
                self.drop_link(process.mount, target)

    # --- attributes ---

    def set_attribute(self, process, operation, name, argument, field, value):
        file = self.resolve_exactly(process, name)
        skip_if(file and file.creator == process.mount and self.faults[process.mount])
        allowed = file and (process.uid == 0
                            or (process.uid == file.uid and (field == 'mode' or value == file.uid)))
        lost_lock = ['EIO'] if allowed and 'EIO' in file.errors[process.mount] and file.lost_holders else []
        if expect(process.worker.call(operation, name, argument),
                  None if allowed else 'EPERM' if file else 'ENOENT', *lost_lock):
            file.set(process.mount, field, value)
            file.deferred = file.creator == process.mount

    def step_chmod(self, process, name, mode):
        self.set_attribute(process, 'chmod', name, mode, 'mode', str(mode))

    def step_chown(self, process, name, user):
        self.set_attribute(process, 'chown', name, user, 'uid', UIDS[user])

    def check_attributes(self, file, mount, result, since):
        file.ino = file.ino or result['ino']
        for field, history in file.history[mount].items():
            allowed = sorted(history.since(since))
            if result[field] not in allowed and not (field == 'size' and file.shows_failed_writes(mount)):
                raise Violation('wrong ' + field, f'{field} is {result[field]}; allowed: {allowed}')
        if result['ino'] != file.ino:
            raise Violation('wrong inode', f'the inode number is {result["ino"]}, and was {file.ino}')

    def step_stat(self, process, name):
        file, since = self.resolve(process, name), self.oldest_entry(process, name)
        files = self.name_history[process.mount][name].since(since)
        result = process.worker.call('stat', name)
        process.stat_at[name] = time.monotonic()
        if not expect(result, *[None] * bool(files),
                      *['ENOENT'] * (not file or self.may_miss(process, name))):
            return
        if len(files) == 1:
            self.check_attributes(*files, process.mount, result, since)
        elif all(other.ino not in (None, result['ino']) for other in files):
            raise Violation('wrong inode',
                            f'the inode number is {result["ino"]}, which the name has not had lately')

    # --- listings ---

    def step_opendir(self, process, directory):
        if process.listing:
            expect(process.worker.call('close', 'listing'), None)
        expect(process.worker.call('opendir', directory), None)
        process.listing = Listing(directory, self.now)
        process.listed_at[directory] = time.monotonic()

    def step_readdir(self, process, count):
        """Reads `count` entries and calls stat() on each."""
        listing = process.listing
        skip_if(not listing)
        for _ in range(count):
            entry = process.worker.call('readdir')
            expect(entry, None)
            process.listed_at[listing.directory] = time.monotonic()
            if entry is None:
                expect(process.worker.call('close', 'listing'), None)
                process.listing = None
                self.check_listing(listing, process.mount)
                return
            if entry not in ('.', '..', 'd'):
                listing.names.append(entry if listing.directory == '.' else f'{listing.directory}/{entry}')
                self.run(self.number, process, 'stat', listing.names[-1:])

    def step_list(self, process, directory):
        self.step_opendir(process, directory)
        self.step_readdir(process, 100)

    def check_listing(self, listing, mount):
        """As in POSIX, a name that changed after opendir() may be listed or not."""
        for name in sorted({*listing.names, *(name for name in self.name_changes
                                              if directory_of(name) == listing.directory)}):
            file = self.names.get(name)
            changed = any(at > listing.opened_at for at, _ in self.name_changes[name])
            deferred = file and file.deferred_until[mount] > listing.opened_at
            if not changed and listing.names.count(name) not in ((0, 1) if deferred else (int(bool(file)),)):
                raise Violation('wrong listing', f'{name} is listed {listing.names.count(name)} times')
