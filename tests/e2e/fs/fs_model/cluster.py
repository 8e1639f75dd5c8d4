"""Causes faults in the cluster under test, and repairs them."""
import json
import os
import signal
import subprocess
import time

from worker import PATIENCE_S, Stuck

VOLUME = 'files'


def command(*arguments):
    done = subprocess.run(arguments, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False,
                          timeout=4 * PATIENCE_S)
    if done.returncode:
        raise Stuck(f'{" ".join(arguments)} exited with {done.returncode}: {done.stdout}{done.stderr}')
    return done.stdout


class Cluster:
    def __init__(self, directory, mount_points, expire):
        self.directory, self.mount_points, self.expire = directory, mount_points, expire
        self.killed, self.is_full = None, False

    def drover(self, *arguments):
        return command(os.environ['DROVER'], '-c', f'{self.directory}/cluster.ini', *arguments)

    def kill(self, node):
        """`node` is a number or `leader`. At most one node is down."""
        self.start()
        self.killed = node
        self.drover('kill', str(node), '--yes')

    def start(self):
        if self.killed:
            self.killed = None
            self.drover('start', 'all')

    def has_session(self, mount_point):
        volume, = json.loads(self.drover('fs', 'list', '-o', 'json'))
        return any(mount.endswith(':' + mount_point) for mount in volume['mounts'])

    def end_session(self, mount):
        """Freezes the mount's process until its session has ended."""
        mount_point = self.mount_points[mount]
        pid = int(command('pgrep', '-f', f'^[^ ]*drover-mount .* {mount_point}$'))
        os.kill(pid, signal.SIGSTOP)
        try:
            if not self.expire:
                command(os.environ['FS_LEAVE'], f'{self.directory}/cluster.ini', VOLUME, mount_point)
            deadline = time.monotonic() + 4 * PATIENCE_S
            while self.expire and self.has_session(mount_point):
                if time.monotonic() > deadline:
                    raise Stuck(f'the session of {mount_point} does not expire')
                time.sleep(1)
        finally:
            os.kill(pid, signal.SIGCONT)

    def set_full(self, is_full):
        """Each node's chunks are on a tmpfs, which is shrunk to what it holds."""
        for node in (1, 2, 3) if is_full != self.is_full else ():
            disk = f'{self.directory}/node{node}/data/chunks'
            if not os.path.ismount(disk):
                raise Stuck(f'{disk} is not a tmpfs')
            space = os.statvfs(disk)
            used = (space.f_blocks - space.f_bfree) * space.f_frsize
            command('mount', '-o', f'remount,size={used + ((4 << 20) if is_full else (4 << 30))}', disk)
        self.is_full = is_full

    def backup(self):
        path = f'{self.directory}/backup.db'
        if os.path.exists(path):
            os.unlink(path)
        self.drover('backup', '-d', VOLUME, path)

    def restore(self):
        self.drover('restore', f'{self.directory}/backup.db', '--yes')

    def repair(self):
        self.start()
        self.set_full(False)
