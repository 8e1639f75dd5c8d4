"""A process that makes system calls on one mount as one user, one step at a time.

The result of a step is its value, or the name of its errno. Workers check nothing.
"""
import ctypes
import errno
import fcntl
import mmap
import multiprocessing
import os
import struct
import time

PATIENCE_S = 60 * int(os.environ.get('E2E_PATIENCE', 1))
UIDS = (0, 61001, 61002)
MAPPING_BYTES = 1 << 22
FLOCK = 'hhqqi4x'
FLOCK_TYPES = {'shared': fcntl.LOCK_SH, 'exclusive': fcntl.LOCK_EX, 'unlock': fcntl.LOCK_UN}
RANGE_TYPES = {'shared': fcntl.F_RDLCK, 'exclusive': fcntl.F_WRLCK, 'unlock': fcntl.F_UNLCK}
RENAME_FLAGS = {'replace': 0, 'noreplace': 1, 'exchange': 2}
AT_FDCWD = -100

libc = ctypes.CDLL(None, use_errno=True)
libc.mmap.restype = ctypes.c_ssize_t
libc.mmap.argtypes = (ctypes.c_void_p, ctypes.c_size_t, ctypes.c_int, ctypes.c_int, ctypes.c_int,
                      ctypes.c_long)
libc.munmap.argtypes = (ctypes.c_void_p, ctypes.c_size_t)


class Stuck(Exception):
    """A process has died or does not answer, so nothing more can be run."""


def checked(result):
    if result == -1:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return result


def become(user):
    os.umask(0)
    os.setgroups([])
    os.setgid(UIDS[user])
    os.setuid(UIDS[user])


def lock(fd, kind, how, start=0, length=0, wait=False):
    if kind == 'flock':
        fcntl.flock(fd, FLOCK_TYPES[how] | (0 if wait else fcntl.LOCK_NB))
        return
    commands = {'posix': (fcntl.F_SETLK, fcntl.F_SETLKW), 'ofd': (fcntl.F_OFD_SETLK, fcntl.F_OFD_SETLKW)}
    fcntl.fcntl(fd, commands[kind][wait], struct.pack(FLOCK, RANGE_TYPES[how], os.SEEK_SET, start, length, 0))


def attributes(st):
    return {'ino': st.st_ino, 'mode': f'{st.st_mode & 0o7777:o}', 'uid': st.st_uid, 'nlink': st.st_nlink,
            'size': st.st_size}


class Calls:
    """The steps. Descriptors are named by slots, so that a sequence means the same in every run."""

    def __init__(self, root):
        self.root = os.open(root, os.O_PATH)
        self.fds = {}
        self.mappings = {}

    def enter(self, directory):
        for slot in list(self.fds):
            try:
                self.close(slot)
            except OSError:
                pass  # left by a sequence that has already failed
        os.fchdir(self.root)
        os.chdir(directory)

    def open(self, slot, name, flags, mode):
        self.fds[slot] = os.open(name, sum(getattr(os, 'O_' + flag) for flag in flags.split('|')),
                                 int(str(mode), 8))

    def close(self, slot):
        if slot in self.mappings:
            libc.munmap(self.mappings.pop(slot), MAPPING_BYTES)
        os.close(self.fds.pop(slot))

    def read(self, slot, offset, length):
        return os.pread(self.fds[slot], length, offset)

    def send(self, slot, offset, length):
        with open(os.memfd_create('sent'), 'rb', 0) as copy:
            return os.pread(copy.fileno(), os.sendfile(copy.fileno(), self.fds[slot], offset, length), 0)

    def seekend(self, slot):
        return os.lseek(self.fds[slot], 0, os.SEEK_END)

    def write(self, slot, offset, data):
        return os.pwrite(self.fds[slot], data, offset)

    def append(self, slot, data):
        return os.write(self.fds[slot], data), os.lseek(self.fds[slot], 0, os.SEEK_CUR)

    def setappend(self, slot):
        fcntl.fcntl(self.fds[slot], fcntl.F_SETFL, os.O_APPEND)

    def address(self, slot):
        if slot not in self.mappings:
            writable = fcntl.fcntl(self.fds[slot], fcntl.F_GETFL) & os.O_RDWR
            protection = mmap.PROT_READ | (mmap.PROT_WRITE if writable else 0)
            self.mappings[slot] = checked(libc.mmap(None, MAPPING_BYTES, protection, mmap.MAP_SHARED,
                                                    self.fds[slot], 0))
        return self.mappings[slot]

    def mapread(self, slot, offset, length):
        size = os.fstat(self.fds[slot]).st_size
        return ctypes.string_at(self.address(slot) + offset, max(0, min(length, size - offset)))

    def mapwrite(self, slot, offset, data):
        length = max(0, min(len(data), os.fstat(self.fds[slot]).st_size - offset))
        ctypes.memmove(self.address(slot) + offset, data, length)
        return length

    def fsync(self, slot):
        os.fsync(self.fds[slot])

    def ftruncate(self, slot, size):
        os.ftruncate(self.fds[slot], size)

    def fallocate(self, slot, size):
        os.posix_fallocate(self.fds[slot], 0, size)

    def fstat(self, slot):
        return attributes(os.fstat(self.fds[slot]))

    def lock(self, slot, *arguments):
        lock(self.fds[slot], *arguments)

    def getlock(self, slot, kind, how, start, length):
        command = fcntl.F_GETLK if kind == 'posix' else fcntl.F_OFD_GETLK
        found = fcntl.fcntl(self.fds[slot], command,
                            struct.pack(FLOCK, RANGE_TYPES[how], 0, start, length, 0))
        return None if struct.unpack(FLOCK, found)[0] == fcntl.F_UNLCK else 'EAGAIN'

    def stat(self, name):
        return attributes(os.stat(name))

    def truncate(self, name, size):
        os.truncate(name, size)

    def chmod(self, name, mode):
        os.chmod(name, int(str(mode), 8))

    def chown(self, name, user):
        os.chown(name, UIDS[user], UIDS[user])

    def unlink(self, name):
        os.unlink(name)

    def link(self, name, to):
        os.link(name, to)

    def rename(self, name, to, how):
        checked(libc.renameat2(AT_FDCWD, name.encode(), AT_FDCWD, to.encode(), RENAME_FLAGS[how]))

    def opendir(self, directory):
        self.fds['listing'] = os.open(directory, os.O_RDONLY | os.O_DIRECTORY)

    def readdir(self):
        """The next name, or None. The buffer holds one entry, so each call reaches the file system."""
        entry = ctypes.create_string_buffer(32)
        if checked(libc.getdents64(self.fds['listing'], entry, len(entry))):
            return entry.raw[19:].split(b'\0')[0].decode()
        return None

    def probe(self, length):
        """Writes a locked file until that works: the mount then has a session, and the nodes have space."""
        deadline = time.monotonic() + PATIENCE_S * 0.8
        while True:
            try:
                with open(os.open(f'probe{os.getpid()}', os.O_CREAT | os.O_WRONLY, dir_fd=self.root), 'wb',
                          0) as file:
                    lock(file.fileno(), 'posix', 'exclusive')
                    file.write(b'p' * length)
                    os.fsync(file.fileno())
                return
            except OSError:
                if time.monotonic() > deadline:
                    raise
                time.sleep(0.05)


def serve(pipe, root, user):
    calls = Calls(root)
    become(user)
    while True:
        operation, arguments = pipe.recv()
        try:
            pipe.send(getattr(calls, operation)(*arguments))
        except OSError as error:
            pipe.send(errno.errorcode[error.errno])


def start(function, *arguments):
    """Runs function(pipe, *arguments) in a new process; returns the process and the other end of the pipe."""
    ours, theirs = multiprocessing.Pipe()
    process = multiprocessing.get_context('fork').Process(target=function, args=(theirs, *arguments),
                                                          daemon=True)
    process.start()
    theirs.close()
    return process, ours


def receive(pipe, what, timeout_s=PATIENCE_S):
    if not pipe.poll(timeout_s):
        raise Stuck(f'{what} has not returned after {timeout_s} s')
    try:
        return pipe.recv()
    except EOFError:
        raise Stuck(f'the process died in {what}') from None


class Worker:
    def __init__(self, root, user):
        self.process, self.pipe = start(serve, root, user)

    def call(self, operation, *arguments):
        self.pipe.send((operation, arguments))
        result = receive(self.pipe, operation)
        if result in ('ENOTCONN', 'ECONNABORTED'):
            raise Stuck('the process of the mount has died')
        return result
