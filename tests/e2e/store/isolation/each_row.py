"""The cases of mysql_each_row.t. Arguments: CASE PORT PORT, of the leader and a follower."""
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from session import PATIENCE, Session, require

CASE, PORTS = sys.argv[1], [int(port) for port in sys.argv[2:]]


def connect(node, level='RR', lock_timeout_s=60):
    session = Session(PORTS[node])
    session.configure(level, lock_timeout_s)
    return session


def expect(session, sql, wanted):
    got = session.run(sql)
    require(got == wanted, f'{sql}: {got}{session.message}, not {wanted}')


def await_result(session, sql, wanted):
    end = time.monotonic() + 30 * PATIENCE
    while session.run(sql) != wanted:
        require(time.monotonic() < end, f'{sql} never gave {wanted}')
        time.sleep(0.01)


def a_counter_in_a_trigger_gives_each_number_once():
    def client(i):
        session = connect(i % 2, ['RC', 'OFF'][i // 2])
        for k in range(25):
            session.must('BEGIN', f"INSERT INTO ticket (name) VALUES ('{i}/{k}'), ('shared') "
                         'ON DUPLICATE KEY UPDATE hits = hits + 1', 'ROLLBACK' if k % 5 == 0 else 'COMMIT')

    session = connect(0)
    session.must('CREATE TABLE counter (id INT PRIMARY KEY, n INT)', 'INSERT INTO counter VALUES (1, 0)',
                 'CREATE TABLE ticket (number INT PRIMARY KEY, name VARCHAR(9) UNIQUE, hits INT DEFAULT 1)',
                 'CREATE TRIGGER numbered BEFORE INSERT ON ticket FOR EACH ROW BEGIN '
                 'UPDATE counter SET n = n + 1 WHERE id = 1; SET NEW.number = (SELECT n FROM counter); END')
    list(ThreadPoolExecutor(4).map(client, range(4)))
    expect(session, 'SELECT COUNT(*), SUM(hits), MAX(n) FROM ticket, counter', '81,160,160')


def a_counter_in_a_function_gives_each_number_once():
    def client(i):
        session = connect(i % 2)
        return [session.must('SELECT next_number()')[0][0] for _ in range(40)]

    session = connect(0)
    session.must('CREATE TABLE numbers (id INT PRIMARY KEY, n INT)', 'INSERT INTO numbers VALUES (1, 0)',
                 'CREATE FUNCTION next_number() RETURNS INT BEGIN DECLARE x INT; '
                 'SELECT n INTO x FROM numbers; UPDATE numbers SET n = x + 1; '
                 'RETURN (SELECT n FROM numbers); END')
    numbers = sorted(sum(ThreadPoolExecutor(4).map(client, range(4)), []))
    require(numbers == list(range(1, 161)), numbers)


def a_function_that_is_killed_leaves_nothing():
    caller, other = connect(1), connect(0)
    caller.must("CREATE FUNCTION stuck() RETURNS INT BEGIN UPDATE numbers SET n = 0; "
                "DO GET_LOCK('begun', 0); LOOP DO 1; END LOOP; RETURN 1; END")
    (connection,), = caller.must('SELECT CONNECTION_ID()')
    call = ThreadPoolExecutor(1).submit(expect, caller, 'SELECT stuck()', 'error 1317')
    await_result(other, "SELECT IS_FREE_LOCK('begun')", '0')
    connect(1).must(f'KILL QUERY {connection}')
    call.result()
    expect(other, 'SELECT next_number()', '161')
    expect(caller, 'SELECT @@in_transaction', '0')


def a_handler_in_a_function_does_not_hide_a_deadlock():
    caller, other, gate, start = connect(1), connect(0), connect(0), ThreadPoolExecutor(2).submit
    gate.must('CREATE TABLE pair (id INT PRIMARY KEY, n INT)', 'INSERT INTO pair VALUES (1, 0), (2, 0)',
              'CREATE FUNCTION both_rows() RETURNS INT BEGIN '
              'DECLARE CONTINUE HANDLER FOR SQLEXCEPTION BEGIN END; '
              "UPDATE pair SET n = 1 WHERE id = 1; DO GET_LOCK('first', 0); DO GET_LOCK('gate', 60); "
              'UPDATE pair SET n = 1 WHERE id = 2; INSERT INTO pair VALUES (3, 1); RETURN 1; END',
              "DO GET_LOCK('gate', 0)")
    other.must('BEGIN', 'UPDATE pair SET n = 2 WHERE id = 2')
    call = start(expect, caller, 'SELECT both_rows()', 'error 1213')
    await_result(gate, "SELECT IS_FREE_LOCK('first')", '0')
    update = start(other.must, 'UPDATE pair SET n = 2 WHERE id = 1', 'COMMIT')
    await_result(gate, 'SELECT COUNT(*) FROM information_schema.INNODB_LOCK_WAITS', '1')
    gate.must("DO RELEASE_LOCK('gate')")
    call.result()
    update.result()
    expect(gate, 'SELECT * FROM pair', '1,2 2,2')


def make_list(session, name, rows):
    session.must(f'CREATE TABLE {name} (id INT PRIMARY KEY, place INT UNIQUE)',
                 f'CREATE TABLE {name}_log (n INT AUTO_INCREMENT PRIMARY KEY, id INT)',
                 f'CREATE TRIGGER {name}_moved AFTER UPDATE ON {name} FOR EACH ROW '
                 f'INSERT INTO {name}_log (id) VALUES (NEW.id)',
                 f'INSERT INTO {name} VALUES ' + ','.join(f'({i},{i})' for i in range(rows)))


def it_waits_for_a_locked_row_and_undoes_the_earlier_ones():
    holder, mover = connect(0), connect(1, lock_timeout_s=1)
    move = 'UPDATE held SET place = place + 1 ORDER BY place DESC'
    make_list(holder, 'held', 5)
    holder.must('BEGIN', 'SELECT * FROM held WHERE id = 1 FOR UPDATE')
    mover.must('BEGIN')
    expect(mover, move, 'error 1205')
    expect(mover, 'SELECT SUM(place), (SELECT COUNT(*) FROM held_log) FROM held', '10,0')
    holder.must('COMMIT')
    expect(mover, move, 'ok 5')
    expect(mover, 'UPDATE IGNORE held SET place = place - 2 WHERE id < 3 ORDER BY id DESC', 'ok 2')
    mover.must('COMMIT')
    expect(holder, 'SELECT GROUP_CONCAT(id ORDER BY n) FROM held_log', '4,3,2,1,0,1,0')


def a_conflict_with_an_uncommitted_row_waits():
    holder, other = connect(0), connect(1, lock_timeout_s=1)
    make_list(holder, 'taken', 2)
    holder.must('CREATE TRIGGER taken_gone AFTER DELETE ON taken FOR EACH ROW '
                'INSERT INTO taken_log (id) VALUES (-1)',
                'BEGIN', 'DELETE FROM taken WHERE id = 1', 'INSERT INTO taken VALUES (7, 7)')
    for sql in 'UPDATE IGNORE taken SET place = 1 WHERE id = 0', 'REPLACE INTO taken VALUES (8, 7)':
        expect(other, sql, 'error 1205')
    expect(other, 'REPLACE INTO taken VALUES (9, 9)', 'ok 1')
    holder.must('COMMIT')
    expect(other, 'REPLACE INTO taken VALUES (9, 7)', 'ok 3')
    expect(other, 'SELECT * FROM taken', '0,0 9,7')


def many_rows_keep_their_order():
    session = connect(1)
    make_list(session, 'large', 20000)
    expect(session, 'UPDATE large SET place = place + 1 ORDER BY place DESC', 'ok 20000')
    expect(session, 'SELECT COUNT(*), SUM(n + id = 20000) FROM large_log', '20000,20000')


def a_key_without_triggers_moves_in_any_order():
    """As in release 0.2.0; MySQL rejects it."""
    session = connect(0)
    session.must('CREATE TABLE free (id INT PRIMARY KEY)', 'INSERT INTO free VALUES (1), (2)')
    expect(session, 'UPDATE free SET id = id + 1 ORDER BY id', 'ok 2')


globals()[CASE]()
