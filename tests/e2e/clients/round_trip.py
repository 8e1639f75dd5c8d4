"""Moves a database between a reference server and drover as unedited dumps, and lists what has changed.

Usage: round_trip.py REFERENCE-PORT DROVER-PORT DATABASE [mysqldump | mariadb-dump [OPTION...]]

The servers are on 127.0.0.1 and let root in without a password. The database is overwritten on both.
"""
import collections
import difflib
import os
import re
import subprocess
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, '../sqlfuzz'))
from client import Client  # noqa: E402

MYSQL = os.path.join(HERE, '../../../build/mysql-client/bin/')
TOOLS = {'mysqldump': (MYSQL + 'mysqldump', MYSQL + 'mysql'), 'mariadb-dump': ('mariadb-dump', 'mariadb')}
EVERYTHING = ('--routines', '--events', '--triggers', '--single-transaction', '--hex-blob', '--databases')
OBJECTS = """
    SELECT IF(TABLE_TYPE = 'VIEW', 'VIEW', 'TABLE'), TABLE_NAME, 0 FROM information_schema.TABLES
    WHERE TABLE_SCHEMA = DATABASE();
    SELECT 'TRIGGER', TRIGGER_NAME, ACTION_ORDER FROM information_schema.TRIGGERS
    WHERE TRIGGER_SCHEMA = DATABASE();
    SELECT ROUTINE_TYPE, ROUTINE_NAME, 0 FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA = DATABASE();
    SELECT 'EVENT', EVENT_NAME, 0 FROM information_schema.EVENTS WHERE EVENT_SCHEMA = DATABASE();
    SELECT 'DATABASE', DATABASE(), 0"""


class Failed(Exception):
    pass


def quoted(name):
    return '`' + name.replace('`', '``') + '`'


def query(client, sql):
    result = client.run(sql)
    if result.error:
        raise Failed(f'{sql}: {result.error} {result.message}')
    return result.rows


def call(program, port, *arguments, text=b''):
    done = subprocess.run([program, '--no-defaults', '-h127.0.0.1', f'-P{port}', '-uroot',
                           '--default-character-set=utf8mb4', *arguments],
                          input=text, capture_output=True, timeout=1800, check=False)
    if done.returncode or b'error' in done.stderr.lower():
        raise Failed(f'{os.path.basename(program)} at {port}: {done.stderr[-2000:].decode(errors="replace")}')
    return done.stdout


def copy(source, target, database, tool, options=EVERYTHING):
    text = call(TOOLS[tool][0], source, *options, database)
    create = query(Client(source), f'SHOW CREATE DATABASE {quoted(database)}')[0][1]
    client = Client(target)
    query(client, f'DROP DATABASE IF EXISTS {quoted(database)}')
    if '--databases' in options:
        call(TOOLS[tool][1], target, '--comments', text=text)
    else:
        query(client, create)
        call(TOOLS[tool][1], target, '--comments', database, text=text)


def rows(client, table, generated):
    names = [quoted(name) for name, *_, extra in query(client, f'SHOW COLUMNS FROM {quoted(table)}')
             if generated or not re.search('(VIRTUAL|STORED) GENERATED', extra)]
    return sorted(map(repr, query(client, f'SELECT {",".join(names)} FROM {quoted(table)}')))


def definition(client, kind, name):
    fields = query(client, f'SHOW CREATE {kind} {quoted(name)}')[0]
    if kind == 'TRIGGER':  # the servers keep the spelling of its head, and the time of its creation
        head, body = re.split(r'(?is)\bfor\s+each\s+row\b', fields[2], maxsplit=1)
        fields = (fields[1], ' '.join(head.replace('`', ' ').lower().split()), body.strip(), *fields[3:6])
    # MySQL rejects this mode of MariaDB's, so drover's dumps omit it.
    text = re.sub('NO_AUTO_CREATE_USER,|,?NO_AUTO_CREATE_USER', '', '\n'.join(fields))
    # MariaDB keeps an introducer that changes nothing in a binary column. drover keeps only the value.
    return re.sub(r"((?:blob|binary\(\d+\))(?: NOT NULL)? DEFAULT )_binary'", r"\1'", text).split('\n')


def contents(port, database, definitions, generated=True):
    """Returns lines for each object."""
    client = Client(port)
    query(client, f'USE {quoted(database)}')
    query(client, "SET time_zone = '+00:00'")
    found = collections.defaultdict(list)
    for kind, name, order in [row for sql in OBJECTS.split(';') for row in query(client, sql)]:
        found[f'{kind} {name}'] = [f'position {order}',
                                   *(definition(client, kind, name) if definitions else ()),
                                   *(rows(client, name, generated) if kind == 'TABLE' else ())]
    return found


def differences(before, after):
    found = []
    for name in sorted({*before, *after}):
        if before[name] != after[name]:
            lines = list(difflib.unified_diff(before[name], after[name], n=0))[2:40]
            found.append('\n'.join([name, *(line[:1000] for line in lines if line[0] != '@')]))
    return found


def through_drover(reference, drover, database, tool='mysqldump', options=EVERYTHING):
    """Compares rows, definitions and attributes at the reference with those after a stay in drover.

    A server's own dump already changes some spellings, so it first loads that."""
    try:
        copy(reference, drover, database, tool, options)
        copy(reference, reference, database, tool, options)
        before = contents(reference, database, True)
        copy(drover, reference, database, tool, options)
        return differences(before, contents(reference, database, True))
    except Failed as error:
        return [str(error)]


def from_drover(drover, reference, database, tool='mysqldump', options=EVERYTHING, generated=True):
    """Compares drover's rows and list of objects with those that its dump gives the reference.

    `generated` includes generated columns, which the reference computes while it loads the dump."""
    try:
        copy(drover, reference, database, tool, options)
        return differences(*(contents(port, database, False, generated) for port in (drover, reference)))
    except Failed as error:
        return [str(error)]


if __name__ == '__main__':
    sys.exit('\n'.join(through_drover(int(sys.argv[1]), int(sys.argv[2]), *sys.argv[3:5],
                                      options=sys.argv[5:] or EVERYTHING)) or None)
