"""A thread that creates files without pause may miss a new name, but must get the right error from open.

usage: fs_missed_name.py MOUNT OTHER_MOUNT NODE_PID...

Prints the distinct results. The nodes are stopped during a create, since the mount trusts what it knows of a
directory for as long as the last create took.
"""
import errno
import os
import signal
import sys
import threading

ROUNDS = 20
STALL_S = 0.02


def signal_nodes(number):
    for pid in sys.argv[3:]:
        os.kill(int(pid), number)


def create(user, directory, name, flags):
    os.seteuid(user)
    try:
        os.close(os.open(name, os.O_WRONLY | os.O_CREAT | flags, 0o600, dir_fd=directory))
        return 'success'
    except OSError as error:
        return errno.errorcode[error.errno]
    finally:
        os.seteuid(0)


def race(name):
    os.mkdir(f'{sys.argv[1]}/{name}', 0o777)
    here, there = (os.open(f'{mount}/{name}', os.O_RDONLY) for mount in sys.argv[1:3])
    create(1, here, 'first', os.O_EXCL)  # so that the next create needs no lookup
    signal_nodes(signal.SIGSTOP)
    threading.Timer(STALL_S, signal_nodes, [signal.SIGCONT]).start()
    return ' '.join([create(1, here, 'own', os.O_EXCL), create(0, there, 'private', os.O_EXCL),
                     create(1, here, 'private', 0)])


os.umask(0)
print(*{race(f'missed{n}') for n in range(ROUNDS)}, sep='\n')
