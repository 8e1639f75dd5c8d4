"""The cases of lock_waits.t and lost_clients.t. Arguments: CASE DROVER DIRECTORY LEADER FOLLOWER FOLLOWER."""
import json
import os
import re
import select
import signal
import socket
import struct
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPConnection
from pathlib import Path
from threading import Event

from pymysql.constants import COMMAND

from session import PATIENCE, Session

CASE, PROGRAM, DIRECTORY, LEADER, SECOND, THIRD = sys.argv[1:]
DROVER = [PROGRAM, '-c', f'{DIRECTORY}/cluster.ini']
UPDATE = 'UPDATE t SET v = v + 1 WHERE id = 1'
LOCK = 'SELECT v FROM t WHERE id = 1 FOR UPDATE'
JOIN = """SELECT r.trx_query, b.trx_node, l.lock_table FROM information_schema.INNODB_LOCK_WAITS w
    JOIN information_schema.INNODB_TRX r ON r.trx_id = w.requesting_trx_id
    JOIN information_schema.INNODB_TRX b ON b.trx_id = w.blocking_trx_id
    JOIN information_schema.INNODB_LOCKS l ON l.lock_id = w.blocking_lock_id
    WHERE r.trx_state = 'LOCK WAIT' AND TIMESTAMPDIFF(HOUR, b.trx_started, NOW()) = 0"""
start = ThreadPoolExecutor(8).submit


def port(node, protocol):
    ini = Path(DIRECTORY, f'node{node}/agent.ini').read_text()
    return int(re.search(rf'(?m)^{protocol} *=.*:(\d+)', ini)[1])


def connect(node, *statements, **login):
    session = Session(port(node, 'mysql'), **login)
    session.must(f'SET innodb_lock_wait_timeout = {20 * PATIENCE}', *statements)
    return session


def http(node, *request):
    connection = HTTPConnection('127.0.0.1', port(node, 'http'), timeout=60)
    connection.request(*request)
    return connection.getresponse().read().decode()


def drover(*arguments, allowed=(0,)):
    done = subprocess.run([*DROVER, *arguments], stdout=subprocess.PIPE, text=True, timeout=60)
    assert done.returncode in allowed, done
    return done.stdout


class Shell:
    """A native client. It needs a terminal, because a script would be sent as one request."""

    def __init__(self, sql):
        self.keyboard, terminal = os.openpty()
        self.process = subprocess.Popen([*DROVER, 'sql'], stdin=terminal, stdout=terminal, stderr=terminal,
                                        env={**os.environ, 'HOME': DIRECTORY})
        self.expect('.')
        self.send(sql)

    def send(self, sql):
        os.write(self.keyboard, f'{sql};\n'.encode())

    def expect(self, pattern):
        shown = b''
        while not re.search(pattern.encode(), shown):
            assert select.select([self.keyboard], [], [], 20 * PATIENCE)[0], shown
            shown += os.read(self.keyboard, 4096)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()


def await_rows(session, sql, n):
    end = time.monotonic() + 10 * PATIENCE
    while len(session.must(sql)) != n:
        assert time.monotonic() < end, session.rows
        time.sleep(0.01)
    return session.rows


def a_reader_at_a_follower_is_listed():
    reader, other = connect(SECOND, 'BEGIN', 'SELECT * FROM t'), connect(THIRD)
    listed = 'SELECT node, user, state, statement FROM system.transactions'
    await_rows(other, listed + " WHERE state = 'idle'", 1)
    assert other.rows == ((f'n{SECOND}', 'root', 'idle', 'SELECT * FROM t'),), other.rows
    thread = 'SELECT trx_mysql_thread_id FROM information_schema.INNODB_TRX'
    assert other.run(thread) == '0' and reader.must(thread) == reader.must('SELECT CONNECTION_ID()')
    assert '"open_transactions":1' in drover('status', '-o', 'json', allowed=(0, 3))
    assert re.search(r'drover_open_transactions\S* 1', http(SECOND, 'GET', '/metrics'))
    reader.must('COMMIT')
    assert not other.must(listed)


def every_kind_of_waiter_has_its_blockers():
    share, alter = 'SELECT v FROM t WHERE id = 1 LOCK IN SHARE MODE', 'ALTER TABLE t ADD COLUMN w INT'
    holders, monitor = [connect(node, 'BEGIN', share) for node in (LEADER, SECOND)], connect(THIRD)
    waiters = [start(connect(THIRD, 'BEGIN').must, UPDATE, 'COMMIT'), start(connect(SECOND).must, LOCK),
               start(http, THIRD, 'POST', '/v1/api/sql', json.dumps({'sql': UPDATE}))]
    await_rows(monitor, JOIN, 6)
    waiters.append(start(connect(SECOND).must, alter))
    wanted = {(sql, f'n{n}', '`main`.`t`') for sql in (UPDATE, LOCK, alter) for n in (LEADER, SECOND)}
    assert set(await_rows(monitor, JOIN, 8)) == wanted, monitor.rows
    sessions = json.loads(drover('sessions', '-o', 'json'))
    blocked = [s for s in sessions if s.get('transaction', {}).get('blocked_by')]
    assert len(blocked) == 4 and all(s['statement'] for s in blocked), blocked
    for blocker in blocked[0]['transaction']['blocked_by']:
        monitor.must(f'CLUSTER KILL TRANSACTION {blocker}')
    for waiter in waiters:
        waiter.result()
    assert all(holder.run('COMMIT').startswith('error') for holder in holders)


def users_see_only_their_own():
    holder, impatient = connect(SECOND, 'BEGIN', UPDATE), 'SET innodb_lock_wait_timeout = 1'
    (blocker, session), = holder.must('SELECT id, session FROM system.transactions')
    root = connect(THIRD, impatient)
    ann = connect(THIRD, impatient, 'BEGIN', user='ann', password='not a secret')
    for waiter in [start(s.run, UPDATE) for s in (root, ann)]:
        assert waiter.result() == 'error 1205'
    assert f"{blocker} of user 'root' (session {session} on n{SECOND})" in root.message, root.message
    assert ann.message.endswith(f'transaction {blocker})'), ann.message
    assert root.run(LOCK + ' NOWAIT').startswith('error') and str(blocker) in root.message, root.message
    assert ann.run('SELECT trx_user FROM information_schema.INNODB_TRX') == 'ann'
    assert ann.run(f'CLUSTER KILL TRANSACTION {blocker}').startswith('error')
    root.must('CREATE VIEW open AS SELECT trx_id FROM information_schema.INNODB_TRX')
    assert str(blocker) in root.run('SELECT * FROM open')
    assert str(blocker) not in drover('sql', '-o', 'tsv', '-e', 'SELECT sql FROM sqlite_schema')
    holder.must('COMMIT')


def a_native_blocker_can_be_ended():
    with Shell(f"BEGIN; {UPDATE} AND 'password' <> 'hidden'"):
        monitor = connect(THIRD)
        (blocker,), = await_rows(monitor, "SELECT id FROM system.transactions WHERE protocol = 'native' "
                                 'AND rows_changed = 1', 1)
        waiter = start(connect(SECOND).must, UPDATE)
        await_rows(monitor, JOIN, 1)
        table = drover('sessions')
        assert re.search(f'{blocker} .* idle .*UPDATE', table) and 'hidden' not in table, table
        assert re.search(f'waiting +{blocker}', table), table
        drover('sessions', 'kill', str(blocker), '--yes')
        waiter.result()


def a_disconnect_with_the_last_command_is_noticed():
    monitor = connect(LEADER, 'CREATE TABLE t(id INT PRIMARY KEY, v INT)', 'INSERT INTO t VALUES (1, 0)')
    client = connect(LEADER, 'BEGIN', UPDATE).connection
    client._sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 1)  # so both arrive in one segment
    client._execute_command(COMMAND.COM_STMT_CLOSE, bytes(4))  # which has no response
    client._force_close()
    assert monitor.run(LOCK) == '0', monitor.message


def a_reset_during_the_first_statement_is_rolled_back():
    for node in LEADER, SECOND:
        holder, client = connect(LEADER, 'BEGIN', LOCK), connect(node, 'BEGIN').connection
        client._execute_command(COMMAND.COM_QUERY, UPDATE)
        await_rows(connect(LEADER), 'SELECT 1 FROM system.lock_waits', 1)
        client._sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack('ii', 1, 0))
        client._force_close()
        holder.must('COMMIT')
        await_rows(holder, 'SELECT 1 FROM system.transactions', 0)
        assert holder.run(LOCK) == '0', holder.message


def only_lost_clients_lose_their_transactions():
    def update(row):
        return f'UPDATE lost SET v = v + 1 WHERE id = {row}'

    def await_unlocked(*rows):
        monitor.must(*(f'SELECT v FROM lost WHERE id = {row} FOR UPDATE' for row in rows))

    replica, monitor = '4', connect(LEADER, 'CREATE TABLE lost(id INT PRIMARY KEY, v INT)')
    monitor.must('INSERT INTO lost VALUES ' + ', '.join(f'({row}, 0)' for row in range(9)))
    alive = connect(THIRD, 'BEGIN', update(0))
    paused, deaf = connect(SECOND, 'BEGIN', update(1)), connect(replica, 'BEGIN', update(2))
    waiting = start(connect(SECOND, 'BEGIN', update(3), 'SET innodb_lock_wait_timeout = 3600').run, update(0))
    with Shell(f'BEGIN; {update(4)}') as silent, Shell(f'BEGIN; {update(5)}') as killed:
        await_rows(monitor, "SELECT id FROM system.transactions WHERE protocol = 'native' "
                   'AND rows_changed = 1', 2)
        await_rows(monitor, 'SELECT 1 FROM system.lock_waits', 1)
        killed.process.kill()
        silent.process.send_signal(signal.SIGSTOP)
        drover('fault', 'add', f'n{LEADER}>n{replica}', 'cut', '--for', '1h', '--yes')
        drover('pause', SECOND, '--yes')
        await_unlocked(1, 2, 3, 4, 5)
        drover('resume', SECOND)
        drover('heal')
        silent.process.send_signal(signal.SIGCONT)
        silent.send('COMMIT')
        silent.expect('had no effect|rolled back')
    assert waiting.result() == 'error 1213', waiting.result()
    assert paused.run(update(8)) == 'error 1213', paused.message
    assert deaf.run('COMMIT') == 'error 1213', deaf.message

    holders = connect(SECOND, 'BEGIN', update(6)), connect(replica, 'BEGIN', 'SELECT 1 FROM lost', update(7))
    drover('kill', SECOND, '--yes')
    drover('stop', replica, '--yes')
    await_unlocked(6, 7)
    assert all(holder.run('COMMIT').startswith('error') for holder in holders)
    alive.must('COMMIT')
    assert monitor.run('SELECT id, v FROM lost WHERE v > 0') == '0,1', monitor.rows


def idle_clients_that_disconnect_are_rolled_back():
    read = 'SELECT * FROM t'
    idle = [connect(LEADER, 'BEGIN', UPDATE), connect(THIRD, 'BEGIN', read),
            connect(SECOND, 'BEGIN', read, 'DELETE FROM t WHERE id = 2')]
    time.sleep(3.5)  # idle connections free their buffers
    idle.clear()  # closes their sockets
    await_rows(connect(THIRD), 'SELECT node FROM system.transactions', 0)
    assert len(connect(SECOND).must(read + ' FOR UPDATE')) == 2


def an_account_with_a_host_sees_its_own():
    connect(LEADER, "CREATE USER bob@'127.0.0.1' IDENTIFIED BY 'not a secret'",
            "GRANT ALL ON main.* TO bob@'127.0.0.1'")
    bob = connect(LEADER, 'BEGIN', UPDATE, user='bob', password='not a secret')
    assert bob.run('SELECT trx_user FROM information_schema.INNODB_TRX') == 'bob'
    bob.must('ROLLBACK')


def unwritten_tables_are_read_without_the_leader():
    def requests():
        counts = re.findall(r'(?m)^drover_store_requests_total.* (\d+)$', http(LEADER, 'GET', '/metrics'))
        return sum(map(int, counts))

    session = connect(SECOND, 'CREATE TABLE written(x INT)', 'CREATE TABLE untouched(x INT)', 'BEGIN',
                      'INSERT INTO written VALUES (1)')
    for table in 'written', 'untouched':
        before = requests()
        session.must(*[f'SELECT x FROM {table}'] * 100)
        assert (requests() - before >= 100) == (table == 'written'), table
    session.must('COMMIT')


def a_hot_row_loses_nothing_with_its_leader():
    commits = []  # the result of each COMMIT, and the value that some transactions have read
    stop = Event()

    def increment(session, reads):
        while not stop.is_set():
            session.must('ROLLBACK', 'BEGIN')
            if session.run('UPDATE hot SET v = v + 1 WHERE id = 1') == 'ok 1':
                value = session.run('SELECT v FROM hot') if reads else ''
                if not value.startswith('error'):
                    commits.append((session.run('COMMIT'), value))

    def await_commits(n):
        end = time.monotonic() + 60 * PATIENCE
        while len(commits) < n:
            assert time.monotonic() < end, len(commits)
            time.sleep(0.01)

    connect(SECOND, 'CREATE TABLE hot(id INT PRIMARY KEY, v INT)', 'INSERT INTO hot VALUES (1, 0)')
    clients = [start(increment, connect(node), i == 0) for i, node in enumerate([SECOND, THIRD] * 4)]
    try:
        await_commits(200)
        drover('kill', LEADER, '--yes')
        await_commits(len(commits) + 200)
    finally:
        stop.set()
    for client in clients:
        client.result()
    done = [value for result, value in commits if result.startswith('ok')]
    unknown = sum(result != 'error 1213' for result, _ in commits) - len(done)
    assert len(done) <= int(connect(SECOND).run('SELECT v FROM hot')) <= len(done) + unknown
    values = [int(value) for value in done if value]
    assert values and values == sorted(set(values)), values


def a_missing_node_is_reported():
    monitor = connect(SECOND)
    for table in 'transactions', 'lock_waits':
        missing = monitor.must(f'SELECT node, error FROM system.{table} WHERE error IS NOT NULL')
        assert [node for node, _ in missing] == [f'n{THIRD}'], missing
    monitor.must('SELECT * FROM information_schema.INNODB_TRX')
    assert f'no report from n{THIRD}' in monitor.run('SHOW WARNINGS')


globals()[CASE]()
