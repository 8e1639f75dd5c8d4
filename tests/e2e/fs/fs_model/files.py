"""The oracle for descriptors, contents and locks."""
import math
import random
import time

from contents import Reader, Violation, Write, resized, written
from generate import INLINE_MAX
from names import BURST_S, STALE_S, NameModel, expect, skip_if
from state import DIRECTORY_OWNERS, READ, WRITE, Descriptor, File, Lock, conflicts, directory_of
from worker import MAPPING_BYTES, PATIENCE_S

WORLDS_MAX = 40  # beyond this, writes are skipped until a flush or a read has removed some
NO_ZEROS = bytes([1]) + bytes(range(1, 256))


class FileModel(NameModel):
    def __init__(self, workers):
        super().__init__(workers)
        self.writes, self.fault_errors = [], 0
        self.release_wait_s = PATIENCE_S / 6

    def descriptor(self, process, slot):
        descriptor = process.descriptors.get(slot)
        skip_if(not descriptor or (descriptor.file.deferred and descriptor.file.creator != process.mount))
        return descriptor

    def call(self, descriptor, operation, *arguments, allowed=(None,)):
        """Returns the result, and whether it is a success."""
        result = descriptor.process.worker.call(operation, descriptor.slot, *arguments)
        maker, directory = descriptor.file.made_by
        if maker.mount == descriptor.mount and not descriptor.file.was_saved:
            maker.created_at[directory] = time.monotonic()  # a creation ends with the first save
        must_fail = operation in ('write', 'append', 'fsync', 'ftruncate', 'fallocate')  # reads may be cached
        if descriptor.fenced and must_fail and 'EIO' not in self.faults[descriptor.mount]:
            allowed = ()
        succeeded = expect(result, *allowed, *sorted(descriptor.errors))
        if not succeeded and result in descriptor.errors:
            self.fault_errors += 1
            pending = descriptor.file.contents.pending[descriptor.mount]
            if operation in ('fsync', 'close') and all(write.number in descriptor.unconfirmed
                                                       for write in pending):
                descriptor.file.contents.flush(descriptor.mount)
            descriptor.unconfirmed = set()
        return result, succeeded

    # --- opening and closing ---

    def open_error(self, process, name, file, flags):
        if not file:
            return 'ENOENT' if 'CREAT' not in flags else None if process.may_change(name) else 'EACCES'
        if {'CREAT', 'EXCL'} <= flags:
            return 'EEXIST'
        access = READ * ('WRONLY' not in flags) | WRITE * ('RDONLY' not in flags or 'TRUNC' in flags)
        return None if file.permits(process.uid, access) else 'EACCES'

    def step_open(self, process, slot, name, flag_names, mode):
        mount, directory, flags = process.mount, directory_of(name), set(flag_names.split('|'))
        exclusive = {'CREAT', 'EXCL'} <= flags
        file = self.resolve_exactly(process, name) if exclusive else self.resolve(process, name, opens=True)
        may_defer = ({'CREAT', 'TRUNC'} <= flags and 'EXCL' not in flags
                     and process.uid in (0, DIRECTORY_OWNERS[directory])
                     and any(other.created_at[directory] > self.now - BURST_S
                             for other in self.processes[mount]))
        skip_if(slot in process.descriptors or (may_defer and not file and self.faults[mount]))
        skip_if(file and 'TRUNC' in flags and file.mapper not in (None, mount))
        if may_defer or 'CREAT' not in flags or not process.may_change(name):
            self.outwait_burst(process, name)
        error = self.open_error(process, name, file, flags)
        faults = file.errors[mount] if file and 'TRUNC' in flags and not error else ()
        succeeded = expect(process.worker.call('open', slot, name, flag_names, mode), error, *faults)
        if 'CREAT' in flags:
            process.created_at[directory] = time.monotonic()
        if file and 'TRUNC' in flags and not error:
            self.resize(file, mount, 0, True, succeeded)
        if not succeeded:
            process.looked_at[name] = math.inf
            return
        if not file:
            file = File(self.mounts, process.uid, str(mode))
            file.creator, file.deferred, file.made_by = mount, may_defer, (process, directory)
            self.files.append(file)
            self.bind(mount, name, file)
        process.descriptors[slot] = Descriptor(file, process, slot, flags, self.now)
        file.descriptors.append(process.descriptors[slot])

    def save(self, descriptor, operation):
        if self.call(descriptor, operation)[1]:
            if (descriptor.writable or operation == 'fsync') and not descriptor.fenced:
                descriptor.file.flush(descriptor.mount)
            descriptor.file.contents.confirm(descriptor.unconfirmed)
            descriptor.unconfirmed = set()

    def step_fsync(self, process, slot):
        self.save(self.descriptor(process, slot), 'fsync')

    def step_close(self, process, slot):
        skip_if(slot not in process.descriptors)
        descriptor = process.descriptors.pop(slot)
        file = descriptor.file
        self.save(descriptor, 'close')
        file.descriptors.remove(descriptor)
        self.may_give_up_lost_lock(descriptor)
        file.closed_locks += [lock for lock in file.locks if lock.owner is descriptor]
        file.locks = [lock for lock in file.locks if lock.owner not in (descriptor, process)]
        if file.creator == process.mount and not file.on(process.mount):
            file.creator, file.deferred = None, False

    # --- reading ---

    def origin(self, data):
        if not data[0]:
            return 'zeros'
        for length in (8, 4):
            for write in self.writes:
                if data[:length] in write.data:
                    return f'byte {write.data.index(data[:length])} of step {write.number}'
        return 'unknown bytes'

    def check_read(self, descriptor, offset, length, data):
        file, mount, reader = descriptor.file, descriptor.mount, descriptor.reader
        if descriptor.errors or file.shows_failed_writes(mount):
            return
        # Mapped pages are written back in any order.
        if not reader.current or file.mapper not in (None, mount):
            reader.check(offset, length, data, self.origin)
        elif not file.contents.observe(mount, offset, length, data):
            # Unless another mount's write took effect during the read, only the present version is allowed.
            Reader(file.contents, mount).check(offset, length, data, self.origin)
            if not file.contents.others_pending(mount):
                raise Violation('wrong data', 'it returned a mixture of versions')

    def step_read(self, process, slot, offset, length, operation='read'):
        descriptor = self.descriptor(process, slot)
        skip_if(not descriptor.readable)
        gone = descriptor.file.unshared and any(len(data) > INLINE_MAX for data in descriptor.reader.versions)
        data, succeeded = self.call(descriptor, operation, offset, length, allowed=(None, *['ESTALE'] * gone))
        if succeeded:
            self.check_read(descriptor, offset, length, data)

    def step_send(self, process, slot, offset, length):
        """sendfile() never makes the kernel ask for the size, so it ends where an append was expected to."""
        descriptor = self.descriptor(process, slot)
        sizes = descriptor.reader.sizes
        history = descriptor.file.history[process.mount]['size']
        descriptor.reader.sizes = sizes | history.since(descriptor.revalidated_at)
        try:
            self.step_read(process, slot, offset, length, 'send')
        finally:
            descriptor.reader.sizes = sizes

    def step_seekend(self, process, slot):
        descriptor = self.descriptor(process, slot)
        file = descriptor.file
        size, succeeded = self.call(descriptor, 'seekend')
        sizes = descriptor.reader.sizes | file.history[process.mount]['size'].since(descriptor.revalidated_at)
        unknown = descriptor.errors or file.shows_failed_writes(process.mount)
        if succeeded and size not in sizes and not unknown:
            raise Violation('wrong size', f'the end is at {size}; allowed: {sorted(sizes)}')

    def step_cat(self, process, name):
        self.step_open(process, 'cat', name, 'RDONLY', 0)
        if 'cat' in process.descriptors:
            process.descriptors['cat'].reader.current = True
            self.step_read(process, 'cat', 0, MAPPING_BYTES)
            self.step_close(process, 'cat')

    def step_fstat(self, process, slot):
        descriptor = self.descriptor(process, slot)
        result, succeeded = self.call(descriptor, 'fstat')
        if not succeeded or descriptor.errors:
            return
        if not descriptor.file.unshared:
            since = max(self.now - STALE_S, descriptor.revalidated_at)
            self.check_attributes(descriptor.file, process.mount, result, since)
        elif result['size'] not in (descriptor.reader.sizes
                                    | descriptor.file.history[process.mount]['size'].since(0)):
            raise Violation('wrong size',
                            f'size is {result["size"]}; allowed: {sorted(descriptor.reader.sizes)}')

    # --- writing ---

    def writer(self, process, slot):
        descriptor = self.descriptor(process, slot)
        file = descriptor.file
        skip_if(not descriptor.writable or file.mapper not in (None, process.mount)
                or len(file.contents.worlds) > WORLDS_MAX)
        # Such a write can take effect before the mapped pages.
        skip_if((descriptor.syncs or descriptor.appends) and file.mapper is not None)
        for error in self.faults[process.mount]:
            file.endanger(process.mount, error)
        return descriptor

    def new_data(self, length):
        return random.Random(self.number).randbytes(length).translate(NO_ZEROS)

    def add_write(self, descriptor, offset, data, succeeded, mapped=False):
        file, write = descriptor.file, Write(self.number, offset, data, bool(descriptor.errors))
        self.writes.append(write)
        if succeeded:
            descriptor.unconfirmed.add(write.number)
        if descriptor.fenced:
            file.contents.lose(write)
            return
        if not write.may_fail:
            file.changed(descriptor.mount, lambda old: written(old, write), offset is None)
        else:
            file.may_have_changed(descriptor.mount, lambda old: written(old, write))
        file.contents.write(descriptor.mount, write)
        if succeeded and descriptor.syncs and not mapped:
            file.record(time.monotonic())
            file.contents.flush(descriptor.mount)
            file.contents.confirm({write.number})

    def check_length(self, descriptor, got, wanted):
        if got != wanted and not descriptor.errors:
            raise Violation('short write', f'it wrote {got} of {wanted} bytes')

    def step_write(self, process, slot, offset, length):
        skip_if(self.descriptor(process, slot).appends)
        descriptor, data = self.writer(process, slot), self.new_data(length)
        result, succeeded = self.call(descriptor, 'write', offset, data)
        if succeeded:
            self.check_length(descriptor, result, length)
        self.add_write(descriptor, offset, data[:result] if succeeded else data, succeeded)

    def step_append(self, process, slot, length):
        skip_if(not self.descriptor(process, slot).appends)
        descriptor, data = self.writer(process, slot), self.new_data(length)
        result, succeeded = self.call(descriptor, 'append', data)
        self.add_write(descriptor, None, data, succeeded)
        if succeeded:
            self.check_length(descriptor, result[0], length)
            ends = descriptor.file.contents.sizes(process.mount)
            if descriptor.knows_end and not descriptor.errors and result[1] not in ends:
                raise Violation('wrong offset', f'the offset is then {result[1]}; allowed: {sorted(ends)}')

    def step_setappend(self, process, slot):
        """As fdopen() does."""
        descriptor = self.descriptor(process, slot)
        descriptor.appends = self.call(descriptor, 'setappend')[1]

    def resize(self, file, mount, size, shrink, succeeded):
        def change(old):
            return resized(old, size if shrink else max(size, len(old)))

        (file.changed if succeeded else file.may_have_changed)(mount, change)
        file.contents.resize(mount, size, shrink, not succeeded)

    def resize_open_file(self, process, operation, slot, size):
        descriptor = self.writer(process, slot)
        succeeded = self.call(descriptor, operation, size)[1]
        if not descriptor.fenced:
            self.resize(descriptor.file, process.mount, size, operation == 'ftruncate', succeeded)
        elif succeeded:
            raise Violation('false success', 'it succeeded although the lock on the file was lost')

    def step_ftruncate(self, process, slot, size):
        self.resize_open_file(process, 'ftruncate', slot, size)

    def step_fallocate(self, process, slot, size):
        skip_if(not size)
        self.resize_open_file(process, 'fallocate', slot, size)

    def step_truncate(self, process, name, size):
        file = self.resolve_exactly(process, name)
        skip_if(file and file.mapper not in (None, process.mount))
        error = 'ENOENT' if not file else None if file.permits(process.uid, WRITE) else 'EACCES'
        faults = () if error else file.errors[process.mount]
        succeeded = expect(process.worker.call('truncate', name, size), error, *faults)
        if not error:
            self.resize(file, process.mount, size, True, succeeded)

    # --- mappings ---

    def mapped(self, process, slot):
        """A page beyond another mount's truncation would raise SIGBUS, so the descriptor must be current."""
        descriptor = self.descriptor(process, slot)
        file = descriptor.file
        skip_if(not descriptor.readable or not descriptor.reader.current or descriptor.errors
                or self.faults[process.mount] or file.shows_failed_writes(process.mount)
                or file.contents.others_pending(process.mount) or len(file.contents.sizes(process.mount)) > 1)
        return descriptor, (None, 'ENODEV') if descriptor.appends else (None,)

    def step_mapread(self, process, slot, offset, length):
        descriptor, allowed = self.mapped(process, slot)
        data, succeeded = self.call(descriptor, 'mapread', offset, length, allowed=allowed)
        if succeeded:
            self.check_read(descriptor, offset, length, data)

    def step_mapwrite(self, process, slot, offset, length):
        """This writes whole pages, so the other mounts' changes are skipped until they are flushed."""
        descriptor, allowed = self.mapped(process, slot)
        self.writer(process, slot)
        data = self.new_data(length)
        result, succeeded = self.call(descriptor, 'mapwrite', offset, data, allowed=allowed)
        if succeeded:
            size, = descriptor.file.contents.sizes(process.mount)
            self.check_length(descriptor, result, max(0, min(length, size - offset)))
            self.add_write(descriptor, offset, data[:result], True, mapped=True)
            descriptor.file.mapper = process.mount

    # --- locks ---

    def lock_request(self, process, slot, kind, how, start, length):
        """Returns the descriptor, the lock and the allowed results."""
        descriptor = self.descriptor(process, slot)
        has_access = {'shared': descriptor.readable, 'exclusive': descriptor.writable, 'unlock': True}[how]
        skip_if(kind != 'flock' and not has_access)
        lock = Lock(process if kind == 'posix' else descriptor, descriptor, kind == 'flock',
                    how == 'exclusive', start, start + length if length else math.inf)
        blockers = [] if how == 'unlock' else conflicts(lock, descriptor.file.locks)
        if descriptor.file.unshared and blockers and all(other.owner.mount != process.mount
                                                         for other in blockers):
            return descriptor, lock, (None, 'EAGAIN')
        return descriptor, lock, ('EAGAIN',) if blockers else (None,)

    def call_lock(self, descriptor, lock, allowed, *arguments):
        """Waits for the locks of closed descriptors to be released."""
        deadline = time.monotonic() + self.release_wait_s
        while (allowed == (None,) and conflicts(lock, descriptor.file.closed_locks)
               and time.monotonic() < deadline):
            result = self.call(descriptor, *arguments, allowed=(None, 'EAGAIN'))
            if result[0] != 'EAGAIN':
                return result
            time.sleep(0.005)
        return self.call(descriptor, *arguments, allowed=allowed)

    def may_give_up_lost_lock(self, descriptor):
        """If a lock is released before the mount notices its loss, the file's other writers may continue."""
        if 'EIO' in self.faults[descriptor.mount] and descriptor.process in descriptor.file.lost_holders:
            for other in descriptor.file.on(descriptor.mount):
                other.fenced = False

    def step_getlock(self, process, slot, *request):
        descriptor, lock, allowed = self.lock_request(process, slot, *request)
        self.call_lock(descriptor, lock, allowed, 'getlock', *request)

    def step_lock(self, process, slot, kind, how, start, length):
        descriptor, lock, allowed = self.lock_request(process, slot, kind, how, start, length)
        file = descriptor.file
        if descriptor.fenced and how != 'unlock':
            allowed = ()
        result, succeeded = self.call_lock(descriptor, lock, allowed, 'lock', kind, how, start, length)
        converts = kind == 'flock' and any(old.owner is descriptor and old.is_flock for old in file.locks)
        if result == 'EAGAIN' and converts:
            # A failed conversion may keep or lose the old lock.
            self.step_lock(process, slot, kind, 'unlock', 0, 0)
        elif result in descriptor.errors and not descriptor.fenced:
            self.step_close(process, slot)  # which locks it holds is unknown
        if how == 'unlock':
            self.may_give_up_lost_lock(descriptor)
        if not succeeded or descriptor.fenced:
            return
        held = conflicts(lock._replace(owner=None, exclusive=False), file.locks)
        if file.mapper != process.mount or (how != 'exclusive'
                                            and any(old.owner is lock.owner for old in held)):
            file.flush(process.mount)  # mapped pages only when an exclusive lock is released
        file.set_lock(lock, how == 'unlock')
        if how != 'unlock':
            file.record(self.now)
            process.locked_at = self.now
            for other in file.on(process.mount) if not file.unshared else ():
                other.revalidate(self.now)
