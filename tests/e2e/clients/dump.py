"""Snapshots, table locks and mariadb-dump in a cluster of three voters and a replica.

    dump.py BASE_PORT LEADER DROVER [ARGUMENT...]

Prints one line for each check: "ok - what" or "not ok - what: why".
"""
import json
import os
import random
import re
import subprocess
import sys
import time
import traceback
from concurrent.futures import ThreadPoolExecutor

import pymysql

BASE, LEADER, DROVER = int(sys.argv[1]), int(sys.argv[2]), sys.argv[3:]
FOLLOWER, REPLICA = LEADER % 3 + 1, 4
ROUNDS = int(os.environ.get('DUMP_ROUNDS', 1))
PATIENCE = int(os.environ.get('E2E_PATIENCE', 1))
SEED = int(os.environ.get('SEED', os.environ.get('DEFAULT_SEED', '1')))
BANKS, TABLES, ACCOUNTS, BALANCE = ('east', 'west'), ('a', 'm', 'z'), 4, 1000
READER = {'user': 'viewer', 'password': 'a long password'}
checks = []


def shows(what):
    def keep(run):
        checks.append((what, run))
        return run
    return keep


def port(node):
    return BASE + 4 * node - 1


def connect(node=LEADER, **options):
    return pymysql.connect(host='127.0.0.1', port=port(node),
                           **{'user': 'root', 'autocommit': True, 'database': 'main', **options})


def rows(c, *statements):
    with c.cursor() as cursor:
        for sql in statements:
            cursor.execute(sql)
        return [list(row) for row in cursor.fetchall()]


def value(c, *statements):
    return rows(c, *statements)[0][0]


def fails(c, number, sql):
    try:
        rows(c, sql)
    except pymysql.MySQLError as e:
        assert e.args[0] == number, (sql, e.args)
        return e.args[1]
    raise AssertionError(f'{sql}: no error {number}')


def blocked(*statements):
    def attempt(sql):
        fails(connect(), 1205,
              f'SET STATEMENT innodb_lock_wait_timeout = 1, lock_wait_timeout = 1 FOR {sql}')
    with ThreadPoolExecutor(len(statements)) as pool:
        list(pool.map(attempt, statements))


def drover(*arguments, allowed=(0,)):
    done = subprocess.run([*DROVER, *arguments], capture_output=True, text=True)
    assert done.returncode in allowed, done
    return done.stdout


def until(condition):
    end = time.monotonic() + 30 * PATIENCE
    while not condition():
        assert time.monotonic() < end, 'timed out'
        time.sleep(0.05)


def open_transactions():
    nodes = json.loads(drover('status', '-o', 'json', allowed=(0, 3)))['nodes']
    return sum(group.get('open_transactions', 0) for node in nodes for group in node['groups'])


def prepare():
    c = connect()
    accounts = ','.join(f'({i},{BALANCE})' for i in range(ACCOUNTS))
    for bank in BANKS:
        rows(c, f'CREATE DATABASE {bank}', f'USE {bank}', 'CREATE TABLE tick (n INT)',
             'INSERT INTO tick VALUES (0)')
        for table in TABLES:
            rows(c, f'CREATE TABLE {table} (id INT PRIMARY KEY, b INT)',
                 f'INSERT INTO {table} VALUES {accounts}')
    rows(c, 'USE main', 'CREATE TABLE t (n INT)', 'INSERT INTO t VALUES (0)')
    drover('sql', '-e', "CREATE USER viewer PASSWORD 'a long password' ROLE reader")

    def knows(node):
        try:
            return value(connect(node, **READER), 'SELECT COUNT(*) FROM t, main.t u') and \
                value(connect(node), 'SELECT COUNT(*) FROM west.z')
        except pymysql.MySQLError:
            return False
    for node in (1, 2, 3, REPLICA):
        until(lambda: knows(node))


@shows('statements that write nothing do not end a snapshot, and savepoints still undo writes')
def savepoints():
    other = connect()
    for node, begin in ((LEADER, 'BEGIN'), (FOLLOWER, 'BEGIN'),
                        (REPLICA, 'START TRANSACTION WITH CONSISTENT SNAPSHOT')):
        c = connect(node)
        before = value(c, begin, 'SELECT n FROM t')
        for sql in ('SAVEPOINT a', 'SAVEPOINT b', 'ROLLBACK TO b', 'RELEASE SAVEPOINT b', 'SET @x = 1',
                    'UNLOCK TABLES', 'SHOW TABLES', 'DO 1', 'FLUSH TABLES',
                    'DELETE FROM t WHERE n < 0', 'INSERT INTO t SELECT * FROM t WHERE 0'):
            rows(other, 'UPDATE t SET n = n + 1')
            assert value(c, sql, 'SELECT n FROM t') == before, (begin, sql)
        fails(c, 1146, 'SELECT * FROM missing')
        fails(c, 1305, 'ROLLBACK TO b')
        fails(c, 1264, 'INSERT INTO t VALUES (0), (1 << 40)')
        assert value(c, 'SELECT n FROM t') == before, begin
        rows(c, 'INSERT INTO t VALUES (-1)', 'SAVEPOINT c', 'INSERT INTO t VALUES (-2)', 'ROLLBACK TO c')
        assert rows(c, 'SELECT n FROM t WHERE n < 0') == [[-1]]
        rows(c, 'ROLLBACK TO a', 'INSERT INTO t VALUES (-3)', 'COMMIT')
        assert rows(other, 'DELETE FROM t WHERE n < 0 RETURNING n') == [[-3]]
    for level in ('SET TRANSACTION', 'SET SESSION TRANSACTION'):
        before = value(c, f'{level} ISOLATION LEVEL READ COMMITTED', 'BEGIN', 'SELECT n FROM t')
        rows(other, 'UPDATE t SET n = n + 1')
        assert value(c, f'UPDATE t SET n = 0 WHERE n = {before}', 'SELECT n FROM t') == before + 1
        rows(c, 'COMMIT')


@shows('WITH CONSISTENT SNAPSHOT fixes the rows and the schema of every database at once')
def consistent():
    other = connect()
    for node, options in ((LEADER, {}), (FOLLOWER, READER), (REPLICA, {})):
        c = connect(node, database=None, **options)
        rows(other, 'CREATE TABLE old (a INT)', 'INSERT INTO old VALUES (1)', 'UPDATE west.tick SET n = 0')
        rows(c, 'START TRANSACTION WITH CONSISTENT SNAPSHOT')
        rows(other, 'UPDATE west.tick SET n = 1', 'ALTER TABLE old ADD b INT', 'RENAME TABLE old TO new')
        assert rows(c, 'USE main', 'SHOW TABLES') == [['old'], ['t']]
        assert rows(c, 'SELECT * FROM old') == [[1]]
        assert '`b`' not in rows(c, 'SHOW CREATE TABLE old')[0][1]
        assert value(c, 'SELECT n FROM west.tick') == 0
        rows(c, 'COMMIT')
        rows(other, 'DROP TABLE new')
    rows(c, 'START TRANSACTION WITH CONSISTENT SNAPSHOT', 'INSERT INTO east.tick VALUES (-1)')
    rows(other, 'UPDATE west.tick SET n = 0')
    assert value(c, 'SELECT n FROM west.tick') == 1
    fails(c, 1235, 'UPDATE west.tick SET n = 2')
    fails(c, 1235, 'SELECT * FROM west.tick FOR UPDATE')
    rows(c, 'COMMIT')
    assert rows(other, 'DELETE FROM east.tick WHERE n < 0 RETURNING n') == [[-1]]
    assert open_transactions() == 0
    rows(c, 'START TRANSACTION WITH CONSISTENT SNAPSHOT', 'CREATE TEMPORARY TABLE own (a INT)',
         'INSERT INTO own VALUES (1)')
    assert rows(c, 'SELECT * FROM own') == [[1]]
    c.close()
    until(lambda: open_transactions() == 0)


@shows('a table lock blocks writers or is rejected')
def table_locks():
    c, other = connect(FOLLOWER), connect()
    assert '--single-transaction' in fails(connect(**READER), 1044, 'LOCK TABLES t READ')
    fails(connect(**READER), 1227, 'FLUSH TABLES WITH READ LOCK')
    rows(c, 'CREATE VIEW v AS SELECT n FROM t', 'CREATE VIEW w AS SELECT n FROM v')
    holders = [connect(node) for node in (FOLLOWER, LEADER, REPLICA)]
    for holder, sql in zip(holders, ('LOCK TABLES w READ', 'FLUSH TABLES east.a FOR EXPORT',
                                     'FLUSH TABLES west.a, west.z WITH READ LOCK')):
        rows(holder, sql)
    blocked('UPDATE t SET n = n + 1', 'DELETE FROM east.a', 'DELETE FROM west.z')
    for holder in holders:
        rows(holder, 'UNLOCK TABLES')
    rows(other, 'UPDATE t SET n = n + 1')
    rows(c, 'DROP VIEW w, v')


@shows('FLUSH TABLES WITH READ LOCK holds all databases until UNLOCK TABLES or the end of the session')
def read_lock():
    c, other = connect(REPLICA), connect()
    rows(c, 'FLUSH TABLES WITH READ LOCK', 'BEGIN')
    fails(c, 1223, 'UPDATE t SET n = n + 1')
    blocked('UPDATE t SET n = n + 1', 'DELETE FROM west.z', 'CREATE TABLE east.more (a INT)')
    before = value(c, 'START TRANSACTION WITH CONSISTENT SNAPSHOT', 'SELECT n FROM t')
    rows(c, 'UNLOCK TABLES')
    rows(other, 'UPDATE t SET n = n + 1')
    assert value(c, 'SELECT n FROM t') == before
    rows(c, 'FLUSH TABLES WITH READ LOCK')
    rows(other, 'CREATE DATABASE late', 'CREATE TABLE late.t (a INT)')
    fails(c, 1100, 'SELECT * FROM late.t')
    c.close()
    rows(other, 'UPDATE t SET n = n + 1', 'DROP DATABASE late')


class Transfers:
    """Moves money within each bank, raises east's tick before west's, and changes the schema."""

    def __enter__(self):
        self.stop, self.done = False, [0] * 3
        pool = ThreadPoolExecutor(3)
        self.clients = [pool.submit(self.run, i) for i in range(3)]
        return self

    def __exit__(self, *_):
        self.stop = True
        for client in self.clients:
            client.result()

    def run(self, i):
        c, dice = connect(), random.Random(SEED + i)
        while not self.stop:
            if i < len(BANKS):
                amount = dice.randrange(1, 50)
                script = ['BEGIN', *(f'UPDATE {BANKS[i]}.{table} SET b = b {sign} {amount} WHERE id = '
                                     f'{dice.randrange(ACCOUNTS)}'
                                     for table, sign in zip(dice.sample(TABLES, 2), '+-')), 'COMMIT']
            elif self.done[i] % 8:
                script = ['UPDATE east.tick SET n = n + 1', 'UPDATE west.tick SET n = n + 1']
            else:
                script = [f"ALTER TABLE east.m MODIFY b {dice.choice(['INT', 'BIGINT', 'MEDIUMINT'])}"]
            if i < len(BANKS):
                self.done[i] += all(self.attempt(c, sql) for sql in script)
            else:
                for sql in script:
                    while not self.attempt(c, sql) and not self.stop:
                        pass
                self.done[i] += 1
            time.sleep(0.003)

    @staticmethod
    def attempt(c, sql):
        try:
            rows(c, sql)
            return True
        except pymysql.MySQLError as error:
            if error.args[0] not in (1205, 1213):
                raise
            rows(c, 'ROLLBACK')
            return False


def dump(node, *flags):
    """Returns each bank's total and tick."""
    done = subprocess.run(['mariadb-dump', '--no-defaults', '-h127.0.0.1', f'-P{port(node)}', '-uroot',
                           *flags, '--databases', *BANKS], capture_output=True, text=True)
    assert done.returncode == 0, (node, flags, done.stderr)
    parts = done.stdout.split('\nUSE ')[1:]
    totals = [sum(map(int, re.findall(r'\(\d+,(-?\d+)\)', part))) for part in parts]
    return totals, [int(re.search(r'`tick` VALUES\s+\((\d+)\)', part)[1]) for part in parts]


@shows('dumps of two banks under transfers and ALTER TABLE have the right totals')
def dumps():
    print(f'# SEED={SEED}')
    totals = [len(TABLES) * ACCOUNTS * BALANCE] * len(BANKS)
    reader = ['--single-transaction', '-uviewer', f'-p{READER["password"]}']
    with Transfers() as load:
        for node in (LEADER, FOLLOWER, REPLICA) * ROUNDS:
            for flags in (['--single-transaction'], reader, [], ['--lock-all-tables']):
                before = list(load.done)
                until(lambda: all(now > was for now, was in zip(load.done, before)))
                got, (east, west) = dump(node, *flags)
                assert got == totals, (node, flags, got)
                assert flags != ['--lock-all-tables'] or east - west in (0, 1), (node, east, west)


@shows('an idle snapshot is lost for good, but not while its session reads another')
def idle():
    busy, silent, other = connect(FOLLOWER), connect(FOLLOWER), connect()
    before = value(other, 'SELECT n FROM west.tick')
    rows(busy, 'START TRANSACTION WITH CONSISTENT SNAPSHOT')
    all_open = open_transactions()
    rows(silent, 'START TRANSACTION WITH CONSISTENT SNAPSHOT')
    rows(other, 'UPDATE west.tick SET n = n + 1')
    until(lambda: rows(busy, 'SELECT n FROM t') and open_transactions() <= all_open)
    assert value(busy, 'SELECT n FROM west.tick') == before
    for sql in ('SELECT n FROM west.tick', 'SELECT n FROM west.tick', 'SHOW TABLES FROM west'):
        fails(silent, 1213, sql)
    assert value(silent, 'ROLLBACK', 'BEGIN', 'SELECT n FROM west.tick') == before + 1


@shows('snapshots and locks outlast a change of leader')
def new_leader():
    reads, locks = connect(REPLICA), connect(REPLICA)
    before = value(reads, 'START TRANSACTION WITH CONSISTENT SNAPSHOT', 'SELECT n FROM t')
    rows(locks, 'UPDATE t SET n = n + 1', 'FLUSH TABLES WITH READ LOCK')
    drover('transfer', str(FOLLOWER))
    assert value(reads, 'SELECT n FROM t') == before
    blocked('UPDATE t SET n = n + 1')


prepare()
for what, run in checks:
    try:
        run()
        print(f'ok - {what}', flush=True)
    except Exception as e:
        lines = [at.lineno for at in traceback.extract_tb(e.__traceback__) if at.filename == __file__]
        print(f'not ok - {what}: {e!r} in lines {lines}', flush=True)
print('end')
