"""PyMySQL at the nodes of a cluster: what a session keeps beside its queries.

    session.py PORT PORT PORT PID PID PID LEADER

The last test kills the node that leads, whose number is from 0 here.

One line for each thing shown: "ok - what" or "not ok - what: why".
"""
import os
import signal
import struct
import sys
import tempfile
import threading
import time
import traceback

import pymysql

PORTS, PIDS, LEADER = [int(p) for p in sys.argv[1:4]], sys.argv[4:7], sys.argv[7]
checks = []


def shows(what):
    def keep(run):
        checks.append((what, run))
        return run
    return keep


def connect(node=0, **options):
    return pymysql.connect(host='127.0.0.1', port=PORTS[node], database='main',
                           **{'user': 'root', 'autocommit': True, **options})


def rows(c, sql, *args):
    with c.cursor() as cursor:
        cursor.execute(sql, args or None)
        return [list(row) for row in cursor.fetchall()]


def value(c, sql, *args):
    return rows(c, sql, *args)[0][0]


def fails(c, number, sql):
    try:
        rows(c, sql)
    except pymysql.MySQLError as e:
        assert e.args[0] == number, (sql, e.args)
        return e.args[1]
    raise AssertionError(f'{sql}: no error {number}')


@shows('statements prepared by name')
def named():
    c = connect()
    rows(c, 'CREATE TABLE named (a INT PRIMARY KEY, b VARCHAR(20))')
    rows(c, "PREPARE put FROM 'INSERT INTO named VALUES (?, ?)'")
    for a, b in ((1, 'one'), (2, None), (3, "it's")):
        rows(c, 'SET @a = %s, @b = %s', a, b)
        rows(c, 'EXECUTE put USING @a, @b')
    rows(c, "SET @q = 'SELECT b FROM named WHERE a >= ? ORDER BY a', @a = 2")
    rows(c, 'PREPARE ask FROM @q')
    assert rows(c, 'EXECUTE ask USING @a') == [[None], ["it's"]]
    rows(c, "PREPARE ask FROM 'SELECT 1'")
    assert value(c, 'EXECUTE Ask') == 1
    fails(c, 1210, 'EXECUTE put USING @a')
    fails(c, 1295, "PREPARE x FROM 'EXECUTE put'")
    fails(c, 1064, "PREPARE x FROM 'SELEC 1'")
    fails(c, 1146, "PREPARE x FROM 'SELECT * FROM no_such'")
    rows(c, 'DEALLOCATE PREPARE put')
    fails(c, 1243, 'EXECUTE put USING @a, @b')
    fails(c, 1243, 'DROP PREPARE put')


@shows("columns are described in the client's character set")
def described():
    rows(connect(), 'CREATE TABLE `caf\xe9` (`cr\xe8me` VARCHAR(10))')
    for charset, number, length in (('latin1', 8, 10), ('gbk', 28, 20), ('utf8mb4', 45, 40)):
        with connect(charset=charset).cursor() as cursor:
            cursor.execute('SELECT * FROM `caf\xe9`')
            f = cursor._result.fields[0]
            assert (f.table_name, f.name, f.charsetnr, f.length) == ('caf\xe9', 'cr\xe8me', number, length)
    assert value(connect(binary_prefix=True), 'SELECT %s', b'\xe9\xff') == b'\xe9\xff'
    c = connect()
    rows(c, 'SET NAMES binary')
    assert value(c, "SELECT 'a'") == b'a'


@shows('a session ends its own statement, or itself')
def ends_itself():
    c = connect()
    fails(c, 1317, 'KILL QUERY CONNECTION_ID()')
    rows(c, 'SET @me = CONNECTION_ID()')
    fails(c, 1927, 'KILL @me')
    c = connect()
    rows(c, 'CREATE TABLE released (a INT)')
    for sql in ('BEGIN', 'INSERT INTO released VALUES (1)', 'COMMIT RELEASE'):
        rows(c, sql)
    assert c._rfile.read(1) == b''
    assert value(connect(), 'SELECT a FROM released') == 1


@shows('a wait for a lock ends at the time limit, and the transaction continues')
def limited_wait():
    holder = connect()
    for sql in ('CREATE TABLE awaited (id INT PRIMARY KEY, a INT)', 'INSERT INTO awaited VALUES (1, 0)',
                'BEGIN', 'UPDATE awaited SET a = 1 WHERE id = 1'):
        rows(holder, sql)
    locking = 'SELECT /*+ MAX_EXECUTION_TIME({}) */ a FROM awaited WHERE id = 1 FOR UPDATE'
    for node in range(len(PORTS)):
        c = connect(node, autocommit=False)
        rows(c, 'INSERT INTO awaited VALUES (%s, 0)', node + 2)
        fails(c, 3024, locking.format(50))
        fails(c, 1205, locking.format(60000) + ' NOWAIT')
        fails(c, 1969, 'SET STATEMENT max_statement_time = 0.05 FOR UPDATE awaited SET a = 2 WHERE id = 1')
        rows(c, 'COMMIT')
    rows(holder, 'COMMIT')
    assert rows(holder, 'SELECT a FROM awaited ORDER BY id FOR SHARE') == [[1], [0], [0], [0]]


@shows('a query ends at its time limit')
def limited():
    c = connect()
    endless = 'COUNT(*) FROM (WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i FROM r) SELECT i FROM r) t'
    fails(c, 3024, 'SELECT /*+ MAX_EXECUTION_TIME(20) */ ' + endless)
    fails(c, 3024, 'select /*+ BKA(t) max_execution_time( 20 ) */ 1, SLEEP(60)')
    assert value(c, 'SELECT /*+ BKA(t) */ SLEEP(0.01) /* MAX_EXECUTION_TIME(1) */') == 0
    assert value(c, "SELECT /*+ QB_NAME(`MAX_EXECUTION_TIME(1)`) */ SLEEP(0.01)") == 0
    assert value(c, 'SELECT -- /*+ MAX_EXECUTION_TIME(1) */\n SLEEP(0.01)') == 0
    fails(c, 3024, '/* driver */ SELECT /*+ MAX_EXECUTION_TIME(20) */ SLEEP(60)')
    fails(c, 3024, '((SELECT /*+ MAX_EXECUTION_TIME(20) */ ' + endless + '))')
    fails(c, 3024, 'WITH w(a) AS (SELECT 1) SELECT /*+ MAX_EXECUTION_TIME(20) */ SLEEP(60) FROM w')
    assert value(c, 'WITH w AS (SELECT /*+ MAX_EXECUTION_TIME(1) */ 1) SELECT SLEEP(0.01)') == 0
    rows(c, 'SET max_statement_time = 0.02')
    fails(c, 1969, 'SELECT SLEEP(60)')
    # The node's own limit would end it with 3024.
    fails(c, 1969, 'SELECT ' + endless)
    rows(connect(), 'CREATE TABLE limited (a INT)')
    for node in range(len(PORTS)):
        c = connect(node)
        rows(c, 'BEGIN')
        for sql in 'SELECT * FROM limited', 'INSERT INTO limited VALUES (1)':
            rows(c, sql)
            fails(c, 1969, 'SET STATEMENT max_statement_time = 0.02 FOR SELECT ' + endless)
        rows(c, 'COMMIT')
    assert value(c, 'SELECT COUNT(*) FROM limited') == len(PORTS)


@shows('workers take different rows of a queue, and wait for locks only as long as they say')
def queue():
    a, b, c = [connect(node) for node in range(3)]
    rows(a, 'CREATE TABLE jobs (id INT PRIMARY KEY, name VARCHAR(9) COLLATE utf8mb4_general_ci, KEY (name))')
    rows(a, "INSERT INTO jobs VALUES (1, 'a'), (2, 'B'), (3, 'c'), (4, 'd')")
    take = 'SELECT id FROM jobs j WHERE id < 4 OR id > 9 ORDER BY name LIMIT 1 FOR UPDATE SKIP LOCKED'
    for wanted, worker in enumerate((a, b, c), 1):
        rows(worker, 'BEGIN')
        assert value(worker, take) == wanted
    assert rows(b, 'SELECT id FROM jobs FOR UPDATE SKIP LOCKED') == [[2], [4]]
    # Whoever has given up does not wait any more, so these are no deadlock.
    fails(a, 1205, 'SELECT * FROM jobs WHERE id = 2 FOR UPDATE NOWAIT')
    fails(b, 1205, 'SELECT * FROM jobs WHERE id = 1 FOR UPDATE WAIT 0')
    rows(c, 'SET innodb_lock_wait_timeout = 1')
    fails(c, 1205, 'DELETE FROM jobs WHERE id = 1')
    rows(a, 'DELETE FROM jobs WHERE id = 1')
    rows(a, 'COMMIT')
    rows(b, 'ROLLBACK')
    assert value(c, take) == 2
    rows(c, 'COMMIT')


@shows('TRUNCATE numbers from 1 again, also beside a transaction that reads')
def truncated():
    c, reader = connect(), connect(1, autocommit=False)
    rows(c, 'CREATE TABLE emptied (id INT AUTO_INCREMENT PRIMARY KEY)')
    rows(reader, 'SELECT * FROM limited')
    for sql in 'BEGIN', 'INSERT INTO emptied VALUES (), ()', 'COMMIT', 'TRUNCATE emptied':
        rows(c, sql)
    rows(c, 'INSERT INTO emptied VALUES ()')
    assert value(c, 'SELECT id FROM emptied') == 1
    reader.rollback()


@shows('an empty name is no database')
def nameless():
    c = connect()
    try:
        c.select_db('')
    except pymysql.MySQLError as e:
        assert e.args[0] == 1046
    assert value(c, 'SELECT DATABASE()') == 'main'


@shows('what the last statement had to say')
def warnings():
    c = connect()
    rows(c, 'CREATE TABLE told (a INT PRIMARY KEY)')
    fails(c, 1146, 'SELECT * FROM no_such')
    assert value(c, 'SELECT @@error_count') == 1
    assert rows(c, 'SHOW WARNINGS')[0][:2] == ['Error', 1146]
    assert rows(c, 'SHOW ERRORS LIMIT 1, 1') == []
    assert value(c, 'SHOW COUNT(*) ERRORS') == 1
    rows(c, 'INSERT INTO told VALUES (1)')
    assert rows(c, 'SHOW WARNINGS') == []
    assert value(c, 'SHOW COUNT(*) WARNINGS') == 0
    fails(c, 1064, 'SELEC 1')
    assert [row[1] for row in rows(c, 'SHOW WARNINGS')] == [1064]


@shows('how many rows there were')
def counts():
    c = connect()
    rows(c, 'CREATE TABLE counted (a INT PRIMARY KEY)')
    rows(c, 'INSERT INTO counted VALUES (1), (2), (3)')
    assert value(c, 'SELECT ROW_COUNT()') == 3
    assert value(c, 'SELECT ROW_COUNT()') == -1
    rows(c, 'SELECT * FROM counted WHERE a > 1')
    assert value(c, 'SELECT FOUND_ROWS()') == 2
    rows(c, 'SET @a = 1')
    assert value(c, 'SELECT ROW_COUNT()') == 0


@shows('a lock holds on all nodes, and ends with its session')
def locks():
    a, b, c = connect(0), connect(1), connect(2)
    assert value(a, "SELECT GET_LOCK('work', 0) AS l") == 1
    assert value(b, "SELECT GET_LOCK('work', 0)") == 0
    assert value(b, "SELECT IS_FREE_LOCK('Work')") == 0
    assert value(c, "SELECT IS_USED_LOCK('work')") == value(a, 'SELECT CONNECTION_ID()')
    assert value(b, "SELECT RELEASE_LOCK('work')") == 0
    assert value(b, "SELECT RELEASE_LOCK('nobodys')") is None
    assert value(a, "SELECT GET_LOCK('work', 5)") == 1
    assert value(a, "SELECT RELEASE_LOCK('work')") == 1
    assert value(b, "SELECT GET_LOCK('work', 0.1)") == 0
    waits = threading.Thread(target=lambda: got.append(value(b, "SELECT GET_LOCK('work', -1)")))
    got = []
    waits.start()
    rows(a, "DO RELEASE_LOCK('work')")
    waits.join(30)
    assert got == [1]
    b.close()
    assert value(c, "SELECT GET_LOCK('work', 30)") == 1
    assert value(c, "SELECT GET_LOCK('more', 0)") == 1
    assert value(c, 'SELECT RELEASE_ALL_LOCKS()') == 2
    assert value(a, "SELECT IF(GET_LOCK('work', 0), 'mine', 'not')") == 'mine'
    fails(a, 3057, "SELECT GET_LOCK('', 0)")
    assert value(a, 'SELECT SLEEP(0.01)') == 0
    d = connect(autocommit=False)
    rows(d, 'BEGIN')
    rows(d, 'DO SLEEP(0), 1 + 1')


@shows('SET in the forms that clients send')
def settings():
    c = connect(client_flag=pymysql.constants.CLIENT.MULTI_STATEMENTS)
    rows(c, "SET sql_mode = 'no_zero_date,ANSI,STRICT_TRANS_TABLES', @a = 5, time_zone = 'UTC'")
    assert value(c, 'SELECT @@sql_mode') == ('REAL_AS_FLOAT,PIPES_AS_CONCAT,ANSI_QUOTES,IGNORE_SPACE,ANSI,'
                                             'STRICT_TRANS_TABLES,NO_ZERO_DATE')
    rows(c, 'SET SESSION sql_mode = DEFAULT')
    assert value(c, 'SELECT @a') == 5
    rows(c, 'SET NAMES utf8mb4 COLLATE utf8mb4_unicode_ci')
    assert value(c, 'SELECT @@collation_connection') == 'utf8mb4_unicode_ci'
    rows(c, 'SET collation_connection = latin1_german1_ci')
    assert value(c, 'SELECT @@character_set_connection') == 'latin1'
    rows(c, 'SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED, READ WRITE')
    assert value(c, 'SELECT @@tx_isolation') == 'READ-COMMITTED'
    rows(c, 'SET TRANSACTION READ ONLY')
    rows(c, 'BEGIN')
    fails(c, 1568, 'SET TRANSACTION READ WRITE')
    fails(c, 1792, 'DELETE FROM named')
    rows(c, 'ROLLBACK')
    rows(c, 'SET autocommit = 0, transaction_read_only = 1')
    assert value(c, 'SELECT COUNT(*) FROM named') == 3
    fails(c, 1792, 'DELETE FROM named')
    rows(c, 'ROLLBACK')
    rows(c, 'SET autocommit = 1, transaction_read_only = 0')
    rows(c, 'SET lc_messages = en_US, SQL_LOG_BIN = 0, @b := (SELECT COUNT(*) FROM named)')
    assert value(c, 'SELECT @b') == 3
    rows(c, 'SET @r = 1, @s = @r + 1, @t = @s * 5')
    assert rows(c, 'SELECT @r, @s, @t') == [[1, None, None]]  # as MariaDB
    assert value(c, 'SELECT LAST_INSERT_ID(77)') == 77
    assert value(c, 'SELECT LAST_INSERT_ID()') == 77
    for number, sql in ((1193, 'SET no_such = 1'), (1238, 'SET version = 1'), (1231, "SET sql_mode = 'NOPE'"),
                        (1231, 'SET autocommit = 7'), (1232, "SET wait_timeout = 'x'"),
                        (1115, 'SET NAMES nope'),
                        (1298, "SET time_zone = 'Nowhere'"), (1232, "SET GLOBAL wait_timeout = 'x'"),
                        (1396, "SET PASSWORD = 'x'")):
        fails(c, number, sql)


@shows('SET GLOBAL is for later sessions of the node')
def globals_of_node():
    c, far = connect(), connect(1)
    rows(c, "SET GLOBAL sql_mode = 'ANSI_QUOTES', GLOBAL wait_timeout = 500, @@global.autocommit = 1")
    assert value(c, 'SELECT @@wait_timeout') == 28800 and value(c, 'SELECT @@global.wait_timeout') == 500
    assert rows(c, "SHOW GLOBAL VARIABLES LIKE 'sql_mode'") == [['sql_mode', 'ANSI_QUOTES']]
    assert value(connect(), 'SELECT @@session.wait_timeout') == 500
    assert value(connect(), "SELECT @@sql_mode") == 'ANSI_QUOTES'
    assert value(connect(1), 'SELECT @@wait_timeout') == value(far, 'SELECT @@global.wait_timeout') == 28800
    assert value(c, 'SELECT @@global.hostname = @@hostname') == 1
    rows(c, 'SET GLOBAL sql_mode = DEFAULT, GLOBAL wait_timeout = DEFAULT')
    assert value(connect(), 'SELECT @@wait_timeout') == 28800
    ids = [value(one, 'SELECT UUID_SHORT()') for one in (c, far, c, far)]
    assert len(set(ids)) == 4 and ids[0] < ids[2] and all(0 < i < 2 ** 63 for i in ids)


@shows('clients of other character sets')
def letters():
    latin, plain = connect(charset='latin1', binary_prefix=True), connect()
    rows(latin, 'CREATE TABLE letters (a VARCHAR(20), b VARBINARY(9))')
    rows(latin, 'INSERT INTO letters VALUES (%s, %s)', 'Müller €', b'\xff\xfc')
    assert rows(latin, "SELECT a AS 'ä', b FROM letters WHERE a LIKE 'Mü%%'") == [['Müller €', b'\xff\xfc']]
    assert rows(plain, 'SELECT HEX(a), HEX(b) FROM letters') == [['4DC3BC6C6C657220E282AC', 'FFFC']]
    rows(plain, "INSERT INTO letters VALUES ('\N{SHEEP}', NULL)")
    assert value(latin, 'SELECT a FROM letters WHERE b IS NULL') == '?'


@shows('savepoints: a name that is used again, and without BEGIN')
def savepoints():
    c = connect(autocommit=False)
    rows(c, 'CREATE TABLE saved (a INT PRIMARY KEY)')
    rows(c, 'SAVEPOINT first')
    rows(c, 'INSERT INTO saved VALUES (1)')
    rows(c, 'SAVEPOINT s')
    rows(c, 'INSERT INTO saved VALUES (2)')
    rows(c, 'SAVEPOINT s')
    rows(c, 'INSERT INTO saved VALUES (3)')
    rows(c, 'ROLLBACK TO SAVEPOINT s')
    rows(c, 'RELEASE SAVEPOINT S')
    fails(c, 1305, 'ROLLBACK TO s')
    assert rows(c, 'SELECT a FROM saved') == [[1], [2]]
    rows(c, 'ROLLBACK TO first')
    assert rows(c, 'SELECT a FROM saved') == []
    rows(c, 'INSERT INTO saved VALUES (4)')
    rows(c, 'LOCK TABLES saved WRITE')
    rows(c, 'ROLLBACK')
    rows(c, 'UNLOCK TABLES')
    assert rows(c, 'SELECT a FROM saved') == [[4]]


@shows('LOAD DATA LOCAL')
def load():
    c = connect(local_infile=True)
    rows(c, 'CREATE TABLE loaded (a INT PRIMARY KEY, b VARCHAR(30), c INT)')
    with tempfile.NamedTemporaryFile('w', suffix='.csv', newline='') as f:
        f.write('a,b,c\n' + ''.join(f'{i},"it\'s ""{i}"", \\\\ü",{i}\n' for i in range(1700)) + '5000,\\N,7')
        f.flush()
        load = (f"LOAD DATA LOCAL INFILE '{f.name}' INTO TABLE loaded FIELDS TERMINATED BY ',' "
                'ENCLOSED BY \'"\' IGNORE 1 LINES (a, b, @n) SET c = @n * 2')
        with c.cursor() as cursor:
            assert cursor.execute(load) == 1701
        assert rows(c, 'SELECT b, c FROM loaded WHERE a IN (3, 5000) ORDER BY a') == [
            ['it\'s "3", \\ü', 6], [None, 14]]
        fails(c, 1146, load.replace('TABLE loaded', 'TABLE no_such'))
        assert value(c, 'SELECT COUNT(*) FROM loaded') == 1701
        fails(connect(), 3948, load)
        f.truncate(0)
        f.seek(0)
        f.write('6000,x,1,more\n')
        f.flush()
        rows(c, f"LOAD DATA LOCAL INFILE '{f.name}' REPLACE INTO TABLE loaded FIELDS TERMINATED BY ','")
        assert value(c, 'SELECT c FROM loaded WHERE a = 6000') == 1
        rows(c, 'CREATE TABLE warned (id INT AUTO_INCREMENT PRIMARY KEY, a INT, b VARCHAR(3))')
        f.truncate(0)
        f.seek(0)
        f.write('1,x\n' * 600 + 'two,x\n3\n4,long\n5,x,more\n')
        f.flush()
        rows(c, f"LOAD DATA LOCAL INFILE '{f.name}' INTO TABLE warned FIELDS TERMINATED BY ',' (a, b)")
        assert value(c, 'SELECT LAST_INSERT_ID()') == 1
        assert sorted(row[1:] for row in rows(c, 'SHOW WARNINGS')) == [
            [1261, "Row 602 doesn't contain data for all columns"],
            [1262, 'Row 604 was truncated; it contained more data than there were input columns'],
            [1265, "Data truncated for column 'b' at row 603"],
            [1366, "Incorrect integer value: 'two' for column `main`.`warned`.`a` at row 601"]]


@shows('LOAD DATA LOCAL: the rows are those that MySQL stores')
def load_forms():
    c = connect(local_infile=True)
    rows(c, "CREATE TABLE forms (id INT, s VARCHAR(9) CHARSET latin1 DEFAULT 'none', b BLOB, n INT)")
    for data, options, wanted in (
            (b'1,"a""b",,2\n', 'FIELDS TERMINATED BY 0x2c ENCLOSED BY \'"\' ESCAPED BY \'"\'',
             [1, 'a"b', '', 2]),
            (b'1\ta\t\t2\n', 'SET n = n * 2, s = UPPER(s)', [1, 'A', '', 4]),
            (b'1\ta\n', '(id, s) SET n = LENGTH(s), s = CONCAT(s, s)', [1, 'aa', None, 1]),
            (b'1\t\xe9\t\xe9\t2\n', 'CHARACTER SET latin1', [1, 'é', 'E9', 2]),
            (b'1\t\xc3\xa9\t\xff\t2\n', 'CHARACTER SET binary', [1, 'Ã©', 'FF', 2]),
            (b'1\n', '', [1, '', None, None]),
            (b'header\n>1\ta\t\t2\n', "LINES STARTING BY '>' IGNORE 1 LINES", [1, 'a', '', 2])):
        with tempfile.NamedTemporaryFile() as f:
            f.write(data)
            f.flush()
            load = f"LOAD DATA LOCAL INFILE '{f.name}' INTO TABLE forms "
            rows(c, 'DELETE FROM forms')
            rows(c, load + options)
            assert rows(c, 'SELECT id, s, HEX(b), n FROM forms') == [wanted], options
            fails(c, 1235, load + "FIELDS TERMINATED BY ''")


def load_of(lines, table, options=''):
    """The file, which lasts as long as it is referred to, and its statement."""
    f = tempfile.NamedTemporaryFile('w')
    f.write(''.join(f'{line}\n' for line in lines))
    f.flush()
    return f, f"LOAD DATA LOCAL INFILE '{f.name}' {options} INTO TABLE {table}"


def refusing_table(c, name, refused):
    rows(c, f'CREATE TABLE {name} (id INT PRIMARY KEY, s TEXT)')
    rows(c, f'CREATE TRIGGER {name}_refuses BEFORE INSERT ON {name} FOR EACH ROW BEGIN '
            f"IF NEW.id = {refused} THEN SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'no'; END IF; END")


@shows('a failed LOAD DATA undoes itself, and nothing else of its transaction')
def load_undone():
    refusing_table(connect(), 'undone', 1100)
    bad, good = load_of(range(1, 1200), 'undone'), load_of(range(2001, 2601), 'undone')
    earlier = 'INSERT INTO undone (id) VALUES (0)'
    for node in int(LEADER), (int(LEADER) + 1) % 3:
        for start in (['BEGIN'], ['BEGIN', earlier, 'SAVEPOINT mine'], ['SET autocommit = 0'],
                      ['BEGIN', 'SELECT COUNT(*) FROM undone', 'SAVEPOINT mine'],
                      ['SET TRANSACTION ISOLATION LEVEL SERIALIZABLE', 'BEGIN', earlier],
                      ['SET autocommit = 0', 'LOCK TABLES undone WRITE', earlier]):
            c, before = connect(node, local_infile=True), int(earlier in start)
            for sql in start:
                rows(c, sql)
            assert fails(c, 1644, bad[1]) == 'no'
            assert value(c, 'SELECT COUNT(*) FROM undone') == before, start
            if 'SAVEPOINT mine' in start:
                rows(c, good[1])
                rows(c, 'ROLLBACK TO mine')
            assert c.query(good[1]) == 600
            fails(c, 1644, bad[1])
            rows(c, 'COMMIT')
            rows(c, 'UNLOCK TABLES')
            rows(c, 'SET autocommit = 1')
            assert c.query('DELETE FROM undone') == before + 600, start


@shows('outside a transaction, a failed LOAD DATA keeps nothing, or says how much of a large file')
def load_kept():
    c = connect((int(LEADER) + 1) % 3, local_infile=True)
    refusing_table(c, 'kept', 1100)
    small = load_of(range(1, 1200), 'kept')
    assert fails(c, 1644, small[1]) == 'no (LOAD DATA kept 0 rows)'
    assert value(c, 'SELECT COUNT(*) FROM kept') == 0
    rows(c, 'INSERT INTO kept (id) VALUES (7)')
    lines = [*range(1, 1200), *['0\t' + 'x' * 60000] * 75]
    large, replacing = load_of(lines, 'kept'), load_of(lines, 'kept', 'REPLACE')
    assert fails(c, 1644, large[1]) == 'no (LOAD DATA kept 999 rows and skipped 1)'
    assert value(c, 'SELECT COUNT(*) FROM kept') == 1000
    assert fails(c, 1644, replacing[1]) == 'no (LOAD DATA kept 1000 rows)'
    # As one statement, these rows would be too long.
    wide = load_of(['id', *range(2001, 3801)], 'kept')
    assert c.query(wide[1] + f" IGNORE 1 LINES (id) SET s = LEFT('{'x' * 10000}', 1)") == 1800
    assert rows(c, 'SHOW WARNINGS') == []


@shows("LOAD DATA calls stored functions that write, and undoes their writes with its own")
def load_calls():
    c = connect(local_infile=True)
    refusing_table(c, 'called', 3)
    rows(c, 'CREATE TABLE calls (id INT)')
    rows(c, 'CREATE FUNCTION noted(i INT) RETURNS INT BEGIN INSERT INTO calls VALUES (i); RETURN i; END')
    bad, good = load_of([1, 2, 3], 'called'), load_of([4, 5], 'called')
    for start in 'DO 0', 'BEGIN':
        rows(c, start)
        fails(c, 1644, bad[1] + ' (@i) SET id = noted(@i)')
        assert c.query(good[1] + ' (@i) SET id = noted(@i)') == 2
        rows(c, 'COMMIT')
        assert (c.query('DELETE FROM called'), c.query('DELETE FROM calls')) == (2, 2)


def is_locked(c, row):
    try:
        rows(c, f'SELECT 1 FROM {row} FOR UPDATE NOWAIT')
    except pymysql.MySQLError as e:
        assert e.args[0] in (1205, 3572), e.args
        return True
    return False


@shows('LOAD DATA that is killed or loses its client in mid-file stores nothing')
def load_interrupted():
    other = connect()
    rows(other, 'CREATE TABLE halted (id INT PRIMARY KEY)')
    for begins, ending in (True, 'kill'), (False, 'kill'), (True, 'close'), (False, 'close'):
        c = connect(local_infile=True)
        if begins:
            rows(c, 'BEGIN')
            rows(c, 'INSERT INTO halted VALUES (0)')
        c._execute_command(3, "LOAD DATA LOCAL INFILE 'rows' INTO TABLE halted")
        c._read_packet()
        c.write_packet(''.join(f'{i}\n' for i in range(1, 700)).encode())
        end = time.monotonic() + 60
        while begins and not is_locked(other, 'halted WHERE id = 600'):
            assert time.monotonic() < end, 'the first rows are not stored'
            time.sleep(0.01)
        if ending == 'kill':
            rows(other, f'KILL QUERY {c.thread_id()}')
            c.write_packet(b'700\n')
            c.write_packet(b'')
            try:
                c._read_packet()
                raise AssertionError('the load has succeeded')
            except pymysql.MySQLError as e:
                assert e.args[0] == 1317, e.args
            rows(c, 'COMMIT')
        c._force_close()
        assert other.query('DELETE FROM halted') == (begins and ending == 'kill'), (begins, ending)


@shows('a SET that fails changes none of its variables')
def set_fails():
    c = connect()
    fails(c, 1298, "SET @a = 1, foreign_key_checks = 0, GLOBAL sql_select_limit = 1, time_zone = 'none'")
    fails(c, 1193, 'SET autocommit = 0, no_such = 1')
    assert rows(c, 'SELECT @a, @@foreign_key_checks, @@autocommit, @@global.sql_select_limit > 1') == [
        [None, 1, 1, 1]]


@shows("an error says if writes of the statement's functions had to be committed before it")
def committed_early():
    c = connect()
    for sql in ('CREATE DATABASE second', 'CREATE TABLE second.t (a INT PRIMARY KEY)',
                'CREATE TABLE first (a INT)',
                'CREATE FUNCTION one(i INT) RETURNS INT BEGIN INSERT INTO first VALUES (i); RETURN i; END',
                'CREATE FUNCTION two() RETURNS INT BEGIN INSERT INTO first VALUES (1); '
                'INSERT INTO second.t VALUES (1), (1); RETURN 1; END'):
        rows(c, sql)
    for sql in 'SELECT two()', 'CREATE TABLE made (a INT PRIMARY KEY) SELECT one(2) a UNION ALL SELECT 2':
        assert 'already committed' in fails(c, 1062, sql)
    assert 'already committed' not in fails(c, 1062, 'INSERT INTO second.t VALUES (5), (5)')
    assert rows(c, 'SELECT a FROM first ORDER BY a') == [[1], [2]]
    rows(c, 'DROP DATABASE second')


@shows('a prepared SELECT ... INTO announces no columns')
def prepared_into():
    c = connect()
    c._execute_command(0x16, 'SELECT 5 INTO @a')
    assert struct.unpack('<HH', c._read_packet()._data[5:9]) == (0, 0)


@shows('a cursor, from which the client fetches')
def cursors():
    c = connect()

    def ask(command, payload):
        c._execute_command(command, payload)
        return c._read_packet()

    prepared = ask(0x16, 'SELECT a FROM counted ORDER BY a')._data
    for _ in range(2):
        c._read_packet()
    assert ask(0x17, prepared[1:5] + b'\x01' + struct.pack('<I', 1))._data == b'\x01'
    c._read_packet()
    assert struct.unpack('<H', c._read_packet()._data[3:5])[0] & 64
    got = [ask(0x1c, prepared[1:5] + struct.pack('<I', 2))._data]
    while got[-1][0] != 0xfe:
        got.append(c._read_packet()._data)
    assert [row[2] for row in got[:-1]] == [1, 2]
    got = [ask(0x1c, prepared[1:5] + struct.pack('<I', 9))._data, c._read_packet()._data]
    assert got[0][2] == 3 and got[1][3] & 128


@shows('limits that a session sets itself')
def limits():
    c = connect()
    rows(c, 'SET sql_safe_updates = 1, sql_select_limit = 2')
    assert len(rows(c, 'SELECT a FROM counted')) == 2
    assert len(rows(c, 'SELECT a FROM counted LIMIT 3')) == 3
    fails(c, 1175, 'DELETE FROM counted')


class Prepared:
    """A statement of the protocol, without parameters, whose result has one text or number."""

    def __init__(self, c, sql):
        self.c = c
        c._execute_command(0x16, sql)
        first = c._read_packet()._data
        self.id = first[1:5]
        for n in struct.unpack('<HH', first[5:9]):
            for _ in range(n + 1 if n else 0):
                c._read_packet()

    def value(self):
        self.c._execute_command(0x17, self.id + b'\0' + struct.pack('<I', 1))
        for _ in range(self.c._read_packet()._data[0] + 1):
            self.c._read_packet()
        row = self.c._read_packet()._data
        assert self.c._read_packet()._data[0] == 0xfe
        return row[2:] if row[1] == 0 else None


@shows('statements that were seen before, after something has changed')
def seen():
    c, other = connect(), connect()
    far = connect(1)
    rows(c, 'CREATE TABLE seen (a INT, b INT)')
    rows(c, 'INSERT INTO seen VALUES (1, 2)')
    all_of, text = 'SELECT * FROM seen', 'SELECT "b" FROM seen'
    prepared, own = Prepared(c, text), Prepared(c, 'SELECT b FROM seen')
    for _ in range(4):
        assert rows(c, all_of) == rows(other, all_of) == [[1, 2]]
        assert value(c, text) == 'b' and prepared.value() == b'\1b'
        assert own.value() == b'\2\0\0\0'
    rows(c, "SET sql_mode = 'ANSI_QUOTES'")
    assert value(c, text) == 2 and prepared.value() == b'\1b'
    assert value(other, text) == 'b'
    rows(c, 'SET sql_mode = DEFAULT')
    assert value(c, text) == 'b' and prepared.value() == b'\1b'
    rows(c, 'ALTER TABLE seen ADD COLUMN c INT DEFAULT 3')
    assert rows(c, all_of) == rows(other, all_of) == [[1, 2, 3]]
    rows(other, 'ALTER TABLE seen MODIFY b VARCHAR(9)')
    assert own.value() == b'\x012' and value(c, 'SELECT b FROM seen') == '2'
    rows(far, 'ALTER TABLE seen DROP COLUMN a')
    rows(c, 'BEGIN')
    assert rows(c, all_of) == [['2', 3]]
    rows(c, 'COMMIT')
    rows(c, 'CREATE DATABASE seen')
    rows(c, 'CREATE TABLE seen.seen (z INT)')
    rows(c, 'INSERT INTO seen.seen VALUES (9)')
    c.select_db('seen')
    assert rows(c, all_of) == [[9]] and rows(other, all_of) == [['2', 3]]
    rows(c, 'USE main')
    assert rows(c, all_of) == [['2', 3]]


@shows('what a statement seen before says of its session')
def seen_session():
    c, other = connect(), connect()
    rows(c, 'CREATE TABLE numbered (id INT PRIMARY KEY AUTO_INCREMENT, t TIMESTAMP NULL)')
    asks = ('SELECT LAST_INSERT_ID()', 'SELECT id FROM numbered WHERE id = LAST_INSERT_ID()',
            'SELECT @n')
    id_of = Prepared(c, asks[1])
    for n in range(1, 5):
        rows(c, "INSERT INTO numbered (t) VALUES ('2024-01-01 00:00:00')")
        rows(c, 'SET @n = %s', n)
        assert [value(c, ask) for ask in asks] == [n] * 3
        assert id_of.value() == struct.pack('<I', n)
        assert value(c, 'SELECT CONNECTION_ID()') != value(other, 'SELECT CONNECTION_ID()')
        assert value(c, 'SELECT FOUND_ROWS()') == 1
    # A table without a definition of MySQL's.
    rows(c, "SET sql_mode = 'SQLITE'")
    rows(c, 'CREATE TABLE plain (id INTEGER PRIMARY KEY, b)')
    rows(c, 'SET sql_mode = DEFAULT')
    for n in range(1, 5):
        rows(c, 'INSERT INTO plain (b) VALUES (7)')
        rows(c, 'SET @n = %s', n)
        assert rows(c, 'SELECT id FROM plain WHERE id = LAST_INSERT_ID()') == [[n]]
        assert rows(c, 'SELECT id FROM plain WHERE id = @n') == [[n]]
        assert len(rows(c, 'SELECT * FROM plain')) == n
    rows(c, 'ALTER TABLE plain ADD COLUMN c')
    assert rows(c, 'SELECT * FROM plain')[0] == [1, 7, None]
    text = 'SELECT CAST(t AS CHAR) FROM numbered LIMIT 1'
    for hour in (0, 1, 2, 0):
        rows(c, f"SET time_zone = '+0{hour}:00'")
        for _ in range(3):
            assert value(c, text) == f'2024-01-01 0{hour}:00:00'
            assert value(other, text) == '2024-01-01 00:00:00'


@shows('a change of user leaves nothing of the session, and its node keeps no lock')
def change_user():
    c, other = connect(), connect(1)
    rows(c, 'CREATE TABLE changed (a INT PRIMARY KEY)')
    rows(c, 'CREATE TEMPORARY TABLE mine (a INT)')
    rows(c, 'LOCK TABLES changed WRITE')
    c._execute_command(0x11, b'root\0\0main\0' + struct.pack('<H', 45) + b'mysql_native_password\0')
    assert c._read_packet()._data[0] == 0xfe
    c.write_packet(b'')
    assert c._read_packet()._data[0] == 0
    rows(other, 'INSERT INTO changed VALUES (1)')
    fails(c, 1146, 'SELECT * FROM mine')
    rows(c, 'CREATE TEMPORARY TABLE mine (b INT)')
    rows(c, 'INSERT INTO mine (b) VALUES (2)')
    assert rows(c, 'SELECT * FROM mine') == [[2]]
    assert not [name for name, in rows(c, 'SHOW TABLES') if 'mine' in name]


@shows("an error about a session's table names its key, whatever others ask meanwhile")
def own_keys():
    c, other = connect(), connect()
    rows(c, 'CREATE TEMPORARY TABLE keyed (a INT, b INT, UNIQUE KEY both_of (a, b))')
    said = []
    inserts = threading.Thread(target=lambda: said.append(fails(
        c, 1062, 'INSERT INTO keyed WITH RECURSIVE n (i) AS '
        '(SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 300) '
        'SELECT 1, x.i * 1000 + y.i FROM n x, n y WHERE y.i < 100 UNION ALL SELECT 1, 1001')))
    inserts.start()
    while inserts.is_alive():
        rows(other, 'SELECT COUNT(*) FROM counted')
    assert said == ["Duplicate entry '1-1001' for key 'both_of'"], said


@shows('who may see and end a connection, and what else')
def kills():
    c = connect()
    rows(c, "CREATE USER kills PASSWORD 'not a secret' ROLE reader")
    own, second = (connect(user='kills', password='not a secret') for _ in range(2))
    for what in 'KILL', 'KILL QUERY':
        fails(own, 1095, f'{what} {c.thread_id()}')
    assert {row[1] for row in rows(own, 'SHOW PROCESSLIST')} == {'kills'}
    assert {row[1] for row in rows(c, 'SHOW PROCESSLIST')} >= {'kills', 'root'}
    assert {row[7] for row in rows(own, 'SHOW PROCESSLIST')} == {'SHOW PROCESSLIST', None}
    assert value(own, 'SHOW GRANTS').startswith('GRANT SELECT ON *.*')
    assert value(c, 'SHOW GRANTS').startswith('GRANT ALL PRIVILEGES ON *.*')
    rows(own, f'KILL {second.thread_id()}')
    fails(second, 2013, 'SELECT SLEEP(5)')
    rows(c, f'KILL {own.thread_id()}')
    fails(own, 2013, 'SELECT SLEEP(5)')


@shows('LOCK TABLES holds up other writers, at all nodes')
def lock_tables():
    a, b, c = connect(0), connect(1), connect(2)
    rows(a, 'CREATE TABLE held (a INT PRIMARY KEY)')
    rows(a, 'CREATE TABLE free (a INT PRIMARY KEY)')
    rows(b, 'BEGIN')
    rows(b, 'INSERT INTO held VALUES (1)')
    done = []

    def later(client, sql):
        thread = threading.Thread(target=lambda: done.append(rows(client, sql)))
        thread.start()
        time.sleep(0.3)
        return thread

    waits = later(a, 'LOCK TABLES held READ')
    assert not done
    rows(b, 'COMMIT')
    waits.join(30)
    assert len(done) == 1 and value(a, 'SELECT COUNT(*) FROM held') == 1
    rows(b, 'INSERT INTO free VALUES (1)')
    rows(b, 'ALTER TABLE free ADD COLUMN b INT')
    assert value(b, 'SELECT COUNT(*) FROM held') == 1
    rows(b, 'LOCK TABLES held READ LOCAL')
    rows(b, 'UNLOCK TABLES')
    waits = [later(b, 'INSERT INTO held (a) VALUES (2)'), later(c, 'ALTER TABLE held COMMENT "read"')]
    assert len(done) == 1
    rows(a, 'LOCK TABLES free READ')  # ends the locks before, and who waits for them may go first
    for thread in waits:
        thread.join(30)
    assert len(done) == 3
    del done[1:]
    rows(a, 'LOCK TABLES held WRITE')
    waits = [later(b, 'UPDATE held SET a = 4 WHERE a = 2'), later(c, 'ALTER TABLE held ADD COLUMN b INT')]
    rows(a, 'INSERT INTO held VALUES (3)')
    assert len(done) == 1
    rows(a, 'UNLOCK TABLES')
    for thread in waits:
        thread.join(30)
    assert len(done) == 3
    rows(a, 'BEGIN')  # the leader answers; this node may not have heard of all yet
    assert rows(a, 'SELECT * FROM held') == [[1, None], [3, None], [4, None]]
    rows(a, 'COMMIT')
    rows(a, 'LOCK TABLES held WRITE')
    rows(b, 'BEGIN')
    assert value(b, 'SELECT COUNT(*) FROM held') == 3
    waits = later(b, 'SELECT * FROM held FOR SHARE')
    assert len(done) == 3
    rows(a, 'UNLOCK TABLES')
    waits.join(30)
    assert len(done) == 4
    rows(b, 'COMMIT')
    rows(a, 'LOCK TABLES free WRITE')
    rows(b, 'BEGIN')
    waits = later(b, 'UPDATE free SET b = 1')
    assert len(done) == 4
    a.close()
    waits.join(30)
    rows(b, 'COMMIT')
    assert len(done) == 5


@shows('temporary tables outlast the leader, and go with their session or their node')
def temporary():
    dies = int(LEADER)
    far, own = connect((dies + 1) % 3), connect(dies)
    for c, a in ((far, 1), (own, 2)):
        rows(c, 'CREATE TEMPORARY TABLE shown (a INT PRIMARY KEY)')
        rows(c, 'INSERT INTO shown VALUES (%s)', a)
        assert rows(c, 'SELECT * FROM shown') == [[a]]
    other = connect((dies + 1) % 3)
    fails(other, 1146, 'SELECT * FROM shown')
    rows(other, 'CREATE TEMPORARY TABLE shown (b INT)')
    rows(other, 'INSERT INTO shown VALUES (3)')
    other.close()
    os.kill(int(PIDS[dies]), signal.SIGKILL)
    rows(far, 'INSERT INTO shown VALUES (4)')
    assert rows(far, 'SELECT a FROM shown') == [[1], [4]]
    end, left = time.monotonic() + 60, []
    while time.monotonic() < end and len(left) != 1:
        time.sleep(0.5)
        left = rows(far, "SELECT name FROM sqlite_schema WHERE name LIKE 'drover_temp%%' AND type = 'table'")
    assert len(left) == 1, left
    assert rows(far, 'SELECT a FROM shown') == [[1], [4]]


for name, check in checks:
    try:
        check()
        print('ok -', name, flush=True)
    except Exception:
        why = traceback.format_exc().strip().replace('\n', ' | ')
        print(f'not ok - {name}: {why[-600:]}', flush=True)
print('end')
