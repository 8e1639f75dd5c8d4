"""For mysql_close.t. A copy of the node's descriptor stands for a thread that is in a system call on it."""
import contextlib
import ctypes
import os
import socket
import sys
from pathlib import Path

import pymysql
from cluster import Cluster, check, eventually

PIDFD_GETFD = 438
cluster, pid = Cluster(*sys.argv[1:4]), int(sys.argv[5])
process = os.pidfd_open(pid)


def copy_of_other_end(client):
    for name in os.listdir(f"/proc/{pid}/fd"):
        with contextlib.suppress(OSError, ValueError):
            if not Path(f"/proc/{pid}/fd/{name}").is_socket():
                continue
            copy = socket.socket(fileno=ctypes.CDLL(None).syscall(PIDFD_GETFD, process, int(name), 0))
            if copy.getpeername() == client.getsockname():
                return copy
    return None


def is_in_epoll_set(copy):
    for path in Path(f"/proc/{pid}/fdinfo").iterdir():
        with contextlib.suppress(FileNotFoundError):
            if f" ino:{os.fstat(copy.fileno()).st_ino:x} " in path.read_text():
                return True
    return False


connection = pymysql.connect(host="127.0.0.1", port=cluster.base_port + 3, user="root")
client = connection._sock
held = copy_of_other_end(client)
check("the node watches an open connection", is_in_epoll_set(held), True)
client.shutdown(socket.SHUT_WR)
eventually(lambda: copy_of_other_end(client), None)
check("but not a closed one", is_in_epoll_set(held), False)
held.shutdown(socket.SHUT_RDWR)
check("and outlives an event on it", cluster.mysql("main")("SELECT 1"), [(1,)])
