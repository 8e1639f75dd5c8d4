"""Corrects MariaDB's results where drover follows MySQL 8.4. The files are output of `mariadb -v`.

as_mysql.py RECORDING MARIADB               prints MariaDB's output with the recorded lines replaced
as_mysql.py RECORDING MARIADB MYSQL DROVER  first records where MySQL and drover agree against it
"""
import collections
import os
import re
import sys

RULE = b'--------------\n'
ROWS = b' / '  # separates the lines of a result that has another number of rows


def read(path):
    """Returns the output by statement. A key is the statement and how often it has occurred."""
    parts = re.split(b'^' + RULE, open(path, 'rb').read(), flags=re.M)
    seen = collections.Counter()
    blocks = {(b'', 0): parts[0].split(b'\n')}
    for statement, output in zip(parts[1::2], parts[2::2]):
        seen[statement] += 1
        blocks[statement, seen[statement]] = output.split(b'\n')
    return blocks


def title(key):
    return b'%d %s' % (key[1], key[0].strip().replace(b'\n', b' '))


def is_confirmed(old, new, reference):
    """Has a line of the reference all the values that have changed?"""
    old, new = old.split(b'\t'), new.split(b'\t')
    return any(len(row) == len(old) == len(new) and all(n in (o, r) for o, n, r in zip(old, new, row))
               for row in (line.split(b'\t') for line in reference))


def record(out, mariadb, mysql, drover):
    for key, old in mariadb.items():
        if len(drover.get(key, old)) != len(old):
            if drover[key] == mysql.get(key):
                out.write(b'%s\nall %s\n' % (title(key), ROWS.join(drover[key])))
            continue
        for at, (was, line) in enumerate(zip(old, drover.get(key, old))):
            near = mysql.get(key, []) if line.startswith(b'ERROR') else mysql.get(key, [])[at:at + 1]
            if line != was and is_confirmed(was, line, near):
                out.write(b'%s\n%d %s\n' % (title(key), at, line))


def main(recording, *paths):
    mariadb, *others = map(read, paths)
    if others:
        with open(recording, 'wb') as out:
            record(out, mariadb, *others)
        if not os.path.getsize(recording):
            os.remove(recording)
    lines = open(recording, 'rb').read().split(b'\n') if os.path.exists(recording) else []
    by_title = {title(key): output for key, output in mariadb.items()}
    for name, line in zip(lines[::2], lines[1::2]):
        at, text = line.split(b' ', 1)
        if at == b'all':
            by_title[name][:] = text.split(ROWS)
        else:
            by_title[name][int(at)] = text
    for (statement, count), output in mariadb.items():
        sys.stdout.buffer.write((RULE + statement + RULE if count else b'') + b'\n'.join(output))


main(*sys.argv[1:])
