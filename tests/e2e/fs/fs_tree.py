#!/usr/bin/env python3
"""Makes a tree of files with all that trees have (make DIR), or tells everything about one (tell DIR)."""
import os
import random
import socket
import stat
import sys
import zlib

MIB = 1 << 20


def write(name, size, dice):
    with open(name, 'wb') as file:
        file.write(dice.randbytes(size))


def try_to(what, *arguments):
    """For what this file system or account may not allow; `tell` shows what there is."""
    try:
        what(*arguments)
    except OSError as error:
        print(f'# {what.__name__} {arguments[0]!r}: {error}', file=sys.stderr)


def make_files(dice):
    os.mkdir('empty')
    os.makedirs('a/b/c/closed')
    for name, size in (('none', 0), ('inline', 16384), ('over', 16385), ('middle', 300000),
                       ('chunk', 4 * MIB), ('two', 4 * MIB + 1), ('four', 13000000)):
        write(name, size, dice)
    write(b'any \xff\x01 bytes\n"quoted" \\', 10, dice)
    write(b'n' * 255, 10, dice)
    for i in range(40):
        write(f'a/b/{i}', dice.randint(1000, 60000), dice)
    with open('sparse', 'wb') as file:
        file.seek(20 * MIB)
        file.write(b'middle' * 10000)
        file.seek(50 * MIB)
        file.write(b'end')
        file.truncate(100 * MIB)
    # More pieces than a request may name.
    with open('sieve', 'wb') as file:
        for i in range(5000):
            file.seek(i * 12288)
            file.write(dice.randbytes(4096))
    with open('hole', 'wb') as file:
        file.truncate(30 * MIB)


def make_links():
    os.symlink('a/b', 'link')
    os.symlink('/nowhere/at all', 'dangling')
    os.symlink('x' * 4000, 'long')
    os.link('middle', 'a/middle2')
    os.link('none', 'a/b/c/none2')
    os.link('four', 'a/four2')


def make_attributes(dice):
    os.chmod('middle', 0o4751)
    os.chmod('a/b/c', 0o2750)
    os.chmod('inline', 0o400)
    os.chmod('empty', 0o1777)
    try_to(os.setxattr, 'middle', 'user.colour', b'red\0green')
    try_to(os.setxattr, 'a', 'user.directory', b'yes')
    try_to(os.setxattr, 'inline', 'user.large', dice.randbytes(1500))
    if os.geteuid() == 0:
        os.mkfifo('pipe', 0o620)
        socket.socket(socket.AF_UNIX).bind('socket')
        try_to(os.mknod, 'device', 0o20666, os.makedev(1, 3))
        try_to(os.chown, 'a/b/1', 1234, 4321)
        try_to(os.chown, 'empty', 5, 6)
        try_to(os.lchown, 'link', 7, 8)
        try_to(os.setxattr, 'two', 'trusted.some', b'1')


def make(root):
    dice = random.Random(int(os.environ.get('SEED', '1')))
    os.makedirs(root)
    os.chdir(root)
    make_files(dice)
    make_links()
    make_attributes(dice)
    for directory, directories, files in os.walk('.', topdown=False):
        for name in files + directories:
            os.utime(os.path.join(directory, name), ns=(10**18, dice.randint(-10**18, 2 * 10**18)),
                     follow_symlinks=False)
    os.chmod('a/b/c/closed', 0o500)
    os.utime('.', ns=(1, 123456789))


def checksum(path):
    crc = 0
    with open(path, 'rb', buffering=0) as file:
        while block := file.read(MIB):
            crc = zlib.crc32(block, crc)
    return crc


def tell_file(path, status, first_names):
    line = [status.st_nlink]
    if stat.S_ISLNK(status.st_mode):
        line.append(os.readlink(path))
    if status.st_nlink > 1:
        line.append(first_names.setdefault(status.st_ino, path))
    if stat.S_ISREG(status.st_mode):
        line.append(checksum(path))
        line.append(status.st_size)
        line.append('holes' if status.st_blocks * 512 < status.st_size // 2 else 'full')
    if stat.S_ISCHR(status.st_mode):
        line.append(status.st_rdev)
    return line


def tell(root):
    os.chdir(root)
    first_names = {}
    for directory, directories, files in os.walk(b'.'):
        directories.sort()
        links = [name for name in directories if os.path.islink(os.path.join(directory, name))]
        for name in [b''] + sorted(files) + links:
            path = os.path.join(directory, name)
            status = os.lstat(path)
            line = [path, oct(status.st_mode), status.st_uid, status.st_gid, status.st_mtime_ns]
            if not stat.S_ISDIR(status.st_mode):
                line += tell_file(path, status, first_names)
            if not stat.S_ISLNK(status.st_mode):
                line += [(key, os.getxattr(path, key)) for key in sorted(os.listxattr(path))]
            print(*line)


if __name__ == '__main__':
    {'make': make, 'tell': tell}[sys.argv[1]](sys.argv[2])
