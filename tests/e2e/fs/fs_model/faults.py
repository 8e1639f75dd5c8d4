"""The oracle for faults: the steps that no process makes, and what they do to unsaved writes and locks.

A mount learns that its session has ended, or that there is space again, when it next needs the cluster. Until
the step `recover` has made sure of that, its new writes may fail as well.
"""
import time

from files import FileModel
from names import expect, skip_if


class Model(FileModel):
    def __init__(self, workers, cluster):
        super().__init__(workers)
        self.cluster, self.saved = cluster, None

    def step_pause(self, _, milliseconds):
        time.sleep(milliseconds / 1000)

    def step_kill(self, _, node):
        """No call may fail while a majority is up."""
        self.cluster.kill(node)

    def step_start(self, _):
        skip_if(not self.cluster.killed)
        self.cluster.start()

    def prepare_fault(self, mounts):
        """What becomes of a deferred create or of dirty mapped pages is left open."""
        skip_if(any(self.faults[mount] for mount in mounts))
        skip_if(any(file.mapper in mounts or (file.deferred and file.creator in mounts)
                    for file in self.files))
        for mount in mounts:
            expect(self.processes[mount][0].worker.call('probe', 1), None)

    def lose_session(self, mount):
        self.faults[mount].add('EIO')
        for file in self.files:
            lost = [lock for lock in file.locks if lock.owner.mount == mount]
            file.locks = [lock for lock in file.locks if lock not in lost]
            file.lost_holders.update(lock.descriptor.process for lock in lost)
            closed = any(lock.owner.mount == mount for lock in file.closed_locks)
            if lost or closed or file.contents.pending[mount] or not file.nlink:
                file.endanger(mount, 'EIO')
            for descriptor in file.on(mount):
                descriptor.fenced |= any(descriptor.writable or lock.descriptor is descriptor
                                         for lock in lost)
            file.contents.discard(mount)

    def step_endsession(self, _, letter):
        mount = ord(letter) - ord('A')
        self.prepare_fault([mount])
        self.cluster.end_session(mount)
        self.lose_session(mount)

    def step_fill(self, _):
        self.prepare_fault(range(self.mounts))
        self.cluster.set_full(True)
        for mount in range(self.mounts):
            self.faults[mount].add('ENOSPC')
            for file in self.files:
                if file.contents.pending[mount]:
                    file.endanger(mount, 'ENOSPC')
                    file.contents.endanger(mount)

    def step_backup(self, _):
        skip_if(any(file.deferred or file.mapper is not None for file in self.files))
        self.cluster.backup()
        self.saved = dict(self.names), {file: (file.mode, file.uid, file.nlink,
                                               {world.data for world in file.contents.worlds})
                                        for file in self.files}

    def step_restore(self, _):
        skip_if(not self.saved or any(process.listing for process in self.all_processes()))
        self.prepare_fault(range(self.mounts))
        self.cluster.restore()
        names, files = self.saved
        for name in list(self.name_changes):
            self.bind(None, name, names.get(name))
        for mount in range(self.mounts):
            self.lose_session(mount)
        for file in self.files:
            file.nlink = 0
            if file in files:
                file.mode, file.uid, file.nlink, versions = files[file]
                file.contents.update(world._replace(data=data) for world in file.contents.worlds
                                     for data in versions)
            file.unshared = not file.nlink
            for mount in range(self.mounts):
                if file.on(mount):
                    file.endanger(mount, 'EIO')

    def step_recover(self, _):
        skip_if(not any(self.faults))
        self.cluster.set_full(False)
        for mount, errors in enumerate(self.faults):
            expect(self.processes[mount][0].worker.call('probe', 20000 if 'ENOSPC' in errors else 1), None)
            errors.clear()
            for file in self.files:
                file.errors[mount].clear()
